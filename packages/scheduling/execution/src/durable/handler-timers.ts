/* Shows the engine the plain timers that a handler has set outside its steps. See ADR 94. */
import { createHook, executionAsyncResource } from 'node:async_hooks';
import { isReeveTimer } from '@reeve/base/timers';
import type { FiredTimers, TimerKind } from './fired-timers.ts';
import type { Journal } from './journal.ts';
import type { OutcomeOrder } from './outcome-order.ts';

/** Node.js has no public way to read a timer. A `destroy` hook would show its end, but slows down every promise. */
interface NodeTimer extends NodeJS.Timeout {
  /** The delay, or -1 if the timer was cleared before it fired. */
  readonly _idleTimeout: number;
  readonly _repeat: number | null;
  readonly _destroyed: boolean;
}

/** The handler's code that runs directly after one outcome or timer. */
interface Turn {
  /** Whether it follows an outcome and has made no call. Its timers are then delays, and not the timeouts of calls. */
  isDelaying: boolean;
}

/** When a timer is due. The journal's clock may be virtual, and then stands still while the timer runs. */
interface Due extends TimerKind {
  readonly turn: Turn;
  readonly realMs: number;
  readonly at: number;
}

export interface HandlerTimersOptions {
  readonly journal: Pick<Journal, 'now'>;
  readonly timeoutAt: number | undefined;
  readonly fired: Pick<FiredTimers, 'add' | 'selectExpected'>;
  readonly order: Pick<OutcomeOrder, 'lastDelivered' | 'firstHeld'>;
  readonly hasOpenCalls: () => boolean;
}

/** Returns undefined unless the caller is a durable handler's code outside steps. */
type FindOwner = () => HandlerTimers | undefined;

/** How long the handler may take from one call to the next, where it may be awaiting a timer or I/O. */
export const OUTSIDE_STEPS_MS = 60_000;

/** How many timers a call, an outcome or a new timer checks on average, to find those that have fired. */
const SCANS_PER_EVENT = 64;

const watched = new Set<HandlerTimers>();
let findOwner: FindOwner | undefined;

const hook = createHook({
  init(_id, type, _trigger, resource) {
    if (type === 'Timeout') findOwner?.()?.add(resource as NodeTimer);
  },
});

/**
 * The one-shot timers of one pass. A timer counts if it keeps the process alive, and is due within `OUTSIDE_STEPS_MS` of the
 * handler's last call or outcome. That bound ends the wait for a polling loop or a forgotten timer.
 */
export class HandlerTimers {
  readonly #options: HandlerTimersOptions;
  readonly #timers = new Map<NodeTimer, Due>();
  #activeMs = performance.now();
  #firedAt = Number.NEGATIVE_INFINITY;
  /** The `origin` of a timer that is set now. */
  #origin = 0;
  #turn: Turn = { isDelaying: false };
  #scanBudget = 0;

  constructor(options: HandlerTimersOptions) {
    this.#options = options;
  }

  /** Whether a timer that counts has yet to fire. */
  get isPending(): boolean {
    const limitMs = this.#limitMs;
    return this.#listPending().some(({ realMs }) => realMs <= limitMs);
  }

  /** Whether any timer has yet to fire, however late. */
  get hasAny(): boolean {
    return this.#listPending().length > 0;
  }

  /** Whether a branch has received an outcome and awaits a timer that counts, such as a backoff, before its next call. */
  get isDelayPending(): boolean {
    const limitMs = this.#limitMs;
    return this.#listPending().some(({ realMs, turn }) => turn.isDelaying && realMs <= limitMs);
  }

  /** Whether a timer that counts is pending, and the journal says that it fires before the next recorded outcome. */
  get isRepeatPending(): boolean {
    const limitMs = this.#limitMs;
    return this.#listExpected().some(({ realMs }) => realMs <= limitMs);
  }

  /** When the last timer that counts has fired, on the journal's clock. */
  get firedAt(): number {
    this.#prune();
    return this.#firedAt;
  }

