import { type DurableHandlerContext, type Schema, StepFailedError } from '@reeve/sdk/handlers';
import type { ChildActivity } from '@reeve/sdk/in-handler';
import { findReturnError } from '@reeve/sdk/return-check';
import type { JournalEntry, TaskError, WakeConditions } from '@reeve/tasks';
import {
  describeKeptOutcomes,
  type FinalFailure,
  findEarlierRuns,
  findFinalFailure,
  findRewoundSteps,
  type KeptOutcome,
  OPEN_BLOCK_ENTRY,
} from '@reeve/tasks/journal';
import { abortError, failed, toFailure } from '../attempt/attempt-result.ts';
import { toErrorDetail, toTaskError } from '../attempt/task-error.ts';
import { withCallLimits } from '../handler/call-limits.ts';
import type { SubmittedHandler } from '../handler/child-submitter.ts';
import { findCurrentAttempt } from '../handler/current-attempt.ts';
import { AttemptError } from '../handler/failed-attempt.ts';
import type { RunningAttempt } from '../handler/running-attempt.ts';
import { ABANDONED_NOTE, describeAbandonedBranches, describeCleanUpCause } from './abandonment.ts';
import type { Call } from './call.ts';
import { ChangeGate } from './change-gate.ts';
import { CodeChanges } from './code-changes.ts';
import { CodeIdentity, type HandlerSource } from './code-identity.ts';
import { enterHandler } from './code-lookup/index.ts';
import { DurableChildren } from './durable-children.ts';
import { DurableSteps } from './durable-steps.ts';
import { ABORTED } from './durable-waits.ts';
import { handBack } from './hand-back.ts';
import type { HandlerTimers } from './handler-timers.ts';
import { beatOnceCancelled } from './heartbeat.ts';
import { type Journal, type LoadedJournal, StoreOutageError } from './journal.ts';
import { JournalEntries } from './journal-entries.ts';
import { MisuseError, misuse } from './misuse-error.ts';
import { type RaceListener, watchRaces } from './races.ts';
import { resolvePayload } from './recorded-payload.ts';
import { type Pace, Replay, type ReplayEnd } from './replay.ts';
import { Restart } from './restart.ts';
import { RetryGuard } from './retry-guard.ts';
import {
  describeReplacedFailures,
  findStepRoles,
  hasCallsToRepeat,
  recordRunEnd,
  reopenDoubtfulFailures,
} from './run-end.ts';
import { StepExecution } from './step-execution.ts';
import { type OpenedPass, type PassOptions, runUndos } from './undo-run.ts';
import { describeUnreachedWork } from './unreached-work.ts';
import { createWaitMembers } from './wait-members.ts';

const RESOLVED = Promise.resolve();

/** The latest pass through the handler of each attempt. */
const passes = new WeakMap<RunningAttempt, Replay>();

/** The members that a durable handler's context has in addition to, or instead of, those of its attempt. */
type DurableMembers = Pick<
  DurableHandlerContext,
  'step' | 'sleep' | 'sleepUntil' | 'waitForSignal' | 'submit' | 'all' | 'changed'
>;

/** Lets `reeve/testing` replace the journal, and lets it and the console observe the handler. */
export interface ReplayHooks {
  openJournal?(attempt: RunningAttempt): Journal;
  readonly pace?: Pace;
  /** See `CodeIdentityOptions`. */
  readonly codeId?: string | undefined;
  readonly source?: HandlerSource | undefined;
  /** What is left of the timeout of an attempt that another console has begun. */
  readonly timeoutLeftMs?: number | undefined;
  /** Called with the name of each step, wait and child that the handler reaches. */
  readonly onCall?: (name: string) => void;
  /** Called before each pass through the handler. */
  onPass?(replay: Replay, steps: DurableSteps): void;
}

interface DurableParts {
  readonly run?: object | undefined;
  readonly payload?: Schema | undefined;
  readonly replayHooks?: ReplayHooks | undefined;
}

interface OpenedJournal {
  readonly journal: Journal;
  readonly loaded: LoadedJournal;
  readonly hooks: ReplayHooks | undefined;
  readonly identity: CodeIdentity;
}

