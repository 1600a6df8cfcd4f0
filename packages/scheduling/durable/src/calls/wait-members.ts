import type { CallPromise } from '@reeve/attempts/journal/call-promise';
import type { ValueCodec } from '@reeve/base/values';
import type { SignalWaitOptions } from '@reeve/sdk-core/handlers';
import { quoteValue } from '@reeve/sdk-core/in-handler';
import type { JournalEntry } from '@reeve/tasks';
import type { DurablePass } from '../engine/durable-pass.ts';
import { checkName, toSignalRequest, toSleepRequest, toSleepUntilRequest } from './arguments.ts';
import type { Call } from './call.ts';
import { isDiscardedWait, type WaitRequest } from './durable-waits.ts';
import { RACE_ADVICE } from './signal-branches.ts';

interface Wait<T> {
  readonly name: string;
  /** For the error about an invalid name. */
  readonly example: string;
  /** A wait that has begun keeps its end, so this must not validate what a replay passes for it. */
  readonly toRequest: (begun: JournalEntry | undefined) => WaitRequest;
  readonly toValue: (entry: JournalEntry, promise: CallPromise<unknown>) => T;
}

type WaitMembers = Record<'sleep' | 'sleepUntil' | 'waitForSignal', (...args: never[]) => Promise<unknown>>;

/** The members of a durable handler's context that wait. */
export function createWaitMembers(pass: DurablePass, codec: ValueCodec): WaitMembers {
  const sleep = (name: string, example: string, toNewRequest: () => WaitRequest) => {
    const toRequest = (begun: JournalEntry | undefined) => (begun ? { name, durationMs: undefined } : toNewRequest());
    const promise = wait(pass, { name, example, toRequest, toValue: () => void pass.sleeps.delete(name) });
    pass.sleeps.set(name, { promise, after: pass.order.lastDelivered });
    return promise;
  };
  return {
    sleep: (name, duration) => sleep(name, "sleep('trial', '14d')", () => toSleepRequest(name, duration)),
    sleepUntil: (name, time) =>
      sleep(name, "sleepUntil('reminder', appointment.startsAt)", () =>
        toSleepUntilRequest(name, time, pass.journal.now()),
      ),
    waitForSignal: (name, options: SignalWaitOptions = {}) =>
      wait(pass, {
        name,
        example: "waitForSignal('approve', { timeout: '3d' })",
        toRequest: (begun) => {
          if (begun !== undefined && begun.state !== 'pending') {
            pass.branches.noteWait(name, begun.signals ?? []);
            return { name, signals: [], durationMs: undefined };
          }
          const given = begun === undefined ? options : { ...options, timeout: undefined, until: undefined };
          const request = toSignalRequest(name, given, pass.journal.now());
          const missed = pass.branches.noteWait(name, request.signals ?? []);
          if (missed !== undefined && begun === undefined && !pass.isCleaningUp) throw missed;
          return request;
        },
        toValue: ({ signal, answered, after = 0 }, { awaitedAfter, isRaced, isInContextRace }) => {
          if (signal === undefined) return void pass.noteFailure();
          // Any other wait may belong to a branch that has lost a native race.
          const isWanted = options?.keepOpen === true || isInContextRace || awaitedAfter === undefined;
          if (!isWanted && !answered && pass.openCalls > 1)
            pass.branches.take(signal.name, { wait: name, after, awaitedAfter });
          if (!isWanted && answered && !isRaced && pass.lastCallAfter > awaitedAfter)
            pass.warn(`The wait ${quoteValue(name)} has taken a signal after the handler had moved on. ${RACE_ADVICE}`);
          return { name: signal.name, payload: codec.decode(signal.payload, 'signal.payload') };
        },
      }),
  };
}

function wait<T>(pass: DurablePass, { name, example, toRequest, toValue }: Wait<T>): CallPromise<T> {
  const { entries, barrier, interruption, overOrHalted } = pass;
  const outcome = Promise.withResolvers<T>();
  const promise = pass.expose(outcome.promise);
  const run = async (call: Call) => {
    checkName(name, example);
    const recorded = entries.find(name);
    const request = toRequest(recorded && isDiscardedWait(recorded) ? undefined : recorded);
    pass.claim(name);
    if (request.signals !== undefined) promise.waitName = name;
    const isOpen = (recorded?.state ?? 'pending') === 'pending';
    if (isOpen && !barrier.isOpen) await barrier.enter(overOrHalted);
    const interest = request.keepOpen === true ? undefined : promise;
    const isKept = recorded?.kept === true && recorded.kind === (request.signals ? 'signal' : 'sleep');
    const entry = await (isKept
      ? pass.place(call, recorded)
      : pass.waits.run({ ...request, interest, after: call.after }, overOrHalted.signal));
    if (entry.state !== 'succeeded') return interruption.hold(call, entry);
    return toValue(entry, promise);
  };
  pass.track('wait', run, promise).then(outcome.resolve, outcome.reject);
  return promise;
}
