import { toOctets } from '../octets.ts';
import {
  feedHash,
  type NameRange,
  ROOT,
  seedHash,
  type ZnodeId,
  type ZnodeInit,
  type ZnodeStore,
} from './znode-store.ts';

export const SLASH = 47;
const ASCII_MAX = 127;
const OCTET_MAX = 255;
/** Returned by `descend` for a path with non-ASCII characters. */
const WIDE = -1;
/** The name being looked up. One shared object, so that lookups do not allocate. */
const wanted: { -readonly [K in keyof NameRange]: NameRange[K] } = { octets: '', start: 0, end: 0, hash: 0 };

/** Returns the parent of a path, which itself need not exist. */
export function findParent(store: ZnodeStore, path: string): ZnodeId {
  const slash = lastSlash(path);
  if (slash < 0) return 0;
  // Also for a path that starts with two slashes, which is rejected later.
  if (slash <= 1 && path.charCodeAt(0) === SLASH) return ROOT;
  const id = descend(store, path, slash, ASCII_MAX);
  if (id !== WIDE) return id;
  const octets = toOctets(path);
  return descend(store, octets, octets.lastIndexOf('/'), OCTET_MAX);
}

/** Returns the child of `parent` named by the last segment of `path`. For `/` it returns the root. */
export function findChild(store: ZnodeStore, parent: ZnodeId, path: string): ZnodeId {
  return path.length === 1 ? ROOT : store.child(parent, lastName(parent, path));
}

/** Adds a child named by the last segment of `path`. It must not exist. */
export function addChild(store: ZnodeStore, parent: ZnodeId, path: string, initial: ZnodeInit): ZnodeId {
  return store.add(parent, lastName(parent, path), initial);
}

export function buildPath(store: ZnodeStore, id: ZnodeId): string {
  if (id === ROOT) return '/';
  let length = 0;
  for (let at = id; at !== ROOT; at = store.parent(at)) length += store.nameLength(at) + 1;
  const bytes = Buffer.allocUnsafe(length);
  for (let at = id; at !== ROOT; at = store.parent(at)) {
    length -= store.nameLength(at);
    store.copyName(at, bytes, length);
    length -= 1;
    bytes[length] = SLASH;
  }
  return bytes.utf8Slice(0, bytes.length);
}

/** Returns the index of the last slash, or -1. For short names this loop is faster than calling `lastIndexOf`. */
export function lastSlash(path: string): number {
  let at = path.length - 1;
  while (at >= 0 && path.charCodeAt(at) !== SLASH) at -= 1;
  return at;
}

/** Returns the last segment of a path, hashed under a parent. Valid until the next lookup. */
function lastName(parent: ZnodeId, path: string): NameRange {
  let hash = seedHash(parent);
  const start = lastSlash(path) + 1;
  for (let i = start; i < path.length; i += 1) {
    const character = path.charCodeAt(i);
    if (character > ASCII_MAX) return lastWideName(parent, path);
    hash = feedHash(hash, character);
  }
  wanted.octets = path;
  wanted.start = start;
  wanted.end = path.length;
  wanted.hash = hash;
  return wanted;
}

/** Like `lastName`, for a name with non-ASCII characters. */
function lastWideName(parent: ZnodeId, path: string): NameRange {
  const octets = toOctets(path.slice(lastSlash(path) + 1));
  let hash = seedHash(parent);
  for (let i = 0; i < octets.length; i += 1) hash = feedHash(hash, octets.charCodeAt(i));
  return { octets, start: 0, end: octets.length, hash };
}

/** Resolves the first `end` characters of a path from the root, segment by segment. */
function descend(store: ZnodeStore, path: string, end: number, characterMax: number): ZnodeId {
  if (path.charCodeAt(0) !== SLASH) return 0;
  let id = ROOT;
  let start = 1;
  let hash = seedHash(ROOT);
  wanted.octets = path;
  for (let i = 1; i <= end; i += 1) {
    const character = i === end ? SLASH : path.charCodeAt(i);
    if (character > characterMax) return WIDE;
    if (character !== SLASH) {
      hash = feedHash(hash, character);
      continue;
    }
    wanted.start = start;
    wanted.end = i;
    wanted.hash = hash;
    id = store.child(id, wanted);
    if (id === 0) return 0;
    start = i + 1;
    hash = seedHash(id);
  }
  return id;
}
