import type { Commit, Violation } from '../../history.ts';
import { findKeyRate, RATES, type Rate } from '../../settings.ts';
import type { Pass } from '../../swarm/observations.ts';
import { isFanOut, isResumption, type StoredSpec, type Task } from '../task.ts';
import { groupBy } from './groups.ts';
import { listPermits } from './permits.ts';

/** An assignment may be committed this much later than the time at which it counts. */
const WRITE_SLACK_MS = 50;
/** A worker may start a task this much later than usual. */
const START_SLACK_MS = 250;
/** Processes round their clocks to milliseconds. */
const ROUNDING_MS = 2;

interface Start {
  readonly task: Task;
  readonly commit: Commit;
}

/** Checks the rate limits against the commit log, whichever primary wrote it. */
export function* checkRates(tasks: ReadonlyMap<string, Task>, commits: readonly Commit[]): Generator<Violation> {
  const ofTasks = listStarts(tasks, commits).flatMap((start) =>
    listBuckets(start).map((bucket) => ({ ...start, ...bucket })),
  );
  const ofSteps = listPermits(commits).flatMap(({ taskId, record, grants }) =>
    grants.flatMap(({ from: commit }) =>
      listKeyBuckets(record).map((bucket) => ({ task: tasks.get(taskId) as Task, commit, ...bucket })),
    ),
  );
  const payments = [...ofTasks, ...ofSteps].sort((a, b) => a.commit.position - b.commit.position);
  for (const paid of groupBy(payments, ({ name }) => name).values()) yield* checkWindows(paid);
}

/** Checks when the handlers of the limited queue really start. Lasting delays, which workers accept, may exceed it. */
export function* checkHandlerStarts(tasks: ReadonlyMap<string, Task>, passes: readonly Pass[]): Generator<Violation> {
  const { name, burst, limit, periodMs } = RATES.queue;
  const starts = passes.filter(({ taskId }) => tasks.get(taskId)?.spec.queue === name).map(({ start }) => start.atMs);
  for (const [first, fromMs] of starts.entries()) {
    const allowed = (atMs: number) => burst + (limit * (atMs - fromMs + WRITE_SLACK_MS + START_SLACK_MS)) / periodMs;
    const excess = starts.slice(first).findIndex((atMs, earlier) => earlier + 1 > allowed(atMs));
    if (excess === -1) continue;
    yield {
      rule: 'rate-limit',
      message: `${excess + 1} handlers of ${name} started together at ${Math.round(fromMs)} ms`,
    };
    return;
  }
}

function listStarts(tasks: ReadonlyMap<string, Task>, commits: readonly Commit[]): readonly Start[] {
  const starts: Start[] = [];
  for (const commit of commits) {
    for (const { op, path, data } of commit.changes) {
      const [, , folder, , name = ''] = path.split('/');
      const { batch, taskIds = [name] } = (data ?? {}) as { batch?: string; taskIds?: string[] };
      // An assignment that replaces a batch continues its attempt.
      if (op !== 'create' || batch !== undefined || (folder !== 'assignments' && folder !== 'batches')) continue;
      for (const task of taskIds.flatMap((id) => tasks.get(id) ?? [])) starts.push({ task, commit });
    }
  }
  return starts;
}

function listBuckets({ task, commit }: Start): readonly { name: string; rate: Rate; cost: number }[] {
  const spec = task.runs.flatMap(({ specs }) => specs).findLast((one) => one.commit.zxid < commit.zxid)?.spec ?? {};
  const handler = RATES.handlers.names.find((name) => spec.work?.kind === 'handler' && spec.work.handler === name);
  return [
    ...(isResumption(task, commit) ? [] : listKeyBuckets(spec)),
    ...(handler === undefined ? [] : [{ name: handler, rate: RATES.handlers, cost: 1 }]),
    ...(spec.queue === RATES.queue.name && !isFanOut(task) ? [{ name: spec.queue, rate: RATES.queue, cost: 1 }] : []),
  ];
}

function listKeyBuckets({ keys = [], cost }: Pick<StoredSpec, 'keys' | 'cost'>): ReturnType<typeof listBuckets> {
  return Object.entries(RATES.families).flatMap(([family, rate]) =>
    keys
      .filter((key) => key.startsWith(`${family}:`))
      .map((name) => ({ name, rate: findKeyRate(name, rate), cost: cost?.[name] ?? cost?.[family] ?? 1 })),
  );
}

/** The reference model: in every window, the assigned cost is at most max(burst, largest cost) + rate × window. */
function* checkWindows(paid: readonly (Start & { name: string; rate: Rate; cost: number })[]): Generator<Violation> {
  for (const [first, { commit: from, name, rate }] of paid.entries()) {
    let [total, largest] = [0, 0];
    for (const { commit, cost, task } of paid.slice(first)) {
      [total, largest] = [total + cost, Math.max(largest, cost)];
      const windowMs = commit.atMs - from.atMs;
      const refilled = (rate.limit * (windowMs + WRITE_SLACK_MS + ROUNDING_MS)) / rate.periodMs;
      if (total <= Math.max(rate.burst, largest) + refilled) continue;
      yield {
        rule: 'rate-limit',
        taskId: task.id,
        message: `${name} was charged ${total} in ${Math.round(windowMs)} ms`,
      };
      return;
    }
  }
}
