import { createInterface } from 'node:readline/promises';
import { codeOf } from '@reeve/base';
import { interrupted } from '@reeve/command/cli-error';

/** Prompts on the terminal and returns the answer. @throws CliError `interrupted` on Ctrl-C and Ctrl-D */
export async function prompt(question: string, signal: AbortSignal): Promise<string> {
  const terminal = createInterface({ input: process.stdin, output: process.stderr });
  try {
    return (await terminal.question(question, { signal })).trim();
  } catch (error) {
    throw codeOf(error) === 'ABORT_ERR' ? interrupted() : error;
  } finally {
    terminal.close();
  }
}
