import { randomBytes } from 'node:crypto';
import type { TransactionPart } from '@reeve/client';

const SEQUENCE_DIGITS = 10;

/**
 * Plans the creation of an item in an inbox. Its name has a random part before the sequence number, because
 * ZooKeeper's counter stops at 2^31 - 1 (`DataTree.createNode`), after which the numbers repeat.
 */
export function toInboxItem(inboxPath: string, data: Buffer) {
  const path = `${inboxPath}/i-${randomBytes(6).toString('hex')}-`;
  return { op: 'create', path, data, mode: 'persistent_sequential' } as const satisfies TransactionPart;
}

/** Sorts the names of items by their sequence numbers. */
export function sortInboxItems(names: readonly string[]): readonly string[] {
  return names.toSorted((a, b) => Number(a.slice(-SEQUENCE_DIGITS)) - Number(b.slice(-SEQUENCE_DIGITS)));
}

/** Returns the text that tells an item from the others of its inbox and transaction, and sorts like them. */
export function toItemKey(path: string): string {
  const [, random = ''] = /\/i-([0-9a-f]+)-[^/]*$/.exec(path) ?? [];
  return path.slice(-SEQUENCE_DIGITS).replaceAll(/\D/g, '') + random;
}
