import type { Violation } from '../../history.ts';
import type { BulkCall } from '../../recorder.ts';
import { BULK, type BulkPayload } from '../../workloads/bundles.ts';
import { findRun } from '../attempts.ts';
import type { Ledger } from '../ledger.ts';
import { type Claim, readHandler, readPayload, type Task } from '../task.ts';
import { groupBy } from './groups.ts';

/** An assignment may be committed this much later than the time at which it counts. */
const WRITE_SLACK_MS = 52;

/** A call, with the tasks that it got and their claims at that time. */
interface Call extends BulkCall {
  readonly tasks: readonly Task[];
  readonly claims: readonly (Claim | undefined)[];
}

/** Checks the calls of the batch handler against their limits, and the outcome of each task against its payload. */
export function* checkBundles({ tasks }: Ledger, recorded: readonly BulkCall[]): Generator<Violation> {
  const calls = recorded.map((call): Call => {
    const own = call.items.map(({ taskId }) => tasks.get(taskId) as Task);
    const claims = call.items.map(({ fence }, at) =>
      findRun(own[at] as Task, fence)?.claims.find(({ fences }) => fences.includes(fence)),
    );
    return { ...call, tasks: own, claims };
  });
  for (const call of calls) yield* checkCall(call);
  yield* checkWhole(calls, tasks);
  const byKey = groupBy(calls, (call) => call.tasks[0]?.spec.keys?.[0] ?? '');
  yield* checkExclusion(byKey.get(`${BULK.family}:all`) ?? []);
  yield* checkRate(byKey.get('paced:all') ?? []);
  for (const task of tasks.values()) if (readHandler(task) === BULK.handler) yield* checkOutcome(task, calls);
}

function* checkCall({ tasks, claims, start }: Call): Generator<Violation> {
  const subject = `the call at ${Math.round(start.atMs)} ms`;
  if (tasks.length > BULK.size) yield { rule: 'bundle-size', message: `${subject} got ${tasks.length} tasks` };
  if (new Set(tasks.map(({ spec }) => `${spec.tags?.tenant} ${spec.keys}`)).size > 1)
    yield { rule: 'bundle-mixed', message: `${subject} mixed tenants or keys` };
  if (claims.includes(undefined)) yield { rule: 'fence', message: `${subject} got a task that was not assigned` };
}

/** A worker runs a bundle or hands it back as a whole. A task that is left out has ended instead, such as by a cancellation. */
function* checkWhole(calls: readonly Call[], tasks: Ledger['tasks']): Generator<Violation> {
  const called = new Set(calls.flatMap(({ claims }) => claims));
  const started = new Set([...called].map((claim) => claim?.bundleId));
  for (const task of tasks.values()) {
    for (const { claims, end } of task.runs) {
      const left = claims.filter(
        (claim) => claim.bundleId !== undefined && started.has(claim.bundleId) && !called.has(claim),
      );
      if (left.some(({ to }) => to !== end))
        yield { rule: 'bundle-part', taskId: task.id, message: 'was handed back, although the rest of its bundle ran' };
    }
  }
}

/** A call holds its key until its last task is no longer assigned. A paused worker may run on after that. */
function* checkExclusion(calls: readonly Call[]): Generator<Violation> {
  const spans = calls.map(({ claims }) => ({
    from: Math.min(...claims.map((claim) => claim?.from.position ?? Infinity)),
    to: Math.max(...claims.map((claim) => claim?.to?.position ?? Infinity)),
  }));
  const sorted = spans.toSorted((a, b) => a.from - b.from);
  if (sorted.some(({ from }, at) => from < (sorted[at - 1]?.to ?? 0)))
    yield { rule: 'bundle-limit', message: 'two calls held a key whose concurrency limit is 1' };
}

/** Each call needs a token of its own, also a call with a half of a split bundle. */
function* checkRate(calls: readonly Call[]): Generator<Violation> {
  const { limit, periodMs, burst } = BULK.rate;
  const times = calls
    .map(({ claims }) => Math.min(...claims.map((claim) => claim?.from.atMs ?? Infinity)))
    .sort((a, b) => a - b);
  const isExceeded = (fromMs: number, first: number) =>
    times
      .slice(first)
      .some((atMs, earlier) => earlier + 1 > burst + (limit * (atMs - fromMs + WRITE_SLACK_MS)) / periodMs);
  if (times.some(isExceeded)) yield { rule: 'bundle-limit', message: 'calls exceeded the rate limit of their key' };
}

/** Exactly the bad tasks fail. Good ones have no retries, so a split or a lost worker must not use one. */
function* checkOutcome(task: Task, calls: readonly Call[]): Generator<Violation> {
  const status = task.runs.at(-1)?.status;
  if (status === undefined || status.outcome === 'cancelled' || status.outcome === 'lost') return;
  const { kind } = readPayload(task) as BulkPayload;
  const fences = calls.flatMap(({ items }) =>
    items.filter(({ taskId }) => taskId === task.id).map(({ fence }) => fence),
  );
  const actual = status.outcome === 'succeeded' ? status.result : status.error?.message;
  const expected = { bad: task.id, poison: 'poison' }[kind as string] ?? `${task.id} ${Math.max(...fences)}`;
  const isRight =
    (status.outcome === 'failed') === (kind === 'bad' || kind === 'poison') && `${actual}`.endsWith(expected);
  if (!isRight)
    yield { rule: 'bundle-outcome', taskId: task.id, message: `is ${kind}, and ${status.outcome} with "${actual}"` };
  if (new Set(fences).size < fences.length)
    yield { rule: 'fence', taskId: task.id, message: 'started twice with one fence' };
}
