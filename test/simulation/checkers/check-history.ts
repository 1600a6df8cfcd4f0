import { NOTICE_QUEUE } from '@reeve/tasks';
import { type History, isHanging, type Violation } from '../history.ts';
import { checkAttempts } from './attempts.ts';
import { checkCalls } from './calls.ts';
import { checkGraphs, findGraphRoot } from './graphs/graphs.ts';
import type { Ledger } from './ledger.ts';
import { checkGroups, groupBy } from './limits/groups.ts';
import { checkDevices } from './limits/resources.ts';
import { isReleaseTask } from './pins.ts';
import { readHandler, readJob, type Task } from './task.ts';

/** The checks at the end of a run, after the faults have stopped and the cluster has had time to recover. */
export function* checkHistory(ledger: Ledger, history: Pick<History, 'attempts' | 'calls'>): Generator<Violation> {
  const attempts = groupBy(history.attempts, ({ taskId }) => taskId);
  const calls = groupBy(history.calls, ({ taskId }) => taskId);
  // `checkLoops`, `checkConversations`, `checkOutbox` and `checkBundles` check the tasks of their own stories.
  const isLoop = (task: Task) =>
    ['loop', 'inbox', 'relayed', 'relayed-inbox', 'bulk'].includes(readHandler(task) ?? '');
  // `checkEvents` checks emits.
  const isOfEvent = (task: Task) => /^(heard-|announce)/.test(readHandler(task) ?? '');
  // `checkLedger` judges orders.
  const isOrder = (task: Task | undefined) => task?.spec.tags?.order !== undefined;
  // `checkSwarm` checks the generated tasks, and `checkPins` those of releases.
  const tasks = new Map(
    [...ledger.tasks].filter(
      ([, task]) =>
        readJob(task) === undefined &&
        task.spec.queue !== NOTICE_QUEUE &&
        !isReleaseTask(task) &&
        !isLoop(task) &&
        !isOfEvent(task) &&
        !isOrder(task),
    ),
  );
  for (const task of tasks.values()) {
    // The passes of this durable handler are not recorded. `checkGraphs` checks its children.
    if (!['stages', 'checkout', 'repair', 'caller', 'request', 'request-step'].includes(readHandler(task) ?? ''))
      yield* checkAttempts(task, attempts.get(task.id) ?? []);
  }
  for (const taskId of new Set([...ledger.tasks.keys(), ...calls.keys()])) {
    if (isOrder(ledger.tasks.get(taskId))) continue;
    yield* checkCalls(taskId, ledger.tasks.get(taskId), calls.get(taskId) ?? []);
  }
  // `checkApprovals` checks the workflows that wait for approvals.
  const isApproval = (task: Task) => /^workflow:(approvals|review)$/.test(readHandler(task) ?? '');
  const others = [...tasks].filter(([, task]) => findGraphRoot(task, tasks) === undefined && !isApproval(task));
  yield* checkGroups(new Map(others));
  yield* checkGraphs(tasks, history.calls);
  yield* checkDevices(ledger.tasks, history.attempts);
  for (const { id, claims } of ledger.unfinished) {
    yield { rule: 'progress', taskId: id, message: `is still ${claims.size > 0 ? 'assigned' : 'waiting'}` };
  }
  if (ledger.unfinished.size > 0) return;
  for (const { method, taskId } of history.calls.filter(isHanging)) {
    yield { rule: 'call-hangs', taskId, message: `${method}() has not returned` };
  }
  for (const path of ledger.transient) yield { rule: 'leftover', message: `${path} was not deleted` };
}
