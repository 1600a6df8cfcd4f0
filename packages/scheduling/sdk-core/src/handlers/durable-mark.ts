/**
 * The key under which a durable handler keeps its definition. It is a global symbol, so that two copies of this package
 * recognize each other's handlers.
 */
export const DURABLE_MARK: unique symbol = Symbol.for('reeve.durable-handler');

/** Whether a handler was created by `durableHandler()`. */
export function isDurable(handler: object): boolean {
  return DURABLE_MARK in handler;
}

/** Makes the hidden members of a durable handler enumerable, so that a worker can copy it like any other handler. */
export function revealMembers<Handler extends object>(handler: Handler): Handler {
  return isDurable(handler) ? { ...(handler as { [DURABLE_MARK]?: object })[DURABLE_MARK], ...handler } : handler;
}
