import { setImmediate } from 'node:timers';

/** Receives the promises that were rejected with one error, and that Node.js has reported as unhandled. */
type RejectionOwner = (promise: Promise<unknown>) => void;

interface Claims {
  readonly owners: WeakMap<object, RejectionOwner>;
  readonly unhandled: WeakSet<Promise<unknown>>;
}

/** Copies of this package share one listener. Each would take that of another for the application's. */
const CLAIMS = Symbol.for('reeve.claimed-rejections');

let claims: Claims | undefined;

/**
 * Keeps an error that Reeve gives to a handler from ending the application. The handler may pass it on to a promise that
 * nothing awaits, such as that of an `async` event listener. That promise is then reported to `owner`.
 */
export function claimRejections(error: unknown, owner: RejectionOwner): void {
  if (typeof error !== 'object' || error === null) return;
  claims = findClaims() ?? listen();
  claims.owners.set(error, owner);
}

/** Whether a promise that was reported to its owner still has no handler. */
export function isUnhandled(promise: Promise<unknown>): boolean {
  return claims?.unhandled.has(promise) === true;
}

function findClaims(): Claims | undefined {
  const listener = process.listeners('unhandledRejection').find((one) => CLAIMS in one);
  return listener && (Reflect.get(listener, CLAIMS) as Claims);
}

function listen(): Claims {
  const own: Claims = claims ?? { owners: new WeakMap(), unhandled: new WeakSet() };
  const onUnhandled = (error: unknown, promise: Promise<unknown>) => {
    const owner = own.owners.get(error as object);
    if (owner !== undefined) {
      own.unhandled.add(promise);
      owner(promise);
    } else if (process.listenerCount('unhandledRejection') === 1) raiseAgain(error, onUnhandled);
  };
  process.on('unhandledRejection', Object.assign(onUnhandled, { [CLAIMS]: own }));
  if (own !== claims) process.on('rejectionHandled', (promise) => own.unhandled.delete(promise));
  return own;
}

/**
 * Node.js counts a rejection as handled if there is any listener. So one of the application's is repeated without the
 * listener, and `--unhandled-rejections` applies to it. Node.js reports it between the two callbacks.
 */
function raiseAgain(error: unknown, listener: NodeJS.UnhandledRejectionListener): void {
  setImmediate(() => {
    process.off('unhandledRejection', listener);
    void Promise.reject(error);
  });
  setImmediate(() => {
    if (findClaims() === undefined) process.on('unhandledRejection', listener);
  });
}
