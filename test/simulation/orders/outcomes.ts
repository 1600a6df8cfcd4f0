import { readHandler, type Task } from '../checkers/task.ts';
import type { Recorder } from '../recorder.ts';
import { listItems } from './order.ts';

/** Adds the outcome of each run of an order to the ledger. */
export function noteOutcomes(recorder: Recorder): void {
  const { orders, ledger, provider } = recorder;
  for (const task of ledger.tasks.values()) noteLoneRetries(task, recorder);
  for (const [taskId, { order, body }] of orders) {
    for (const { status, end } of ledger.tasks.get(taskId)?.runs ?? []) {
      if (status === undefined || end === undefined) continue;
      if (status.outcome === 'succeeded') provider.note(order, { kind: 'success', items: listItems(body) }, end);
      // A run that no worker has begun says nothing about the undos of the one before it.
      else if (status.outcome !== 'lost' && status.attempts > 0)
        provider.note(order, { kind: 'failure', isUndoFailed: status.error?.undoFailed === true }, end);
    }
  }
}

/** A flag retries a child that its plain parent has replaced. A parent that still runs may replace it at any moment. */
function noteLoneRetries({ spec, runs }: Task, { ledger, provider, bulkRetries }: Recorder): void {
  const parent = ledger.tasks.get(spec.parent ?? '');
  if (parent === undefined || readHandler(parent) !== 'order-plain') return;
  for (const { isRetry, specs, start } of runs) {
    const { retried } = (specs[0]?.spec ?? {}) as { readonly retried?: { readonly resumedBy?: object } };
    const owner = parent.runs.findLast((run) => run.start.position < start.position);
    // The parent may fail between the selection of its child and that child's retry.
    const bulk = bulkRetries.find(({ end = start }) => end.position >= start.position);
    const hasEnded = (owner?.end ?? start).position < Math.min((bulk?.start ?? start).position, start.position);
    const hasFlag = bulkRetries.some(
      (call) => call.hasFlag && call.start.position <= start.position && start.position <= (call.end ?? start).position,
    );
    if (
      isRetry &&
      retried?.resumedBy === undefined &&
      (!hasEnded || (hasFlag && owner?.status?.outcome === 'succeeded'))
    )
      provider.note(spec.tags?.order ?? '', { kind: 'override', override: 'anything' }, start);
  }
}
