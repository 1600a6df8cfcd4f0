import type { Logger } from '@reeve/base';
import { LineSplitter } from '../protocol/line-splitter.ts';

const LINE_CHARACTERS_MAX = 2_048;
const LINES_PER_SECOND_MAX = 100;

/** Forwards a runner's output line by line, by default to the debug log. Lines above the rate limit are only counted. */
export function createOutputLog(
  logger: Logger,
  facts: object,
  onLine = (line: string) => logger.debug(facts, line),
): LineSplitter {
  let second = 0;
  let count = 0;
  return new LineSplitter((line) => {
    const now = Math.floor(performance.now() / 1000);
    if (now !== second) {
      const dropped = count - LINES_PER_SECOND_MAX;
      if (dropped > 0) logger.debug({ ...facts, dropped }, 'runner output exceeds the rate limit; lines dropped');
      second = now;
      count = 0;
    }
    count += 1;
    if (count <= LINES_PER_SECOND_MAX) onLine(line);
  }, LINE_CHARACTERS_MAX);
}
