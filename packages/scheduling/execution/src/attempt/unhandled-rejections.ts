/** Receives the promises that were rejected with one error, and that Node.js would report to the process. */
type RejectionOwner = (promise: Promise<unknown>) => void;

const owners = new WeakMap<object, RejectionOwner>();
const unhandled = new WeakSet<object>();
let filteringEmit: unknown;

/**
 * Keeps an error that Reeve gives to a handler from ending the application. The handler may pass it on to a promise that
 * nothing awaits, such as that of an `async` event listener. Node.js then reports it to `owner` instead of the process.
 */
export function claimRejections(error: unknown, owner: RejectionOwner): void {
  if (typeof error !== 'object' || error === null) return;
  owners.set(error, owner);
  // Other libraries wrap `process.emit` too, and some restore the function that they found first.
  if (process.emit !== filteringEmit) filterProcessEvents();
}

/** Whether a promise that was reported to its owner still has no handler. */
export function isUnhandled(promise: Promise<unknown>): boolean {
  return unhandled.has(promise);
}

/**
 * A listener cannot do this. Its presence would mark the application's own rejections as handled, whatever
 * `--unhandled-rejections` says, and the application's listeners would still get those of handlers.
 */
function filterProcessEvents(): void {
  const emit = process.emit as (...args: unknown[]) => boolean;
  filteringEmit = function (this: unknown, ...args: unknown[]): boolean {
    const [event, subject, promise] = args as [unknown, object, Promise<unknown>];
    if (event === 'rejectionHandled' && unhandled.delete(subject)) return true;
    const owner = event === 'unhandledRejection' ? owners.get(subject) : undefined;
    if (owner === undefined) return emit.apply(this, args);
    unhandled.add(promise);
    owner(promise);
    return true;
  };
  process.emit = filteringEmit as typeof process.emit;
}
