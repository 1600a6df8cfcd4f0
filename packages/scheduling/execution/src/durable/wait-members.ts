import type { SignalWaitOptions } from '@reeve/sdk/handlers';
import type { JournalEntry } from '@reeve/tasks';
import { checkName, toSignalRequest, toSleepRequest, toSleepUntilRequest } from './arguments.ts';
import type { Call } from './call.ts';
import { isInterrupted, type WaitRequest } from './durable-waits.ts';
import type { PastCall } from './past-call.ts';
import type { Replay } from './replay.ts';
import { Interest, WaitPromise } from './wait-promise.ts';

interface WaitCall {
  readonly name: string;
  /** For the error about an invalid name. */
  readonly example: string;
  readonly interest?: Interest | undefined;
}

interface SleepCall extends WaitCall {
  readonly call: PastCall;
  readonly trace: Error;
  /** Whether the handler has given a time instead of a duration. */
  readonly isFixed: boolean;
}

type WaitMembers = Record<'sleep' | 'sleepUntil' | 'waitForSignal', (...args: never[]) => Promise<unknown>>;

/** The members of a durable handler's context that wait. */
export function createWaitMembers(replay: Replay): WaitMembers {
  const { history } = replay;
  /** A recorded wait keeps its end, so `toRequest` does not validate what a replay passes for it. */
  const wait = (
    { name, example, interest }: WaitCall,
    toRequest: (recorded: JournalEntry | undefined) => WaitRequest,
  ) => {
    const run = async (call: Call) => {
      checkName(name, example);
      const recorded = replay.entries.find(name);
      const request = toRequest(recorded);
      replay.claim(name);
      const isUnfinished = recorded === undefined || recorded.state === 'pending' || isInterrupted(recorded);
      if (isUnfinished && call.isCancellable && replay.gate?.skipsCall !== undefined && (await replay.gate.skipsCall()))
        return toSkippedWait(name, recorded?.signals ?? request.signals);
      const isOpen = (recorded?.state ?? 'pending') === 'pending' && !replay.isCancelled;
      if (isOpen && replay.gate?.isOpen === false) await replay.gate.enter(call);
      const admit = replay.pendingChanges?.findAdmission(name, call);
      if (admit !== undefined && !(await admit(call))) return replay.interruption.hold(call);
      const entry = await replay.waits.run(request, replay.overOrCancelled.signal);
      return entry.state === 'succeeded' ? entry : replay.interruption.hold(call, entry);
    };
    return replay.track('wait', run, interest);
  };
  const sleep = ({ name, example, call, trace, isFixed }: SleepCall, toRequest: () => WaitRequest) => {
    const interest = new Interest();
    const { timeoutSleeps, losers } = replay.waits;
    const run = async () => {
      timeoutSleeps.begin(name, { call, interest, trace, isFixed });
      const entry = await wait({ name, example }, (recorded) =>
        recorded === undefined ? toRequest() : { name, durationMs: undefined },
      );
      if (replay.over.aborted) return;
      // The delay could change the winner of a race among outcomes that have no recorded order.
      if ((losers.hasEndedRace || history.hasOpenWork) && 'order' in entry) await timeoutSleeps.classify(name, history);
      timeoutSleeps.end(name);
    };
    return Object.assign(replay.expose(run(), call, WaitPromise), { interest });
  };
  const waitForSignal = async (name: string, options: SignalWaitOptions, interest: Interest) => {
    const example = "waitForSignal('approve', { timeout: '3d' })";
    const { signal } = await wait({ name, example, interest: options?.keepOpen ? undefined : interest }, (recorded) => {
      if (recorded === undefined) return toSignalRequest(name, options, interest);
      if (recorded.state === 'pending') return toSignalRequest(name, { ...options, timeout: undefined }, interest);
      return { name, signals: [], durationMs: undefined };
    });
    return signal && { name: signal.name, payload: signal.payload };
  };
  return {
    sleep: (name, duration) => {
      const call = history.begin({ isSleep: true });
      const toRequest = () => toSleepRequest(name, duration);
      return sleep({ name, example: "sleep('trial', '14d')", call, trace: new Error(), isFixed: false }, toRequest);
    },
    sleepUntil: (name, time) => {
      const call = history.begin({ isSleep: true });
      const toRequest = () => toSleepUntilRequest(name, time, replay.journal.now());
      const example = "sleepUntil('reminder', appointment.startsAt)";
      return sleep({ name, example, call, trace: new Error(), isFixed: true }, toRequest);
    },
    waitForSignal: (name, options: SignalWaitOptions = {}) => {
      const interest = new Interest();
      return Object.assign(
        replay.expose(waitForSignal(name, options, interest), history.begin({ wait: name }), WaitPromise),
        {
          interest,
        },
      );
    },
  };
}

/**
 * The result of a new wait that the replay for an undo skips. It poses as a signal, not a timeout, because the task did
 * continue past this point.
 */
function toSkippedWait(wait: string, signals: readonly string[] | undefined) {
  return { signal: { name: signals?.[0] ?? wait, payload: undefined } };
}
