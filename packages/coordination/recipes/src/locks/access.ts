import { parseSequence } from '../contenders/sequence-order.ts';

/** The lock mode: shared (`read`) or exclusive (`write`). */
export type Access = 'read' | 'write';

/** Matches the znode names of readers: those of Curator and Reeve, and those of kazoo's `ReadLock`. */
const READER = /__READ__\d{10}$|__rlock__\d{10}$/;

/** Returns the lock mode of a contender, given its name or path. */
export function parseAccess(name: string): Access {
  return READER.test(name) ? 'read' : 'write';
}

/**
 * Finds the writer that blocks a reader. A downgraded reader shares its writer's sequence number, so it is not blocked
 * by it.
 */
export function lastWriterBefore(contenders: readonly string[], own: number): string | undefined {
  const number = parseSequence(contenders[own] as string);
  return contenders.findLast((name) => parseSequence(name) < number && parseAccess(name) === 'write');
}

/** Whether the contender at an index holds the lock. Readers share it. */
export function holdsLock(contenders: readonly string[], at: number): boolean {
  if (parseAccess(contenders[at] as string) === 'read') return lastWriterBefore(contenders, at) === undefined;
  return at === 0 || isOwnReader(contenders, at);
}

/** A writer also holds the lock if only its own downgraded reader sorts before it. */
function isOwnReader(contenders: readonly string[], at: number): boolean {
  const number = parseSequence(contenders[at] as string);
  return contenders.slice(0, at).every((name) => parseSequence(name) === number);
}
