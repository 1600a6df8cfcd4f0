import { AsyncLocalStorage } from 'node:async_hooks';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { toSuspension } from '@reeve/attempts/attempt/attempt-result';
import type { HandlerMessage, RunMessage } from '@reeve/attempts/attempt/messages';
import { runAsAttempt } from '@reeve/attempts/handler/current-attempt';
import { RunningAttempt } from '@reeve/attempts/handler/running-attempt';
import type { Journal } from '@reeve/attempts/journal/journal';
import { misuse } from '@reeve/attempts/journal/misuse-error';
import { type Deferred, deferred, unreachable } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import { onAbort } from '@reeve/base/signals';
import { sleep } from '@reeve/base/timers';
import type { ValueCodec } from '@reeve/base/values';
import { findFinalFailure, listEntriesToUndo } from '@reeve/run-log';
import type { AttemptResult, JournalEntry, RetryPolicy, TaskError } from '@reeve/tasks';
import { toChildEntryName, toChildLabel, toStepLabel, toUndoName } from '@reeve/tasks/journal';
import { decideWait, isOpenWait } from '@reeve/tasks/waits';
import { RESERVED_PREFIX } from '../calls/arguments.ts';
import type { ReplayHooks } from '../engine/durable-attempt.ts';
import { type DurablePass, type Pace, STUCK_STEP_MS } from '../engine/durable-pass.ts';
import { type HostedHandler, runHandler } from '../hosts/run-handler.ts';
import type { DurableSteps } from '../steps/durable-steps.ts';
import type { CheckedJournal, ReadChild } from './checked-task.ts';
import { DryChildren } from './dry-children.ts';
import type { NewCall, ObservedReplay, Position } from './judge-replay.ts';
import { type RecordedCall, toResultId } from './recorded-calls.ts';

const NEW_CALLS_MAX = 100;
const RESOLVED = Promise.resolve();
const CANCELLED = AbortSignal.abort();
const NOT_CANCELLED = new AbortController().signal;
const STOPPED = { kind: 'failed', facts: { code: 'aborted' }, message: 'The release check has ended' } as const;

/** How long a step may run beside a call that cannot end. The engine does not see it await that through another promise. */
const BESIDE_OPEN_CALL_MS = 300_000;
/** Such times are counted in ticks, so that a pause in a debugger does not use them up. */
const TICK_MS = 1_000;
const UNFINISHED: TaskError = { code: 'aborted', message: 'The replay stopped before the step had finished.' };

/** Resolved when the step whose function is calling makes a call that is held. */
const stepBlocked = new AsyncLocalStorage<Deferred<void>>();

/** A handler in another process. No step of it can await another call. */
export interface RemoteCode extends Pick<HostedHandler, 'defaults'> {
  readonly isDurable: boolean;
  readonly codec: ValueCodec;
  /** Starts it, and returns the handler that stands for it. */
  attach(host: DryHost): HostedHandler;
}

export interface DryHost {
  readonly attempt: RunningAttempt;
  readonly pace: Pace;
  /** Keeps the run from settling until the handler has made its next call. */
  readonly onAwait: (arrived: Promise<void>) => void;
}

export interface DryRunOptions {
  readonly handler: HostedHandler | RemoteCode;
  readonly message: RunMessage;
  readonly journal: CheckedJournal;
  readonly retry: RetryPolicy;
  readonly readChild: ReadChild;
  /** Whether new steps run. An undo never does. */
  readonly runsSteps?: boolean;
  readonly onOutput?: (text: string) => void;
  /** Resolves when the process has nothing left to wait for, which proves at once that no running step can finish. */
  readonly awaitIdle?: () => Promise<unknown>;
}

/**
 * One attempt of a durable handler on the worker's own engine, without effects. The clock stands still, and records and
 * output are dropped. A step that has to run and a new child are held, so each branch stops where its journal ends.
 */
