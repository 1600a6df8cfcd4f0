import type { Context } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import type { Command } from 'commander';

/** The body of a command. Returning undefined means exit code 0. */
export type Work = (context: Context) => Promise<ExitCode | undefined>;

/** Runs the body of a command: builds its context, reports errors and sets the exit code. */
export type Act = (command: Command, work: Work) => Promise<void>;

/** Formats the examples section of a help text. */
export function examples(...lines: readonly string[]): string {
  return `\nExamples:\n${lines.map((line) => `  $ ${line}`).join('\n')}\n`;
}
