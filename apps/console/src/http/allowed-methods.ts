import type { FastifyInstance } from 'fastify';
import { ApiError } from '../api/api-error.ts';

const METHODS = ['GET', 'POST', 'PUT', 'PATCH', 'DELETE'];

/** Calls `addRoutes`, then makes every path that it added answer 405 to its other methods. */
export function withAllowedMethods(app: FastifyInstance, addRoutes: () => void): void {
  const allowed = new Map<string, readonly string[]>();
  app.addHook('onRoute', ({ url, method }) => {
    allowed.set(url, [...(allowed.get(url) ?? []), method].flat());
  });
  addRoutes();
  for (const [url, methods] of [...allowed]) {
    const allow = methods.toSorted().join(', ');
    app.route({
      url,
      method: METHODS.filter((method) => !methods.includes(method)),
      // Rejects before the body is parsed, which could fail with a less useful error.
      onRequest: async ({ method }, reply) => {
        reply.header('allow', allow);
        throw new ApiError(
          { code: 'method_not_allowed', advice: `Allowed methods: ${allow}.` },
          `This route does not support ${method}.`,
        );
      },
      handler: () => undefined,
    });
  }
}
