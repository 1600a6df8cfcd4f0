import { type AddWatchMode, PathMap, parentPath, WatchedAncestors, type WatcherType } from '@reeve/wire';
import type { WatchedEvent, WatchListener } from '../coordination.ts';
import type { WatchHandle } from './watch-handle.ts';

/** The kind of a one-shot watch. `absent` is set by an `exists` call on a missing znode. */
export type OneShotKind = 'data' | 'children' | 'absent';

/** The persistent watches on one path. The server stores only one mode per path. */
interface Persistent {
  /** The number of listeners per mode, including those whose registration is in flight. */
  readonly wanted: Record<AddWatchMode, number>;
  readonly handles: Map<WatchHandle, AddWatchMode>;
  /** The number of reads in flight whose one-shot watch relies on this watch. */
  reserved: number;
  /** While a removal of all watches on the path is in flight: the listeners requested since it was sent. */
  sinceRemoval: Record<AddWatchMode, number> | undefined;
}

/** An event and the listener to deliver it to. */
export interface Notification {
  readonly listener: WatchListener;
  readonly event: WatchedEvent;
}

/** A read in flight that sets a one-shot watch. */
export interface ArmingRead {
  readonly path: string;
  readonly listener: WatchListener;
  /** `withdrawn`: the watch was cancelled. */
  watch: 'wanted' | 'withdrawn';
  /** `abandoned`: the caller stopped waiting, but the response may still arrive on this connection. */
  answer: 'awaited' | 'abandoned';
}

/** The paths to watch after a reconnect, grouped as in `setWatches2`. */
export interface ArmedPaths {
  readonly data: readonly string[];
  readonly absent: readonly string[];
  readonly children: readonly string[];
  readonly persistent: readonly string[];
  readonly recursive: readonly string[];
}

/**
 * Maps server paths to watch listeners.
 *
 * Servers before 3.9 keep one mode per connection and path: a one-shot watch replaces a persistent watch, and a
 * persistent watch replaces a recursive one. The registry therefore keeps one persistent watch per path on the server,
 * recursive if any listener needs that, and serves all other watches on the path from its events.
 */
