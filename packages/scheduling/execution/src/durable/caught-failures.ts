/** Decides, when the handler has ended, which of its failures a manual retry keeps. */
import type { TaskId } from '@reeve/tasks';
import { Alternatives, type ReceivedFailure, type TracedCall } from './alternatives.ts';
import { findPlace, findRoute, type Trace } from './code-lookup/index.ts';
import type { PastCall } from './past-call.ts';

/** The stored failure of a call about children. */
export interface ChildFailure {
  readonly order: number;
  readonly entryName: string;
  /** The children that the call waited for. */
  readonly taskIds: readonly TaskId[];
  /** When the last of them finished. */
  readonly at: number | undefined;
  readonly origin: TracedCall | undefined;
}

export interface CaughtFailures {
  /** The failed steps and signal timeouts after which the handler has had lasting effects. */
  readonly caught: readonly string[];
  /**
   * The same for children. Those that may have caused an error of the handler's own and have no alternative are left out,
   * because a retry must choose the children to run again before the handler starts.
   */
  readonly caughtChildren: readonly ChildFailure[];
  /** The children behind the other failures. */
  readonly repeatedChildren: readonly TaskId[];
  /** The entry names of further failures, whose later work was interrupted or has yet to be undone. */
  readonly provisional: readonly string[];
  /** The steps and timeouts of those lists that may have caused an error of the handler's own, and have no alternative. */
  readonly doubtful: readonly string[];
  /** The steps and timeouts that may have caused it too, but have an alternative. */
  readonly replaced: readonly string[];
  /** The kept steps without an alternative whose failure the handler might have thrown, had it not been interrupted. */
  readonly unreported: readonly string[];
  /** The steps whose failure the handler's error reports. */
  readonly rethrown: readonly string[];
}

/** What the journal says about the calls of a pass. */
export interface Outcomes {
  /** Whether the step has an effect that outlasts the task's failure. */
  readonly hasEffect: (step: string) => boolean;
  /** Whether it may have one before the undos run. */
  readonly mayHaveEffect: (step: string) => boolean;
  /** The outcome of a signal wait, if it has one that a retry decides about. */
  readonly findWaitOutcome: (wait: string) => 'signal' | 'timeout' | undefined;
}

interface EndedPass extends Outcomes {
  readonly calls: readonly PastCall[];
  readonly waits: readonly PastCall[];
  readonly waitTraces: ReadonlyMap<PastCall, Trace>;
  readonly childWaits: readonly TracedCall[];
  /** The calls that may have cleaned up after an error of the handler's own. Empty after an interruption. */
  readonly ownCleanUp: readonly PastCall[];
  /** The calls that have rejected, in that order. */
  readonly failures: readonly PastCall[];
  /** With the time at which the handler received each. */
  readonly childFailures: ReadonlyMap<ChildFailure, number>;
  /** The failures that the handler's error reports. */
  readonly fatal: readonly PastCall[];
  /** Whether the handler has thrown an error of its own, to which any failure may have led. */
  readonly isCauseUnknown: boolean;
  /** The failures that no ordinary work of the whole handler had followed when it was interrupted. */
  readonly beforeInterruption: ReadonlySet<PastCall | undefined>;
}

interface Failure extends ReceivedFailure {
  readonly entryName: string;
  readonly rejected: PastCall | undefined;
  readonly child?: ChildFailure;
  readonly isTimeout?: boolean;
}

interface Progress {
  /** The start of the last work outside the final clean-up, or of the last wait that received its signal. */
  readonly continuedAt: number;
  /** The start of the last work in a branch of that clean-up. */
  readonly branchedAt: number;
}

export function findCaughtFailures(pass: EndedPass): CaughtFailures {
  const failures = listFailures(pass);
  const possible = new LaterWork(pass, pass.mayHaveEffect);
  const lasting = new LaterWork(pass, pass.hasEffect);
  const kept = failures.filter(
    (failure) => possible.restsOn(failure) && (!failure.child || !pass.isCauseUnknown || possible.replaces(failure)),
  );
  const isKept = new Set(kept);
  const isFatal = new Set<PastCall | undefined>(pass.fatal);
  const isLasting = (failure: Failure) => lasting.restsOn(failure);
  const listNames = (select: (failure: Failure) => boolean) =>
    kept.flatMap((failure) => (!failure.child && select(failure) ? failure.entryName : []));
  return {
    caught: listNames(isLasting),
    caughtChildren: kept.filter(isLasting).flatMap(({ child }) => child ?? []),
    repeatedChildren: failures.flatMap((failure) => (isKept.has(failure) ? [] : (failure.child?.taskIds ?? []))),
    provisional: kept.flatMap((failure) => (isLasting(failure) ? [] : failure.entryName)),
    doubtful: pass.isCauseUnknown ? listNames((failure) => !possible.replaces(failure)) : [],
    replaced: pass.isCauseUnknown ? listNames((failure) => possible.replaces(failure)) : [],
    unreported: listNames((failure) => pass.beforeInterruption.has(failure.rejected) && !possible.replaces(failure)),
    rethrown: failures.flatMap((failure) => (!failure.child && isFatal.has(failure.rejected) ? failure.entryName : [])),
  };
}

