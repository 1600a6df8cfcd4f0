import type { ZnodeId } from './znode-store.ts';

const SLOTS = 4096;
/** A slot holds the length of a path and its characters. Longer paths are not cached. */
const SLOT_BYTES = 128;
const ASCII_MAX = 127;
const HASHED_CHARACTERS_MAX = 6;
/** Odd and greater than the distance from `0` to `f`, so that directories with hexadecimal names do not share slots. */
const FACTOR = 59;

/**
 * A direct-mapped cache from the path of a directory to its znode id. Applications spread their znodes over many
 * directories, so consecutive requests rarely have the same parent. A lookup copies no string.
 */
export class RecentParents {
  /** Bytes instead of strings, each of which would be several cache misses away. */
  readonly #paths = new Uint8Array(SLOTS * SLOT_BYTES);
  readonly #ids = new Int32Array(SLOTS);

  /** Returns the cached id of the first `end` characters of `path`, or 0 on a miss. */
  get(path: string, end: number): ZnodeId {
    const slot = slotIndex(path, end);
    const paths = this.#paths;
    const start = slot * SLOT_BYTES + 1;
    if (paths[start - 1] !== end) return 0;
    for (let at = end - 1; at >= 0; at -= 1) if (paths[start + at] !== path.charCodeAt(at)) return 0;
    return this.#ids[slot] as ZnodeId;
  }

  /** Caches the id of the first `end` characters of `path`. */
  note(path: string, end: number, id: ZnodeId): void {
    if (end >= SLOT_BYTES) return;
    for (let at = 0; at < end; at += 1) if (path.charCodeAt(at) > ASCII_MAX) return;
    const slot = slotIndex(path, end);
    this.#paths[slot * SLOT_BYTES] = end;
    for (let at = 0; at < end; at += 1) this.#paths[slot * SLOT_BYTES + 1 + at] = path.charCodeAt(at);
    this.#ids[slot] = id;
  }

  /** Invalidates a deleted znode. */
  forget(path: string, id: ZnodeId): void {
    const slot = slotIndex(path, path.length);
    if (this.#ids[slot] === id) this.#ids[slot] = 0;
  }

  clear(): void {
    this.#ids.fill(0);
  }
}

function slotIndex(path: string, end: number): number {
  let hash = end;
  for (let at = Math.max(0, end - HASHED_CHARACTERS_MAX); at < end; at += 1) {
    hash = (Math.imul(hash, FACTOR) + path.charCodeAt(at)) | 0;
  }
  return hash & (SLOTS - 1);
}
