import { types } from 'node:util';
import { type GuardedChild, toChildEntryName } from '@reeve/tasks/journal';
import { readMembers } from '../attempt/task-error.ts';
import type { TracedCall } from './alternatives.ts';
import { type CaughtFailures, type ChildFailure, findCaughtFailures, type Outcomes } from './caught-failures.ts';
import {
  type CallPlace,
  captureTrace,
  findPlace,
  findQueuedSite,
  findSurroundings,
  isInParallelBranch,
  type Surroundings,
  type Trace,
} from './code-lookup/index.ts';
import { toHash } from './order-log.ts';
import { type PastCall, toNamePattern, toNames } from './past-call.ts';
import { type ChildWait, findReplacedLosers, type ReplacedLosers } from './timeout-losers.ts';

/** A parent may have tens of thousands of children. Only the first submits and waits keep their stack trace. */
const TRACED_SUBMITS_MAX = 2_000;
const CAUSES_MAX = 100_000;
/** The first frame may be that of a helper such as `assert`. */
const ORIGIN_FRAMES = 2;
/** These errors are bugs. A handler does not throw them to report the failure of a step. */
const BUG_NAMES: ReadonlySet<unknown> = new Set(['TypeError', 'ReferenceError', 'RangeError', 'SyntaxError']);

interface CallSubject extends Partial<Pick<PastCall, 'step' | 'child' | 'wait' | 'work'>> {
  readonly isChange?: boolean;
  readonly isSleep?: boolean;
}

/** Classifies the steps of a pass that has ended, by name, so that a retry knows which to repeat and which to keep. */
export interface StepRoles extends CaughtFailures {
  /** The steps that a `catch` or `finally` block has called in reaction to the failure that the handler threw. */
  readonly cleanUp: readonly string[];
  /** The other steps that may have been a clean-up. */
  readonly suspected: readonly string[];
  /**
   * If the attempt may be retried automatically: the steps of both lists above and of all other `catch` and `finally`
   * blocks. The retry must reach them again; see `RetryGuard`.
   */
  readonly guarded: readonly string[];
  /** The keys of the children that were submitted as a clean-up. */
  readonly cleanUpChildren: readonly string[];
  readonly guardedChild: GuardedChild | undefined;
  /** If the handler threw: when it began its last signal wait or lasting work, apart from clean-ups. */
  readonly lastProgressAt: number | undefined;
  readonly replacedLosers: ReplacedLosers | undefined;
  /**
   * Present if the handler threw an error that has no failed call as its `cause`, but that one may still have led to.
   */
  readonly ownError: { readonly thrownAt: string } | undefined;
}

interface Ending extends Outcomes {
  /** Absent unless the handler threw. */
  readonly thrown: { readonly error: unknown } | undefined;
  readonly mayBeRetried: boolean;
  readonly timeouts: readonly number[];
  /** Whether the call may have had an effect that no undo will reverse. */
  readonly mayLast: (call: PastCall) => boolean;
}

/** Follows the calls of one pass, to tell afterwards which steps were a clean-up. */
export class CallHistory {
  /** The waits for children that are open or have failed. */
  readonly unmetWaits = new Map<TracedCall | undefined, ChildWait>();
  /** The steps, the submits and the failed calls. */
  readonly #calls = new Set<PastCall>();
  readonly #openWork = new Set<PastCall>();
  readonly #failures: PastCall[] = [];
  readonly #waits: PastCall[] = [];
  readonly #childWaits: TracedCall[] = [];
  /** The signal waits, and the sleeps that follow a failure. */
  readonly #waitTraces = new Map<PastCall, Trace>();
  /** With the time at which the handler received each. */
  readonly #childFailures = new Map<ChildFailure, number>();
  readonly #places = new Map<PastCall, CallPlace>();
  readonly #children: string[] = [];
  /** The sites of the calls that queues have made before the interruption. */
  #queuedSites: ReadonlySet<string | undefined> | undefined;
  #submitTraces: ReadonlyMap<string, Trace | undefined> | undefined;
  #failedEntry: string | undefined;
  #interruptedAt = 0;
  #time = 0;

