/* What a search may learn about a task with sensitive paths. The index and history must agree on it. */
import type { SensitiveHandlers } from '@reeve/tasks';
import { isAmongCauses, toCause, toMaskedCause } from '../cause.ts';
import type { ArchivedRun, HistoryFilter } from '../history-api.ts';
import { extractKind } from '../task-kind.ts';
import { endsId, kindContains, toSearchWords } from '../word-search.ts';
import { maskedSearchText, searchable } from './payload-text.ts';
import { encodeTags, labelsContain } from './tag-text.ts';

type Conditions = Pick<HistoryFilter, 'text' | 'search' | 'payloadQueues' | 'cause'>;

/** Whether a filter has a condition that could confirm the guess of a sensitive value. */
export function readsValues({ text, search, cause }: Conditions): boolean {
  return (text ?? search ?? cause) !== undefined;
}

/**
 * Tests a run against those conditions.
 *
 * @param sensitive absent for a caller that may see everything
 */
export function matchesMasked(
  { taskId, spec, status: { error } }: Pick<ArchivedRun, 'taskId' | 'spec' | 'status'>,
  { text, search, payloadQueues, cause }: Conditions,
  sensitive: SensitiveHandlers | undefined,
): boolean {
  const masks = sensitive?.findMasks(spec);
  const payload = (text ?? search) === undefined ? '' : maskedSearchText(spec, masks);
  if (text?.some((part) => payload.includes(searchable(part))) === false) return false;
  const contains = (word: string) =>
    endsId(taskId, word) ||
    kindContains(extractKind(spec), word) ||
    labelsContain(encodeTags(spec), word) ||
    (payloadQueues?.includes(spec.queue) !== false && payload.includes(word));
  if (!toSearchWords(search ?? '').every(contains)) return false;
  if (cause === undefined) return true;
  if (error === undefined) return false;
  if (masks === undefined && isAmongCauses(toCause(error), cause)) return true;
  return (masks !== undefined || sensitive === undefined) && cause.includes(toMaskedCause(error).id);
}
