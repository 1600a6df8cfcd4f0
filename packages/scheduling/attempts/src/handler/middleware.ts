import type { Middleware, MiddlewareContext } from '@reeve/sdk-core/handlers';

/** Runs `handler` inside `middleware`, whose first element is the outermost. */
export function runMiddleware(
  middleware: readonly Middleware[],
  context: MiddlewareContext,
  handler: () => Promise<unknown>,
): Promise<unknown> {
  const runFrom = async (index: number): Promise<unknown> => {
    const current = middleware[index];
    if (current === undefined) return handler();
    let inner: Promise<unknown> | undefined;
    const returned = await current(context, () => {
      inner = runFrom(index + 1);
      // The middleware may drop the promise, which must not become an unhandled rejection.
      inner.catch(() => {});
      return inner;
    });
    // A forgotten `return`, `await` or rethrow must neither lose the result nor turn a failure into a success.
    return returned === undefined ? inner : returned;
  };
  return runFrom(0);
}
