import type { SignalWaitOptions } from '@reeve/sdk/handlers';
import { quoteValue } from '@reeve/sdk/in-handler';
import type { JournalEntry } from '@reeve/tasks';
import { checkName, toSignalRequest, toSleepRequest, toSleepUntilRequest } from './arguments.ts';
import type { Call } from './call.ts';
import type { CallPromise } from './call-promise.ts';
import { isDiscardedWait, type WaitRequest } from './durable-waits.ts';
import { misuse } from './misuse-error.ts';
import type { Replay } from './replay.ts';

interface Wait<T> {
  readonly name: string;
  /** For the error about an invalid name. */
  readonly example: string;
  /** A wait that has begun keeps its end, so this must not validate what a replay passes for it. */
  readonly toRequest: (begun: JournalEntry | undefined) => WaitRequest;
  readonly toValue: (entry: JournalEntry, delivery: { readonly isOvertaken: boolean }) => T;
}

type WaitMembers = Record<'sleep' | 'sleepUntil' | 'waitForSignal', (...args: never[]) => Promise<unknown>>;

/** The members of a durable handler's context that wait. */
export function createWaitMembers(replay: Replay): WaitMembers {
  const sleep = (name: string, example: string, toNewRequest: () => WaitRequest) => {
    const toRequest = (begun: JournalEntry | undefined) => (begun ? { name, durationMs: undefined } : toNewRequest());
    const promise = wait(replay, { name, example, toRequest, toValue: () => void replay.sleeps.delete(name) });
    replay.sleeps.set(name, { promise, after: replay.order.lastDelivered });
    return promise;
  };
  return {
    sleep: (name, duration) => sleep(name, "sleep('trial', '14d')", () => toSleepRequest(name, duration)),
    sleepUntil: (name, time) =>
      sleep(name, "sleepUntil('reminder', appointment.startsAt)", () =>
        toSleepUntilRequest(name, time, replay.journal.now()),
      ),
    waitForSignal: (name, options: SignalWaitOptions = {}) =>
      wait(replay, {
        name,
        example: "waitForSignal('approve', { timeout: '3d' })",
        toRequest: (begun) => {
          if (begun !== undefined && begun.state !== 'pending') return { name, signals: [], durationMs: undefined };
          const given = begun === undefined ? options : { ...options, timeout: undefined, until: undefined };
          const request = toSignalRequest(name, given, replay.journal.now());
          if (begun === undefined) refuseUnheeded(replay, request);
          return request;
        },
        toValue: ({ signal, answered, order = 0 }, { isOvertaken }) => {
          if (signal === undefined) return void replay.noteFailure();
          if (isOvertaken && options?.keepOpen !== true) {
            if (answered) replay.warn(describeOvertaken(name));
            else replay.unheeded.set(signal.name, { wait: name, order });
          }
          return { name: signal.name, payload: signal.payload };
        },
      }),
  };
}

function wait<T>(replay: Replay, { name, example, toRequest, toValue }: Wait<T>): CallPromise<T> {
  const { entries, gate, interruption, overOrHalted, order } = replay;
  let awaitedAfter = Number.POSITIVE_INFINITY;
  const outcome = Promise.withResolvers<T>();
  const promise = replay.expose(outcome.promise, () => {
    awaitedAfter = order.lastDelivered;
  });
  const run = async (call: Call) => {
    checkName(name, example);
    const recorded = entries.find(name);
    const request = toRequest(recorded && isDiscardedWait(recorded) ? undefined : recorded);
    replay.claim(name);
    const isOpen = (recorded?.state ?? 'pending') === 'pending';
    if (isOpen && !gate.isOpen) await gate.enter(overOrHalted);
    const interest = request.keepOpen === true ? undefined : promise;
    const isKept = recorded?.kept === true && recorded.kind === (request.signals ? 'signal' : 'sleep');
    const entry = await (isKept
      ? replay.place(call, recorded)
      : replay.waits.run({ ...request, interest, after: call.after }, overOrHalted.signal));
    if (entry.state !== 'succeeded') return interruption.hold(call, entry);
    return toValue(entry, { isOvertaken: !promise.isRaced && replay.lastCallAfter > awaitedAfter });
  };
  replay.track('wait', run, promise).then(outcome.resolve, outcome.reject);
  return promise;
}

/** A native race cannot close a wait that is hidden in an `async` function, so that wait may have taken this one's signal. */
function refuseUnheeded({ unheeded }: Replay, { name, signals = [] }: WaitRequest): void {
  const earlier = signals.map((signal) => unheeded.get(signal)).find(Boolean);
  if (earlier !== undefined)
    throw misuse(
      'step_invalid',
      `The wait ${quoteValue(name)} may have missed its signal. ${describeOvertaken(earlier.wait)}`,
    );
}

function describeOvertaken(name: string): string {
  return `The wait ${quoteValue(name)} has taken a signal after the handler had moved on. If it had lost a race, pass the wait itself to context.race(), which closes it. If it is meant to keep listening, as in Promise.all, pass keepOpen: true.`;
}
