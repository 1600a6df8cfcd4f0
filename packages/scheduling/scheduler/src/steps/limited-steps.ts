import { TimerHeap } from '@reeve/base';
import { costOfKey, type StepWait, type TaskId } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import { awaitsCancellation, type TaskView } from '../cluster/task-view.ts';
import { toTrialIdOf } from '../gates/breaker-gate.ts';
import { NONE } from '../gates/gate.ts';
import { type Charge, toStartWithinMs } from '../gates/token-buckets.ts';
import { PendingStep, type Permit } from './pending-step.ts';
import { Stalls } from './stalls.ts';
import { StepQueues, type StepQueuesOptions } from './step-queues.ts';

/**
 * How long room is kept for a task that has to resume first. It outlasts the time for which waiting steps keep their slots.
 * It doubles with each lapse, so that a task cannot miss its turn for ever.
 */
const OFFER_MS = 5_000;

/** The write that lets a step start: `record` replaces the permit, if that is still at `version`. */
export interface Grant extends Permit {
  readonly charges: readonly Charge[];
}

export interface LimitedStepsOptions extends StepQueuesOptions {
  readonly find: (taskId: TaskId) => TaskView | undefined;
  readonly findReadyQueue: (task: PendingTask) => ReadyQueue | undefined;
  /** Called before a step is added, so that the gates count keys. */
  readonly onKeys: () => void;
}

/** A task and its steps. */
interface Owner {
  readonly taskId: TaskId;
  readonly steps: Set<PendingStep>;
  /** Whether only those of its steps compete that an attempt awaits. */
  getsNoOffers: boolean;
  /** When its offers lapse, if it has any. */
  lapsesAt: number | undefined;
  /** The number of lapses since its last grant. */
  lapses: number;
}

/**
 * Admits the steps that have keys. A step waits in the same lines as tasks, whether its task runs or is suspended. When its
 * turn comes, a step that an attempt awaits is *granted*. Any other gets an *offer*: its room is kept, and its task is woken.
 * Only grants are stored, so a new primary counts the granted permits, and decides everything else again.
 */
export class LimitedSteps {
  readonly #options: LimitedStepsOptions;
  readonly #queues: StepQueues;
  readonly #stalls: Stalls;
  readonly #owners = new Map<TaskId, Owner>();
  readonly #byPath = new Map<string, PendingStep>();
  readonly #lapses = new TimerHeap<Owner>((owner, at) => owner.lapsesAt === at);
  readonly #woken = new Set<TaskId>();
  readonly #grants: Grant[] = [];
  readonly #granting = new Map<Grant, PendingStep>();
  readonly #orphans: string[] = [];
  #now = 0;

  constructor(options: LimitedStepsOptions) {
    this.#options = options;
    this.#queues = new StepQueues(options);
    this.#stalls = new Stalls(options.findReadyQueue);
  }

  /** Whether no task has a step that waits for its limits or uses them. */
  get isEmpty(): boolean {
    return this.#owners.size === 0;
  }

  /** When the next plan is needed. */
  get dueAt(): number | undefined {
    return this.#woken.size > 0 || this.#stalls.hasEnded ? this.#now : this.#lapses.dueAt;
  }

