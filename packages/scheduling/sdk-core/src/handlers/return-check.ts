/** Global, because an adapter such as `reeve/ai` is bundled apart from the worker. */
const RETURN_CHECK = Symbol.for('reeve.durable-handler.return-check');

/** Each pass through a durable handler has a `step` function of its own. */
interface Pass {
  readonly step: object;
}

/** Lets an adapter fail a handler that returns while work is left undone. `check` returns the error, if there is one. */
export function setReturnCheck({ step }: Pass, check: () => Error | undefined): void {
  Reflect.set(step, RETURN_CHECK, check);
}

export function findReturnError({ step }: Pass): Error | undefined {
  return Reflect.get(step, RETURN_CHECK)?.();
}