/** One attempt of a durable handler. */
export class DurableAttempt {
  readonly restart = new Restart();
  readonly #attempt: RunningAttempt;
  readonly #journal: Journal;
  readonly #loaded: LoadedJournal;
  readonly #loadedAt: number;
  readonly #identity: CodeIdentity;
  readonly #entries: JournalEntries;
  #timeoutAt: number | undefined;
  readonly #hooks: ReplayHooks | undefined;
  #suspension: WakeConditions | undefined;
  #replay: Replay | undefined;
  #children: DurableChildren | undefined;
  /**
   * The final error of a task that was interrupted or is being undone. Kept here so that middleware cannot turn it into
   * a success.
   */
  #verdict: AttemptError | undefined;

  /** @throws AttemptError */
  static async load(
    attempt: RunningAttempt,
    { run, payload, replayHooks: hooks }: DurableParts,
  ): Promise<DurableAttempt> {
    if (attempt.message.retriesLeft === undefined) {
      const message = 'A durable handler cannot run at most once. Remove "once", and submit that work as a child task.';
      throw new AttemptError(failed('spec_invalid', message, 'never'));
    }
    const journal = hooks?.openJournal?.(attempt) ?? attempt.journal;
    const identity = new CodeIdentity({
      release: attempt.message.release,
      run,
      source: hooks?.source,
      codeId: hooks?.codeId,
    });
    const load = () => journal.load({ hasSchema: payload !== undefined, ...identity.stamp });
    const loaded = await withCallLimits(load, { signal: attempt.signal }).catch((error: unknown) => {
      throw error instanceof MisuseError ? new AttemptError(failed(error.code, error.message, 'never')) : error;
    });
    return new DurableAttempt(attempt, { journal, loaded, hooks, identity });
  }

