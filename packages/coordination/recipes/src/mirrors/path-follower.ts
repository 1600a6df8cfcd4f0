import { codeOf, invariant, walkLimited } from '@reeve/base';
import type { Coordination, SessionChange, Watch, WatchedEvent } from '@reeve/client';
import { waitForCleanup } from '../recipe/cleanup.ts';
import { recipeError } from '../recipe/recipe-error.ts';
import { retrying } from '../recipe/retrying.ts';
import { join, PathSet, parentOf } from './path-set.ts';

/** Maximum number of concurrent `getChildren` requests. */
const CONCURRENT_LISTS_MAX = 32;

/** Path events, emitted synchronously in server order. */
export type PathEvent =
  | { readonly kind: 'created' | 'changed' | 'deleted'; readonly path: string }
  /** The watch is active and a listing is starting. No later change will be missed. */
  | { readonly kind: 'listing' }
  /** The listing is complete, and the paths are up to date. */
  | { readonly kind: 'listed'; readonly listing: number }
  | { readonly kind: 'stale' }
  | { readonly kind: 'lost'; readonly cause: unknown };

/** The subtree to watch. */
export interface Subtree {
  readonly root: string;
  /** The number of levels below the root to include. */
  readonly depth: number;
}

/**
 * Tracks the paths of a subtree with one persistent watch.
 *
 * The watch is set before the tree is listed, and the client delivers events and responses in server order. Each
 * listing is therefore accurate when it arrives, and later events update it. Persistent watches do not replay missed
 * events, so the tree is listed again after each reconnect and the differences are emitted.
 */
export class PathFollower {
  readonly paths: PathSet;
  readonly #client: Coordination;
  readonly #subtree: Subtree;
  readonly #emit: (event: PathEvent) => void;
  readonly #rootLevels: number;
  readonly #ended = new AbortController();
  #watch: Watch | undefined;
  #unsubscribe: () => void = () => undefined;
  #listing = 0;

  constructor(client: Coordination, subtree: Subtree, listener: (event: PathEvent) => void) {
    invariant(subtree.depth >= 0, 'depth must not be negative');
    this.#client = client;
    this.#subtree = subtree;
    this.#emit = listener;
    this.paths = new PathSet(subtree.root);
    this.#rootLevels = levels(subtree.root);
  }

  /** The generation of the current listing. Results of earlier generations are obsolete. */
  get listing(): number {
    return this.#listing;
  }

  /** Aborted when the follower stops or fails. */
  get ended(): AbortSignal {
    return this.#ended.signal;
  }

  /** Resolves once the watch is set or the follower has ended. Failures are emitted as `lost`. */
  async start(): Promise<void> {
    const { root, depth } = this.#subtree;
    this.#unsubscribe = this.#client.onSession((change) => this.#sessionChanged(change));
    const listener = (event: WatchedEvent) => this.#apply(event);
    const mode = depth === 0 ? 'persistent' : 'persistent_recursive';
    try {
      this.#watch = await this.#retrying(() => this.#client.watch(root, mode, listener));
    } catch (error) {
      return this.fail(error);
    }
    if (!this.ended.aborted) this.#list();
    // Stopped while the request was in flight, so remove the watch.
    else await this.#disarm();
  }

  /** Stops emitting events. Takes at most two seconds. Idempotent. */
  async stop(): Promise<void> {
    if (this.ended.aborted) return;
    this.#end('stopped');
    await this.#disarm();
  }

  /** Ends the follower with a `lost` event. */
  fail(cause: unknown): void {
    if (this.ended.aborted) return;
    this.#end('session_over');
    this.#emit({ kind: 'lost', cause });
    // The session may still be alive, so remove the watch.
    this.#disarm().catch(() => undefined);
  }

  async #disarm(): Promise<void> {
    if (this.#watch !== undefined) await waitForCleanup(this.#client, this.#watch.close());
  }

