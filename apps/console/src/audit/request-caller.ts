import type { FastifyRequest } from 'fastify';
import type { Actor } from './audit.ts';

const callers = new WeakMap<FastifyRequest, Actor>();

/** Names the client of a request, so that the audit entry of a later refusal is not anonymous. */
export function rememberCaller(request: FastifyRequest, caller: Actor): void {
  callers.set(request, caller);
}

export function recallCaller(request: FastifyRequest): Actor | undefined {
  return callers.get(request);
}
