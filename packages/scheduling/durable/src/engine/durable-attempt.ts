import { abortError, failed, toFailure, toHandlerFailure } from '@reeve/attempts/attempt/attempt-result';
import { toErrorDetail, toTaskError } from '@reeve/attempts/attempt/task-error';
import { withCallLimits } from '@reeve/attempts/handler/call-limits';
import { AttemptError } from '@reeve/attempts/handler/failed-attempt';
import type { RunningAttempt } from '@reeve/attempts/handler/running-attempt';
import { type EmitArguments, takeTaskEmit } from '@reeve/attempts/handler/task-emit';
import { CallPromise } from '@reeve/attempts/journal/call-promise';
import type { Journal, LoadedJournal } from '@reeve/attempts/journal/journal';
import { MisuseError, misuse } from '@reeve/attempts/journal/misuse-error';
import { formatNames } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { setInterval } from '@reeve/base/timers';
import { type FinalFailure, findFinalFailure, isInPlace, type RunEnd, readCalls } from '@reeve/run-log';
import {
  type DurableHandlerContext,
  type Emitted,
  type Schema,
  type StepContext,
  StepFailedError,
} from '@reeve/sdk-core/handlers';
import { findReturnError } from '@reeve/sdk-core/handlers/return-check';
import type { JournalEntry, TaskError, WakeConditions } from '@reeve/tasks';
import { type CodeStamp, describeStep, REWIND_ENTRY, RUN_END_ENTRY, toClause } from '@reeve/tasks/journal';
import type { Call } from '../calls/call.ts';
import { ABORTED } from '../calls/durable-waits.ts';
import { RunMarks } from '../calls/run-marks.ts';
import { createWaitMembers } from '../calls/wait-members.ts';
import { DurableChildren } from '../children/durable-children.ts';
import { JournalEntries } from '../journal/journal-entries.ts';
import { DurableSteps } from '../steps/durable-steps.ts';
import { StepExecution } from '../steps/step-execution.ts';
import { type OpenedPass, type PassOptions, runUndos } from '../undo/undo-run.ts';
import type { ParentPass } from '../undo/undoable-child.ts';
import { CodeChanges } from './code-changes.ts';
import { ABANDONED_NOTE, DurablePass, type Pace, type PassEnd } from './durable-pass.ts';
import { handBack } from './hand-back.ts';
import { resolvePayload } from './recorded-payload.ts';
import { Restart } from './restart.ts';

const RESOLVED = Promise.resolve();
/** Well below the time after which an executor takes the process for blocked. */
const HEARTBEAT_MS = 500;

/** The members that a durable handler's context has in addition to, or instead of, those of its attempt. */
type DurableMembers = Pick<
  DurableHandlerContext,
  'step' | 'sleep' | 'sleepUntil' | 'waitForSignal' | 'submit' | 'all' | 'changed' | 'race' | 'commit' | 'now' | 'emit'
>;

/** Lets `reeve/testing` replace the journal, and lets it and the console observe the handler. */
export interface ReplayHooks {
  openJournal?(attempt: RunningAttempt): Journal;
  readonly pace?: Pace;
  /** What is left of the timeout of an attempt that another console has begun. */
  readonly timeoutLeftMs?: number | undefined;
  /** Called with the name of each step, wait and child that the handler reaches. */
  readonly onCall?: (name: string) => void;
  /** Called with the name of each step that only emits an event. */
  readonly onEmit?: (name: string) => void;
  /** Called before each pass through the handler. */
  onPass?(pass: DurablePass, steps: DurableSteps): void;
}

interface DurableParts {
  readonly payload?: Schema | undefined;
  readonly replayHooks?: ReplayHooks | undefined;
}

interface OpenedJournal {
  readonly journal: Journal;
  readonly loaded: LoadedJournal;
  readonly hooks: ReplayHooks | undefined;
  readonly stamp: CodeStamp;
}

/** One attempt of a durable handler. */
export class DurableAttempt {
  readonly restart: Restart;
  readonly #attempt: RunningAttempt;
  readonly #journal: Journal;
  readonly #loaded: LoadedJournal;
  readonly #loadedAt: number;
  readonly #entries: JournalEntries;
  #timeoutAt: number | undefined;
  readonly #hooks: ReplayHooks | undefined;
  #suspension: WakeConditions | undefined;
  #pass: DurablePass | undefined;
  /**
   * The final error of a task that was interrupted or is being undone. Kept here so that middleware cannot turn it into
   * a success.
   */
  #verdict: AttemptError | undefined;

