import { types } from 'node:util';
import type { TaskId } from '@reeve/tasks';
import type { GuardedChild } from '@reeve/tasks/journal';
import { type CallPlace, captureTrace, findPlace, type Trace } from './call-place.ts';
import { type CallSite, isBetween, isRepeatOf, isSameSite, parseCallSite } from './call-site.ts';

/** A parent may have tens of thousands of calls about children. Only the first ones keep their stack trace. */
const TRACED_CALLS_MAX = 2_000;
/** Reaches a `catch` block through several layers of helpers. */
const PLACE_FRAMES_MAX = 40;
const CAUSES_MAX = 1_000;
/** These errors are bugs. A handler does not throw them to report the failure of a step. */
const BUG_NAMES: ReadonlySet<unknown> = new Set(['TypeError', 'ReferenceError', 'RangeError', 'SyntaxError']);

/** A call of the context, as the handler saw it. Times count the starts and ends of calls. */
export interface PastCall {
  readonly step: string | undefined;
  /** The key, if the call is a submit. */
  readonly child: string | undefined;
  /** The call whose outcome the handler was reacting to. */
  readonly trigger: PastCall | undefined;
  readonly startedAt: number;
  /** Its stack is formatted only if the handler throws. */
  readonly trace: Error | undefined;
  /** A longer trace of a step or submit. */
  readonly placeTrace: Trace | undefined;
  endedAt?: number;
  /** The errors that its rejection stands for. */
  errors?: readonly unknown[];
}

/** The stored failure of a call about children. */
export interface ChildFailure {
  readonly order: number;
  /** The children that the call waited for. */
  readonly taskIds: readonly TaskId[];
}

/** The roles of a pass's steps in its end, by name. */
export interface StepRoles {
  readonly cleanUp: readonly string[];
  readonly suspected: readonly string[];
  /** The steps that may have been a clean-up, which an automatic retry has to reach. */
  readonly guarded: readonly string[];
  /** The keys of the children that were submitted as a clean-up. */
  readonly cleanUpChildren: readonly string[];
  readonly guardedChild: GuardedChild | undefined;
  /** The failed steps that the handler has caught, and then had further effects. */
  readonly caught: readonly string[];
  /** The same for children. Empty if the cause is unknown, because a retry has to decide about them before it begins. */
  readonly caughtChildren: readonly ChildFailure[];
  /** Whether the handler's error names no failed call, and may yet stem from one. */
  readonly isCauseUnknown: boolean;
}

interface Ending {
  /** Absent unless the handler threw. */
  readonly thrown: { readonly error: unknown } | undefined;
  /** Whether the step has an effect that outlasts the task's failure. */
  readonly hasEffect: (step: string) => boolean;
}

/** Follows the calls of one pass, to tell afterwards which steps were a clean-up. */
export class CallHistory {
  /** The steps, the submits and the failed calls. */
  readonly #calls = new Set<PastCall>();
  readonly #failures: PastCall[] = [];
  /** With the time at which the handler received each. */
  readonly #childFailures = new Map<ChildFailure, number>();
  readonly #sites = new Map<PastCall, CallSite>();
  readonly #places = new Map<PastCall, CallPlace>();
  readonly #children: string[] = [];
  #time = 0;
  #begun = 0;
  #latest: PastCall | undefined;
  /** The last call that ended before the handler did. */
  #final: PastCall | undefined;

