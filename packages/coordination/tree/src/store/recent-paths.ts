import type { ZnodeId } from './znode-store.ts';

const SLOTS = 4096;
const SLOTS_MASK = SLOTS - 1;
/** Longer paths are not cached, because a slot retains its path until it is overwritten. */
const CHARACTERS_MAX = 128;
/** Consecutive paths usually differ in their last characters. */
const HASHED_CHARACTERS_MAX = 6;
/** Odd and greater than 10, so that numbered paths do not share slots. */
const FACTOR = 11;

const { imul } = Math;

/**
 * A direct-mapped cache from path to znode id. A hit costs one string comparison, usually by identity
 * (`RecentStrings`), instead of a walk through the index. A znode has exactly one path, since UTF-8 has one encoding
 * per string.
 */
export class RecentPaths {
  readonly #paths: string[] = new Array<string>(SLOTS).fill('');
  readonly #ids = new Int32Array(SLOTS);

  /** Returns the cached id, or 0 on a miss. */
  get(path: string): ZnodeId {
    const slot = slotIndex(path);
    return this.#paths[slot] === path ? (this.#ids[slot] as ZnodeId) : 0;
  }

  /** Caches the id of a path. */
  note(path: string, id: ZnodeId): void {
    if (path.length > CHARACTERS_MAX) return;
    const slot = slotIndex(path);
    this.#paths[slot] = path;
    this.#ids[slot] = id;
  }

  /** Invalidates the path of a deleted znode. */
  forget(path: string): void {
    const slot = slotIndex(path);
    if (this.#paths[slot] === path) this.#ids[slot] = 0;
  }

  clear(): void {
    this.#ids.fill(0);
  }
}

function slotIndex(path: string): number {
  let hash = path.length;
  for (let at = Math.max(0, path.length - HASHED_CHARACTERS_MAX); at < path.length; at += 1) {
    hash = imul(hash, FACTOR) + path.charCodeAt(at);
  }
  return hash & SLOTS_MASK;
}