function listFailures(pass: EndedPass): readonly Failure[] {
  const { failures, childFailures, waitTraces } = pass;
  const steps = failures.flatMap((call) =>
    call.step === undefined
      ? []
      : { entryName: call.step, origin: call, rejected: call, receivedAt: call.endedAt ?? 0 },
  );
  const children = [...childFailures].map(([child, receivedAt]) => {
    const { entryName, origin = { trace: undefined, startedAt: receivedAt } } = child;
    const rejected = failures.find(({ endedAt = 0 }) => endedAt > receivedAt);
    return { entryName, origin, rejected: rejected?.step === undefined ? rejected : undefined, receivedAt, child };
  });
  const timeouts = listWaits(pass, 'timeout').flatMap((call) => {
    const { wait: entryName = '', startedAt, endedAt: receivedAt } = call;
    const origin = { trace: waitTraces.get(call), startedAt };
    return receivedAt === undefined ? [] : { entryName, origin, rejected: undefined, receivedAt, isTimeout: true };
  });
  return [...steps, ...children, ...timeouts];
}

function listWaits({ waits, findWaitOutcome }: EndedPass, outcome: 'signal' | 'timeout'): readonly PastCall[] {
  return waits.filter(({ wait = '' }) => findWaitOutcome(wait) === outcome);
}

function isInBranch({ trace }: PastCall): boolean {
  return trace !== undefined && findRoute(trace).branches.length > 0;
}

function isUnwinding(trace: Trace | undefined): boolean {
  return trace !== undefined && findRoute(trace).isUnwinding === true;
}

/** The submits of a pass, and those of its steps that count as having an effect. */
class LaterWork {
  readonly #pass: EndedPass;
  readonly #work: readonly PastCall[];
  readonly #lastStart: number;
  readonly #fatal: ReadonlySet<PastCall | undefined>;
  #alternatives: Alternatives | undefined;
  #progress: Progress | undefined;

  constructor(pass: EndedPass, counts: (step: string) => boolean) {
    this.#pass = pass;
    this.#fatal = new Set(pass.fatal);
    this.#work = pass.calls.filter(({ step, child, errors }) =>
      step === undefined ? child !== undefined && !errors : counts(step),
    );
    this.#lastStart = this.#findLastStart(this.#work);
  }

  /**
   * Whether the handler has continued after the failure. After the fatal one, only an alternative counts. Otherwise a
   * batch that throws the first of its errors would need one retry for each.
   */
  restsOn(failure: Failure): boolean {
    const { receivedAt, rejected, isTimeout } = failure;
    if (isTimeout ? this.#hasPassedTimeout(failure) : receivedAt < this.#lastStart) return true;
    return this.#fatal.size > 0 && !this.#fatal.has(rejected) && this.replaces(failure);
  }

  replaces(failure: Failure): boolean {
    const { calls, childWaits } = this.#pass;
    this.#alternatives ??= new Alternatives({ calls: [...calls, ...childWaits], work: this.#work });
    return this.#alternatives.existFor(failure);
  }

  /**
   * A received signal counts as progress too. Otherwise a retry of a loop that sends a reminder after each timeout would
   * reopen the last timeout, and wait for a signal that the next iteration has already received.
   *
   * The final clean-up is no progress. A retry that kept the timeout would run that clean-up again with the undone steps,
   * and `reopenDoubtfulFailures` reopens nothing after a clean-up.
   */
  #hasPassedTimeout({ origin: { trace }, receivedAt }: Failure): boolean {
    this.#progress ??= this.#findProgress();
    const { continuedAt, branchedAt } = this.#progress;
    if (receivedAt < continuedAt) return true;
    // A wait that may be part of the clean-up can have its fallback in a branch of that clean-up.
    return receivedAt < branchedAt && (trace === undefined || findPlace(trace) === 'unknown' || isUnwinding(trace));
  }

  #findProgress(): Progress {
    const cleanUp = this.#findFinalCleanUp();
    const signals = listWaits(this.#pass, 'signal');
    return {
      continuedAt: this.#findLastStart([...this.#work.filter((call) => !cleanUp.has(call)), ...signals]),
      branchedAt: this.#findLastStart(this.#work.filter((call) => cleanUp.has(call) && isInBranch(call))),
    };
  }

  /** Leaves out a clean-up after which the handler has gone on to an ordinary wait. */
  #findFinalCleanUp(): ReadonlySet<PastCall> {
    const { ownCleanUp, waits, waitTraces } = this.#pass;
    if (ownCleanUp.length === 0) return new Set();
    const since = waits.findLast((wait) => !isUnwinding(waitTraces.get(wait)))?.startedAt ?? 0;
    return new Set(ownCleanUp.filter(({ trace, startedAt }) => startedAt > since && isUnwinding(trace)));
  }

  /** Leaves out the calls after the fatal failure. */
  #findLastStart(calls: readonly PastCall[]): number {
    const fatalAt = this.#pass.fatal[0]?.endedAt ?? Number.POSITIVE_INFINITY;
    return calls.reduce((last, { startedAt }) => (startedAt < fatalAt ? Math.max(last, startedAt) : last), 0);
  }
}