export class WatchRegistry {
  readonly #oneShots: Record<OneShotKind, PathMap<Set<WatchListener>>> = {
    data: new PathMap(),
    children: new PathMap(),
    absent: new PathMap(),
  };
  readonly #persistent = new PathMap<Persistent>();
  readonly #recursive = new WatchedAncestors();
  /** Reads in flight that set a one-shot watch, by path. */
  readonly #arming = new Map<string, Set<ArmingRead>>();
  /** One-shot watches that may remain on the server without a listener. Removed once no read is in flight. */
  readonly #orphaned = new Map<string, Set<'data' | 'children'>>();

  /**
   * Lets a read use the path's persistent watch instead of setting a one-shot watch on the server. Returns a function
   * that releases the reservation, or `undefined` if the path has no usable persistent watch.
   */
  reserve(path: string): (() => void) | undefined {
    const entry = this.#persistent.get(path);
    if (entry === undefined || (entry.sinceRemoval !== undefined && listenerCount(entry.sinceRemoval) === 0))
      return undefined;
    entry.reserved += 1;
    return () => {
      entry.reserved -= 1;
    };
  }

  /** Tracks a read that sets a one-shot watch. */
  beginRead(path: string, listener: WatchListener): ArmingRead {
    const read: ArmingRead = { path, listener, watch: 'wanted', answer: 'awaited' };
    this.#arming.set(path, (this.#arming.get(path) ?? new Set<ArmingRead>()).add(read));
    return read;
  }

  /** Registers the watch of a read whose response has arrived. `kind` is undefined if the read set no watch. */
  readAnswered(read: ArmingRead, kind: OneShotKind | undefined): void {
    if (kind === undefined) return;
    const { path, listener } = read;
    if (read.watch === 'withdrawn') this.#markOrphaned(path, kind);
    else this.#oneShots[kind].set(path, (this.#oneShots[kind].get(path) ?? new Set<WatchListener>()).add(listener));
  }

  /** Stops tracking a read. Returns the type of any watches cancelled meanwhile, to remove from the server. */
  endRead(read: ArmingRead): WatcherType | undefined {
    const { path } = read;
    const reads = this.#arming.get(path);
    if (reads?.delete(read) !== true || reads.size > 0) return undefined;
    this.#arming.delete(path);
    return this.#takeOrphaned(path);
  }

  /** Cancels the watch of a read that timed out or was aborted. */
  abandonRead(read: ArmingRead): void {
    read.answer = 'abandoned';
    read.watch = 'withdrawn';
  }

  /**
   * Cancels a listener's one-shot watches, including those of its reads in flight. Returns the watcher type to remove
   * from the server, if no other listener needs it. While a read is in flight it may set a new watch, so the removal is
   * deferred to `endRead`.
   */
  withdraw(path: string, listener: WatchListener): WatcherType | undefined {
    for (const read of this.#arming.get(path) ?? []) if (read.listener === listener) read.watch = 'withdrawn';
    for (const kind of ['children', 'data', 'absent'] as const) {
      if (this.#forget(kind, path, listener)) this.#markOrphaned(path, kind);
    }
    return this.#arming.has(path) ? undefined : this.#takeOrphaned(path);
  }

  #markOrphaned(path: string, kind: OneShotKind): void {
    const orphaned = this.#orphaned.get(path) ?? new Set();
    this.#orphaned.set(path, orphaned.add(kind === 'children' ? kind : 'data'));
  }

  /** Returns the type of the orphaned watches on a path that can be removed from the server now. */
  #takeOrphaned(path: string): WatcherType | undefined {
    const orphaned = this.#orphaned.get(path);
    if (orphaned === undefined) return undefined;
    this.#orphaned.delete(path);
    const entry = this.#persistent.get(path);
    if (entry !== undefined) return this.#dropIfIdle(path, entry) ? 'any' : undefined;
    const isData = orphaned.has('data') && !this.#oneShots.data.has(path) && !this.#oneShots.absent.has(path);
    const isChildren = orphaned.has('children') && !this.#oneShots.children.has(path);
    if (isData) return isChildren ? 'any' : 'data';
    return isChildren ? 'children' : undefined;
  }

  #forget(kind: OneShotKind, path: string, listener: WatchListener): boolean {
    const listeners = this.#oneShots[kind].get(path);
    if (listeners?.delete(listener) !== true) return false;
    if (listeners.size === 0) this.#oneShots[kind].delete(path);
    return true;
  }

  /** Counts a new persistent listener. Returns the mode to request from the server. */
  want(path: string, mode: AddWatchMode): AddWatchMode {
    const entry = this.#entry(path);
    entry.wanted[mode] += 1;
    if (mode === 'persistent_recursive') this.#recursive.count(path, 1);
    if (entry.sinceRemoval === undefined) return requiredMode(entry.wanted);
    entry.sinceRemoval[mode] += 1;
    return requiredMode(entry.sinceRemoval);
  }

  /** Starts delivering events to a handle, once the server has confirmed the watch. */
  arm(path: string, { handle, mode }: { handle: WatchHandle; mode: AddWatchMode }): void {
    this.#entry(path).handles.set(handle, mode);
  }

  /** Undoes `want`. Returns the mode that the server must keep for the path, or `nothing`. */
  unwant(path: string, { handle, mode }: { handle: WatchHandle; mode: AddWatchMode }): AddWatchMode | 'nothing' {
    const entry = this.#persistent.get(path);
    if (entry === undefined) return 'nothing';
    entry.handles.delete(handle);
    entry.wanted[mode] -= 1;
    if (mode === 'persistent_recursive') this.#recursive.count(path, -1);
    return this.#dropIfIdle(path, entry) ? 'nothing' : requiredMode(entry.wanted);
  }

  /** Drops a persistent watch, unless a listener or a one-shot watch still relies on it. */
  #dropIfIdle(path: string, entry: Persistent): boolean {
    if (entry.reserved > 0 || listenerCount(entry.wanted) > 0 || this.#hasOneShot(path)) return false;
    this.#persistent.delete(path);
    return true;
  }

  /**
   * Records that a removal of all watches on the path is in flight. Listeners added after this point need a new
   * server-side watch. Call the returned function when the request settles.
   */
  removing(path: string): () => void {
    const entry = this.#persistent.get(path);
    if (entry === undefined) return () => undefined;
    const since = { persistent: 0, persistent_recursive: 0 };
    entry.sinceRemoval = since;
    return () => {
      if (entry.sinceRemoval === since) entry.sinceRemoval = undefined;
    };
  }

  /**
   * Drops the listeners of watches that the server has removed. Call it synchronously when the response arrives, so
   * that watches confirmed by later responses are kept.
   */
  remove(path: string, type: WatcherType): void {
    if (type !== 'data') this.#oneShots.children.delete(path);
    if (type !== 'children') for (const kind of ['data', 'absent'] as const) this.#oneShots[kind].delete(path);
    const entry = this.#persistent.get(path);
    if (type !== 'any' || entry === undefined) return;
    for (const [handle, mode] of entry.handles) {
      entry.wanted[mode] -= 1;
      if (mode === 'persistent_recursive') this.#recursive.count(path, -1);
      handle.end();
    }
    entry.handles.clear();
    if (listenerCount(entry.wanted) === 0) this.#persistent.delete(path);
  }

  /**
   * Returns the listeners of an event in delivery order, and consumes the one-shot watches. It returns a list instead
   * of calling them because a listener may modify the registry.
   */
  match(event: WatchedEvent): readonly Notification[] {
    const notifications: Notification[] = [];
    const { type, path } = event;
    const { data, absent, children } = this.#oneShots;
    if (type === 'created' || type === 'deleted' || type === 'data_changed') {
      fire(data, event, notifications);
      fire(absent, event, notifications);
    }
    if (type === 'deleted' || type === 'children_changed') fire(children, event, notifications);
    const entry = this.#persistent.get(path);
    if (entry !== undefined) notifyAtPath(entry, event, notifications);
    if (!this.#recursive.isEmpty && type !== 'children_changed') this.#notifyAncestors(event, notifications);
    return notifications;
  }

  /** Returns the watches to restore on a new connection. */
  armed(): ArmedPaths {
    this.#forgetLastConnection();
    const byMode = (mode: AddWatchMode) =>
      [...this.#persistent].filter(([, entry]) => requiredMode(entry.wanted) === mode).map(([path]) => path);
    return {
      data: [...this.#oneShots.data.keys()],
      absent: [...this.#oneShots.absent.keys()],
      children: [...this.#oneShots.children.keys()],
      persistent: byMode('persistent'),
      recursive: byMode('persistent_recursive'),
    };
  }

  /** Orphaned watches and abandoned reads do not outlive their connection. */
  #forgetLastConnection(): void {
    this.#orphaned.clear();
    for (const [path, reads] of this.#arming) {
      for (const read of reads) if (read.answer === 'abandoned') reads.delete(read);
      if (reads.size === 0) this.#arming.delete(path);
    }
  }

  /** Drops all watches when the session ends. */
  end(): void {
    for (const kind of Object.values(this.#oneShots)) kind.clear();
    const entries = Array.from(this.#persistent, ([, entry]) => entry);
    this.#persistent.clear();
    this.#recursive.clear();
    for (const entry of entries) for (const handle of entry.handles.keys()) handle.end();
  }

  #entry(path: string): Persistent {
    const known = this.#persistent.get(path);
    if (known !== undefined) return known;
    const fresh: Persistent = {
      wanted: { persistent: 0, persistent_recursive: 0 },
      handles: new Map(),
      reserved: 0,
      sinceRemoval: undefined,
    };
    this.#persistent.set(path, fresh);
    return fresh;
  }

  #hasOneShot(path: string): boolean {
    return Object.values(this.#oneShots).some((paths) => paths.has(path));
  }

  #notifyAncestors(event: WatchedEvent, notifications: Notification[]): void {
    for (let path = this.#recursive.above(event.path); path !== undefined; path = this.#recursive.above(path)) {
      const entry = this.#persistent.get(path);
      if (entry !== undefined && entry.wanted.persistent_recursive > 0) {
        const isParent = !event.path.includes('/', path.length + 1);
        if (isParent && event.type !== 'data_changed') this.#notifyChildrenChanged(entry, event, notifications);
        for (const [handle, mode] of entry.handles) {
          if (mode === 'persistent_recursive') notifications.push({ listener: handle.deliver, event });
        }
      }
    }
  }

  /** Recursive watches do not report `children_changed`, so this synthesizes it from the child's event. */
  #notifyChildrenChanged(entry: Persistent, child: WatchedEvent, notifications: Notification[]): void {
    const event: WatchedEvent = { type: 'children_changed', path: parentPath(child.path), zxid: child.zxid };
    fire(this.#oneShots.children, event, notifications);
    for (const [handle, mode] of entry.handles) {
      if (mode === 'persistent') notifications.push({ listener: handle.deliver, event });
    }
  }
}

/** Consumes the one-shot watches of one kind on the event's path. */
function fire(watched: PathMap<Set<WatchListener>>, event: WatchedEvent, notifications: Notification[]): void {
  const listeners = watched.get(event.path);
  if (listeners === undefined) return;
  watched.delete(event.path);
  for (const listener of listeners) notifications.push({ listener, event });
}

function notifyAtPath(entry: Persistent, event: WatchedEvent, notifications: Notification[]): void {
  for (const [handle, mode] of entry.handles) {
    if (mode === 'persistent_recursive' && event.type === 'children_changed') continue;
    notifications.push({ listener: handle.deliver, event });
  }
}

function listenerCount(wanted: Record<AddWatchMode, number>): number {
  return wanted.persistent + wanted.persistent_recursive;
}

/** The mode to keep on the server: recursive if any listener needs it, otherwise persistent. */
function requiredMode(wanted: Record<AddWatchMode, number>): AddWatchMode {
  return wanted.persistent_recursive > 0 ? 'persistent_recursive' : 'persistent';
}
