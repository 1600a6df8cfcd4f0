import {
  ClusterState,
  type PendingTask,
  type PlanLimits,
  type PreloadedRecords,
  SchedulerState,
} from '@reeve/scheduler';
import { Layout, type RetryRecord, type TaskId, type TaskSpec, type WorkerRecord } from '@reeve/tasks';
import { specOf, workerOf } from '../../tasks/test/fixtures.ts';

export const limits: PlanLimits = { decisionsMax: 1_000, prefetch: { horizonMs: 100, tasksMax: 1_000 } };

/** A primary's view of the tree, driven by watch events. The test supplies the records. */
export class FakeTree {
  readonly layout = new Layout();
  readonly cluster = new ClusterState(this.layout);
  readonly specs = new Map<TaskId, TaskSpec>();
  readonly retries = new Map<TaskId, RetryRecord>();
  readonly #zxids = new Map<TaskId, number>();
  /** Tasks whose reads carry an `mzxid`, as those of delayed specs do. Only these can enter the delay index. */
  readonly mzxids = new Map<TaskId, number>();
  #state: SchedulerState | undefined;

  /** The scheduler state of the current term, created on first use. */
  get state(): SchedulerState {
    this.#state ??= new SchedulerState(this.cluster, 0);
    return this.#state;
  }

  /** Simulates a failover. */
  takeOver(now = 0, preloaded?: PreloadedRecords): SchedulerState {
    this.#state = new SchedulerState(this.cluster, now, preloaded);
    return this.#state;
  }

  created(path: string): void {
    this.cluster.apply({ type: 'created', path });
  }

  deleted(path: string): void {
    this.cluster.apply({ type: 'deleted', path });
  }

  worker(workerId: string, different: Partial<WorkerRecord> = {}): void {
    this.created(this.layout.worker(workerId));
    this.created(this.layout.assignmentsOf(workerId));
    const view = this.cluster.workers.get(workerId);
    if (view !== undefined) this.state.workers.learn(view, workerOf(different));
  }

  submit(taskId: TaskId, different: Partial<TaskSpec> = {}, zxid = this.#zxids.size + 1): void {
    this.#zxids.set(taskId, zxid);
    this.specs.set(taskId, specOf(different));
    this.created(this.layout.task(taskId));
  }

  assign(taskId: TaskId, workerId: string): void {
    this.created(this.layout.assignment(workerId, taskId));
  }

  finish(taskId: TaskId, workerId: string): void {
    this.created(this.layout.status(taskId));
    this.deleted(this.layout.assignment(workerId, taskId));
  }

  retry(taskId: TaskId, workerId: string, record: RetryRecord): void {
    this.retries.set(taskId, record);
    this.created(this.layout.retry(taskId));
    this.deleted(this.layout.assignment(workerId, taskId));
  }

  /** Reads all unread tasks. */
  read(): void {
    const { state } = this;
    const take = () => state.reads.takeUnread(10_000, Number.POSITIVE_INFINITY);
    for (let tasks = take(); tasks.length > 0; tasks = take()) {
      for (const task of tasks) state.reads.learnTask(task, this.recordsOf(task));
    }
  }

  /** Reads the tasks assigned in an earlier term, to count them towards limits. */
  count(): void {
    for (const task of this.state.reads.takeUncounted(10_000)) this.state.reads.learnQueue(task, this.recordsOf(task));
  }

  /** Reads, plans, and returns the assigned tasks by worker. */
  plan(now: number, different: Partial<PlanLimits> = {}): Record<string, readonly TaskId[]> {
    this.read();
    const given: Record<string, TaskId[]> = {};
    for (const { taskId, workerId } of this.state.plan({ ...limits, ...different }, now).decisions) {
      given[workerId] = [...(given[workerId] ?? []), taskId];
    }
    return given;
  }

  recordsOf({ taskId, requirements, retryUnread }: PendingTask) {
    const spec = this.specs.get(taskId);
    const retry = this.retries.get(taskId);
    const mzxid = this.mzxids.get(taskId);
    return {
      ...(requirements === undefined &&
        spec && { spec: { ...found(spec, this.#zxids.get(taskId)), ...(mzxid && { mzxid }) } }),
      ...(retryUnread && retry && { retry: found(retry) }),
    };
  }
}

function found<T>(value: T, czxid = 1) {
  return { kind: 'found' as const, value, czxid, ctime: 1, version: 0 };
}