  private constructor(attempt: RunningAttempt, { journal, loaded, hooks, identity }: OpenedJournal) {
    watchRaces(findRaceListener);
    this.#hooks = hooks;
    const timeoutMs = hooks?.timeoutLeftMs ?? attempt.message.timeoutMs;
    this.#attempt = attempt;
    this.#journal = journal;
    this.#loaded = loaded;
    this.#loadedAt = journal.now();
    this.#identity = identity;
    this.#entries = new JournalEntries(journal, loaded.entries, identity.stamp);
    // The timeout limits the handler. Loading the journal may have taken as long as a coordinator failover.
    attempt.startTimeout(timeoutMs);
    this.#timeoutAt = timeoutMs > 0 ? journal.now() + timeoutMs : undefined;
    attempt.durableScope = {
      run: loaded.run,
      restarts: loaded.restarts,
      findStep: () => this.#replay && StepExecution.findCaller(this.#replay),
      findOutcome: () => (this.#replay?.over.aborted === false ? this.#replay.order.lastDelivered : undefined),
      isBehind: () => this.#replay?.order.isRecordedAfter(this.#replay.order.lastDelivered) === true,
      hasFailure: () => this.#entries.all.some(({ name, state }) => state === 'failed' && name !== OPEN_BLOCK_ENTRY),
      fail: (failure) =>
        failure.error.code === 'stream_limit'
          ? this.#replay?.reachLimit(failure.error)
          : this.#replay?.fail(new AttemptError(failure)),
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

  /**
   * Returns the payload with which the task began, or undefined if the attempt is suspended. Only the first attempt calls `parse`.
   * @throws AttemptError
   */
  async resolvePayload(schema: Schema | undefined, parse: () => Promise<unknown>): Promise<unknown> {
    const { payload: input, message } = this.#attempt;
    const warn = (text: string) => this.#attempt.logger.warn(text);
    const record = (entry: JournalEntry) => this.#writeOutsideTimeout(() => this.#journal.record(entry));
    const journal = { now: () => this.#journal.now(), record };
    const loaded = this.#loaded;
    try {
      return await resolvePayload({ input, schema, parse, journal, loaded, attempt: message.attempt, warn });
    } catch (error) {
      if (!(error instanceof StoreOutageError)) throw error;
      this.#suspension = { until: error.facts.until };
      return undefined;
    }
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
  replay(handler: () => unknown): Promise<unknown> {
    const { onHeartbeat } = this.#attempt.host;
    if (onHeartbeat === undefined) return this.#runHandler(handler);
    const stop = beatOnceCancelled(this.#journal.cancellation, onHeartbeat);
    return this.#runHandler(handler).finally(stop);
  }

  async #runHandler(handler: () => unknown): Promise<unknown> {
    const journal = this.#journal;
    const finalFailure = findFinalFailure(this.#loaded.entries);
    if (finalFailure !== undefined) return this.#undo(handler, finalFailure);
    const { attempt, retriesLeft = 0 } = this.#attempt.message;
    const kept = attempt === 1 ? findEarlierRuns(this.#loaded.entries)?.kept : undefined;
    if (kept !== undefined) await this.#warnOfKept(kept);
    const mayLackRecord = this.#lacksRunEnds && retriesLeft < this.#loaded.retry.attemptsMax - 1;
    const createGate = (pass: Replay) => RetryGuard.create(pass, { mayLackRecord });
    const { replay, run } = this.#openPass({ journal, entries: this.#entries, createGate });
    const passed = await run(handler);
    const end = (await this.#handBack(passed)) ?? (await this.#recordEnd(replay, passed));
    this.#suspension = end.kind === 'suspended' ? end.conditions : undefined;
    if (end.kind === 'suspended') return undefined;
    if (end.kind === 'failed' && !(end.error instanceof MisuseError)) throw end.error;
    const { limit, isNoticeable } = replay.interruption;
    if (end.kind === 'returned' && limit === undefined && !isNoticeable) return end.value;
    if (journal.cancellation.aborted) this.#verdict = toCancelledError(end, replay);
    else if (limit !== undefined) this.#verdict = toLimitError(end, limit, replay);
    if (this.#verdict !== undefined) throw this.#verdict;
    if (end.kind === 'returned') return end.value;
    if (end.kind === 'threw') {
      this.#attempt.failureNote = describeAbandonedBranches(replay.history);
      throw end.error;
    }
    const { errorCode: _, ...error } = toTaskError(end.error);
    throw new AttemptError(toFailure({ ...error, code: (end.error as MisuseError).code }, 'never'));
  }

  /**
   * Warns of the outcomes that a retry keeps although they followed an undone step. Failed children are left out: the
   * journal lists them too, but the retry runs them again.
   */
  async #warnOfKept(listed: readonly KeptOutcome[]): Promise<void> {
    const { children, logger, taskId } = this.#attempt;
    const hasChild = listed.some(({ kind }) => kind === 'child');
    const due = hasChild ? ((await children.callUntilAborted({ do: 'list_due_children' })) as readonly string[]) : [];
    const kept = listed.filter(({ kind, name }) => kind !== 'child' || !due.includes(name));
    if (kept.length > 0) logger.warn(describeKeptOutcomes(taskId, kept));
  }

  /** Whether the journal is of the stored kind without `hasSchema`, which records no end of a run. */
  get #lacksRunEnds(): boolean {
    return this.#loaded.hasSchema === undefined;
  }

  /** Returns a suspension instead of `end` if the last pass has shown that this code cannot continue the task. */
  async #handBack(end: ReplayEnd): Promise<ReplayEnd | undefined> {
    const { missingChange, isHandingOver, warn } = this.#replay as Replay;
    const isCutOff = isHandingOver && end.kind === 'suspended';
    const isWorkerError = end.kind === 'failed' && !(end.error instanceof MisuseError);
    if (missingChange === undefined || this.#attempt.isAborted || isCutOff || isWorkerError) return undefined;
    const record = () => handBack(missingChange, { journal: this.#journal, entries: this.#entries, warn });
    return { kind: 'suspended', conditions: await this.#writeOutsideTimeout(record) };
  }

  /** Records what a retry has to know. Returns a suspension instead of `end` if another pass can get further. */
  async #recordEnd(replay: Replay, end: ReplayEnd): Promise<ReplayEnd> {
    const { isAborted } = this.#attempt;
    if (isAborted || end.kind === 'suspended' || (end.kind === 'failed' && !(end.error instanceof MisuseError)))
      return end;
    const mayBeRetried = end.kind === 'threw' && !replay.isCancelled && !this.#journal.cancellation.aborted;
    const isGuarded = mayBeRetried && !(end.error instanceof StepFailedError);
    const roles = findStepRoles(replay, end, { mayBeRetried: isGuarded });
    const record = async (): Promise<ReplayEnd> => {
      if (mayBeRetried && (await reopenDoubtfulFailures(replay, roles)))
        return { kind: 'suspended', conditions: { until: this.#journal.now() } };
      const replaced = describeReplacedFailures(replay, roles);
      if (replaced !== undefined) replay.warn(replaced);
      if (mayBeRetried) await this.#children?.outcomes.forgetFinalFailure();
      // Without the record, a retry assumes that the run was cut off, or that its journal records no ends.
      const isRequired = (end.kind !== 'returned' && hasCallsToRepeat(replay)) || (isGuarded && this.#lacksRunEnds);
      await recordRunEnd(replay, { roles, isRequired });
      return end;
    };
    return this.#writeOutsideTimeout(record);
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
    const replay = new Replay({
      ...options,
      createGate: (pass) => ChangeGate.wrap(pass, this.#identity, options.createGate?.(pass)),
      identity: this.#identity,
      host,
      pace: this.#hooks?.pace ?? createPace(this.#journal, this.#hooks),
      attemptSignal: attempt.signal,
      timeoutAt: this.#timeoutAt,
      onCall: this.#hooks?.onCall,
      warn: (message) => attempt.logger.warn(message),
      onIdle: host.isIsolated ? undefined : () => attempt.beginWait(),
    });
    const { run: firstRun, retry } = this.#loaded;
    const rewound = findRewoundSteps(this.#loaded.entries);
    const steps = new DurableSteps(replay, { taskId, run: firstRun, rewound, retry, attempt });
    this.#children = undefined;
    const parent = { replay, submitter: attempt.children, taskId, run: firstRun };
    const openChildren = () => {
      this.#children ??= new DurableChildren({ ...parent, steps });
      return this.#children;
    };
    const restart = (payload: unknown) => {
      replay.refuseInsideStep('context.restart()');
      return this.restart.createToken(payload);
    };
    const run = async (handler: () => unknown) => {
      // The pass that runs the undos leaves the context bound to the replay before it. That handler may still be
      // awaiting something outside steps, and its next call must not run among the undos.
      const members =
        options.undoesFor === undefined
          ? createMembers(replay, { steps, openChildren, changes: this.#openChanges(replay) })
          : undefined;
      if (members !== undefined) Object.assign(attempt.context, members, { restart });
      this.#replay = replay;
      passes.set(attempt, replay);
      attempt.setPass(replay);
      this.#hooks?.onPass?.(replay, steps);
      const end = await replay.run(() => {
        if (members !== undefined && replay.pace.isHandlerCode && !replay.over.aborted) replay.timers.watch(findTimers);
        return enterHandler(handler);
      });
      attempt.setPass(undefined);
      const error = end.kind === 'returned' ? members && findReturnError(members) : undefined;
      return error === undefined ? end : ({ kind: 'threw', error } as const);
    };
    return { replay, steps, parent, run };
  }

  #openChanges(replay: Replay): CodeChanges {
    return new CodeChanges({
      replay,
      loaded: this.#loaded,
      loadedAt: this.#loadedAt,
      identity: this.#identity,
      findChildren: () => this.#children && { keys: this.#children.keys, progress: this.#children.outcomes.progress },
      readActivity: (knownKeys) =>
        this.#attempt.children.call({ do: 'read_activity', knownKeys }) as Promise<ChildActivity>,
    });
  }
}

/** The pass whose handler is calling, outside its steps. */
function findCallingPass(): Replay | undefined {
  const attempt = findCurrentAttempt();
  const replay = attempt && passes.get(attempt);
  return replay === undefined || StepExecution.findCaller(replay) !== undefined ? undefined : replay;
}

function findRaceListener(): RaceListener | undefined {
  return findCallingPass()?.waits.losers;
}

function findTimers(): HandlerTimers | undefined {
  const replay = findCallingPass();
  return replay?.pace.isHandlerCode?.() === true ? replay.timers : undefined;
}

interface Services {
  readonly steps: DurableSteps;
  readonly changes: CodeChanges;
  /** Most handlers have no children. */
  readonly openChildren: () => DurableChildren;
}

function createMembers(replay: Replay, { steps, changes, openChildren }: Services): DurableMembers {
  const { history, interruption } = replay;
  const members: Record<keyof DurableMembers, (...args: never[]) => Promise<unknown>> = {
    step: (name, run, options) => {
      const past = history.begin({ step: name, work: run });
      const step = (call: Call) => steps.run(call, { name, run, options, past });
      return replay.expose(replay.track('work', interruption.sparingCleanUp(past, step)), past);
    },
    submit: (handler: SubmittedHandler, payload, options: { readonly childKey: string } | undefined) => {
      const work = typeof handler === 'string' ? handler : handler?.name;
      const past = history.begin({ child: String(options?.childKey), work });
      const submit = (call: Call) => {
        if (!call.isCancellable && history.continuesBatch(past)) return interruption.hold(call);
        const send = (given: typeof options) => openChildren().submit(call, { handler, payload, options: given, past });
        const retry = (key: string) => openChildren().retryCleanUp(key);
        return (options && replay.repeatedCleanUps?.submit(past, options, { send, retry })) ?? send(options);
      };
      return replay.expose(replay.track('work', interruption.sparingCleanUp(past, submit)), past);
    },
    all: (items) => {
      const past = history.begin();
      return replay.expose(openChildren().all(items, past, history.traceChildWait()), past);
    },
    changed: (name, options) => {
      const past = history.begin({ isChange: true });
      return replay.expose(
        replay.track('work', (call) => changes.answer(call, { name, options, past })),
        past,
      );
    },
    ...createWaitMembers(replay),
  };
  addFailAsChanged(members.step, replay);
  return members as DurableMembers;
}

/**
 * Lets `reeve/ai` fail the task with `step_changed` when its own records show that the code has changed. The symbol is
 * global because `reeve/ai` may come from another copy of this package.
 */
function addFailAsChanged(step: object, replay: Replay): void {
  Reflect.set(step, Symbol.for('reeve.step.fail-as-changed'), (message: string) => {
    const error = misuse('step_changed', message);
    replay.fail(error);
    throw error;
  });
}

function createPace(journal: Journal, hooks: ReplayHooks | undefined): Pace {
  return {
    // A handler with a `source` runs in another process, and so do its timers.
    isHandlerCode: hooks?.source === undefined ? () => true : undefined,
    // Node.js runs a tick that a microtask has queued only after all other microtasks.
    afterMicrotasks: (callback) => void RESOLVED.then(() => process.nextTick(callback)),
    pause: (ms, signal) => journal.wait({ until: journal.now() + ms }, signal),
  };
}

/** Builds the error of a cancelled task, and includes any error that its clean-up ended with. */
function toCancelledError(end: ReplayEnd, replay: Replay): AttemptError {
  const { interruption } = replay;
  const { code, message: cancelled } = abortError('cancelled');
  const endError = 'error' in end ? end.error : undefined;
  const message = cancelled + describeCleanUpCause(replay.history, endError) + describeUnreachedWork(replay);
  const error = interruption.delivered.aborted ? endError : undefined;
  if (!(error instanceof StepFailedError || error instanceof MisuseError)) {
    const thrown =
      end.kind === 'threw' && !isInterruption(end.error)
        ? ` (its handler threw: ${toErrorDetail(end.error).message})`
        : '';
    const abandoned = replay.isAbandoned ? ABANDONED_NOTE : '';
    return new AttemptError(toFailure({ code, message: message + thrown + abandoned }));
  }
  const cause = toErrorDetail(error);
  return new AttemptError(
    toFailure({ code, message: `${message}, and its clean-up did not complete. ${toTaskError(error).message}`, cause }),
  );
}

function toLimitError(end: ReplayEnd, limit: TaskError, { isAbandoned }: Replay): AttemptError {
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
