import type { Actor } from './audit.ts';

const callers = new WeakMap<object, Actor>();

/** Names the client of a request, so that the audit entry of a later refusal is not anonymous. */
export function rememberCaller(request: object, caller: Actor): void {
  callers.set(request, caller);
}

export function recallCaller(request: object): Actor | undefined {
  return callers.get(request);
}
