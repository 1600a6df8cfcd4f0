import { createHash } from 'node:crypto';

/** A short, fixed-length form of a key. */
export function toHash(key: string): string {
  return createHash('sha256').update(JSON.stringify(key)).digest('base64url').slice(0, 10);
}
