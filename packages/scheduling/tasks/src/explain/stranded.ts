import type { WaitingReason } from './explain.ts';

/** The reasons whose tasks are counted exactly, because they may be few and wait for ever. */
export const STRANDED_CODES: ReadonlySet<string> = new Set<WaitingReason['code']>([
  'release_not_served',
  'change_not_deployed',
  'encryption_key_missing',
  'encryption_required',
]);
