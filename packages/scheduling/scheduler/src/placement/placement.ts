import { findNewPin, type TaskRequirements } from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { ReadyQueue } from '../backlog/ready-queue.ts';
import { Contenders } from '../fairness/contenders.ts';
import type { FairShares } from '../fairness/fair-shares.ts';
import type { Account, Pool, Tenant } from '../fairness/pool.ts';
import { countFull } from '../gates/bundle-gate.ts';
import { type KeyBlock, NONE } from '../gates/gate.ts';
import type { Gates } from '../gates/gates.ts';
import type { Turn } from '../gates/reservations.ts';
import type { LimitedSteps } from '../steps/limited-steps.ts';
import { PendingStep } from '../steps/pending-step.ts';
import { type Decision, toDecision, withBundle, withGuard, withQueueLimit } from './decision.ts';
import type { LastStarts } from './last-starts.ts';
import { LeastLoaded } from './least-loaded.ts';
import { fitsPrefetch, type PrefetchLimits } from './prefetch.ts';
import { QueueRivals } from './queue-rivals.ts';
import { type ResourceLedger, ResourcePlan } from './resource-plan.ts';
import { RunningBundle } from './running-bundle.ts';
import type { WorkerLoad } from './worker-load.ts';
import type { WorkerLoads } from './worker-loads.ts';

/** Keeps a plan that parks a large backlog from blocking the event loop. The next plan continues. */
export const VISITS_MAX = 20_000;

/** The limits of one plan. */
export interface PlanLimits {
  readonly decisionsMax: number;
  readonly prefetch: PrefetchLimits;
}

export interface PlacementInput {
  /** The ready queues that may be able to start a task. */
  readonly awake: Set<ReadyQueue>;
  readonly workers: WorkerLoads;
  readonly gates: Gates;
  readonly shares: FairShares;
  readonly resources: ResourceLedger;
  readonly lastStarts: LastStarts;
  readonly steps: LimitedSteps;
  /** Removes a task from its ready queue if it may be about to be cancelled. Returns whether it has done so. */
  readonly holdBack: (task: PendingTask) => boolean;
  /** Has the tasks of a ready queue read again if the grouping of their handler has changed. Returns whether it has. */
  readonly requestRegroup: (readyQueue: ReadyQueue) => boolean;
}

export interface Plan {
  readonly decisions: readonly Decision[];
  /** Whether workers have capacity left that no ready task can use. */
  readonly room: 'none' | 'left';
}

/**
 * Assigns ready tasks to workers, and reserves capacity for them. Fairness orders the tasks, the gates admit them, and each
 * goes to the worker with the fewest tasks per slot. Only awake ready queues are visited: one that cannot proceed sleeps until
 * its tasks, its limit or its workers change. Steps take their turns among the tasks, and need no worker. Deterministic.
 */
export function plan(input: PlacementInput, { decisionsMax, prefetch }: PlanLimits, now: number): Plan {
  const { awake, workers, gates, shares } = input;
  shares.prepare(workers, now);
  workers.wake(now, prefetch);
  gates.wake(now);
  input.steps.wake(now);
  gates.blocked.release();
  const decisions = awake.size === 0 ? [] : new Placement(input, prefetch, now).run(decisionsMax);
  return { decisions, room: decisions.length < decisionsMax && workers.hasRoom ? 'left' : 'none' };
}

function isStalled({ record }: WorkerLoad, { handler }: TaskRequirements): boolean {
  return handler !== undefined && record.stalledHandlers?.includes(handler) === true;
}

/** Returns the least loaded worker with a free slot in which the handler could start. Takes O(n). */
function pickUnstalled({ workers, requirements }: ReadyQueue): WorkerLoad | undefined {
  let best: WorkerLoad | undefined;
  for (const load of workers) {
    if (load.room('never') === 0 || isStalled(load, requirements)) continue;
    if (best === undefined || load.tasksPerSlot < best.tasksPerSlot) best = load;
  }
  return best;
}

