import {
  BREAKER_DEFAULTS,
  type BreakerMark,
  type BreakerPolicies,
  type BreakerTarget,
  findBreakerPolicy,
  type Guard,
  NO_BREAKERS,
  type OpenBreaker,
  type OpenRecord,
  parseBucketId,
  type TaskId,
  type TaskRequirements,
  toBucketId,
  toTrialId,
} from '@reeve/tasks';
import type { PendingTask } from '../backlog/pending-task.ts';
import type { Phase, TaskView } from '../cluster/task-view.ts';
import { PendingStep } from '../steps/pending-step.ts';
import type { BlockedTasks } from './blocked-tasks.ts';
import { Circuit } from './circuit.ts';
import { type Allowance, type Gate, type KeyBlock, NONE, toClosed } from './gate.ts';

/** Beyond this number, no further circuit opens. Readers list all of them in one request. */
const OPEN_MAX = 10_000;
/** Beyond this number, the closed circuit that has failed least recently is forgotten. */
const CLOSED_MAX = 50_000;
/** Long enough for the next plans to reach the tasks behind one that yields. */
const YIELD_MS = 200;
/** How long a suspended step has to become the probe. */
const OFFER_MS = 5_000;

/** An attempt, or a try of a step, that has started under circuit breakers. */
interface Trial extends Pick<Guard, 'circuits' | 'at'> {
  readonly taskId: TaskId;
  hasFailed: boolean;
}

/** A circuit whose record has to be written, or deleted if `open` is undefined. */
export interface CircuitChange {
  readonly target: BreakerTarget;
  readonly open: OpenRecord | undefined;
}

/** Holds the tasks and steps of open circuits, and lets one probe through at a time (ADR 115). */
export class BreakerGate implements Gate {
  readonly #blocked: BlockedTasks;
  readonly #findView: (taskId: TaskId) => TaskView | undefined;
  /** By id. A circuit exists from its first failure. */
  readonly #open = new Map<string, Circuit>();
  readonly #closed = new Map<string, Circuit>();
  readonly #trials = new Map<string, Trial>();
  readonly #changed = new Set<Circuit>();
  /** A gate of its own, so that the tasks that yield do not block the line of a key. Its "key" is the id of a circuit. */
  readonly #yielding: Gate = { appliesTo: () => false, ofKey: (task, id) => this.#toYield(task, id) };
  #policies = NO_BREAKERS;
  #now = 0;
  #isRestoring = false;

  constructor(blocked: BlockedTasks, findView: (taskId: TaskId) => TaskView | undefined) {
    this.#blocked = blocked;
    this.#findView = findView;
  }

  /** Holds back the guarded tasks until `restore`. */
  beginRestore(): void {
    this.#isRestoring = true;
  }

  /** Applies the circuits that earlier terms have left open. */
  restore(all: readonly OpenBreaker[], now: number): void {
    for (const { kind, name, ...open } of all) {
      const id = toBucketId({ kind, name });
      const circuit = this.#ensure(id);
      if (circuit === undefined) this.#changed.add(new Circuit({ kind, name }, BREAKER_DEFAULTS));
      else this.#change(id, circuit, () => this.#resume(circuit, open));
    }
    this.#now = now;
    this.#isRestoring = false;
    this.#blocked.openAllQueues();
  }