  /** The steps that the handler has called. */
  get steps(): readonly string[] {
    return [...this.#calls].flatMap(({ step }) => step ?? []);
  }

  /** The steps whose failure the handler has received. */
  get failedSteps(): readonly string[] {
    return this.#failures.flatMap(({ step }) => step ?? []);
  }

  /** The keys of the children that the handler has submitted, in order. */
  get children(): readonly string[] {
    return this.#children;
  }

  /** Whether the handler has received the failure of a child after the outcome with this number. */
  hasChildFailureAfter(order: number): boolean {
    return [...this.#childFailures.keys()].some((failure) => failure.order > order);
  }

  findPlace(call: PastCall): CallPlace {
    const place = this.#places.get(call) ?? (call.placeTrace === undefined ? 'unknown' : findPlace(call.placeTrace));
    this.#places.set(call, place);
    return place;
  }

  /** A member of the context has to call it directly, because `findPlace` skips a fixed number of frames. */
  begin({ step, child }: { readonly step?: string; readonly child?: string } = {}): PastCall {
    this.#time += 1;
    this.#begun += 1;
    const trace = step !== undefined || this.#begun <= TRACED_CALLS_MAX ? new Error() : undefined;
    const isWork = step !== undefined || child !== undefined;
    const placeTrace = isWork && trace !== undefined ? captureTrace(PLACE_FRAMES_MAX) : undefined;
    const call = { step, child, trigger: this.#latest, startedAt: this.#time, trace, placeTrace };
    if (isWork) this.#calls.add(call);
    if (child !== undefined) this.#children.push(child);
    return call;
  }

  /** Call it when the handler receives the outcome. */
  end(call: PastCall, rejection?: { readonly error: unknown }): void {
    this.#time += 1;
    call.endedAt = this.#time;
    this.#latest = call;
    if (rejection === undefined) return;
    call.errors = [rejection.error, ...(call.errors ?? [])];
    this.#calls.add(call);
    this.#failures.push(call);
  }

  addChildFailure(failure: ChildFailure): void {
    this.#childFailures.set(failure, this.#time);
  }

  endHandler(): void {
    this.#final = this.#latest;
  }

  findRoles({ thrown, hasEffect }: Ending): StepRoles {
    const fatal = thrown === undefined ? [] : this.#findFatal(thrown.error);
    const isOwnError = thrown !== undefined && fatal.length === 0;
    const cleanUp = isOwnError ? this.#findAfterThrow(thrown.error) : this.#findReactions(fatal);
    const isCauseUnknown = isOwnError && !BUG_NAMES.has(read(thrown.error, 'name'));
    const fatalAt = fatal[0]?.endedAt ?? Number.POSITIVE_INFINITY;
    const closing = thrown === undefined ? [] : this.#findClosing(fatalAt);
    const guessed = isCauseUnknown && cleanUp.length === 0 ? this.#findReactions(this.#failures.slice(-1)) : [];
    const mayBeCleanUp = (call: PastCall) => call.step !== undefined && this.findPlace(call) !== 'plain';
    const suspected = new Set([...guessed.filter(mayBeCleanUp), ...(isOwnError ? closing : [])]);
    const guarded = new Set([...cleanUp, ...(thrown === undefined ? [] : [...this.#calls].filter(mayBeCleanUp))]);
    const key = closing.find((call) => call.child !== undefined && this.findPlace(call) === 'block')?.child;
    const excluded = new Set(cleanUp);
    const effects = [...this.#calls].filter(
      (call) =>
        !excluded.has(call) &&
        (call.step === undefined ? call.child !== undefined && !call.errors : hasEffect(call.step)),
    );
    const lastEffectAt = effects.reduce(
      (last, { startedAt }) => (startedAt < fatalAt ? Math.max(last, startedAt) : last),
      0,
    );
    const caught = this.#failures.filter(({ endedAt = 0 }) => endedAt < lastEffectAt);
    const children = isCauseUnknown ? [] : [...this.#childFailures].filter(([, at]) => at < lastEffectAt);
    return {
      cleanUp: toNames(cleanUp),
      suspected: toNames([...suspected].filter((call) => !excluded.has(call))),
      guarded: toNames([...guarded]),
      cleanUpChildren: closing.flatMap(({ child }) => child ?? []),
      guardedChild: key === undefined ? undefined : { key, index: this.#children.indexOf(key) },
      caught: toNames(caught),
      caughtChildren: children.map(([failure]) => failure),
      isCauseUnknown,
    };
  }

  /** The steps and submits in `catch` and `finally` blocks that began after `fatalAt`, or that no other work has followed. */
  #findClosing(fatalAt: number): readonly PastCall[] {
    const work = [...this.#calls].filter(({ step, child }) => (step ?? child) !== undefined);
    const isInBlock = (call: PastCall) => ['block', 'callback'].includes(this.findPlace(call));
    const from = Math.min(fatalAt, work.findLast((call) => !isInBlock(call))?.startedAt ?? 0);
    return work.filter((call) => call.startedAt > from && isInBlock(call));
  }

  /** The failed calls that `error` reports, oldest first. */
  #findFatal(error: unknown): readonly PastCall[] {
    const causes = listCauses(error);
    for (const { errors = [] } of this.#failures.toReversed()) {
      if (causes.has(errors[0])) for (const other of errors) causes.add(other);
    }
    return this.#failures.filter(({ errors: [own] = [] }) => causes.has(own) || causes.has(toCause(own)));
  }

  /** The steps that follow from these failures, oldest first. */
  #findReactions(failures: readonly PastCall[]): readonly PastCall[] {
    const [first] = failures;
    if (first === undefined) return [];
    const origins = new Map<PastCall | undefined, PastCall | undefined>(failures.map((call) => [call, call]));
    const findOrigin = ({ trigger }: PastCall) => {
      const unknown: PastCall[] = [];
      let call = trigger;
      for (; call !== undefined && !origins.has(call); call = call.trigger) unknown.push(call);
      for (const passed of unknown) origins.set(passed, origins.get(call));
      return origins.get(call);
    };
    const path = new Set(this.#listPathToEnd());
    // After `Promise.allSettled`, the handler reacts to the branch that ended last, which need not be the failed one.
    const isJoined = ![...path].some((call) => failures.includes(call));
    const reactions = [...this.#calls, ...path].filter(
      (call) => findOrigin(call) !== undefined || (isJoined && path.has(call) && call.startedAt > (first.endedAt ?? 0)),
    );
    // A loop that collects errors comes back to the call that failed. A short trace that fits other calls too shows nothing.
    const isRepeat = (call: PastCall) => isRepeatOf(this.#toSite(call), this.#toSite(findOrigin(call) ?? first));
    const others = reactions.filter((call) => call.trace !== undefined && !isRepeat(call));
    const repeats = reactions.filter(
      (call) => isRepeat(call) && !others.some((other) => this.#isSameSite(call, other)),
    );
    const resumedAt = repeats.reduce((latest, { startedAt }) => Math.max(latest, startedAt), 0);
    const inLoop = [...this.#calls].filter(({ step, startedAt }) => step !== undefined && startedAt <= resumedAt);
    return [...new Set(reactions)].filter(
      (call) =>
        call.step !== undefined && call.startedAt > resumedAt && !inLoop.some((other) => this.#isSameSite(call, other)),
    );
  }

  /** The last steps of a handler that threw an error from further up in its code. A loop gets there too. */
  #findAfterThrow(error: unknown): readonly PastCall[] {
    const origins = [...listCauses(error)].map((cause) => parseCallSite(read(cause, 'stack')));
    const steps = this.#listPathToEnd().filter(({ step }) => step !== undefined);
    const follows = (later: PastCall, earlier: PastCall) =>
      origins.some((origin) => isBetween(origin, { earlier: this.#toSite(earlier), later: this.#toSite(later) }));
    const first = steps.at(-1);
    const count = steps.findIndex((call) => call === first || !follows(call, first as PastCall));
    const later = steps.slice(0, Math.max(0, count));
    return later.filter((call) => !steps.some((other) => other !== call && this.#isSameSite(call, other)));
  }

  /** The calls that led to the handler's end, latest first. */
  #listPathToEnd(): readonly PastCall[] {
    const path: PastCall[] = [];
    for (let call = this.#final; call !== undefined; call = call.trigger) path.push(call);
    return path;
  }

  #isSameSite(one: PastCall, other: PastCall): boolean {
    return isSameSite(this.#toSite(one), this.#toSite(other));
  }

  #toSite(call: PastCall): CallSite {
    const site = this.#sites.get(call) ?? parseCallSite(call.trace?.stack);
    this.#sites.set(call, site);
    return site;
  }
}

function toNames(calls: readonly PastCall[]): readonly string[] {
  return calls.flatMap(({ step }) => step ?? []);
}

/** The error, its causes, and the members of an `AggregateError`. */
function listCauses(error: unknown): Set<unknown> {
  const causes = new Set([error]);
  for (const cause of causes) {
    const members = read(cause, 'errors');
    for (const inner of [read(cause, 'cause'), ...(Array.isArray(members) ? members : [])]) {
      if (types.isNativeError(inner) && causes.size < CAUSES_MAX) causes.add(inner);
    }
  }
  return causes;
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