export class DryRun {
  readonly children: DryChildren;
  /** The steps that have run, by name. */
  readonly ran = new Map<string, { readonly name: string; readonly error?: TaskError | undefined }>();
  /** The first step or request that it has not carried out. */
  held: Pick<NewCall, 'kind' | 'name'> | undefined;
  /** How the handler has ended, before any undo. */
  ending: AttemptResult | undefined;
  readonly #options: DryRunOptions;
  readonly #attempt: RunningAttempt;
  readonly #now = Date.now();
  readonly #recordedIds: ReadonlySet<string>;
  readonly #isUndoing: boolean;
  /** The recorded calls that the handler is expected to make, and has not made yet. */
  readonly #unreached = new Set<string>();
  readonly #reached = new Map<string, Position>();
  readonly #newCalls = new Map<string, NewCall>();
  readonly #pauses = new Set<() => void>();
  readonly #stopped = deferred();
  readonly #emits = new Set<string>();
  /** The reads and short waits in flight, after which the engine continues. */
  readonly #pending = new Set<Promise<unknown>>();
  #recorded: readonly RecordedCall[];
  #pass: DurablePass | undefined;
  /** Those of the first pass. */
  #steps: DurableSteps | undefined;
  #droppedSignal: ObservedReplay['droppedSignal'];
  #result: AttemptResult | undefined;
  #progress: Deferred<void> | undefined;
  #idle: Promise<void> | undefined;
  #isStopped = false;