  setPolicies(policies: BreakerPolicies): void {
    if (policies === this.#policies) return;
    this.#policies = policies;
    for (const [id, circuit] of [...this.#open, ...this.#closed]) {
      const policy = findBreakerPolicy(policies, circuit.target);
      if (policy !== undefined) circuit.policy = policy;
      else {
        this.close(id, this.#now);
        this.#closed.delete(id);
      }
    }
  }

  /** Whether a breaker applies, open or not. Such a task has to start when the primary assigns it. */
  isGuarded({ handler }: Pick<TaskRequirements, 'handler'>, keys: readonly string[] = NONE): boolean {
    return this.#listCircuits(handler, keys).length > 0;
  }

  appliesTo(requirements: TaskRequirements): boolean {
    return this.isGuarded(requirements);
  }

  isOpen(id: string): boolean {
    return this.#open.has(id);
  }

  listOpen(): readonly BreakerTarget[] {
    return [...this.#open.values()].map(({ target }) => target);
  }

  get hasChanges(): boolean {
    return this.#changed.size > 0;
  }

  takeChanges(): readonly CircuitChange[] {
    const changes = [...this.#changed].map(({ target, open }) => ({ target, open }));
    this.#changed.clear();
    return changes;
  }

  wake(now: number): void {
    this.#now = now;
  }

  ofQueue(head: PendingTask): readonly Allowance[] {
    if (this.#policies.handler.size === 0) return NONE;
    const { handler: name = '', queue } = head.requirements as TaskRequirements;
    if (this.#isRestoring && this.#policies.handler.has(name)) return [toClosed('next_in_line', queue)];
    const allowance = this.#toAllowance(head, { kind: 'handler', name });
    return allowance === undefined ? NONE : [allowance];
  }

  ofKey(task: PendingTask, name: string): Allowance | undefined {
    return this.#toAllowance(task, { kind: 'key', name });
  }

  /** Returns the block of a task that would be a probe, but has to let others try first. */
  findYield(task: PendingTask): KeyBlock | undefined {
    for (const id of this.#open.size === 0 ? NONE : this.#listCircuitsOf(task)) {
      const allowance = this.#toYield(task, id);
      if (allowance !== undefined) return { gate: this.#yielding, allowance };
    }
    return undefined;
  }

  /** Keeps the next probe for a step whose task has to resume first, so that the others stay suspended. */
  offer(step: PendingStep): void {
    for (const id of this.#listCircuitsOf(step)) {
      const circuit = this.#open.get(id);
      if (circuit !== undefined) circuit.offer = { trialId: toTrialIdOf(step), until: this.#now + OFFER_MS };
    }
  }

  /** Starts tasks that succeed or fail together, or one step, which no gate blocks. Returns what their worker has to know. */
  guard(tasks: readonly PendingTask[]): Guard | undefined {
    if (this.#policies.handler.size + this.#policies.key.size === 0) return undefined;
    const circuits = [...new Set(tasks.flatMap((task) => this.#listCircuitsOf(task)))];
    if (circuits.length === 0) return undefined;
    const at = Math.ceil(this.#now);
    const trialIds = tasks.map(toTrialIdOf);
    for (const task of tasks)
      this.#trials.set(toTrialIdOf(task), { taskId: task.taskId, circuits, at, hasFailed: false });
    const { taskId } = tasks[0] as PendingTask;
    const known = circuits.map((id) => this.#open.get(id) ?? this.#closed.get(id));
    const guard: Guard = {
      circuits,
      at,
      // Repeated failures of one task count once. Those of a whole batch are no fault of its first task.
      unit: tasks.length === 1 ? taskId : `${taskId}.${at}`,
      isProbe: circuits.some((id) => this.#open.has(id)),
      failures: Math.max(...circuits.map((id) => this.#findPolicy(id)?.failures ?? 0)),
      closedAt: Math.max(...known.map((circuit) => circuit?.closedAt ?? 0)),
      // A circuit without failures has nothing to do with the task's.
      workedAt: Math.min(...(known.some(Boolean) ? known.flatMap((circuit) => circuit?.workedAt ?? []) : [0])),
    };
    for (const id of circuits) {
      const circuit = this.#open.get(id);
      if (circuit !== undefined) this.#change(id, circuit, () => circuit.beginProbe(trialIds, { taskId, at }));
    }
    return guard;
  }

  /** Applies a worker's report. It precedes the end of its trial. */
  mark(mark: BreakerMark, now: number): void {
    const id = mark.circuit;
    if (mark.end === 'passed') {
      if (mark.at >= (this.#open.get(id)?.open?.since ?? Infinity)) this.close(id, now);
      this.#closed.get(id)?.work(mark.at);
      return;
    }
    const trial = this.#trials.get(mark.trialId);
    if (trial?.at === mark.at) trial.hasFailed = true;
    const circuit = this.#open.size < OPEN_MAX ? this.#ensure(id) : this.#open.get(id);
    if (circuit !== undefined) this.#change(id, circuit, () => circuit.fail(mark, Math.ceil(now)));
  }

  close(id: string, now: number): void {
    const circuit = this.#open.get(id);
    if (circuit !== undefined) this.#change(id, circuit, () => circuit.close(Math.floor(now)));
  }

  taskChanged({ taskId, phase }: TaskView, before: Phase): void {
    if (this.#trials.size === 0 || phase === 'assigned' || (phase === 'waiting' && before !== 'assigned')) return;
    this.endTrial(taskId, phase === 'finished' ? 'finished' : 'unfinished');
  }

  /** A task that has finished without a counted failure shows that the service answers. */
  endTrial(trialId: string, end: 'finished' | 'unfinished'): void {
    const trial = this.#trials.get(trialId);
    if (trial === undefined) return;
    this.#trials.delete(trialId);
    for (const id of trial.circuits) {
      const circuit = this.#open.get(id);
      if (circuit !== undefined) this.#change(id, circuit, () => circuit.endTrial(trialId, Math.ceil(this.#now)));
      else if (end === 'finished' && !trial.hasFailed) this.#closed.get(id)?.work(trial.at);
    }
  }

  /** Ends the trials whose tasks have no worker. */
  sweep(): void {
    for (const [trialId, { taskId }] of this.#trials) {
      const view = this.#findView(taskId);
      if (view?.phase !== 'assigned' && view?.pending?.stage !== 'reserved') this.endTrial(trialId, 'unfinished');
    }
  }

  /** The probe of an earlier term lasts as long as the attempt of its task. */
  #resume(circuit: Circuit, { probe, ...open }: OpenRecord): void {
    const isRunning = probe !== undefined && this.#findView(probe.taskId)?.phase === 'assigned';
    circuit.open = open;
    if (!isRunning) return;
    const { taskId, at } = probe;
    const circuits = [...(this.#trials.get(taskId)?.circuits ?? NONE), toBucketId(circuit.target)];
    this.#trials.set(taskId, { taskId, circuits, at, hasFailed: false });
    circuit.beginProbe([taskId], probe);
  }

  #toAllowance(task: PendingTask, target: BreakerTarget): Allowance | undefined {
    const circuit = this.#open.size === 0 ? undefined : this.#open.get(toBucketId(target));
    if (circuit?.open === undefined) return undefined;
    const { open, probing, offer } = circuit;
    const isOffered = offer !== undefined && offer.trialId !== toTrialIdOf(task);
    const waitMs = Math.max(open.probeAt, isOffered ? offer.until : 0) - this.#now;
    const closed = toClosed('breaker_open', target.name, waitMs > 0 ? waitMs : undefined);
    // A task that is the probe must not wait for itself in a step with the same key.
    const isOwnProbe = task instanceof PendingStep && probing.size === 1 && probing.has(task.taskId);
    return waitMs > 0 || (probing.size > 0 && !isOwnProbe) ? closed : { ...closed, room: 1 };
  }

  /** An at-most-once task yields too, because a failure would end it. */
  #toYield(task: PendingTask, id: string): Allowance | undefined {
    const circuit = this.#open.get(id);
    if (circuit === undefined) return undefined;
    const isOnce = !(task instanceof PendingStep) && task.assignment.repeat === 'once';
    if (!isOnce && !circuit.probed.has(toTrialIdOf(task))) return undefined;
    circuit.yieldUntil ??= this.#now + YIELD_MS;
    const waitMs = circuit.yieldUntil - this.#now;
    return waitMs > 0 ? toClosed('breaker_open', id, waitMs) : undefined;
  }

  /** Applies a change, files the circuit under its new state, and has what it blocks checked again. */
  #change(id: string, circuit: Circuit, apply: () => void): void {
    const before = circuit.open;
    apply();
    this.#open.delete(id);
    this.#closed.delete(id);
    (circuit.open === undefined ? this.#closed : this.#open).set(id, circuit);
    if (this.#closed.size > CLOSED_MAX) this.#closed.delete(this.#closed.keys().next().value as string);
    if (circuit.open === before) return;
    this.#changed.add(circuit);
    this.#blocked.open(circuit.target.name);
  }

  /** Returns undefined if no breaker applies to the id. */
  #ensure(id: string): Circuit | undefined {
    const policy = this.#findPolicy(id);
    return (
      policy && (this.#open.get(id) ?? this.#closed.get(id) ?? new Circuit(parseBucketId(id) as BreakerTarget, policy))
    );
  }

  #findPolicy(id: string): Circuit['policy'] | undefined {
    const target = parseBucketId(id);
    return target && findBreakerPolicy(this.#policies, target);
  }

  /** A step has passed the breaker of its handler with its task. */
  #listCircuitsOf(task: PendingTask): readonly string[] {
    return this.#listCircuits(task instanceof PendingStep ? undefined : task.requirements?.handler, task.keys);
  }

  #listCircuits(handler: string | undefined, keys: readonly string[]): readonly string[] {
    if (this.#policies.handler.size + this.#policies.key.size === 0) return NONE;
    const targets = keys.map((name): BreakerTarget => ({ kind: 'key', name }));
    if (handler !== undefined) targets.push({ kind: 'handler', name: handler });
    return targets.filter((target) => findBreakerPolicy(this.#policies, target) !== undefined).map(toBucketId);
  }
}

export function toTrialIdOf(task: PendingTask): string {
  return toTrialId(task.taskId, task instanceof PendingStep ? task.wait.step : undefined);
}