  #end(reason: 'session_over' | 'stopped'): void {
    this.#listing += 1;
    this.#ended.abort(recipeError(reason, this.#subtree.root));
    this.#unsubscribe();
  }

  #sessionChanged({ to }: SessionChange): void {
    switch (to) {
      case 'suspended':
        this.#listing += 1;
        return this.#emit({ kind: 'stale' });
      case 'connected':
        // If the watch is not set yet, `start` lists the tree once it is.
        if (this.#watch !== undefined) this.#list();
        return;
      case 'expired':
      case 'closed':
      case 'auth_failed':
        return this.fail(recipeError('session_over', this.#subtree.root));
    }
  }

  #list(): void {
    this.#listing += 1;
    const listing = this.#listing;
    this.#emit({ kind: 'listing' });
    this.#walk(listing).then(
      () => {
        if (listing === this.#listing) this.#emit({ kind: 'listed', listing });
      },
      (error) => {
        if (listing === this.#listing) this.fail(error);
      },
    );
  }

  /** Lists the whole tree with bounded concurrency. */
  #walk(listing: number): Promise<void> {
    return walkLimited([this.#subtree.root], CONCURRENT_LISTS_MAX, async (path) =>
      listing === this.#listing ? this.#listOne(path) : [],
    );
  }

  /** Lists a path, and returns the children that must be listed too. */
  async #listOne(path: string): Promise<readonly string[]> {
    const names = await this.#listChildren(path);
    if (this.ended.aborted) return [];
    if (names === undefined) this.#removed(path);
    else this.#reconcile(path, names);
    const childLevel = levels(path) - this.#rootLevels + 1;
    return childLevel < this.#subtree.depth ? (names ?? []).map((name) => join(path, name)) : [];
  }

  /** Returns the children of a path, or `undefined` if it does not exist. */
  async #listChildren(path: string): Promise<readonly string[] | undefined> {
    try {
      if (this.#subtree.depth > 0) return await this.#retrying(() => this.#client.getChildren(path));
      const stat = await this.#retrying(() => this.#client.exists(path));
      return stat === undefined ? undefined : [];
    } catch (error) {
      const code = codeOf(error);
      if (code === 'no_node') return undefined;
      // Treat an unreadable znode as a leaf, but fail if the root is unreadable.
      if (code === 'no_auth' && path !== this.#subtree.root) return [];
      throw error;
    }
  }

  /** Reconciles the known children with a fresh listing, and emits the missed changes. */
  #reconcile(path: string, names: readonly string[]): void {
    this.#added(path);
    const present = new Set(names);
    for (const name of [...this.paths.children(path)]) if (!present.has(name)) this.#removed(join(path, name));
    for (const name of names) this.#added(join(path, name));
  }

  #apply({ type, path }: WatchedEvent): void {
    if (this.ended.aborted || levels(path) - this.#rootLevels > this.#subtree.depth) return;
    if (type === 'created') this.#onCreated(path);
    else if (type === 'deleted') this.#removed(path);
    else if (type === 'data_changed' && this.paths.has(path)) this.#emit({ kind: 'changed', path });
  }

  /** Ignores a znode whose parent is not known yet, because the parent's listing will find it. */
  #onCreated(path: string): void {
    if (path === this.#subtree.root || this.paths.has(parentOf(path))) this.#added(path);
  }

  #added(path: string): void {
    if (this.paths.add(path)) this.#emit({ kind: 'created', path });
  }

  #removed(path: string): void {
    for (const gone of this.paths.remove(path)) this.#emit({ kind: 'deleted', path: gone });
  }

  #retrying<T>(step: () => Promise<T>): Promise<T> {
    return retrying({ client: this.#client, path: this.#subtree.root, stopped: this.ended }, step);
  }
}

/** The number of segments in a path: 0 for the root. */
function levels(path: string): number {
  if (path.length === 1) return 0;
  let count = 1;
  for (let slash = path.indexOf('/', 1); slash !== -1; slash = path.indexOf('/', slash + 1)) count += 1;
  return count;
}