  /** Applies a permit that was read. */
  learnPermit(taskId: TaskId, permit: Permit): void {
    const known = this.#byPath.get(permit.path);
    if (known?.permit !== undefined && known.permit.version > permit.version) return;
    if (known === undefined && !this.#isCurrent(taskId, permit)) return void this.#orphans.push(permit.path);
    const step = known ?? this.#ensureStep(taskId, permit.record);
    if (known === undefined) this.#detach(step);
    step.permit = permit;
    this.#byPath.set(permit.path, step);
    this.#update(taskId);
  }

  /** Handles a step that has ended, or no longer waits. */
  permitDeleted(path: string): void {
    const step = this.#byPath.get(path);
    if (step === undefined) return;
    this.#options.gates.breakers.endTrial(toTrialIdOf(step), 'unfinished');
    this.#byPath.delete(path);
    step.permit = undefined;
    this.#remove(step);
    this.#update(step.taskId);
  }

  /** Applies the steps that a task's retry record lists. */
  learnWaits(view: TaskView, waits: readonly StepWait[] = NONE): void {
    if (waits.length === 0 && this.#owners.size === 0) return;
    const listed = waits.map((wait) => this.#ensureStep(view.taskId, wait));
    const owner = this.#owners.get(view.taskId);
    if (owner === undefined) return;
    for (const step of owner.steps) if (!listed.includes(step)) this.#remove(step);
    owner.getsNoOffers = awaitsCancellation(view);
    this.#update(view.taskId);
    if (owner.lapsesAt !== undefined) this.#woken.add(view.taskId);
  }

  /** Call after every change of a task, and when its spec has been read. Its permits end with its assignment. */
  taskChanged(view: TaskView): void {
    const owner = this.#owners.size === 0 ? undefined : this.#owners.get(view.taskId);
    if (owner === undefined) return;
    for (const step of owner.steps) {
      if (step.permit === undefined || this.#isCurrent(view.taskId, step.permit)) continue;
      // A waiting step keeps its place until the retry record shows whether the task still waits for it.
      if (step.isRunning) this.#remove(step);
      else this.#detach(step);
    }
    owner.getsNoOffers ||= awaitsCancellation(view);
    if (view.phase === 'assigned' && owner.lapsesAt !== undefined) this.#startOffer(owner);
    this.#update(view.taskId);
  }

  /** Drops the steps of a task that has finished, or whose records are read again. */
  forget(taskId: TaskId): void {
    const owner = this.#owners.size === 0 ? undefined : this.#owners.get(taskId);
    if (owner === undefined) return;
    for (const step of owner.steps) this.#remove(step);
    this.#update(taskId);
  }

  /** Starts a plan at `now`. */
  wake(now: number): void {
    this.#now = now;
    for (const taskId of this.#stalls.takeReleased()) {
      const owner = this.#owners.get(taskId);
      if (owner !== undefined) owner.getsNoOffers = false;
      this.#update(taskId);
    }
    // Lapse only one offer per plan: two tasks may each need a key that is offered to the other, and one lapse frees
    // both.
    const owner = this.#lapses.takeDue(now);
    if (owner !== undefined) this.#lapse(owner);
  }

  /** Gives room to the first step of a ready queue, which no gate blocks. */
  admit(readyQueue: ReadyQueue): void {
    const { gates, shares, find } = this.#options;
    const step = readyQueue.take() as PendingStep;
    const owner = this.#owners.get(step.taskId) as Owner;
    const task = find(step.taskId)?.pending as PendingTask;
    if (task.stage === 'suspended' && this.#stalls.holdBack(task)) owner.getsNoOffers = true;
    else {
      shares.serve(step);
      const charges = gates.take(step);
      if (step.isAwaited) this.#grant(step, charges);
      else this.#offer(step, charges, task);
    }
    this.#queues.leave(step);
    this.#update(step.taskId);
  }

  /** Takes the tasks that have to resume, if they are suspended. */
  takeWoken(): readonly TaskId[] {
    if (this.#woken.size === 0) return NONE;
    const woken = [...this.#woken];
    this.#woken.clear();
    return woken;
  }

  /** Takes the grants to write. The caller settles or refunds their charges, and calls `written` for each. */
  takeGrants(): readonly Grant[] {
    return this.#grants.length === 0 ? NONE : this.#grants.splice(0);
  }

  /** After a refusal, the step is not granted again before its permit has been read again. */
  written(grant: Grant, outcome: 'written' | 'refused'): void {
    const step = this.#granting.get(grant) as PendingStep;
    this.#granting.delete(grant);
    const { path, version, record } = grant;
    if (this.#byPath.get(path) !== step) return;
    step.room = undefined;
    if (step.permit?.version === version) {
      const isWritten = outcome === 'written';
      step.permit = isWritten
        ? { path, version: version + 1, record }
        : { path, version, record: { ...record, state: 'paused' } };
    }
    this.#update(step.taskId);
  }

  /** Takes the paths of the permits that have outlived their assignments. */
  takeOrphans(): readonly string[] {
    return this.#orphans.length === 0 ? NONE : this.#orphans.splice(0);
  }

  /**
   * Whether the permit belongs to the task's current worker. A reserved worker counts, because it may act on a batch
   * before the primary has the reply to its write.
   */
  #isCurrent(taskId: TaskId, { record: { workerId } }: Permit): boolean {
    const view = this.#options.find(taskId);
    if (view?.phase === 'assigned') return view.workerId === workerId;
    return view?.pending?.reservedFor?.worker.workerId === workerId;
  }

  /** Returns the step that has kept its place since an earlier request or suspension, or adds one. */
  #ensureStep(taskId: TaskId, wait: StepWait): PendingStep {
    this.#options.onKeys();
    const owner = this.#owners.get(taskId) ?? createOwner(taskId);
    this.#owners.set(taskId, owner);
    for (const step of owner.steps) {
      if (step.wait.step !== wait.step || step.isRunning || step.isAwaited) continue;
      if (hasSameLimits(step.wait, wait)) return step;
      this.#remove(step);
    }
    const step = new PendingStep(taskId, wait);
    owner.steps.add(step);
    return step;
  }

  #detach(step: PendingStep): void {
    if (step.permit === undefined) return;
    this.#options.gates.breakers.endTrial(toTrialIdOf(step), 'unfinished');
    this.#byPath.delete(step.permit.path);
    this.#orphans.push(step.permit.path);
    step.permit = undefined;
  }

  /** Follow with `#update`. */
  #remove(step: PendingStep): void {
    this.#detach(step);
    this.#withdrawOffer(step);
    this.#queues.forget(step);
    this.#owners.get(step.taskId)?.steps.delete(step);
  }

  #grant(step: PendingStep, charges: readonly Charge[]): void {
    const { path, version, record } = step.permit as Permit;
    const limit = charges.length > 0 && { startWithinMs: toStartWithinMs(charges) };
    const guard = this.#options.gates.breakers.guard([step]);
    const grant: Grant = {
      path,
      version,
      record: { ...record, state: 'granted', ...limit, ...(guard && { guard }) },
      charges,
    };
    step.room = { kind: 'granting' };
    (this.#owners.get(step.taskId) as Owner).lapses = 0;
    this.#grants.push(grant);
    this.#granting.set(grant, step);
  }

  #offer(step: PendingStep, charges: readonly Charge[], task: PendingTask): void {
    const owner = this.#owners.get(step.taskId) as Owner;
    step.room = { kind: 'offered', charges };
    this.#options.gates.breakers.offer(step);
    this.#woken.add(step.taskId);
    if (owner.lapsesAt !== undefined) return;
    // A task that is paused or has no worker is only woken, so that it counts as demand.
    const isHopeless = task.stage === 'suspended' && !this.#options.gates.isRunnable(task);
    this.#startOffer(owner, isHopeless ? 0 : undefined);
  }

  #startOffer(owner: Owner, spanMs = OFFER_MS * 2 ** owner.lapses): void {
    owner.lapsesAt = this.#now + spanMs;
    this.#lapses.push(owner, owner.lapsesAt);
  }

  #withdrawOffer(step: PendingStep): void {
    if (step.room?.kind !== 'offered') return;
    for (const charge of step.room.charges) this.#options.gates.rates.refund(charge);
    step.room = undefined;
  }

  /**
   * Withdraws the offers of a task that has not resumed in time. It stays awake, and its steps regain their places when
   * it asks for them.
   */
  #lapse(owner: Owner): void {
    const task = this.#options.find(owner.taskId)?.pending;
    if (task?.stage === 'reserved') return this.#startOffer(owner);
    if (task !== undefined) this.#stalls.add(task);
    owner.lapses += 1;
    owner.getsNoOffers = true;
    this.#update(owner.taskId);
  }

