import type { PendingZnode } from './pending-znode.ts';
import { RecordTable } from './record-table.ts';
import { feedHash, seedHash } from './store/znode-store.ts';

/** Seeds path hashes with an id that no znode has. */
const NO_PARENT = 0;

/** Pending records of znodes that are not in the tree yet, keyed by path. */
export class PendingByPath {
  readonly #records = new RecordTable();
  /** Caches the last hash, because a failed lookup is usually followed by an add of the same path. */
  #hashedPath = '';
  #hash = hashPath('');

  get size(): number {
    return this.#records.size;
  }

  get(path: string): PendingZnode | undefined {
    const hash = this.#hashed(path);
    for (let at = this.#records.first(hash); at !== undefined; at = at.next) {
      if (at.hash === hash && at.key === path) return at;
    }
    return undefined;
  }

  /** Adds a record. There must be none for this path. */
  add(znode: PendingZnode, path: string): void {
    this.#records.add(znode, this.#hashed(path));
  }

  /** Removes a record and returns whether it was present. */
  remove(znode: PendingZnode): boolean {
    return this.#records.remove(znode);
  }

  clear(): void {
    this.#records.clear();
  }

  #hashed(path: string): number {
    if (path !== this.#hashedPath) {
      this.#hash = hashPath(path);
      this.#hashedPath = path;
    }
    return this.#hash;
  }
}

function hashPath(path: string): number {
  let hash = seedHash(NO_PARENT);
  for (let i = 0; i < path.length; i += 1) hash = feedHash(hash, path.charCodeAt(i));
  return hash;
}
