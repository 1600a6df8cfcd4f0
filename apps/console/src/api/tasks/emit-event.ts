import type { Reeve } from '@reeve/sdk';
import { type EmitRequest, Emitter, getSession } from '@reeve/sdk/following';
import { narrowTo, requireQueueOfTask } from '../../auth/caller.ts';
import { rejectMask } from '../../sensitive/reveal.ts';
import type { RequestContext } from '../route.ts';

const emitters = new WeakMap<Reeve, Emitter>();

export function getEmitter(reeve: Reeve): Emitter {
  const { connection, layout } = getSession(reeve);
  return emitters.getOrInsertComputed(reeve, () => new Emitter(connection, layout));
}

/** @throws ApiError `not_allowed` unless the caller may submit to the queues of all subscribers */
export async function authorizeEmit(
  { state, caller }: Pick<RequestContext<unknown, unknown>, 'state' | 'caller'>,
  { event, payload }: EmitRequest,
): Promise<void> {
  const submitter = narrowTo(caller, 'submit');
  rejectMask(payload);
  if (submitter.queues === undefined) return;
  for (const target of await getEmitter(state.reeve).listTargets(event)) requireQueueOfTask(submitter, target);
}
