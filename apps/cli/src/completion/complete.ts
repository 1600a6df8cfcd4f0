import { EXIT_CODES, type ExitCode } from '../exit-codes.ts';
import { bashReplies, readBashLine } from './bash-line.ts';
import { answerTo } from './candidates.ts';
import type { Candidate } from './cursor.ts';

/** Answers the script of a shell. Ends the process: what is left of a connection keeps nobody waiting. */
export async function complete(question: readonly string[], stop: AbortSignal): Promise<ExitCode> {
  const lines = await completionOf(question, stop);
  await new Promise((resolve) => process.stdout.write(`${lines.join('\n')}\n`, resolve));
  return process.exit(EXIT_CODES.ok);
}

/**
 * The answer to the script of a shell (`scripts.ts`): a line with the mode, then a line for each word that can stand at
 * the cursor. `bash` tells its line up to there and its word breaks, and gets what it is to put in. Others tell words
 * without quotes, and get words without quotes, each with a tab and what it is.
 */
export async function completionOf([shell, ...told]: readonly string[], stop: AbortSignal): Promise<readonly string[]> {
  if (shell === 'bash') {
    const line = readBashLine(told[0] ?? '', told[1] ?? '');
    const { mode, candidates } = await answerTo({ words: line.words.slice(1), current: line.current }, stop);
    const names = candidates.filter(isOneLine).map(({ word }) => word);
    return [mode, ...bashReplies(line, names)];
  }
  const { mode, candidates } = await answerTo({ words: told.slice(0, -1), current: told.at(-1) ?? '' }, stop);
  return [mode, ...candidates.filter(isOneLine).map(({ word, about = '' }) => `${word}\t${inOneLine(about)}`)];
}

/** Whether a name can be told in a line, and shown on a terminal. */
function isOneLine({ word }: Candidate): boolean {
  return !/\p{Cc}/u.test(word);
}

function inOneLine(text: string): string {
  return text.replace(/\p{Cc}+/gu, ' ');
}
