import { types } from 'node:util';
import type { TaskId } from '@reeve/tasks';
import { type CallSite, isBetween, isRepeatOf, isSameSite, parseCallSite } from './call-site.ts';

/** A parent may have tens of thousands of calls about children. Only the first ones keep their stack trace. */
const TRACED_CALLS_MAX = 2_000;
const CAUSES_MAX = 1_000;
/** These errors are bugs. A handler does not throw them to report the failure of a step. */
const BUG_NAMES: ReadonlySet<unknown> = new Set(['TypeError', 'ReferenceError', 'RangeError', 'SyntaxError']);

/** A call of the context, as the handler saw it. Times count the starts and ends of calls. */
export interface PastCall {
  readonly step: string | undefined;
  readonly isSubmit: boolean;
  /** The call whose outcome the handler was reacting to. */
  readonly trigger: PastCall | undefined;
  readonly startedAt: number;
  /** Its stack is formatted only if the handler throws. */
  readonly trace: Error | undefined;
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

/** Follows the calls of one pass, to tell afterwards which steps were a clean-up. JavaScript does not reveal a `catch` block. */
export class CallHistory {
  /** The steps, the submits and the failed calls. */
  readonly #calls = new Set<PastCall>();
  readonly #failures: PastCall[] = [];
  /** With the time at which the handler received each. */
  readonly #childFailures = new Map<ChildFailure, number>();
  readonly #sites = new Map<PastCall, CallSite>();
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

  begin({ step, isSubmit = false }: { readonly step?: string; readonly isSubmit?: boolean } = {}): PastCall {
    this.#time += 1;
    this.#begun += 1;
    const trace = step !== undefined || this.#begun <= TRACED_CALLS_MAX ? new Error() : undefined;
    const call = { step, isSubmit, trigger: this.#latest, startedAt: this.#time, trace };
    if (step !== undefined || isSubmit) this.#calls.add(call);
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
    const suspected = isCauseUnknown && cleanUp.length === 0 ? this.#findReactions(this.#failures.slice(-1)) : [];
    const excluded = new Set(cleanUp);
    const effects = [...this.#calls].filter(
      (call) => !excluded.has(call) && (call.step === undefined ? call.isSubmit && !call.errors : hasEffect(call.step)),
    );
    const fatalAt = fatal[0]?.endedAt ?? Number.POSITIVE_INFINITY;
    const lastEffectAt = effects.reduce(
      (last, { startedAt }) => (startedAt < fatalAt ? Math.max(last, startedAt) : last),
      0,
    );
    const caught = this.#failures.filter(({ endedAt = 0 }) => endedAt < lastEffectAt);
    const children = isCauseUnknown ? [] : [...this.#childFailures].filter(([, at]) => at < lastEffectAt);
    return {
      cleanUp: toNames(cleanUp),
      suspected: toNames(suspected),
      caught: toNames(caught),
      caughtChildren: children.map(([failure]) => failure),
      isCauseUnknown,
    };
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
