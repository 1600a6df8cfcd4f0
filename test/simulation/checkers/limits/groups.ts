/* Guarantees that span several tasks: serial keys, children, workflows and schedules. */

import type { Violation } from '../../history.ts';
import { findRun } from '../attempts.ts';
import { readHandler, readPayload, type Task } from '../task.ts';

export function groupBy<T, K>(items: Iterable<T>, keyOf: (item: T) => K | undefined): Map<K, T[]> {
  const groups = new Map<K, T[]>();
  for (const item of items) {
    const key = keyOf(item);
    if (key === undefined) continue;
    const group = groups.get(key);
    if (group === undefined) groups.set(key, [item]);
    else group.push(item);
  }
  return groups;
}

const startZxid = (task: Task | undefined) => task?.runs[0]?.start.zxid ?? Number.POSITIVE_INFINITY;
const endZxid = (task: Task | undefined) => task?.runs[0]?.end?.zxid ?? Number.POSITIVE_INFINITY;
const hasSucceeded = (task: Task | undefined) => task?.runs[0]?.status?.outcome === 'succeeded';

export function* checkGroups(tasks: ReadonlyMap<string, Task>): Generator<Violation> {
  const all = [...tasks.values()];
  const ordered = all.filter((task) => readPayload(task).order !== undefined && hasSucceeded(task));
  for (const group of groupBy(ordered, ({ spec }) => spec.keys?.[0]).values()) yield* checkSerialOrder(group);
  for (const group of groupBy(all, ({ spec }) => spec.schedule?.name).values()) yield* checkSchedule(group);
  for (const [parentId, children] of groupBy(all, ({ spec }) => spec.parent)) {
    const parent = tasks.get(parentId);
    // `checkCodeChanges` and `checkRepairs` check these parents.
    if (parent === undefined || ['checkout', 'repair'].includes(readHandler(parent) ?? '')) continue;
    yield* readPayload(parent).children === undefined
      ? checkWorkflow(parent, children)
      : checkChildren(parent, children);
  }
}

function* checkSerialOrder(tasks: readonly Task[]): Generator<Violation> {
  const orders = tasks.toSorted((a, b) => endZxid(a) - endZxid(b)).map((task) => readPayload(task).order ?? 0);
  if (orders.every((order, i) => order >= (orders[i - 1] ?? 0))) return;
  yield {
    rule: 'serial-order',
    message: `the tasks of ${tasks[0]?.spec.keys?.[0]} finished in the order ${orders.join(', ')}`,
  };
}

function* checkSchedule(tasks: readonly Task[]): Generator<Violation> {
  const [first] = tasks;
  const expected = first && readPayload(first).ticks;
  const ticks = tasks.flatMap(({ runs, spec }) => runs.map(() => spec.schedule?.at));
  if (ticks.length === expected && new Set(ticks).size === expected) return;
  yield {
    rule: 'schedule',
    message: `${first?.spec.schedule?.name} must submit ${expected} ticks once each, and submitted ${ticks.join(', ')}`,
  };
}

function* checkChildren(parent: Task, children: readonly Task[]): Generator<Violation> {
  const expected = readPayload(parent).children;
  // A parent that is deleted and submitted again, as after a lost reply, finds the children of its first life.
  if (parent.runs.slice(1).some(({ isRetry }) => !isRetry)) return;
  // Retention may delete a child, which a retry of its parent then submits again with its own fence.
  const payloads = children.flatMap(({ runs, spec }) =>
    runs.map(({ specs }) => readPayload({ spec: specs[0]?.spec ?? spec })),
  );
  for (const run of parent.runs) {
    const parts = payloads
      .filter(({ parentFence = 0 }) => findRun(parent, parentFence) === run)
      .map(({ part }) => part);
    if (new Set(parts).size === parts.length && (run.status?.outcome !== 'succeeded' || parts.length === expected))
      continue;
    yield {
      rule: 'children',
      taskId: parent.id,
      message: `must have ${expected} children, and has the parts ${parts.join(', ')}`,
    };
  }
}

/** The simulated workflow runs `second` after `first`, and `cleanup` after all others, however they end. */
function* checkWorkflow(workflow: Task, steps: readonly Task[]): Generator<Violation> {
  const fail = (message: string): Violation => ({ rule: 'workflow', taskId: workflow.id, message });
  const [first, second, cleanup] = ['first', 'second', 'cleanup'].map((name) =>
    steps.find((step) => readPayload(step).part === name),
  );
  const outcome = workflow.runs[0]?.status?.outcome;
  if (new Set(steps.map((step) => readPayload(step).part)).size < steps.flatMap(({ runs }) => runs).length) {
    yield fail('a step was submitted twice');
  }
  if (second !== undefined && !(hasSucceeded(first) && endZxid(first) < startZxid(second))) {
    yield fail('a step was submitted before the step that it depends on had succeeded');
  }
  if (steps.some((step) => startZxid(step) > startZxid(cleanup)))
    yield fail('a step was submitted after the clean-up step');
  if (outcome === undefined || outcome === 'lost') return;
  if (outcome === 'succeeded' && !hasSucceeded(second)) yield fail('succeeded although a step did not');
  if (cleanup === undefined) yield fail(`ended as ${outcome} without its clean-up step`);
  else if (steps.some((step) => endZxid(step) > endZxid(workflow)))
    yield fail(`ended as ${outcome} while a step was unfinished`);
}
