import { quote, usageError } from '@reeve/command/cli-error';
import { wholeNumber } from '@reeve/command/input/numbers';
import { optionValue } from '@reeve/command/input/option-value';
import { parseRate, RATE_AMOUNT_MAX, type Rate } from '@reeve/tasks/rate';
import type { Command } from 'commander';

/** Parsed `--rate` and `--burst`. */
export interface RawRate {
  readonly rate?: Rate | 'none';
  readonly burst?: number;
}

const rate = optionValue((text): Rate | 'none' => {
  if (text === 'none') return text;
  const parsed = parseRate(text);
  if (typeof parsed === 'string') throw usageError(`Invalid rate ${quote(text)}`, parsed);
  return parsed;
});

/** Adds `--rate` and `--burst`. */
export function withRateOptions(command: Command): Command {
  return command
    .option('--rate <rate>', 'Maximum rate of task starts, such as 10/s or 100/m; "none" removes the limit', rate)
    .option(
      '--burst <number>',
      "Number of tasks that may start at once after an idle time (default: one second's worth)",
      wholeNumber({ min: 1, max: RATE_AMOUNT_MAX }),
    );
}

/** Creates a parser for a setting that "none" removes. */
export function orNone(parse: (text: string) => number): (text: string) => number | 'none' {
  return (text) => (text === 'none' ? text : parse(text));
}

/** Parser for a concurrency limit. */
export const concurrencyLimit = orNone(wholeNumber({ min: 0, max: 1_000_000 }));
