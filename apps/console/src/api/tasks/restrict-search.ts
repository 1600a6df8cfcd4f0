import type { IndexFilter } from '@reeve/task-index';
import { restrictFilter } from '../../auth/caller.ts';
import type { RequestContext } from '../route.ts';

/** Like `restrictFilter`. A search by text or cause waits until the index has applied the current sensitive paths. */
export async function restrictSearch<T extends Pick<IndexFilter, 'queue' | 'text' | 'cause'>>(
  { state, caller }: Pick<RequestContext<unknown, unknown>, 'state' | 'caller'>,
  filter: T,
): Promise<T> {
  const restricted = restrictFilter(caller, filter);
  if ((filter.text ?? filter.cause) !== undefined) await state.sensitive.current();
  return restricted;
}
