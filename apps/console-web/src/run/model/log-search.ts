import { parseTerminalText } from '../../components/text/terminal-text.ts';

/** Lines that contain the search text. */
export interface LogMatches {
  /** The last matching lines. Each is split so that the parts at odd indexes are the matches. */
  readonly lines: readonly (readonly string[])[];
  /** Number of all matching lines. */
  readonly count: number;
}

const LINES_MAX = 1_000;

/** Finds literal text in a log, ignoring case and colours. */
export function searchLog(log: string, wanted: string): LogMatches {
  const pattern = new RegExp(`(${wanted.replace(/[\\^$.*+?()[\]{}|]/g, '\\$&')})`, 'iu');
  const visible = parseTerminalText(log).map(({ text }) => text);
  const matching = visible
    .join('')
    .split('\n')
    .filter((line) => pattern.test(line));
  return { lines: matching.slice(-LINES_MAX).map((line) => line.split(pattern)), count: matching.length };
}