/** The state of one plan. */
class Placement {
  readonly #input: PlacementInput;
  readonly #resources: ResourcePlan;
  readonly #contenders: Contenders<ReadyQueue>;
  readonly #rivals = new QueueRivals();
  /** The ready queues that leave the room for prefetching to other queues of their priority. */
  #yielding: { readonly priority: number; readonly readyQueues: ReadyQueue[] } | undefined;
  readonly #horizonMs: number;
  readonly #now: number;
  /** For each pool in the plan, the only account with ready tasks; undefined if several compete. */
  readonly #soleAccounts = new Map<Pool, Account | undefined>();
  readonly #leastLoaded = new Map<ReadyQueue, LeastLoaded>();
  readonly #decisions: Decision[] = [];
  #hasContest = false;
  #lastQueue: ReadyQueue | undefined;
  #lastLoad: WorkerLoad | undefined;

  constructor(input: PlacementInput, { horizonMs }: PrefetchLimits, now: number) {
    this.#input = input;
    this.#horizonMs = horizonMs;
    this.#now = now;
    this.#contenders = new Contenders<ReadyQueue>([], input.shares.findUsage);
    this.#resources = new ResourcePlan(input.resources, now);
  }

  run(decisionsMax: number): readonly Decision[] {
    const { awake, gates } = this.#input;
    for (let visits = 0; visits < VISITS_MAX && this.#decisions.length < decisionsMax; visits += 1) {
      if (awake.size > 0) this.#enterAwake();
      const { first } = this.#contenders;
      if (first === undefined) break;
      this.#visit(first, first.peek() as PendingTask);
      gates.blocked.release();
    }
    for (const readyQueue of this.#contenders.sources()) readyQueue.wake();
    return this.#decisions;
  }

  #enterAwake(): void {
    const { awake, workers } = this.#input;
    for (const readyQueue of awake) {
      workers.wakeRivals(readyQueue);
      awake.delete(readyQueue);
      const head = readyQueue.peek();
      if (head === undefined) continue;
      if (head instanceof PendingStep) this.#contenders.add(readyQueue);
      else if (!readyQueue.isServed) workers.awaitRoom(readyQueue);
      else if (this.#passesQueueLimits(readyQueue, head)) this.#enter(readyQueue, (head.tenant as Tenant).account.pool);
    }
  }

  #enter(readyQueue: ReadyQueue, pool: Pool): void {
    const { soleAccount } = readyQueue;
    const isFirst = !this.#soleAccounts.has(pool);
    const isAlone = soleAccount !== undefined && (isFirst || this.#soleAccounts.get(pool) === soleAccount);
    this.#soleAccounts.set(pool, isAlone ? soleAccount : undefined);
    this.#hasContest ||= !isAlone;
    if (isFirst) pool.resize();
    this.#rivals.add(readyQueue);
    this.#contenders.add(readyQueue);
  }

  /** Starts or parks the first task of a ready queue, or puts the ready queue to sleep. */
  #visit(readyQueue: ReadyQueue, head: PendingTask): void {
    if (!this.#passesQueueLimits(readyQueue, head)) return;
    if (head instanceof PendingStep) return this.#visitStep(readyQueue, head);
    if (this.#yielding !== undefined && head.priority < this.#yielding.priority) this.#endYielding();
    if (this.#input.requestRegroup(readyQueue)) return this.#contenders.remove(readyQueue);
    const { gates } = this.#input;
    const { needs } = readyQueue.requirements;
    const load = needs ? this.#resources.pick(readyQueue, needs) : this.#pickLeastLoaded(readyQueue, head);
    // The keys of a task with resources are checked even without a worker, so that a blocked task reserves none.
    const block = load === undefined && needs === undefined ? undefined : gates.findKeyBlock(head);
    if (block !== undefined) this.#awaitKey(readyQueue, block);
    else if (load === undefined) this.#awaitWorker(readyQueue, head);
    else if (this.#exceedsShare(readyQueue, head, load)) this.#yield(readyQueue, head);
    else if (!this.#input.holdBack(head)) this.#start(readyQueue, load);
  }

  /**
   * While queues compete, each prefetches only its share of the slots and what it finishes itself within the horizon. A worker
   * starts its tasks in order, so long tasks that were prefetched at the rate of short ones would take every slot.
   */
  #exceedsShare(readyQueue: ReadyQueue, head: PendingTask, load: WorkerLoad): boolean {
    if (readyQueue.requirements.prefetch !== 'allowed' || load.room('never') > 0) return false;
    const share = this.#rivals.findShare(readyQueue);
    if (share === undefined) return false;
    const { shares } = this.#input;
    const ahead = Math.floor((shares.measureRate(head, this.#now) * this.#horizonMs) / 1000);
    return shares.findUsage(head).assigned >= share + ahead;
  }

  #yield(readyQueue: ReadyQueue, { priority }: PendingTask): void {
    this.#yielding ??= { priority, readyQueues: [] };
    this.#yielding.readyQueues.push(readyQueue);
    this.#input.workers.awaitRoom(readyQueue);
    this.#contenders.remove(readyQueue);
  }

  /** Keeps tasks of a lower priority from being prefetched ahead of those that have yielded. */
  #endYielding(): void {
    for (const { groups } of this.#yielding?.readyQueues ?? []) for (const group of groups) group.stopPrefetch();
    this.#yielding = undefined;
  }

  /** Tasks that can share a bundle have the same keys. They stay together, or a key would release them one by one. */
  #awaitKey(readyQueue: ReadyQueue, block: KeyBlock): void {
    const { gates } = this.#input;
    const isShared =
      (readyQueue.requirements.bundling?.size ?? 1) > 1 && readyQueue.peek()?.keys.includes(block.allowance.name);
    if (!isShared) return gates.park(readyQueue, block);
    gates.blockQueue(readyQueue, block.allowance);
    this.#contenders.remove(readyQueue);
  }

  #visitStep(readyQueue: ReadyQueue, step: PendingStep): void {
    const { gates, steps } = this.#input;
    const block = gates.findKeyBlock(step);
    if (block === undefined) steps.admit(readyQueue);
    else gates.park(readyQueue, block);
  }

  /** Puts the ready queue to sleep if the limit of its queue or handler blocks it. */
  #passesQueueLimits(readyQueue: ReadyQueue, head: PendingTask): boolean {
    const { gates } = this.#input;
    const block = gates.findQueueBlock(head);
    if (block === undefined) return true;
    gates.blockQueue(readyQueue, block);
    this.#contenders.remove(readyQueue);
    return false;
  }

  #pickLeastLoaded(readyQueue: ReadyQueue, head: PendingTask): WorkerLoad | undefined {
    const { groups, requirements } = readyQueue;
    const prefetch = this.#findPrefetch(requirements, head);
    const isShared = groups.length !== 1;
    if (isShared && !this.#leastLoaded.has(readyQueue)) this.#leastLoaded.set(readyQueue, new LeastLoaded(groups));
    const filling = prefetch === 'allowed' ? this.#findFilling(readyQueue) : undefined;
    const load = filling ?? (isShared ? this.#leastLoaded.get(readyQueue) : groups[0])?.pick(prefetch);
    if (load !== undefined && isStalled(load, requirements)) return pickUnstalled(readyQueue);
    if (load === undefined || prefetch !== 'allowed') return load;
    // Do not prefetch a task that this worker would pin: if the worker stopped first, it would stay pinned to a release
    // that never ran it.
    if (findNewPin(load.record, requirements) !== undefined && load.room('never') === 0) return undefined;
    if (head.largeBytes === 0) return load;
    return fitsPrefetch(head.largeBytes, load.tasks - load.record.slots) ? load : undefined;
  }

  /**
   * Returns the worker of the last start, if it has a free slot and the backlog will fill all slots anyway. Its tasks then share
   * one event, one read and one write, whereas a plan that is spread over hundreds of workers gives each a single task.
   */
  #findFilling(readyQueue: ReadyQueue): WorkerLoad | undefined {
    const load = this.#lastLoad;
    if (readyQueue !== this.#lastQueue || load === undefined || load.room('never') === 0) return undefined;
    if (this.#input.gates.concurrency.isQueueLimited(readyQueue.requirements)) return undefined;
    let slots = 0;
    for (const { workerClass } of readyQueue.groups) slots += workerClass.slots;
    return readyQueue.ready >= slots ? load : undefined;
  }

  /**
   * While tenants compete, their tasks are not prefetched. Queued tasks would count towards a share without holding a
   * slot, and the tenant with the longer tasks would get most of the slots. Nor are rate-limited tasks, which could
   * then start in a bunch, and those that could start after their circuit breaker has opened.
   */
  #findPrefetch(requirements: TaskRequirements, { tenant }: PendingTask): TaskRequirements['prefetch'] {
    if (requirements.prefetch !== 'allowed') return requirements.prefetch;
    // A bundle that waited at its worker could have filled further.
    if (requirements.bundling !== undefined) return 'never';
    const isContested = this.#hasContest && this.#soleAccounts.get((tenant as Tenant).account.pool) === undefined;
    const { rates, breakers } = this.#input.gates;
    return isContested || rates.isLimited(requirements) || breakers.isGuarded(requirements) ? 'never' : 'allowed';
  }

  #awaitWorker(readyQueue: ReadyQueue, head: PendingTask): void {
    const { workers, gates } = this.#input;
    if (head.setbacks > 0) gates.reservations.noteNoWorker(head, (turn) => this.#wasOvertaken(turn, readyQueue));
    // Stop prefetching at these workers, or later tasks would keep filling their slots and this task would never get
    // one.
    if (readyQueue.requirements.needs) for (const load of this.#resources.block(readyQueue, head)) load.stopPrefetch();
    else for (const group of readyQueue.groups) group.stopPrefetch();
    workers.awaitRoom(readyQueue);
    this.#contenders.remove(readyQueue);
  }

  /** Whether later tasks have taken all that some worker lacks for the task of a reservation. */
  #wasOvertaken(reservation: Turn, { groups, requirements: { needs } }: ReadyQueue): boolean {
    const { lastStarts } = this.#input;
    return groups.some((group) => {
      const tookSlot = lastStarts.tookSlot(reservation, group);
      if (needs === undefined) return tookSlot;
      return [...group.members].some((load) => {
        const lacking = this.#resources.listLacking(load, needs);
        return lacking.length === 0
          ? tookSlot
          : lacking.every((name) => lastStarts.tookResource(reservation, load, name));
      });
    });
  }

  #start(readyQueue: ReadyQueue, load: WorkerLoad): void {
    const { gates, shares, lastStarts } = this.#input;
    const { needs } = readyQueue.requirements;
    const task = readyQueue.take() as PendingTask;
    const passengers = this.#takePassengers(readyQueue, load);
    if (needs) this.#resources.take(task, load, needs);
    const turn = gates.reservations.toTurn(task);
    if (turn !== undefined) lastStarts.add(turn, load, needs);
    this.#lastQueue = readyQueue;
    this.#lastLoad = load;
    task.reservedFor = load;
    load.reserve();
    shares.serve(task);
    const isQueueLimited = gates.concurrency.isQueueLimited(readyQueue.requirements);
    const decision = withGuard(toDecision(task, load, gates.take(task)), gates.breakers.guard([task, ...passengers]));
    const first = isQueueLimited ? withQueueLimit(decision) : decision;
    if (passengers.length === 0) this.#decisions.push(first);
    else this.#startBundle(task, first, passengers);
  }

  /** Takes the tasks that join the one just taken. During a deployment, a worker may have another version of the handler. */
  #takePassengers(readyQueue: ReadyQueue, { record }: WorkerLoad): readonly PendingTask[] {
    const { bundling, handler = '', hasJournal } = readyQueue.requirements;
    const offered = bundling && record.declared?.[handler]?.batch;
    if (bundling === undefined || offered === undefined || offered.by !== bundling.policy.by || hasJournal) return NONE;
    const countMax = Math.min(countFull(bundling), offered.size) - 1;
    const passengers: PendingTask[] = [];
    for (let next = readyQueue.peek(); next !== undefined && passengers.length < countMax; next = readyQueue.peek())
      if (!this.#input.holdBack(next)) passengers.push(readyQueue.take() as PendingTask);
    return passengers;
  }

  /** The carrier has passed the gates for all of them. */
  #startBundle(carrier: PendingTask, first: Decision, passengers: readonly PendingTask[]): void {
    const load = carrier.reservedFor as WorkerLoad;
    const bundle = { id: `${carrier.taskId}-${Math.floor(this.#now)}`, size: passengers.length + 1 };
    carrier.bundle = new RunningBundle(carrier.taskId, load);
    this.#decisions.push(withBundle(first, first, bundle));
    for (const task of passengers) {
      task.bundle = carrier.bundle;
      task.bundle.add(task.taskId);
      task.reservedFor = load;
      load.reserve();
      this.#input.gates.endWait(task);
      if (task.requirements?.needs) this.#input.resources.add(task);
      this.#decisions.push(withBundle(toDecision(task, load, NONE), first, bundle));
    }
  }
}
