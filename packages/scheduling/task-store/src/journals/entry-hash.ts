import { hash } from 'node:crypto';

/** Returns the znode name of a journal entry. */
export function hashEntryName(name: string): string {
  // JSON keeps names apart that differ only in unpaired surrogates, which UTF-8 would merge.
  return hash('sha256', JSON.stringify(name), 'base64url').slice(0, 22);
}
