import { isSerialKey, offers, type TaskId, type TaskSpec, toRequirements, type WorkerRecord } from '@reeve/tasks';

/** Every rate limit of the model refills one token in this time, up to `BURST`. */
export const TOKEN_MS = 1_000;
export const BURST = 3;

export interface ModelTask {
  readonly taskId: TaskId;
  spec: TaskSpec;
  dueAt: number;
  attempts: number;
  /** Set from the decision until the attempt ends. */
  workerId: string | undefined;
  keptKeys: readonly string[];
}

/** States all limits by brute force. Names are `queue:NAME`, `handler:NAME` and `key:KEY`. */
export class LimitsModel {
  now = 100_000;
  /** The unfinished tasks in commit order. */
  readonly tasks = new Map<TaskId, ModelTask>();
  readonly workers = new Map<string, WorkerRecord>();
  /** Concurrency limits, where 0 is a pause. */
  readonly limits = new Map<string, number>();
  readonly rated = new Set<string>();
  readonly holds = new Map<string, number>();
  /** When each token bucket is full again. */
  readonly fullAt = new Map<string, number>();

  get waiting(): readonly ModelTask[] {
    return [...this.tasks.values()].filter(({ workerId }) => workerId === undefined);
  }

  get running(): readonly ModelTask[] {
    return [...this.tasks.values()].filter(({ workerId }) => workerId !== undefined);
  }

  /** Returns the rule that forbids starting a task on a worker now. */
  findObstacle(task: ModelTask, workerId: string): string | undefined {
    const record = this.workers.get(workerId);
    const own = this.running.filter((other) => other.workerId === workerId);
    if (task.workerId !== undefined || task.dueAt > this.now) return 'not ready';
    if (record?.phase !== 'accepting' || !offers(record, toRequirements(task.spec))) return 'not eligible';
    if (own.length >= record.slots) return 'slots';
    const gpus = [task, ...own].reduce((sum, { spec }) => sum + (spec.needs?.gpu ?? 0), 0);
    if (gpus > (record.resources?.gpu ?? 0)) return 'resources';
    return listNames(task).find((name) => this.#isFull(task, name) || this.#isThrottled(task, name));
  }

  /** Whether another due task waits for the same bucket with a higher cost, for which the tokens may be saved. */
  isBehindHigherCost(task: ModelTask): boolean {
    const isRival = (other: ModelTask, name: string) =>
      listNames(other).includes(name) && costOf(other, name) > costOf(task, name) && this.#isThrottled(other, name);
    return listNames(task).some((name) =>
      this.waiting.some((other) => other.dueAt <= this.now && isRival(other, name)),
    );
  }

  /** Whether two tasks need room in the same limit. */
  shareLimit(a: ModelTask, b: ModelTask): boolean {
    return listNames(a).some((name) => (this.limits.has(name) || this.rated.has(name)) && listNames(b).includes(name));
  }

  /** Takes or returns a task's tokens. */
  charge(task: ModelTask, sign: 1 | -1): void {
    for (const name of listNames(task).filter((one) => this.rated.has(one)))
      this.fullAt.set(name, Math.max(this.now, this.fullAt.get(name) ?? 0) + sign * costOf(task, name) * TOKEN_MS);
  }

  #isFull(task: ModelTask, name: string): boolean {
    const key = name.slice('key:'.length);
    if (task.keptKeys.includes(key)) return false;
    const sharing = [...this.tasks.values()].filter((other) => listNames(other).includes(name));
    const holders = sharing.filter(({ workerId, keptKeys }) => workerId !== undefined || keptKeys.includes(key));
    if (!isSerialKey(key)) return holders.length >= (this.limits.get(name) ?? Infinity);
    const due = sharing.filter(({ dueAt }) => dueAt <= this.now);
    return holders.length > 0 || (due.find(({ keptKeys }) => keptKeys.length > 0) ?? due[0]) !== task;
  }

  #isThrottled(task: ModelTask, name: string): boolean {
    if ((this.holds.get(name) ?? 0) > this.now) return true;
    const cost = this.rated.has(name) ? Math.min(BURST, costOf(task, name)) : 0;
    return cost > 0 && (this.fullAt.get(name) ?? 0) - (BURST - cost) * TOKEN_MS > this.now;
  }
}

function listNames({ spec: { queue, work, keys = [] } }: ModelTask): readonly string[] {
  return [`queue:${queue}`, `handler:${work.kind === 'handler' && work.handler}`, ...keys.map((key) => `key:${key}`)];
}

function costOf({ spec }: ModelTask, name: string): number {
  return name.startsWith('key:api:') ? (spec.cost?.api ?? 1) : 1;
}
