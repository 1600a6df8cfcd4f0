import { measureJson } from '@reeve/base';
import { hasSerialKey, type NewTask, type TaskId, type TaskRequirements, type TaskSpec } from '@reeve/tasks';
import { listAdoptedTasks } from '../cluster/adopted-tasks.ts';
import type { ClusterState } from '../cluster/cluster-state.ts';
import type { Deadlines } from '../deadlines.ts';
import type { Cancellations } from '../durable/cancellations.ts';
import type { Gates } from '../gates/gates.ts';
import type { SlotGrants } from '../placement/slot-grants.ts';
import type { PlanClock } from '../plan-clock.ts';
import type { ExpiringTasks } from '../retention/expiring-tasks.ts';
import type { PreloadedRecords } from '../standby/preloaded-records.ts';
import { QueueTally } from '../statistics/queue-tally.ts';
import type { TaskCensus } from '../statistics/task-census.ts';
import type { HandlerDeclarations } from './handler-declarations.ts';
import type { KeptRecords } from './kept-records.ts';
import type { PendingTask, StoredSpec } from './pending-task.ts';
import type { TaskBacklog } from './task-backlog.ts';

interface TaskSpecsOptions {
  readonly cluster: ClusterState;
  readonly clock: PlanClock;
  readonly backlog: TaskBacklog;
  readonly gates: Gates;
  readonly deadlines: Deadlines;
  readonly preloaded: PreloadedRecords;
  readonly records: KeptRecords;
  readonly cancellations: Cancellations;
  readonly expiringTasks: ExpiringTasks;
  readonly census: TaskCensus;
  readonly declarations: HandlerDeclarations;
  readonly grants: SlotGrants;
}

/** Passes a task's spec to every part that depends on it, whether it was read, preloaded or submitted by this primary. */
export class TaskSpecs {
  /** Counts the tasks submitted in this term, once they are read. */
  readonly submitted = new QueueTally();
  readonly #cluster: ClusterState;
  readonly #clock: PlanClock;
  readonly #backlog: TaskBacklog;
  readonly #gates: Gates;
  readonly #deadlines: Deadlines;
  readonly #preloaded: PreloadedRecords;
  readonly #records: KeptRecords;
  readonly #cancellations: Cancellations;
  readonly #expiringTasks: ExpiringTasks;
  readonly #census: TaskCensus;
  readonly #declarations: HandlerDeclarations;
  readonly #grants: SlotGrants;
  /** The specs of tasks that this primary is submitting. */
  readonly #submitting = new Map<TaskId, TaskSpec>();

  constructor(options: TaskSpecsOptions) {
    this.#cluster = options.cluster;
    this.#clock = options.clock;
    this.#backlog = options.backlog;
    this.#gates = options.gates;
    this.#deadlines = options.deadlines;
    this.#preloaded = options.preloaded;
    this.#records = options.records;
    this.#cancellations = options.cancellations;
    this.#expiringTasks = options.expiringTasks;
    this.#census = options.census;
    this.#declarations = options.declarations;
    this.#grants = options.grants;
  }

  /** Registers tasks that this primary is about to submit, which saves reading them. Always follow with `endSubmit`. */
  beginSubmit(tasks: readonly NewTask[]): void {
    // The order of serial tasks depends on the zxid, which only a read reveals.
    for (const { taskId, spec } of tasks) if (!hasSerialKey(spec)) this.#submitting.set(taskId, spec);
  }

  /** Call after the write has settled and its events have been applied. */
  endSubmit(tasks: readonly NewTask[]): void {
    for (const { taskId } of tasks) this.#submitting.delete(taskId);
  }

  /** Applies the spec of a task if this primary is submitting it, unless it lacks defaults of its handler. */
  learnOwn(task: PendingTask): void {
    const own = this.#submitting.get(task.taskId);
    if (own === undefined || this.#declarations.findLacking({ value: own })) return;
    this.learn(task, { value: own, czxid: 0, bytes: measureJson(own.work) });
  }

  /** Like `apply`, for a waiting task. It may be a new submission, or the first task with keys. */
  learn(task: PendingTask, spec: StoredSpec): void {
    const isNew = task.isUnreadArrival;
    if (isNew) this.submitted.add(spec.value.queue);
    this.apply(task, spec);
    if (isNew && task.notBefore === 0) this.#grants.countArrival(task.requirements as TaskRequirements);
    if (task.keys.length > 0) this.#gates.concurrency.keysSeen(listAdoptedTasks(this.#cluster));
  }

  apply(task: PendingTask, spec: StoredSpec): void {
    this.#deadlines.learn(task, spec.value);
    if (task.requirements === undefined) this.#records.learnSpec(task, spec);
    const { queue, work } = spec.value;
    const policy = this.#declarations.findPolicy(queue, work.kind === 'handler' ? work.handler : undefined);
    this.#backlog.learnSpec(task, spec, policy);
    this.#preloaded.request(task.keys);
    const earlier =
      task.after === undefined || task.after === 'none' ? undefined : this.#cluster.task(task.after)?.pending;
    if (earlier !== undefined) this.#backlog.expedite(earlier);
    this.#cancellations.learnSpec(task.taskId, spec.value);
    const view = this.#cluster.task(task.taskId);
    if (view !== undefined) this.#expiringTasks.learnSpec(view, spec);
    if (view !== undefined && task.spec !== 'outdated') this.#census.offerSpec(view, spec.value, this.#clock.now);
    const { parent } = spec.value;
    if (parent !== undefined) this.#backlog.shares.markParent(this.#cluster.task(parent)?.pending);
  }
}
