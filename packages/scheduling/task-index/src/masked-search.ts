/* What a search may learn about a task with sensitive paths. The index and history must agree on it. */
import type { SensitiveHandlers } from '@reeve/tasks';
import { toCause, toMaskedCause } from './cause.ts';
import type { ArchivedRun, HistoryFilter } from './history-api.ts';
import { maskedSearchText, searchable } from './payload-text.ts';

/**
 * Tests a run against the two conditions that could otherwise confirm a guess: `text` and `cause`.
 *
 * @param sensitive absent for a caller that may see everything
 */
export function matchesMasked(
  { spec, status: { error } }: Pick<ArchivedRun, 'spec' | 'status'>,
  { text, cause }: Pick<HistoryFilter, 'text' | 'cause'>,
  sensitive: SensitiveHandlers | undefined,
): boolean {
  const masks = sensitive?.findMasks(spec);
  const searched = text && masks && maskedSearchText(spec, masks);
  if (searched !== undefined && !text?.some((part) => searched.includes(searchable(part)))) return false;
  if (cause === undefined) return true;
  if (error === undefined) return false;
  if (masks === undefined && cause.includes(toCause(error).id)) return true;
  return (masks !== undefined || sensitive === undefined) && cause.includes(toMaskedCause(error).id);
}
