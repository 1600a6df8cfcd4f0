import { type IndexFilter, readsValues } from '@reeve/task-index';
import { restrictFilter } from '../../auth/caller.ts';
import type { RequestContext } from '../route.ts';

/** Like `restrictFilter`. A search by words, text or cause waits until the index has applied the current sensitive paths. */
export async function restrictSearch<T extends IndexFilter>(
  { state, caller }: Pick<RequestContext, 'state' | 'caller'>,
  filter: T,
): Promise<T> {
  const restricted = restrictFilter(caller, filter);
  if (readsValues(filter)) await state.sensitive.current();
  return restricted;
}
