import { PathMap, WatchedAncestors } from '@reeve/wire';
import type { ChangeType } from './apply.ts';

/** The id of the watching connection. Watches end with their connection. */
export type WatcherId = number;

/** Receives one event for one watcher. */
export type WatchSink = (watcher: WatcherId, type: ChangeType, path: string) => void;

// Bit flags for a connection's watches on a path. Data watches fire on create, delete and setData. Child watches fire
// when a child is added or removed, and on delete. A persistent watch sets both kinds, and each can be removed
// separately.
const DATA_ONCE = 1;
const DATA_PERSISTENT = 2;
const DATA_RECURSIVE = 4;
const CHILD_ONCE = 8;
const CHILD_PERSISTENT = 16;
const CHILD_RECURSIVE = 32;
const DATA = DATA_ONCE | DATA_PERSISTENT | DATA_RECURSIVE;
const CHILD = CHILD_ONCE | CHILD_PERSISTENT | CHILD_RECURSIVE;
const PERSISTENT = DATA_PERSISTENT | CHILD_PERSISTENT;
const RECURSIVE = DATA_RECURSIVE | CHILD_RECURSIVE;
const ONCE = DATA_ONCE | CHILD_ONCE;

/** The watch kinds that a request refers to. */
export type WatchKind = 'data' | 'children' | 'any';
const KINDS: Readonly<Record<WatchKind, number>> = { data: DATA, children: CHILD, any: DATA | CHILD };

/** The flags that an event type triggers on the path itself (`here`) and on its ancestors (`above`). */
const TRIGGERS: Readonly<Record<ChangeType, { readonly here: number; readonly above: number }>> = {
  created: { here: DATA, above: DATA_RECURSIVE },
  data_changed: { here: DATA, above: DATA_RECURSIVE },
  deleted: { here: DATA | CHILD, above: RECURSIVE },
  // Recursive watches get an event for the child itself instead.
  children_changed: { here: CHILD_ONCE | CHILD_PERSISTENT, above: 0 },
};

/**
 * The watchers of a path. The common case of one connection is packed into a number with its flags, because a Map for
 * each of a million paths would dominate memory use.
 */
type Watchers = number | Map<WatcherId, number>;
const PACKING = 64;

/** A closed connection with so many watches that they are removed incrementally. */
interface ClosedWatcher {
  readonly watcher: WatcherId;
  readonly paths: SetIterator<string>;
}

/** A closed connection's watches are removed at once up to this many. */
const IMMEDIATE_REMOVAL_MAX = 10_000;
/** Each new watch removes this many watches of closed connections, so that they cannot pile up. */
const SWEPT_PER_NEW_WATCH = 2;

/** All watches on one member, indexed by path and by connection. */
export class Watches {
  readonly #byPath = new PathMap<Watchers>();
  readonly #byWatcher = new Map<WatcherId, Set<string>>();
  #closedWatchers: ClosedWatcher[] = [];
  /** Number of (connection, path) pairs, and how many of those belong to closed connections. */
  #pairs = 0;
  #closedPairs = 0;
  readonly #recursive = new WatchedAncestors();
  /** Number of watches, counting data and child watches separately. */
  #watches = 0;

  /** Number of watched paths. */
  get size(): number {
    return this.#byPath.size;
  }

  /** Number of (connection, path) pairs of live connections. */
  get pairs(): number {
    return this.#pairs - this.#closedPairs;
  }

