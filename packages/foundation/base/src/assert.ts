/** Signals a bug. Catch it only to report it, never to continue. */
export class InvariantError extends Error {
  override readonly name = 'InvariantError';
}

/** Throws `message` unless `condition` holds. Use it for bugs, never for invalid input. */
export function invariant(condition: unknown, message: string): asserts condition {
  if (!condition) throw new InvariantError(`invariant broken: ${message}`);
}

/** Makes a switch exhaustive: a new variant of the union fails to compile here. */
export function unreachable(value: never): never {
  throw new InvariantError(`unreachable value: ${JSON.stringify(value)}`);
}
