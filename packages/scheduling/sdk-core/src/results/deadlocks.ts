import type { Coordination } from '@reeve/client';
import { TaskStore, WaitChecker } from '@reeve/task-store';
import { findValue, type KeyDeadlock, type TaskId, type TaskSpec, toAncestorDeadlock } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';
import type { ScanOptions } from '../waiting/task-scan.ts';

const ANCESTORS_MAX = 100;

/** A wait of one task for another. */
interface TaskWait {
  readonly taskId: TaskId;
  readonly waiter: TaskId | undefined;
  readonly origin: string;
}

/**
 * Finds waits that can never end: a task waiting for itself, for an ancestor that it joined through a deduplication
 * key, or for a task that needs a serial key of its family. Limits that an operator can raise are reported by `status` instead.
 */
export class DeadlockFinder<Wait extends TaskWait> {
  /** `safe`: it cannot deadlock. `cleared`: only a descendant of the awaited task can make it deadlock. */
  readonly #verdicts = new WeakMap<Wait, 'safe' | 'cleared'>();

  async find(
    client: Coordination,
    { layout, request }: ScanOptions,
    waits: readonly Wait[],
  ): Promise<ReadonlyMap<Wait, ReeveError>> {
    const checker = new WaitChecker(client, layout, request);
    const store = new TaskStore(client, layout);
    const readSpec = cacheSpecs(store, request);
    const errors = new Map<Wait, ReeveError>();
    for (const [waiter, own] of groupByWaiter(waits.filter((wait) => this.#verdicts.get(wait) !== 'safe'))) {
      const awaited = own.map(({ taskId }) => taskId);
      const cleared = new Set(own.filter((wait) => this.#verdicts.has(wait)).map(({ taskId }) => taskId));
      const { deadlocks, mayDeadlock, blockedSince } = await checker.check(waiter, awaited, cleared);
      for (const wait of own) {
        const { taskId } = wait;
        const found = (await findCycle(wait, waiter, readSpec)) ?? deadlocks.get(taskId);
        if (found === undefined) {
          if (blockedSince === undefined) this.#verdicts.set(wait, mayDeadlock ? 'cleared' : 'safe');
        } else if ((await store.readStatuses([taskId], request))[0]?.kind === 'missing')
          errors.set(wait, new ReeveError({ code: 'task_deadlock', taskId, advice: found.advice }, found.message));
      }
    }
    return errors;
  }
}

function groupByWaiter<Wait extends TaskWait>(waits: readonly Wait[]): ReadonlyMap<TaskId, readonly Wait[]> {
  const groups = new Map<TaskId, Wait[]>();
  for (const wait of waits) {
    if (wait.waiter !== undefined && groups.get(wait.waiter)?.push(wait) === undefined) groups.set(wait.waiter, [wait]);
  }
  return groups;
}

type ReadSpec = (taskId: TaskId) => Promise<TaskSpec | undefined>;

function cacheSpecs(store: TaskStore, request: ScanOptions['request']): ReadSpec {
  const specs = new Map<TaskId, TaskSpec | undefined>();
  return async (taskId) => {
    if (!specs.has(taskId)) {
      const [found] = await store.readSpecs([taskId], request);
      specs.set(taskId, findValue(found));
    }
    return specs.get(taskId);
  };
}

async function findCycle(
  { taskId, origin }: TaskWait,
  waiter: TaskId,
  readSpec: ReadSpec,
): Promise<KeyDeadlock | undefined> {
  const isCycle = taskId === waiter || (origin === 'joined' && (await isAncestor(taskId, waiter, readSpec)));
  return isCycle ? toAncestorDeadlock(waiter, taskId) : undefined;
}

async function isAncestor(candidate: TaskId, taskId: TaskId, readSpec: ReadSpec): Promise<boolean> {
  let current: TaskId | undefined = taskId;
  for (let depth = 0; current !== undefined && depth < ANCESTORS_MAX; depth += 1) {
    current = (await readSpec(current))?.parent;
    if (current === candidate) return true;
  }
  return false;
}