  /** Counts connections, paths and watches. As in ZooKeeper, data and child watches count separately. */
  count(): { readonly watchers: number; readonly paths: number; readonly watches: number } {
    return { watchers: this.#byWatcher.size, paths: this.#byPath.size, watches: this.#watches };
  }

  /** Yields each watched path with its watchers. */
  *entries(): Generator<[path: string, watchers: Iterable<WatcherId>]> {
    for (const [path, watchers] of this.#byPath) {
      yield [path, typeof watchers === 'number' ? [unpackWatcher(watchers)] : watchers.keys()];
    }
  }

  /** Returns the connection that watches the most paths. */
  heaviest(): WatcherId | undefined {
    let heaviest: WatcherId | undefined;
    let most = 0;
    for (const [watcher, { size }] of this.#byWatcher) {
      if (size <= most) continue;
      heaviest = watcher;
      most = size;
    }
    return heaviest;
  }

  /** Sets a one-shot data or child watch. */
  armOnce(watcher: WatcherId, path: string, kind: 'data' | 'children'): void {
    this.#arm(watcher, path, kind === 'data' ? DATA_ONCE : CHILD_ONCE);
  }

  /** Sets a persistent watch. A connection has one mode per path, so the later replaces the earlier. */
  armPersistent(watcher: WatcherId, path: string, mode: 'persistent' | 'persistent_recursive'): void {
    const [added, dropped] = mode === 'persistent' ? [PERSISTENT, RECURSIVE] : [RECURSIVE, PERSISTENT];
    this.#disarm(watcher, path, dropped);
    this.#arm(watcher, path, added);
  }

  /** Whether the connection has a watch of this kind on the path. */
  has(watcher: WatcherId, path: string, kind: WatchKind): boolean {
    return (this.#armed(watcher, path) & KINDS[kind]) !== 0;
  }

  /** Removes a watch and returns whether there was one. */
  remove(watcher: WatcherId, path: string, kind: WatchKind): boolean {
    const found = this.has(watcher, path, kind);
    if (found) this.#disarm(watcher, path, KINDS[kind]);
    return found;
  }

  /** Removes all watches of a closed connection: immediately or, if there are very many, in later sweeps. */
  removeWatcher(watcher: WatcherId): void {
    const paths = this.#byWatcher.get(watcher);
    if (paths === undefined) return;
    this.#byWatcher.delete(watcher);
    if (paths.size <= IMMEDIATE_REMOVAL_MAX) {
      for (const path of paths) this.#put(watcher, path, 0);
      return;
    }
    this.#closedWatchers.push({ watcher, paths: paths.values() });
    this.#closedPairs += paths.size;
  }

  /** Removes up to `pairsMax` watches of closed connections. */
  sweep(pairsMax: number): void {
    for (let left = pairsMax; left > 0;) {
      const closed = this.#closedWatchers.at(-1);
      if (closed === undefined) return;
      const next = closed.paths.next();
      if (next.done === true) {
        this.#closedWatchers.pop();
        continue;
      }
      this.#put(closed.watcher, next.value, 0);
      this.#closedPairs -= 1;
      left -= 1;
    }
  }

  /** Notifies each matching connection once, and removes the one-shot watches that fired. */
  fire(type: ChangeType, path: string, sink: WatchSink): void {
    if (this.#byPath.size === 0) return;
    const { here, above } = TRIGGERS[type];
    const first = above === 0 ? undefined : this.#recursive.above(path);
    const isWatched = this.#byPath.get(path) !== undefined;
    if (first === undefined) {
      if (isWatched) this.#fireAt(path, here, (watcher) => sink(watcher, type, path));
      return;
    }
    // Most changes concern only the watchers of one ancestor, who need no check for duplicates.
    if (!isWatched && this.#recursive.above(first) === undefined) {
      return this.#fireAt(first, above, (watcher) => sink(watcher, type, path));
    }
    const notified = new Set<WatcherId>();
    const collect = (watcher: WatcherId) => notified.add(watcher);
    this.#fireAt(path, here, collect);
    for (let at: string | undefined = first; at !== undefined; at = this.#recursive.above(at)) {
      this.#fireAt(at, above, collect);
    }
    for (const watcher of notified) sink(watcher, type, path);
  }

  #fireAt(path: string, mask: number, notify: (watcher: WatcherId) => void): void {
    const watchers = this.#byPath.get(path);
    if (watchers === undefined) return;
    if (typeof watchers !== 'number') {
      for (const [watcher, armed] of watchers) {
        if ((armed & mask) === 0) continue;
        if ((armed & mask & ONCE) !== 0) this.#disarm(watcher, path, mask & ONCE);
        notify(watcher);
      }
      return;
    }
    const watcher = unpackWatcher(watchers);
    const armed = watchers % PACKING;
    if ((armed & mask) === 0) return;
    if ((armed & mask & ONCE) !== 0) this.#disarm(watcher, path, mask & ONCE);
    notify(watcher);
  }

  #arm(watcher: WatcherId, path: string, bits: number): void {
    const before = this.#put(watcher, path, this.#armed(watcher, path) | bits);
    if (before !== 0) return;
    const paths = this.#byWatcher.get(watcher);
    if (paths === undefined) this.#byWatcher.set(watcher, new Set([path]));
    else paths.add(path);
    if (this.#closedWatchers.length > 0) this.sweep(SWEPT_PER_NEW_WATCH);
  }

  #disarm(watcher: WatcherId, path: string, bits: number): void {
    const before = this.#armed(watcher, path);
    if (before === 0) return;
    const left = before & ~bits;
    this.#put(watcher, path, left);
    if (left !== 0) return;
    const paths = this.#byWatcher.get(watcher);
    paths?.delete(path);
    if (paths?.size === 0) this.#byWatcher.delete(watcher);
  }

  /** Returns a connection's flags on a path. */
  #armed(watcher: WatcherId, path: string): number {
    return armedAmong(this.#byPath.get(path), watcher);
  }

  /** Sets a connection's flags on a path and returns the previous ones. */
  #put(watcher: WatcherId, path: string, armed: number): number {
    const watchers = this.#byPath.get(path);
    const before = armedAmong(watchers, watcher);
    this.#count(path, before, armed);
    const after = put(watchers, watcher, armed);
    if (after === undefined) this.#byPath.delete(path);
    else if (after !== watchers) this.#byPath.set(path, after);
    return before;
  }