  /** The time that the handler has left for its next call. Negative once it is overdue. */
  get leftMs(): number {
    return this.#limitMs - performance.now();
  }

  /** Collects timers until `close`. The hook is enabled only while a pass is open. */
  watch(find: FindOwner): void {
    findOwner = find;
    if (watched.add(this).size === 1) hook.enable();
  }

  close(): void {
    if (watched.delete(this) && watched.size === 0) hook.disable();
    this.#timers.clear();
    this.#firedAt = Number.NEGATIVE_INFINITY;
  }

  /** Call it before the call is open. */
  noteCall(): void {
    this.#scan({ hasContinued: true });
    this.#turn.isDelaying = false;
    this.#activeMs = performance.now();
  }

  noteOutcome(): void {
    this.#scan({ hasContinued: false });
    this.#activeMs = performance.now();
    this.#origin = this.#options.order.lastDelivered;
    this.#turn = { isDelaying: true };
  }

  /** The calls that react to an abort of `context.signal` say nothing about the timers before it. */
  noteAbort(): void {
    this.#turn = { isDelaying: false };
  }

  add(timer: NodeTimer): void {
    if (timer._repeat !== null || !watched.has(this)) return;
    this.#scan({ hasContinued: true });
    this.#track(timer, { origin: this.#origin, delayMs: timer._idleTimeout, turn: this.#turn });
  }

  /** Restarts the timers that the replay does not wait for. They may be the timeouts of calls whose recorded outcomes come later. */
  postponeOthers(): void {
    const expected = new Set(this.#listExpected());
    for (const [timer, due] of this.#timers) if (!expected.has(due)) this.#track(timer.refresh(), due);
  }

  #listExpected(): readonly Due[] {
    const { fired, order } = this.#options;
    return fired.selectExpected(this.#listPending(), order.firstHeld);
  }

  #track(timer: NodeTimer, { origin, delayMs, turn }: TimerKind & Pick<Due, 'turn'>): void {
    const at = this.#options.journal.now() + delayMs;
    this.#timers.set(timer, { origin, delayMs, turn, realMs: performance.now() + delayMs, at });
  }

  /** Leaves half of the time that the attempt had at the last activity. */
  get #limitMs(): number {
    const { journal, timeoutAt = Number.POSITIVE_INFINITY } = this.#options;
    const leftMs = timeoutAt - journal.now() + (performance.now() - this.#activeMs);
    return this.#activeMs + Math.min(OUTSIDE_STEPS_MS, leftMs / 2);
  }

  #listPending(): readonly Due[] {
    this.#prune();
    return [...this.#timers].flatMap(([timer, due]) => (timer.hasRef() ? due : []));
  }

  /** With many timers, a scan for each event would take quadratic time. */
  #scan(event: { readonly hasContinued: boolean }): void {
    this.#scanBudget += SCANS_PER_EVENT;
    if (this.#scanBudget >= this.#timers.size) this.#prune(event);
  }

  /** @param hasContinued whether a timer that has just fired has led to a call or another timer */
  #prune({ hasContinued } = { hasContinued: false }): void {
    this.#scanBudget = 0;
    if (this.#timers.size === 0) return;
    const { fired, order, hasOpenCalls } = this.#options;
    // Without a parallel branch, no outcome can overtake the timer in a replay.
    const isNeeded = hasContinued && (hasOpenCalls() || this.#timers.size > 1);
    const limitMs = this.#limitMs;
    const running = executionAsyncResource();
    for (const [timer, due] of this.#timers) {
      const isOwn = !isReeveTimer(timer);
      if (isOwn && !timer._destroyed && timer !== running) continue;
      this.#timers.delete(timer);
      if (!(isOwn && timer._idleTimeout >= 0 && timer.hasRef() && due.realMs <= limitMs)) continue;
      this.#firedAt = Math.max(this.#firedAt, due.at);
      this.#origin = due.origin;
      this.#turn = { isDelaying: false };
      fired.add(due, isNeeded ? order.lastDelivered : undefined);
    }
  }
}