  constructor(options: DryRunOptions) {
    const { handler, message, journal, readChild } = options;
    this.#options = options;
    this.#recorded = journal.calls;
    this.#recordedIds = new Set(journal.calls.map(({ id }) => id));
    this.#isUndoing = findFinalFailure(journal.entries) !== undefined;
    this.children = new DryChildren({
      taskId: message.taskId,
      journal,
      readChild: (taskId) => this.#track(readChild(taskId)),
      onNewCall: (call) => {
        this.#hold(call);
        this.#onNewCall(call);
      },
      onAwait: (taskId) => this.#onCall(toResultId(taskId)),
    });
    this.#attempt = new RunningAttempt(message, {
      // Never abandon a step: the dry run holds new steps until it stops, even past their timeout.
      graceMs: Number.POSITIVE_INFINITY,
      isIsolated: true,
      ...('attach' in handler && { codec: handler.codec }),
      send: (sent) => void this.#serve(sent),
      writeWorkerLog: () => {},
      onAbandon: () => {},
    });
  }

  start(): void {
    const attempt = this.#attempt;
    const [given, pace] = [this.#options.handler, this.#createPace()];
    const onAwait = (arrived: Promise<void>) => void this.#track(arrived);
    const handler = 'attach' in given ? given.attach({ attempt, pace, onAwait }) : given;
    const replayHooks: ReplayHooks = {
      openJournal: () => this.#openJournal(),
      pace: handler.replayHooks?.pace ?? pace,
      onCall: (id) => this.#onCall(id),
      onEmit: (name) => this.#emits.add(name),
      onPass: (pass, steps) => {
        this.#onPass(pass, steps);
        handler.replayHooks?.onPass?.(pass, steps);
      },
    };
    const handlers = new Map([[attempt.handler, { ...handler, onFailure: undefined, replayHooks }]]);
    void Promise.resolve(attempt.result()).then((result) => {
      this.#result = result;
      this.ending ??= result;
      this.#notify();
    });
    runAsAttempt(attempt, () => runHandler(attempt, handlers));
  }

  /** Whether the attempt has ended, or has made every recorded call. */
  get isComplete(): boolean {
    const isBlind = this.children.problem !== undefined;
    const isReplayed = this.#pass !== undefined && this.#pass.missingChange === undefined && this.#unreached.size === 0;
    return this.#result !== undefined || isBlind || isReplayed;
  }

  /** Resolves when only code outside steps or `endPauses` can get the replay any further. */
  async settle(): Promise<void> {
    for (await nextTurn(); this.#pending.size > 0; await nextTurn()) await Promise.all(this.#pending);
  }

  /** Resolves when the handler gets further. */
  awaitProgress(): Promise<void> {
    this.#progress ??= deferred();
    return this.#progress.promise;
  }

  /** Makes the engine give up on the calls that it is waiting for. Returns false if it is waiting for none. */
  endPauses(): boolean {
    const pauses = [...this.#pauses];
    for (const end of pauses) end();
    return pauses.length > 0;
  }

  observe(): ObservedReplay {
    return {
      recorded: this.#recorded,
      reached: new Map(this.#reached),
      newCalls: [...this.#newCalls.values()],
      missingChange: this.#pass?.missingChange,
      lostUndo: this.#recorded.find((call) => this.#hasLostUndo(call)),
      droppedSignal: this.#droppedSignal,
      position: this.#position,
      end: this.#result ?? ((this.#pass?.openCalls ?? 0) > 0 ? 'waiting' : 'busy'),
      isUndoing: this.#isUndoing,
    };
  }

  /** Suspends the attempt. Its middleware gets up to `timeoutMs` to release what it holds. */
  async stop(timeoutMs: number): Promise<void> {
    this.#isStopped = true;
    this.#pass?.stop();
    this.#stopped.resolve();
    this.endPauses();
    if (this.#result === undefined && this.#pass !== undefined) await withTimeout(this.awaitProgress(), timeoutMs);
    this.#attempt.end({ kind: 'succeeded', result: undefined });
  }

  get #position(): Position {
    return { calls: this.#reached.size, outcome: this.#pass?.order.lastDelivered ?? 0 };
  }

  #hasLostUndo({ kind, id, name, isUndoable }: RecordedCall): boolean {
    if (isUndoable !== true || !this.#reached.has(id)) return false;
    return this.#steps?.hasUndo(kind === 'child' ? toChildEntryName(name) : name) === false;
  }

  #onPass(pass: DurablePass, steps: DurableSteps): void {
    if (this.#isStopped) return pass.stop();
    // Never suspend: the dry run's clock stands still, so the timer for it would be wasted work.
    pass.suspender.stay();
    const isFirst = this.#pass === undefined;
    this.#pass = pass;
    if (!isFirst) return;
    this.#steps = steps;
    pass.barrier.ignoreCalls();
    pass.discarded.ignore();
    void pass.barrier.reached.then(() => this.#notify());
    const toUndo = new Set(listEntriesToUndo(this.#options.journal.entries).map(({ name }) => toStepLabel(name)));
    if (this.#isUndoing) this.#recorded = this.#recorded.filter(({ id }) => toUndo.has(id));
    for (const { id, isExpected } of this.#recorded) if (isExpected) this.#unreached.add(id);
    this.#notify();
  }

  #onCall(id: string): void {
    if (this.#isStopped || this.#reached.has(id)) return;
    this.#reached.set(id, this.#position);
    if (this.#unreached.delete(id)) this.#notify();
  }

  #onNewCall({ kind, name }: Pick<NewCall, 'kind' | 'name'>): void {
    const id = kind === 'child' ? toChildLabel(name) : kind === 'change' ? `${RESERVED_PREFIX}change ${name}` : name;
    if (this.#isStopped || this.#recordedIds.has(id) || this.#newCalls.has(id)) return;
    if (this.#newCalls.size >= NEW_CALLS_MAX) return;
    this.#newCalls.set(id, { kind, name, at: this.#reached.get(id) ?? this.#position });
    this.#notify();
  }

  #notify(): void {
    this.#progress?.resolve();
    this.#progress = undefined;
  }

  #track<T>(work: Promise<T>): Promise<T> {
    const tracked = work.finally(() => this.#pending.delete(tracked));
    this.#pending.add(tracked);
    return tracked;
  }

  /** Everything that the run leaves unanswered passes here, so that `settle` waits for no step that depends on it. */
  #hold(call: Pick<NewCall, 'kind' | 'name'>): void {
    this.held ??= call;
    stepBlocked.getStore()?.resolve();
  }

  #runStep(name: string, run: () => unknown): Promise<unknown> {
    this.ran.set(name, { name });
    const blocked = deferred();
    const running = stepBlocked.run(blocked, async () => run());
    const ended = Promise.allSettled([running]).then(() => 'ended');
    const watch = new AbortController();
    const stuck = 'attach' in this.#options.handler ? ended : this.#awaitStuck(watch.signal);
    const waiting = Promise.race([ended, blocked.promise, stuck, this.#awaitIdle() ?? ended]).then((end) => {
      watch.abort();
      if (end !== 'ended') this.ran.set(name, { name, error: UNFINISHED });
    });
    void this.#track(waiting);
    return running;
  }

  /** Resolves when the steps have used up their time. Even one that awaits a call gets some, because it may be in a race. */
  async #awaitStuck(signal: AbortSignal): Promise<void> {
    for (let besideMs = 0, awaitingMs = 0; besideMs < BESIDE_OPEN_CALL_MS && awaitingMs < STUCK_STEP_MS;) {
      await sleep(TICK_MS, { signal, ref: false });
      const { openCalls, runningSteps, over } = this.#pass as DurablePass;
      const steps = [...runningSteps].filter(({ name }) => this.ran.has(name));
      besideMs = openCalls > steps.length || over.aborted || this.held !== undefined ? besideMs + TICK_MS : 0;
      awaitingMs = steps.every(({ awaitedCall }) => awaitedCall?.isOpen) ? awaitingMs + TICK_MS : 0;
    }
  }

  #awaitIdle(): Promise<void> | undefined {
    this.#idle ??= this.#options.awaitIdle?.().then(() => {
      this.#idle = undefined;
    });
    return this.#idle;
  }

  #createPace(): Pace {
    return {
      afterMicrotasks: (callback) => void RESOLVED.then(() => process.nextTick(callback)),
      pause: (_, signal) =>
        new Promise((resolve) => {
          if (signal.aborted || this.#isStopped) return resolve();
          const end = () => {
            this.#pauses.delete(end);
            unsubscribe();
            resolve();
          };
          const unsubscribe = onAbort(signal, end);
          this.#pauses.add(end);
        }),
      runStep: async ({ name }, run) => {
        this.#onNewCall({ kind: 'step', name });
        if (this.#emits.has(name)) this.#hold({ kind: 'change', name: 'emit' });
        else if (this.#options.runsSteps !== true || name.startsWith(toUndoName('')))
          this.#hold({ kind: 'step', name });
        else return this.#runStep(name, run);
        this.#notify();
        await this.#stopped.promise;
        // Ends the held step with a misuse error, because that never runs the handler's `catch` blocks.
        throw misuse('step_invalid', STOPPED.message);
      },
    };
  }

  #openJournal(): Journal {
    const { journal, retry } = this.#options;
    const { entries, record, isCancelled } = journal;
    const now = this.#now;
    const onEntry = ({ kind, name, signals }: JournalEntry) => {
      const open = signals && entries.find((entry) => entry.name === name && isOpenWait(entry));
      const signal = open?.signals?.find((accepted) => !signals?.includes(accepted));
      if (signal !== undefined) this.#droppedSignal ??= { wait: name, signal };
      if (!name.startsWith(RESERVED_PREFIX)) this.#onNewCall({ kind, name });
    };
    return {
      cancellation: isCancelled ? CANCELLED : NOT_CANCELLED,
      now: () => now,
      load: async () => ({ entries, retry, run: record.firstRun, hasSchema: record.hasSchema, author: record }),
      record: async (entry) => {
        const { name, error } = entry;
        if (this.ran.has(name)) this.ran.set(name, { name, error });
        const failure = findFinalFailure([entry]);
        if (failure !== undefined) this.ending ??= { kind: 'failed', error: failure.error, retry: 'never' };
        onEntry(entry);
      },
      receive: async (entry, { otherwise } = {}) => {
        onEntry(entry);
        return decideWait(entry, { answer: undefined, signals: [], now, otherwise })?.decided;
      },
      findSignalTime: async () => undefined,
      wait: ({ until = Number.POSITIVE_INFINITY }, signal) => {
        if (until <= now || signal?.aborted === true) return this.#track(nextTurn());
        return new Promise<void>((resolve) => signal && onAbort(signal, resolve));
      },
      suspend: (wake) => {
        this.ending ??= toSuspension(wake);
        this.#attempt.end({ kind: 'succeeded', result: undefined });
      },
    };
  }

  async #serve(message: HandlerMessage): Promise<void> {
    const { n } = message;
    // The sender registers for the reply after it has sent the message.
    await RESOLVED;
    switch (message.kind) {
      case 'output':
        for (const { text } of message.pieces) this.#options.onOutput?.(text);
        return;
      case 'flush':
        return void this.#attempt.receive({ kind: 'flushed', n, failure: undefined });
      case 'save':
        return void this.#attempt.receive({ kind: 'saved', n, answer: 'saved' });
      case 'ask':
        return this.#answer(message);
      case 'journal':
        return this.#hold({ kind: 'change', name: 'journal' });
      case 'stream':
      case 'progress':
        return;
      default:
        return unreachable(message);
    }
  }

  /** Holds every request that the stored children do not answer, whatever its kind. */
  async #answer({ n, call, request }: Extract<HandlerMessage, { readonly kind: 'ask' }>): Promise<void> {
    const known = await this.children.answer(request);
    if (known === undefined) {
      const isWait = request.do === 'finished';
      this.#hold(isWait ? { kind: 'result', name: request.taskId } : { kind: 'change', name: request.do });
      // A wait for an unfinished child can stay unanswered. Any other request blocks the suspension, so it fails when
      // the run stops.
      if (isWait) return;
      await this.#stopped.promise;
    }
    this.#attempt.receive({ kind: 'answer', n, call, answer: known ?? STOPPED });
  }
}
