import type { Coordination } from '@reeve/client';
import { TaskStore, WaitChecker } from '@reeve/task-store';
import { findValue, type KeyDeadlock, type TaskId, type TaskSpec, toAncestorDeadlock } from '@reeve/tasks';
import { ReeveError } from '../reeve-error.ts';
import type { ScanOptions } from '../waiting/task-scan.ts';
import type { Wait } from './pending-waits.ts';

const ANCESTORS_MAX = 100;

/**
 * Finds waits that can never end: a task waiting for itself, for an ancestor that it joined through a deduplication
 * key, or for a task that needs a serial key of its family. Limits that an operator can raise are reported by `status` instead.
 */
export class DeadlockFinder {
  /** `safe`: it cannot deadlock. `cleared`: only a descendant of the awaited task can make it deadlock. */
  readonly #verdicts = new WeakMap<Wait, 'safe' | 'cleared'>();

  async find(
    client: Coordination,
    { layout, request }: ScanOptions,
    waits: readonly Wait[],
  ): Promise<ReadonlyMap<Wait, ReeveError>> {
    const checker = new WaitChecker(client, layout, request);
    const store = new TaskStore(client, layout);
    const specs = new Map<TaskId, ReturnType<ReadSpec>>();
    const readSpec: ReadSpec = (taskId) =>
      specs.getOrInsertComputed(taskId, async () => findValue((await store.readSpecs([taskId], request))[0]));
    const errors = new Map<Wait, ReeveError>();
    const unsafe = waits.filter((wait) => this.#verdicts.get(wait) !== 'safe');
    for (const [waiter, own] of Map.groupBy(unsafe, (wait) => wait.waiter)) {
      if (waiter === undefined) continue;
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

type ReadSpec = (taskId: TaskId) => Promise<TaskSpec | undefined>;

async function findCycle(
  { taskId, origin }: Wait,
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
