import { afterFinishing, decodeTicks, encodeTicks, type SchedulePaths, type TickRecord } from '@reeve/schedules';
import { type PrimaryStore, readZnodes } from '@reeve/task-store';
import type { TaskId } from '@reeve/tasks';
import { type ReadOptions, readEndedTasks } from './schedule-context.ts';

/** Each conflict means that a tick has just counted the schedule's finished tasks. */
const TRIES_MAX = 3;

export interface FailureCounterOptions extends ReadOptions {
  readonly store: PrimaryStore;
  readonly paths: SchedulePaths;
}

/** Counts the outcomes of scheduled tasks towards `pauseAfterFailures`, if retention deletes them before the next tick. */
export class FailureCounter {
  readonly #options: FailureCounterOptions;
  readonly #namesByTask = new Map<TaskId, string>();
  readonly #tasksByName = new Map<string, readonly TaskId[]>();

  constructor(options: FailureCounterOptions) {
    this.#options = options;
  }

  /** Sets the tasks of a schedule whose outcomes are not counted yet. */
  track(name: string, taskIds: readonly TaskId[] = []): void {
    for (const taskId of this.#tasksByName.get(name) ?? []) this.#namesByTask.delete(taskId);
    for (const taskId of taskIds) this.#namesByTask.set(taskId, name);
    if (taskIds.length === 0) this.#tasksByName.delete(name);
    else this.#tasksByName.set(name, taskIds);
  }

  /** Stores the counts of the schedules of these finished tasks, and returns their names. */
  async count(taskIds: readonly TaskId[]): Promise<readonly string[]> {
    const names = [...new Set(taskIds.flatMap((taskId) => this.#namesByTask.get(taskId) ?? []))];
    let open: readonly string[] = names.map((name) => this.#options.paths.ticks(name));
    for (let tries = 0; tries < TRIES_MAX && open.length > 0; tries += 1) open = await this.#update(open);
    return names;
  }

  /** Returns the paths of the tick records that have changed meanwhile. */
  async #update(paths: readonly string[]): Promise<readonly string[]> {
    const { client, store } = this.#options;
    const found = (await readZnodes(client, paths)).flatMap(({ path, data, stat }) => {
      const record = tryDecode(data);
      return record ? { path, version: stat.version, record } : [];
    });
    const taskIds = found.flatMap(({ record }) => record.unfinished);
    const ended = await readEndedTasks(this.#options, taskIds);
    const items = found.map(({ record, ...znode }) => {
      const statuses = record.unfinished.flatMap((taskId) => ended.get(taskId) ?? []);
      const unfinished = record.unfinished.filter((taskId) => !ended.has(taskId));
      const data = encodeTicks({ ...afterFinishing(record, statuses), unfinished });
      return { op: 'setData', ...znode, data } as const;
    });
    const refusals = await store.write({ items, toParts: (part) => [part], skipsWhenFull: true });
    return items.filter((_, at) => refusals[at]?.code === 'bad_version').map(({ path }) => path);
  }
}

/** The controller reports a damaged record when it reads the schedule. */
function tryDecode(data: Parameters<typeof decodeTicks>[0]): TickRecord | undefined {
  try {
    return decodeTicks(data);
  } catch {
    return undefined;
  }
}