  /** @throws AttemptError */
  static async load(attempt: RunningAttempt, { payload, replayHooks: hooks }: DurableParts): Promise<DurableAttempt> {
    if (attempt.message.retriesLeft === undefined) {
      const message = 'A durable handler cannot run at most once. Remove "once", and submit that work as a child task.';
      throw new AttemptError(failed('spec_invalid', message, 'never'));
    }
    const journal = hooks?.openJournal?.(attempt) ?? attempt.journal;
    const { release } = attempt.message;
    const stamp = release === undefined ? {} : { release };
    const load = () => journal.load({ hasSchema: payload !== undefined, ...stamp });
    const loaded = await withCallLimits(load, { signal: attempt.signal }).catch((error: unknown) => {
      throw error instanceof MisuseError ? new AttemptError(failed(error.code, error.message, 'never')) : error;
    });
    return new DurableAttempt(attempt, { journal, loaded, hooks, stamp });
  }

  private constructor(attempt: RunningAttempt, { journal, loaded, hooks, stamp }: OpenedJournal) {
    this.restart = new Restart(attempt.codec);
    this.#hooks = hooks;
    const timeoutMs = hooks?.timeoutLeftMs ?? attempt.message.timeoutMs;
    this.#attempt = attempt;
    this.#journal = journal;
    this.#loaded = loaded;
    this.#loadedAt = journal.now();
    this.#entries = new JournalEntries(journal, loaded.entries, stamp);
    // The timeout limits the handler. Loading the journal may have taken as long as a coordinator failover.
    attempt.startTimeout(timeoutMs);
    this.#timeoutAt = timeoutMs > 0 ? journal.now() + timeoutMs : undefined;
    attempt.durableScope = {
      run: loaded.run,
      restarts: loaded.restarts,
      findStep: () => this.#pass && StepExecution.findCaller(this.#pass),
      findOutcome: () => (this.#pass?.over.aborted === false ? this.#pass.order.lastDelivered : undefined),
      isBehind: () => this.#pass?.order.isRecordedAfter(this.#pass.order.lastDelivered) === true,
      hasFailure: () => this.#entries.all.some(({ name, state }) => state === 'failed' && name !== RUN_END_ENTRY),
      fail: (failure) =>
        failure.error.code === 'stream_limit'
          ? this.#pass?.reachLimit(failure.error)
          : this.#pass?.fail(new AttemptError(failure)),
    };
    if (attempt.message.hasStreams === true) attempt.openStreams();
  }

  get isSuspended(): boolean {
    return this.#suspension !== undefined;
  }

  /** Ends the attempt if the handler was suspended or has restarted. Call it after the middleware, which may have to release resources. */
  async endIfSuspended(): Promise<void> {
    if (this.#suspension !== undefined) this.#journal.suspend(this.#suspension);
    else if (this.#verdict !== undefined) throw this.#verdict;
    else await this.restart.commit(this.#attempt, this.#journal);
  }

  /** @throws AttemptError */
  resolvePayload(schema: Schema | undefined): Promise<unknown> {
    const { context, message } = this.#attempt;
    const warn = (text: string) => this.#attempt.logger.warn(text);
    const record = (entry: JournalEntry) => this.#writeOutsideTimeout(() => this.#journal.record(entry));
    const journal = { now: () => this.#journal.now(), record };
    const loaded = this.#loaded;
    return resolvePayload({ input: context.payload, schema, journal, loaded, attempt: message.attempt, warn });
  }

  /** Pauses the timeout for a write before or after the handler runs, so that a slow one cannot change the outcome. */
  async #writeOutsideTimeout<T>(write: () => Promise<T>): Promise<T> {
    const [attempt, journal] = [this.#attempt, this.#journal];
    // Stop waiting on abort, because journal writes never settle once the attempt has lost its task.
    const run = () => withCallLimits(write, { signal: attempt.signal });
    const remainingMs = this.#timeoutAt === undefined ? 0 : this.#timeoutAt - journal.now();
    // After the timeout has fired, the attempt's timer counts the grace period.
    if (remainingMs <= 0) return run();
    attempt.stopTimeout();
    try {
      return await run();
    } finally {
      attempt.startTimeout(remainingMs);
      this.#timeoutAt = journal.now() + remainingMs;
    }
  }

  /** Runs the handler from the top. Resolves to undefined if it was suspended. */
  run(handler: () => unknown): Promise<unknown> {
    const { onHeartbeat } = this.#attempt.host;
    if (onHeartbeat === undefined) return this.#runHandler(handler);
    const stop = beatOnceCancelled(this.#journal.cancellation, onHeartbeat);
    return this.#runHandler(handler).finally(stop);
  }

  async #runHandler(handler: () => unknown): Promise<unknown> {
    const journal = this.#journal;
    const finalFailure = findFinalFailure(this.#loaded.entries);
    if (finalFailure !== undefined) return this.#undo(handler, finalFailure);
    const { pass, start } = this.#openPass({ journal, entries: this.#entries });
    const passed = await start(handler);
    const end = (await this.#handBack(passed)) ?? (await this.#recordEnd(pass, passed));
    this.#suspension = end.kind === 'suspended' ? end.conditions : undefined;
    if (end.kind === 'suspended') return undefined;
    if (end.kind === 'failed' && !(end.error instanceof MisuseError)) throw end.error;
    const { limit, isNoticeable } = pass.interruption;
    if (end.kind === 'returned' && limit === undefined && !isNoticeable) return end.value;
    if (journal.cancellation.aborted) this.#verdict = withNotes(toCancelledError(end, pass), pass);
    else if (limit !== undefined) this.#verdict = withNotes(toLimitError(end, limit, pass), pass);
    if (this.#verdict !== undefined) throw this.#verdict;
    if (end.kind === 'returned') return end.value;
    if (end.kind === 'threw') {
      this.#attempt.failureNote = describeRefused(pass);
      throw end.error;
    }
    const { errorCode: _, ...error } = toTaskError(end.error);
    throw new AttemptError(toFailure({ ...error, code: (end.error as MisuseError).code }, 'never'));
  }

  /** Returns a suspension instead of `end` if the last pass has shown that this code cannot continue the task. */
  async #handBack(end: PassEnd): Promise<PassEnd | undefined> {
    const { missingChange, isHandingOver, warn } = this.#pass as DurablePass;
    const isCutOff = isHandingOver && end.kind === 'suspended';
    const isWorkerError = end.kind === 'failed' && !(end.error instanceof MisuseError);
    if (missingChange === undefined || this.#attempt.isAborted || isCutOff || isWorkerError) return undefined;
    const record = () => handBack(missingChange, { journal: this.#journal, entries: this.#entries, warn });
    return { kind: 'suspended', conditions: await this.#writeOutsideTimeout(record) };
  }

  /** Records that the handler has ended with an error, and which failures that names. */
  async #recordEnd(pass: DurablePass, end: PassEnd): Promise<PassEnd> {
    const isOwn = end.kind === 'threw' || (end.kind === 'failed' && end.error instanceof MisuseError);
    if (!isOwn || this.#attempt.isAborted) return end;
    const value: RunEnd = { thrown: pass.failures.find(end.error) };
    await this.#writeOutsideTimeout(() => this.#entries.note({ name: RUN_END_ENTRY, state: 'failed', value }));
    return end;
  }

  /**
   * Runs the undos of a task that has failed for good. The worker's `UndoTracker` then decides from the journal whether
   * the task is finished, whatever this attempt returns.
   */
  async #undo(handler: () => unknown, { error }: FinalFailure): Promise<undefined> {
    // The attempt that failed has already called the `onError` hook, so do not call it again.
    this.#attempt.onFailure = undefined;
    const openPass = (options: PassOptions) => this.#openPass(options);
    const undone = await runUndos({ journal: this.#journal, entries: this.#loaded.entries, handler, openPass });
    const end = (await this.#handBack(undone)) ?? undone;
    if (end.kind === 'suspended') {
      this.#suspension = end.conditions;
      return undefined;
    }
    this.#verdict = new AttemptError(toFailure(error, 'never'));
    throw end.kind === 'returned' ? this.#verdict : end.error;
  }

  #openPass(options: PassOptions): OpenedPass {
    const attempt = this.#attempt;
    const { taskId, host } = attempt;
    const pass = new DurablePass({
      ...options,
      host,
      pace: this.#hooks?.pace ?? createPace(this.#journal),
      isFinal: (error) => {
        const { retry } = toHandlerFailure(error);
        return retry === 'never' || (retry === 'policy' && attempt.message.retriesLeft === 0);
      },
      attemptSignal: attempt.signal,
      timeoutAt: this.#timeoutAt,
      onCall: this.#hooks?.onCall,
      warn: (message) => attempt.logger.warn(message),
      onIdle: host.isIsolated ? undefined : () => attempt.beginWait(),
    });
    const { run: firstRun, retry } = this.#loaded;
    const rewound = this.#entries.find(REWIND_ENTRY)?.value as Readonly<Record<string, number>> | undefined;
    const steps = new DurableSteps(pass, { taskId, run: firstRun, rewound, retry, attempt });
    const encryptionKeyId = attempt.message.cipherKeyId;
    const parent = { pass, steps, submitter: attempt.children, taskId, run: firstRun, encryptionKeyId };
    const restart = (payload: unknown) => {
      pass.refuseInsideStep('context.restart()');
      return this.restart.createToken(payload);
    };
    const start = async (handler: () => unknown) => {
      // The pass that runs the undos leaves the context bound to the replay before it. That handler may still be
      // awaiting something outside steps, and its next call must not run among the undos.
      const members = options.undoesFor === undefined ? this.#createMembers(parent) : undefined;
      if (members !== undefined) Object.assign(attempt.context, members, { restart });
      this.#pass = pass;
      attempt.setPass(pass);
      this.#hooks?.onPass?.(pass, steps);
      const end = await pass.run(handler);
      attempt.setPass(undefined);
      const error = end.kind === 'returned' ? members && findReturnError(members) : undefined;
      return error === undefined ? end : ({ kind: 'threw', error } as const);
    };
    return { ...parent, start };
  }

  #createMembers(parent: ParentPass): DurableMembers {
    const { pass, steps } = parent;
    // Most handlers have no children.
    let children: DurableChildren | undefined;
    const openChildren = () => {
      children ??= new DurableChildren(parent);
      return children;
    };
    const marks = new RunMarks(pass);
    const changes = new CodeChanges({
      pass,
      loaded: this.#loaded,
      release: this.#attempt.message.release,
      isNewChildOutcome: async () => children?.isNewOutcome(this.#loadedAt),
    });
    const work = <T>(run: (call: Call) => Promise<T>) => pass.expose(pass.track('work', run));
    const emitStep = (name: string, run: unknown) => {
      this.#hooks?.onEmit?.(name);
      return members.step(name as never, run as never);
    };
    const members: Record<keyof DurableMembers, (...args: never[]) => Promise<unknown>> = {
      step: (name, run, options) => work((call) => steps.run(call, { name, run, options })),
      submit: (handler, payload, options) => work((call) => openChildren().submit(call, { handler, payload, options })),
      all: (items) => pass.expose(openChildren().all(items)),
      emit: (...args) => emitInStep(this.#attempt, emitStep, args as unknown as EmitArguments),
      race: (items: readonly unknown[]) => {
        pass.hasRaced = true;
        if (Array.isArray(items) && items.length > 0) return CallPromise.raceAll(items);
        const message =
          "race() requires a list of promises, as in race([waitForSignal('stop'), sleep('pause', '1d')]).";
        return pass.expose(Promise.reject(misuse('step_invalid', message)));
      },
      changed: (name, options) => work((call) => changes.answer(call, name, options)),
      commit: () => work((call) => marks.commit(call)),
      now: () => work((call) => marks.now(call)),
      ...createWaitMembers(pass, this.#attempt.codec),
    };
    addFailAsChanged(members.step, pass);
    return members as DurableMembers;
  }
}

/**
 * Lets `reeve/ai` fail the task with `step_changed` when its own records show that the code has changed. The symbol is
 * global because `reeve/ai` may come from another copy of this package.
 */
function addFailAsChanged(step: object, pass: DurablePass): void {
  Reflect.set(step, Symbol.for('reeve.step.fail-as-changed'), (message: string) => {
    const error = misuse('step_changed', message);
    pass.fail(error);
    throw error;
  });
}

export function createPace(journal: Journal): Pace {
  return {
    // Node.js runs a tick that a microtask has queued only after all other microtasks.
    afterMicrotasks: (callback) => void RESOLVED.then(() => process.nextTick(callback)),
    pause: (ms, signal) => journal.wait({ until: journal.now() + ms }, signal),
  };
}

/** Builds the error of a cancelled task, and includes any error that its clean-up ended with. */
function toCancelledError(end: PassEnd, pass: DurablePass): AttemptError {
  const { interruption } = pass;
  const { code, message } = abortError('cancelled');
  const endError = 'error' in end ? end.error : undefined;
  const error = interruption.delivered.aborted ? endError : undefined;
  if (!(error instanceof StepFailedError || error instanceof MisuseError)) {
    const thrown =
      end.kind === 'threw' && !isInterruption(end.error)
        ? ` (its handler threw: ${toErrorDetail(end.error).message})`
        : '';
    const abandoned = pass.isAbandoned ? ABANDONED_NOTE : '';
    return new AttemptError(toFailure({ code, message: message + thrown + abandoned }));
  }
  const cause = toErrorDetail(error);
  return new AttemptError(
    toFailure({ code, message: `${message}, and its clean-up did not complete. ${toTaskError(error).message}`, cause }),
  );
}

/** Names the calls that the interruption has left in doubt. A refused one may have been a clean-up, and so counts as a failed undo. */
function withNotes(verdict: AttemptError, pass: DurablePass): AttemptError {
  const { failure } = verdict;
  const [cutOff, refused] = [describeCutOff(pass), describeRefused(pass)];
  if (cutOff + refused === '') return verdict;
  const message = toClause(failure.error.message) + cutOff + refused;
  return new AttemptError({
    ...failure,
    error: { ...failure.error, message, ...(refused !== '' && { undoFailed: true }) },
  });
}

function describeCutOff({ entries }: DurablePass): string {
  const steps = readCalls(entries.all)
    .filter(
      (call) => call.kind === 'step' && call.state === 'interrupted' && call.undo === undefined && isInPlace(call),
    )
    .map(({ name }) => describeStep(name));
  return steps.length === 0 ? '' : `; ${formatNames(steps)} may have had an effect, which no undo reverses`;
}

function describeRefused({ interruption: { refused } }: DurablePass): string {
  if (refused.length === 0) return '';
  return `; ${formatNames(refused.map(describeStep))} did not run afterwards. A clean-up needs cancellable: false, or detach`;
}

function toLimitError(end: PassEnd, limit: TaskError, { isAbandoned }: DurablePass): AttemptError {
  const error = 'error' in end ? end.error : undefined;
  const isIncomplete = error instanceof StepFailedError || error instanceof MisuseError;
  const note = isIncomplete ? ` The task's clean-up did not complete. ${toTaskError(error).message}` : '';
  const abandoned = isAbandoned ? ABANDONED_NOTE : '';
  return new AttemptError(toFailure({ ...limit, message: limit.message + note + abandoned }, 'never'));
}

/** Whether the handler has only passed on its cancellation, or was abandoned because of it. */
function isInterruption(error: unknown): boolean {
  const { name, code } = toErrorDetail(error);
  return error instanceof AttemptError || code === ABORTED.code || name === 'AbortError';
}

/**
 * Shows the executor that the process of a cancelled task is not blocked. The attempt then enforces the grace period itself,
 * and its replay and undos may take longer than that. Returns a function that stops the heartbeat.
 */
function beatOnceCancelled(cancellation: AbortSignal, beat: () => void): () => void {
  let timer: NodeJS.Timeout | undefined;
  const start = () => {
    timer ??= setInterval(beat, HEARTBEAT_MS).unref();
  };
  if (cancellation.aborted) start();
  const unsubscribe = onAbort(cancellation, start);
  return () => {
    unsubscribe();
    clearInterval(timer);
  };
}

type EmitStep = (name: string, run: (step: StepContext) => Promise<Emitted>) => Promise<unknown>;

/** `context.emit` of a durable handler: a step whose idempotency key is the id of the emit, so that a crash repeats nothing. */
function emitInStep({ codec, children }: RunningAttempt, step: EmitStep, args: EmitArguments): Promise<unknown> {
  try {
    const { name, request } = takeTaskEmit(codec, args);
    return step(name, ({ idempotencyKey }) => children.sendEmit(request, idempotencyKey));
  } catch (error) {
    return Promise.reject(error);
  }
}
