import { readHandler, type Task } from '../checkers/task.ts';
import type { Moment } from '../history.ts';
import type { Recorder } from '../recorder.ts';
import { flatten, listItems, type Order } from './order.ts';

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
      if (renamesBrokenCharge({ order, body }, end, recorder))
        provider.note(order, { kind: 'override', override: 'anything' }, end);
    }
  }
}

/** A bulk retry reruns the failed children of a plain parent that has gone on. Nothing says whether it has replaced them. */
function noteLoneRetries({ spec, runs }: Task, { ledger, provider, bulkRetries }: Recorder): void {
  const parent = ledger.tasks.get(spec.parent ?? '');
  if (parent === undefined || readHandler(parent) !== 'order-plain') return;
  for (const { isRetry, specs, start } of runs) {
    const { retried } = (specs[0]?.spec ?? {}) as { readonly retried?: { readonly resumedBy?: object } };
    const owner = parent.runs.findLast((run) => run.start.position < start.position);
    // The parent may fail between the selection of its child and that child's retry.
    const selected = bulkRetries.find(({ end = start }) => end.position >= start.position)?.start ?? start;
    const hasFailed =
      (owner?.end ?? start).position < Math.min(selected.position, start.position) &&
      owner?.status?.outcome !== 'succeeded';
    if (isRetry && retried?.resumedBy === undefined && !hasFailed)
      provider.note(spec.tags?.order ?? '', { kind: 'override', override: 'anything' }, start);
  }
}

/** A repair may replace a call that has not succeeded and has no undo, so no rule can tell that a new name means the same charge. */
function renamesBrokenCharge({ order, body }: Order, end: Moment, { ledger, provider }: Recorder): boolean {
  const bills = flatten(body).flatMap((work) =>
    work.op === 'charge' && work.args.renamed && !work.args.undo ? work.bills : [],
  );
  const hasSucceeded = (key: string) =>
    ledger.tasks
      .get(key)
      ?.runs.some((run) => run.status?.outcome === 'succeeded' && (run.end ?? end).position < end.position) ??
    ledger.tasks
      .keys()
      .flatMap((taskId) => ledger.journals.listWrites(taskId))
      .some(
        ({ entry, commit }) => entry.state === 'succeeded' && entry.value === key && commit.position < end.position,
      );
  return provider.ledger.some(
    (entry) =>
      entry.kind === 'charge' &&
      entry.order === order &&
      entry.at.position < end.position &&
      bills.includes(entry.item) &&
      !hasSucceeded(entry.id),
  );
}