  /** The steps that the handler has called. */
  get steps(): readonly string[] {
    return [...this.#calls].flatMap(({ step }) => step ?? []);
  }

  /** The signal waits that the handler has called. */
  get waits(): readonly string[] {
    return this.#waits.flatMap(({ wait }) => wait ?? []);
  }

  /** The keys of the children that the handler has submitted, in order. */
  get children(): readonly string[] {
    return this.#children;
  }

  /** Whether the handler has yet to receive the outcome of a step, or of a call about children. */
  get hasOpenWork(): boolean {
    return this.#openWork.size > 0;
  }

  /** The steps whose outcomes parallel branches are still waiting for. */
  get openBranchSteps(): readonly string[] {
    return toNames([...this.#openWork].filter(({ trace }) => trace !== undefined && isInParallelBranch(trace)));
  }

  /**
   * Whether the handler may be in a `catch` or `finally` block: since its last ordinary work, a call has rejected, or a block
   * has made one. No call marks the end of a block, so only further ordinary work shows that the handler has left it.
   */
  get mayBeCleaningUp(): boolean {
    const since = this.#findLastWorkTime();
    const isBlockCall = (call: PastCall) => call.startedAt > since && this.isInBlock(call);
    return this.#listRejections(since).length > 0 || [...this.#calls].some(isBlockCall);
  }

  /** The error that may have begun that clean-up, unless the interruption did. */
  get cleanUpCause(): unknown {
    const end = this.#interruptedAt || this.#time;
    const failures = this.#listRejections(this.#findLastWorkTime()).filter(({ endedAt = 0 }) => endedAt <= end);
    const unresolved = this.#filterUnresolved(failures, end);
    return (unresolved.findLast((call) => !this.isInBlock(call)) ?? unresolved[0])?.errors?.[0];
  }

  /**
   * Leaves out the failures that a call outside blocks has followed, such as a retry or a later wait. That call may belong
   * to another branch, so a failure stays if a block has made a call in between that is still open at `end`.
   *
   * @param failures oldest first
   */
  #filterUnresolved(failures: readonly PastCall[], end: number): readonly PastCall[] {
    const since = failures[0]?.endedAt ?? Number.POSITIVE_INFINITY;
    const waits = [...this.#waitTraces].map(([call, trace]) => ({ ...call, trace }));
    // A wait for a child has no end of its own here, so it never counts as open.
    const childWaits = this.#childWaits.map((wait) => ({ ...wait, endedAt: wait.startedAt }));
    const later = [...[...this.#calls].filter(isWork), ...waits, ...childWaits]
      .filter(({ startedAt }) => startedAt >= since && startedAt <= end)
      .sort((a, b) => a.startedAt - b.startedAt)
      .map(({ trace, startedAt, endedAt = Number.POSITIVE_INFINITY }) => ({
        startedAt,
        isOrdinary: trace === undefined || !isBlock(findPlace(trace)),
        isOpen: endedAt > end,
      }));
    return failures.filter(({ endedAt = 0 }) => {
      const next = later.find(({ startedAt, isOrdinary, isOpen }) => startedAt >= endedAt && (isOrdinary || isOpen));
      return next?.isOrdinary !== true;
    });
  }

  #listRejections(since: number): readonly PastCall[] {
    return this.#failures.filter(({ endedAt = 0, wasAwaited }) => wasAwaited === true && endedAt > since);
  }

  /**
   * When the handler began its last step or submit outside blocks, before any interruption. One in a parallel branch does
   * not count, because another branch may be cleaning up meanwhile.
   */
  #findLastWorkTime(): number {
    const end = this.#interruptedAt || this.#time;
    const isOrdinary = (call: PastCall) =>
      call.trace !== undefined && this.findPlace(call) === 'plain' && findSurroundings(call.trace).isSequential;
    return [...this.#calls].findLast((call) => call.startedAt <= end && isOrdinary(call))?.startedAt ?? 0;
  }

  findPlace(call: PastCall): CallPlace {
    if (call.trace === undefined) return call.child === undefined ? 'plain' : 'unknown';
    const place = this.#places.get(call) ?? findPlace(call.trace);
    this.#places.set(call, place);
    return place;
  }

  isInBlock(call: PastCall): boolean {
    return isBlock(this.findPlace(call));
  }

  /** Whether the call stands in code that handles a failure, or follows the interruption. */
  isReaction(call: PastCall): boolean {
    if (this.isInBlock(call) || this.followsInterruption(call)) return true;
    return call.trace !== undefined && findSurroundings(call.trace).isInFailureBranch;
  }

  followsInterruption({ startedAt }: PastCall): boolean {
    return this.#interruptedAt > 0 && startedAt > this.#interruptedAt;
  }

  /** The number of steps, submits and failed waits so far, without those of blocks and those after the interruption. */
  measureProgress(): number {
    const end = this.#interruptedAt || this.#time;
    return [...this.#calls].filter((call) => call.startedAt <= end && !this.isInBlock(call)).length;
  }

  /** Call it before the handler learns of a cancellation or limit. */
  markInterruption(): void {
    this.#interruptedAt = this.#time;
  }

  /**
   * Whether a call that follows the interruption is a further job of a batch that began before it. A queue such as p-limit
   * starts its next job when one rejects. Work and clean-up may share a queueing helper, so the function and the name count too.
   */
  continuesBatch(call: PastCall): boolean {
    const site = toQueuedSite(call);
    if (site === undefined) return false;
    this.#queuedSites ??= new Set(
      [...this.#calls].filter(({ startedAt }) => startedAt <= this.#interruptedAt).map(toQueuedSite),
    );
    return this.#queuedSites.has(site) && this.findPlace(call) === 'plain';
  }

  /** Whether the handler has called nothing outside `catch` and `finally` blocks since the last failure before `call`. */
  followsFailure({ lastFailure }: PastCall): boolean {
    const failedAt = lastFailure?.endedAt;
    if (failedAt === undefined) return false;
    return ![...this.#calls].some((call) => call.startedAt > failedAt && this.findPlace(call) === 'plain');
  }

  /** Whether `other` is in a `catch` or `finally` block, and follows the same failure as `call`. */
  isBeside(other: PastCall, call: PastCall): boolean {
    return other.lastFailure === call.lastFailure && this.isInBlock(other);
  }

  listStepsBefore({ startedAt }: PastCall): readonly PastCall[] {
    return [...this.#calls].filter((call) => call.step !== undefined && call.startedAt < startedAt);
  }

  /** The signal waits whose outcomes the handler had received when it made the call. */
  listWaitsBefore({ startedAt }: PastCall): readonly string[] {
    return toNames(this.#waits.filter(({ endedAt = startedAt }) => endedAt < startedAt));
  }

  /** The keys of the children that the handler has submitted after it had received the outcome of one of these entries. */
  listChildrenAfter(names: ReadonlySet<string>): readonly string[] {
    const calls = [...this.#calls];
    const isNamed = ({ step, child }: PastCall) =>
      names.has(child === undefined ? (step ?? '') : toChildEntryName(child));
    const ends = calls.flatMap((call) => (isNamed(call) ? (call.endedAt ?? []) : []));
    const since = Math.min(...ends);
    return calls.flatMap(({ child, startedAt, errors }) => (startedAt > since && !errors ? (child ?? []) : []));
  }

  hasEnded(step: string): boolean {
    return [...this.#calls].some((call) => call.step === step && call.endedAt !== undefined);
  }

  /** A member of the context has to call it directly, because `findPlace` skips a fixed number of frames. */
  begin({ step, child, wait, work, isChange = false, isSleep = false }: CallSubject = {}): PastCall {
    this.#time += 1;
    if (child !== undefined) this.#children.push(child);
    const isTraced =
      isChange || step !== undefined || (child !== undefined && this.#children.length <= TRACED_SUBMITS_MAX);
    const trace = isTraced ? captureTrace() : child === undefined ? undefined : this.#findSimilarTrace(child);
    const call = {
      step,
      child,
      wait,
      work,
      startedAt: this.#time,
      lastFailure: this.#failures.at(-1),
      failedEntry: this.#failedEntry,
      trace,
    };
    if (isWork(call)) this.#calls.add(call);
    if (wait !== undefined || (isSleep && call.lastFailure !== undefined)) this.#waitTraces.set(call, captureTrace());
    if (wait !== undefined) this.#waits.push(call);
    else if (!isSleep && !isChange) this.#openWork.add(call);
    return call;
  }

  /** A submit beyond the limit shares the trace of the last one whose key differs only in numbers or ids. */
  #findSimilarTrace(key: string): Trace | undefined {
    this.#submitTraces ??= new Map(
      [...this.#calls].flatMap(({ child, trace }) => (child === undefined ? [] : [[toNamePattern(child), trace]])),
    );
    return this.#submitTraces.get(toNamePattern(key));
  }

  /** Like `begin`, it has to be called directly. Beyond the limit, a wait counts as a repetition of the last traced one. */
  traceChildWait(): TracedCall {
    const trace = this.#childWaits[TRACED_SUBMITS_MAX - 1]?.trace ?? captureTrace();
    const wait = { trace, startedAt: this.#time };
    this.#childWaits.push(wait);
    return wait;
  }

  beginChildWait({ trace }: TracedCall): PastCall {
    return Object.assign(this.begin(), { waitTrace: trace });
  }

  /** Call it when the handler receives the outcome. */
  end(call: PastCall, rejection?: { readonly error: unknown; readonly isAwaited: boolean }): void {
    this.#time += 1;
    call.endedAt = this.#time;
    this.#openWork.delete(call);
    if (rejection === undefined) return;
    call.errors = [rejection.error, ...(call.errors ?? [])];
    call.wasAwaited = rejection.isAwaited;
    this.#calls.add(call);
    this.#failures.push(call);
    if (call.step !== undefined) this.#failedEntry = call.step;
  }

  addChildFailure(failure: ChildFailure): void {
    const wait = this.unmetWaits.get(failure.origin);
    if (wait !== undefined) wait.failedAt = this.#time;
    this.#childFailures.set(failure, this.#time);
    this.#failedEntry = failure.entryName;
  }

  findRoles({ thrown, mayBeRetried, mayLast, timeouts, ...outcomes }: Ending): StepRoles {
    const fatal = thrown === undefined ? [] : this.#findFatal(thrown.error);
    const isCauseUnknown = thrown !== undefined && fatal.length === 0 && !BUG_NAMES.has(read(thrown.error, 'name'));
    const isFatal = new Set<PastCall | undefined>(fatal);
    const fatalAt = fatal[0]?.endedAt;
    const suspects = thrown === undefined ? [] : [...this.#findCleanUp(fatalAt), ...this.#findReactions(fatalAt)];
    const named = suspects.filter((call) => fatalAt === undefined || !this.#isFallback(call, isFatal));
    const isCertain = (call: PastCall) => this.isInBlock(call) && isFatal.has(call.lastFailure);
    const guarded = mayBeRetried
      ? [...[...this.#calls].filter((call) => call.step && this.isInBlock(call)), ...named]
      : [];
    const key = named.find(
      (call) => mayBeRetried && call.child !== undefined && this.findPlace(call) !== 'unknown',
    )?.child;
    const received = {
      calls: [...this.#calls],
      failures: this.#failures,
      waits: this.#waits,
      waitTraces: this.#waitTraces,
      ownCleanUp: fatalAt === undefined && this.#interruptedAt === 0 ? named : [],
      childWaits: this.#childWaits,
      childFailures: this.#childFailures,
    };
    const work = thrown && this.#listLastingWork(named, mayLast);
    const suspectSince = fatal[0] === undefined ? findLastStart(work ?? []) : this.#findFailureTime(fatal[0]);
    const childWaits = [...this.unmetWaits.values()];
    const beforeInterruption = new Set(thrown === undefined ? [] : this.#listFailuresBeforeInterruption());
    const afterInterruption = received.calls.filter((call) => this.followsInterruption(call) && this.isInBlock(call));
    const caught = findCaughtFailures({ ...received, ...outcomes, fatal, isCauseUnknown, beforeInterruption });
    return {
      cleanUp: toNames([...new Set([...named.filter(isCertain), ...this.#listCleanUpAfter(caught.unreported)])]),
      suspected: toNames(named.filter((call) => !isCertain(call))),
      guarded: toNames(guarded),
      cleanUpChildren: [...new Set([...named, ...afterInterruption])].flatMap(({ child }) => child ?? []),
      guardedChild: key === undefined ? undefined : { key, index: this.#children.indexOf(key) },
      lastProgressAt: work && findLastStart([...work, ...this.#waits]),
      replacedLosers: work && findReplacedLosers({ calls: received.calls, childWaits, work, timeouts, suspectSince }),
      ...caught,
      ownError: isCauseUnknown ? { thrownAt: findOrigin(thrown.error) } : undefined,
    };
  }

  /** `Promise.allSettled` may have held these back, and the handler may then have thrown the interruption in their place. */
  #listFailuresBeforeInterruption(): readonly PastCall[] {
    if (this.#interruptedAt === 0) return [];
    return this.#listRejections(this.#findLastWorkTime()).filter(({ endedAt = 0 }) => endedAt <= this.#interruptedAt);
  }

  /** The calls with which `finally` blocks, and `catch` blocks that throw, have followed the failures of these steps. */
  #listCleanUpAfter(steps: readonly string[]): readonly PastCall[] {
    const failed = new Set<string | undefined>(steps);
    return [...this.#calls].filter((call) => failed.has(call.lastFailure?.step) && this.findPlace(call) === 'clean-up');
  }

  /** A call about children rejects some ticks after its child's failure has arrived. */
  #findFailureTime({ step, endedAt = 0 }: PastCall): number {
    if (step !== undefined) return endedAt;
    return [...this.#childFailures.values()].findLast((receivedAt) => receivedAt < endedAt) ?? endedAt;
  }

  /** A call in a `catch` block that does not throw counts, because it may be a fallback. */
  #listLastingWork(suspects: readonly PastCall[], mayLast: Ending['mayLast']): readonly PastCall[] {
    const cleanUp = new Set(suspects.filter((call) => this.findPlace(call) !== 'catch'));
    return [...this.#calls].filter((call) => !cleanUp.has(call) && mayLast(call));
  }

  /** Whether a `catch` block that does not throw has made the call, for a failure of ordinary work that did not end the task. */
  #isFallback(call: PastCall, fatal: ReadonlySet<PastCall | undefined>): boolean {
    const { lastFailure } = call;
    if (lastFailure === undefined || fatal.has(lastFailure) || this.#interruptedAt > 0) return false;
    return this.findPlace(call) === 'catch' && !this.isInBlock(lastFailure);
  }

  /**
   * The calls outside blocks that may have cleaned up: the last ones, if they stand in a branch that leads to a `throw`, and
   * those with which the handler has followed the fatal failure. Parallel branches and further turns of a loop are ordinary work.
   */
  #findReactions(fatalAt: number | undefined): readonly PastCall[] {
    const calls = [...this.#calls].filter((call) => call.trace !== undefined && this.findPlace(call) === 'plain');
    const surround = (call: PastCall): Surroundings => findSurroundings(call.trace as Trace);
    if (fatalAt === undefined) return calls.slice(calls.findLastIndex((call) => !surround(call).isInFailureBranch) + 1);
    const later = calls.filter(({ startedAt }) => startedAt > fatalAt);
    if (later.length === 0) return [];
    const begun = new Set(calls.flatMap((call) => (call.startedAt < fatalAt ? surround(call).loops : [])));
    return later.filter((call) => {
      const { isInFailureBranch, isSequential, loops } = surround(call);
      return isInFailureBranch || (isSequential && !loops.some((loop) => begun.has(loop)));
    });
  }

  /**
   * The steps and submits of `catch` and `finally` blocks that follow the fatal failure, or the last call outside such blocks.
   * A call whose place is unknown counts if it follows a failure, or else if it is the last one. An error of the handler's own
   * may come from any branch of a `Promise.all`, so the clean-up of each counts, even if another branch has continued.
   *
   * @param fatalAt when the handler received the failure that it threw. Undefined if it threw an error of its own.
   */
  #findCleanUp(fatalAt: number | undefined): readonly PastCall[] {
    const calls = [...this.#calls].sort((a, b) => a.startedAt - b.startedAt);
    const isOrdinary = (call: PastCall) => this.findPlace(call) === 'plain' && !this.#isWaitOfCleanUp(call);
    const plainAt = calls.findLast(isOrdinary)?.startedAt ?? 0;
    const failedAt = fatalAt ?? this.#failures.at(-1)?.endedAt;
    const inBranches = new Set(fatalAt === undefined ? this.#findBranchCleanUps(calls) : []);
    return calls.filter((call) => {
      const { startedAt } = call;
      if (startedAt > (fatalAt ?? Number.POSITIVE_INFINITY)) return this.findPlace(call) !== 'plain';
      if (startedAt <= plainAt || !isWork(call)) return inBranches.has(call);
      const place = this.findPlace(call);
      if (place === 'unknown') return failedAt === undefined ? call === calls.at(-1) : startedAt > failedAt;
      // A `catch` block that does not throw, and in which the fatal failure occurred, is a fallback.
      return place === 'clean-up' || fatalAt === undefined;
    });
  }

  #isWaitOfCleanUp(call: PastCall): boolean {
    const trace = call.waitTrace ?? this.#waitTraces.get(call);
    return trace !== undefined && findPlace(trace) === 'clean-up';
  }

  /** The clean-ups of the parallel branches in which the handler has ended. @param calls in the order of their starts */
  #findBranchCleanUps(calls: readonly PastCall[]): readonly PastCall[] {
    if (!calls.some((call) => this.findPlace(call) === 'clean-up')) return [];
    const isSequential = ({ trace }: PastCall) => trace !== undefined && findSurroundings(trace).isSequential;
    const parallel = calls.slice(
      calls.findLastIndex((call) => this.findPlace(call) === 'plain' && isSequential(call)) + 1,
    );
    return parallel.filter((call) => this.findPlace(call) === 'clean-up' && !isSequential(call));
  }

  /** The failed calls that `error` reports, oldest first. */
  #findFatal(error: unknown): readonly PastCall[] {
    const causes = listCauses(error);
    for (const { errors = [] } of this.#failures.toReversed()) {
      if (causes.has(errors[0])) for (const other of errors) causes.add(other);
    }
    return this.#failures.filter(({ errors: [own] = [] }) => causes.has(own) || causes.has(toCause(own)));
  }
}

function findLastStart(calls: readonly PastCall[]): number {
  return calls.reduce((last, { startedAt }) => Math.max(last, startedAt), 0);
}

function isBlock(place: CallPlace): boolean {
  return place === 'clean-up' || place === 'catch';
}

function isWork({ step, child }: PastCall): boolean {
  return step !== undefined || child !== undefined;
}

/** Is equal for the jobs of one batch, such as the steps `send 1` and `send 2`, but not for `reserve 1` and `release 1`. */
function toQueuedSite({ trace, work, step, child }: PastCall): string | undefined {
  const site = trace && findQueuedSite(trace);
  if (site === undefined) return undefined;
  const code = typeof work === 'function' ? Function.prototype.toString.call(work) : String(work);
  const words = toNamePattern(String(step ?? child));
  return `${site} ${words} ${code}`;
}

/** The error, its causes, and their members. */
function listCauses(error: unknown): Set<unknown> {
  const causes = new Set([error]);
  for (const cause of causes) {
    for (const inner of [read(cause, 'cause'), ...readMembers(cause)]) {
      if (types.isNativeError(inner) && causes.size < CAUSES_MAX) causes.add(inner);
    }
  }
  return causes;
}

/** Identifies the code that has created the error. Its message may contain counts that differ from run to run. */
function findOrigin(error: unknown): string {
  const stack = read(error, 'stack');
  const lines = typeof stack === 'string' ? stack.split('\n') : [];
  // A traceback of Python ends with its innermost frame.
  const frames = [
    ...lines.filter((line) => /^\s+at (?!.*\bnode:)/.test(line)),
    ...lines.filter((line) => line.startsWith('  File "')).reverse(),
  ];
  return toHash(frames.slice(0, ORIGIN_FRAMES).join());
}

function toCause(error: unknown): unknown {
  return read(error, 'cause') ?? error;
}

/** A getter or proxy of a thrown value may throw in turn. */
function read(value: unknown, property: string): unknown {
  try {
    return (value as Record<string, unknown> | undefined)?.[property];
  } catch {
    return undefined;
  }
}