  #count(path: string, before: number, armed: number): void {
    if (before === 0 && armed !== 0) this.#pairs += 1;
    if (before !== 0 && armed === 0) this.#pairs -= 1;
    this.#recursive.count(path, recursives(armed) - recursives(before));
    this.#watches += watchesIn(armed) - watchesIn(before);
  }
}

/** Unpacks the connection id of a single watcher. */
function unpackWatcher(watchers: number): WatcherId {
  return Math.floor(watchers / PACKING);
}

function armedAmong(watchers: Watchers | undefined, watcher: WatcherId): number {
  if (watchers === undefined) return 0;
  if (typeof watchers !== 'number') return watchers.get(watcher) ?? 0;
  return unpackWatcher(watchers) === watcher ? watchers % PACKING : 0;
}

/** Returns the watchers of a path after setting one watcher's flags, or undefined if none remain. */
function put(watchers: Watchers | undefined, watcher: WatcherId, armed: number): Watchers | undefined {
  if (watchers === undefined || (typeof watchers === 'number' && unpackWatcher(watchers) === watcher)) {
    return armed === 0 ? undefined : watcher * PACKING + armed;
  }
  if (typeof watchers === 'number') {
    if (armed === 0) return watchers;
    return new Map([
      [unpackWatcher(watchers), watchers % PACKING],
      [watcher, armed],
    ]);
  }
  if (armed === 0) watchers.delete(watcher);
  else watchers.set(watcher, armed);
  return watchers.size === 0 ? undefined : watchers;
}

function watchesIn(armed: number): number {
  return ((armed & DATA) === 0 ? 0 : 1) + ((armed & CHILD) === 0 ? 0 : 1);
}

function recursives(armed: number): number {
  return (armed & RECURSIVE) === 0 ? 0 : 1;
}
