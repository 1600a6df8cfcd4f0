import { usageError } from '@reeve/command/cli-error';
import { duration } from '@reeve/command/input/duration';
import type { DebounceOptions } from '@reeve/sdk';
import { Option } from 'commander';

/** Parsed debounce flags. */
export interface RawDebounce {
  readonly debounce?: string;
  readonly debounceWait?: number;
  readonly debounceMaxWait?: number;
}

export function debounceFlags(): readonly Option[] {
  return [
    new Option('--debounce <key>', 'Debounce key; of several submits in quick succession, only the last one runs'),
    new Option('--debounce-wait <duration>', 'Quiet time before a debounced task starts, such as 5s').argParser(
      duration,
    ),
    new Option('--debounce-max-wait <duration>', 'Maximum debounce wait (default: none)').argParser(duration),
  ];
}

/** Returns undefined without debounce flags. @throws CliError `usage` */
export function toDebounceOptions(raw: RawDebounce): DebounceOptions | undefined {
  const { debounce: key, debounceWait: wait, debounceMaxWait: maxWait } = raw;
  if ((key ?? wait ?? maxWait) === undefined) return undefined;
  if (key !== undefined && wait !== undefined) return { key, wait, ...(maxWait !== undefined && { maxWait }) };
  throw usageError(
    'Debouncing requires --debounce and --debounce-wait',
    'Example: --debounce user-42 --debounce-wait 5s',
  );
}
