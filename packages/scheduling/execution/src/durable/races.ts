/*
 * JavaScript does not notify the losers of `Promise.race` and `Promise.any`, so this file wraps both. A race that cannot have a
 * sleep or signal wait among its losers is passed through unchanged.
 */
import { RaceTrace } from './race-trace.ts';
import { WatchedPromise } from './rejections.ts';
import { Interest, WaitPromise } from './wait-promise.ts';

/** The pass of a durable handler, as its races see it. */
export interface RaceListener {
  onRaceEnd(): void;
}

type Race = (members: Iterable<unknown>) => Promise<unknown>;
type Settle = (outcome: unknown) => void;

let isWatching = false;

/**
 * Call it before a durable handler runs. Only the first call has an effect.
 * @param findListener returns undefined unless the caller is a durable handler's code outside steps
 */
export function watchRaces(findListener: () => RaceListener | undefined): void {
  if (isWatching) return;
  isWatching = true;
  const apply = (race: Race, self: unknown, [members]: [Iterable<unknown>]) => {
    const listener = findListener();
    const isWatched = Array.isArray(members)
      ? members.some((member) => member instanceof WaitPromise || (listener !== undefined && mayHideWait(member)))
      : listener !== undefined;
    return race.call(isWatched && self === Promise ? createRaceConstructor(listener, members) : self, members);
  };
  for (const name of ['race', 'any'] as const) Reflect.set(Promise, name, new Proxy(Promise[name] as Race, { apply }));
}

function mayHideWait(member: unknown): boolean {
  return member instanceof Promise && !(member instanceof WatchedPromise);
}

/**
 * Stands in for `Promise` in one race, which builds its result with this constructor and subscribes through its `resolve`. The
 * race settles in the same microtask as a native one.
 */
function createRaceConstructor(listener: RaceListener | undefined, members: Iterable<unknown>): object {
  const racesWork = !Array.isArray(members) || members.some((member) => !(member instanceof WaitPromise));
  const subscriptions: Interest[] = [];
  let trace: RaceTrace;
  function construct(executor: (resolve: Settle, reject: Settle) => void): Promise<unknown> {
    return new Promise((resolve, reject) => {
      trace = new RaceTrace(resolve);
      const endWith = (settle: Settle) => (outcome: unknown) => {
        settle(outcome);
        trace.end();
        for (const subscription of subscriptions.splice(0)) subscription.leave();
        listener?.onRaceEnd();
      };
      executor(endWith(resolve), endWith(reject));
    });
  }
  const enter = (member: unknown): Promise<unknown> => {
    if (!(member instanceof WaitPromise)) return Promise.resolve(member);
    const subscription = Object.assign(new Interest(), { racesWork });
    subscriptions.push(subscription);
    return member.enterRace(subscription);
  };
  const resolve = (member: unknown) => ({
    // biome-ignore lint/suspicious/noThenProperty: it stands in for the member.
    then: (onValue: Settle, onError: Settle) =>
      // V8 would recognise the `onError` of `Promise.any`, and lead the trace past the frames of the race.
      trace.addMember(enter(member).then(onValue, (error) => onError(error))),
  });
  return Object.assign(construct, { resolve });
}
