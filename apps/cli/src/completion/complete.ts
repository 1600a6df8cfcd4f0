import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { bashReplies, readBashLine } from './bash-line.ts';
import { findCompletions } from './candidates.ts';
import type { Candidate } from './cursor.ts';

/** Prints the completions and exits at once, so that a lingering connection cannot block the shell. */
export async function complete(request: readonly string[], stop: AbortSignal): Promise<ExitCode> {
  const lines = await completionReply(request, stop);
  await new Promise((resolve) => process.stdout.write(`${lines.join('\n')}\n`, resolve));
  return process.exit(EXIT_CODES.ok);
}

/**
 * Builds the reply to a completion script (`scripts.ts`): the mode on the first line, then one candidate per line. bash
 * sends its line and word breaks, and receives escaped replacements. Other shells send unquoted words, and receive
 * unquoted candidates, each followed by a tab and a description.
 */
export async function completionReply(
  [shell, ...args]: readonly string[],
  stop: AbortSignal,
): Promise<readonly string[]> {
  if (shell === 'bash') {
    const line = readBashLine(args[0] ?? '', args[1] ?? '');
    const { mode, candidates } = await findCompletions({ words: line.words.slice(1), current: line.current }, stop);
    const names = candidates.filter(isOneLine).map(({ word }) => word);
    return [mode, ...bashReplies(line, names)];
  }
  const { mode, candidates } = await findCompletions({ words: args.slice(0, -1), current: args.at(-1) ?? '' }, stop);
  return [mode, ...candidates.filter(isOneLine).map(({ word, about = '' }) => `${word}\t${inOneLine(about)}`)];
}

/** Names with control characters would break the line protocol or the terminal. */
function isOneLine({ word }: Candidate): boolean {
  return !/\p{Cc}/u.test(word);
}

function inOneLine(text: string): string {
  return text.replace(/\p{Cc}+/gu, ' ');
}