  /** Brings the room and the places of a task's steps in line with their permits. */
  #update(taskId: TaskId): void {
    const owner = this.#owners.get(taskId);
    if (owner === undefined) return;
    const task = this.#options.find(taskId)?.pending;
    const steps = [...owner.steps];
    for (const step of steps) this.#followPermit(step);
    // A task lends its own slot of a key to one step at a time, so that it never waits for itself.
    const own = task?.keys ?? NONE;
    const isLent = (key: string) => own.includes(key) && steps.some((one) => one.isRunning && one.keys.includes(key));
    for (const step of steps) {
      if (step.room?.kind !== 'offered') continue;
      const isValid = () => !step.keys.some((key) => isLent(key) || this.#options.gates.isHeld(step, key));
      if (step.isAwaited && isValid()) this.#grant(step, step.room.charges);
      else if (step.isAwaited || owner.getsNoOffers) this.#withdrawOffer(step);
    }
    const unlent = own.filter((key) => !isLent(key));
    for (const step of steps) {
      if (step.room !== undefined) continue;
      const competes = task?.tenant !== undefined && (step.isAwaited || !owner.getsNoOffers);
      const borrowed = (step.isAwaited ? unlent : own).filter((key) => step.keys.includes(key));
      if (!competes || borrowed.join() !== step.borrowedKeys.join()) this.#queues.leave(step);
      step.borrowedKeys = borrowed;
      if (competes) this.#queues.enter(step, task);
    }
    this.#options.gates.concurrency.countSteps(taskId, listUsedKeys(steps, own));
    if (!steps.some(({ room }) => room?.kind === 'offered')) owner.lapsesAt = undefined;
    if (steps.length === 0) this.#owners.delete(taskId);
  }

  /**
   * Follows the stored state of a permit, which can differ: an earlier primary may have granted it, or a worker may
   * have asked again after a late grant.
   */
  #followPermit(step: PendingStep): void {
    if (step.room?.kind === 'granting') return;
    if (step.permit?.record.state === 'granted') {
      this.#withdrawOffer(step);
      this.#queues.leave(step);
      step.room = { kind: 'granted' };
    } else {
      if (step.room?.kind === 'granted') step.room = undefined;
      // Its grant may have been refused, or have arrived too late.
      this.#options.gates.breakers.endTrial(toTrialIdOf(step), 'unfinished');
    }
  }
}

function createOwner(taskId: TaskId): Owner {
  return { taskId, steps: new Set(), getsNoOffers: false, lapsesAt: undefined, lapses: 0 };
}

function hasSameLimits(a: StepWait, b: StepWait): boolean {
  const isSame = (key: string) => b.keys.includes(key) && costOfKey(a.cost, key) === costOfKey(b.cost, key);
  return a.keys.length === b.keys.length && a.keys.every(isSame);
}

/** Lists a key once for each concurrency slot that the steps use beyond those of their task. */
function listUsedKeys(steps: readonly PendingStep[], own: readonly string[]): readonly string[] {
  const unlent = new Set(own);
  return steps.flatMap(({ keys, room, isRunning }): readonly string[] => {
    if (room === undefined) return NONE;
    return keys.filter((key) => (isRunning ? !unlent.delete(key) : !own.includes(key)));
  });
}
