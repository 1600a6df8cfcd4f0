import type { HandlerSummary } from '@reeve/console/answers';
import { patch } from './api.ts';
import { lastChange, type QueueChange } from './queue-changes.ts';

/** Pauses or resumes a handler, and records how to undo it. @throws RequestError */
export async function changeHandler(
  { handler, paused: before }: Pick<HandlerSummary, 'handler' | 'paused'>,
  paused: NonNullable<QueueChange['paused']>,
): Promise<void> {
  const path = `/handlers/${encodeURIComponent(handler)}`;
  const reason = before?.reason === undefined ? {} : { reason: before.reason };
  await patch(path, { paused });
  const text = `Handler ${handler} ${paused === false ? 'resumed' : 'paused'}.`;
  lastChange.set({ text, undo: () => patch(path, { paused: before !== undefined && reason }) });
}
