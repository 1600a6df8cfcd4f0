import type { Coordination } from '@reeve/client';
import { requireKnownOptions } from '../recipe/recipe-error.ts';
import type { RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
import { MirrorCore } from './mirror-core.ts';
import type { DataChoice, MirrorEvent, MirrorState, Shown } from './mirror-events.ts';

/** Options of `TreeMirror`. */
export interface TreeMirrorOptions<D extends DataChoice = 'ignored'> {
  /** The root of the subtree. It need not exist. */
  readonly root: string;
  /** The number of levels below the root to include. Default: all. */
  readonly depth?: number | undefined;
  /** `kept` also caches each znode's data. Default: `ignored`, which caches only paths. */
  readonly data?: D | undefined;
  /**
   * Maximum number of buffered events per iterator. Default: 65,536. Without data, the initial listing is emitted at
   * once, so set this to at least the number of paths if you iterate over a larger tree.
   */
  readonly waitingMax?: number | undefined;
}

/**
 * A live cache of a subtree, comparable to `CuratorCache`. It uses one persistent recursive watch. After a reconnect it
 * reloads the tree, emits the missed changes and becomes `ready` again.
 *
 * Without data it scales to millions of paths, but cannot detect znodes that were updated or recreated while it was
 * disconnected. In that mode, read any data you depend on again after each reconnect.
 *
 * @example
 * const tree = new TreeMirror(client, { root: '/shop', data: 'kept' });
 * tree.events.subscribe((event) => console.log(event.kind));
 * await tree.start();
 */
export class TreeMirror<D extends DataChoice = 'ignored'> {
  readonly events: RecipeEvents<MirrorEvent<D>>;
  readonly #core: MirrorCore;

  constructor(client: Coordination, options: TreeMirrorOptions<D>) {
    requireKnownOptions(options, 'TreeMirror', { root: true, depth: true, data: true, waitingMax: true });
    const { root, depth = Number.POSITIVE_INFINITY, data = 'ignored', waitingMax } = options;
    this.#core = new MirrorCore(client, { root, depth, data, waitingMax });
    this.events = this.#core.hub as RecipeEvents<MirrorEvent<D>>;
  }

  get state(): MirrorState {
    return this.#core.state;
  }

  /** The number of paths below the root. */
  get size(): number {
    return this.#core.paths.size;
  }

  has(path: string): boolean {
    return this.#core.paths.has(path);
  }

  /** Returns a znode's data and stat, or `undefined` if it does not exist. Requires `data: 'kept'`. */
  get(path: string): Shown<D> | undefined {
    return this.#core.get(path) as Shown<D> | undefined;
  }

  /** Returns a live set of a path's child names. Empty for a leaf or an unknown path. */
  children(path: string): ReadonlySet<string> {
    return this.#core.paths.children(path);
  }

  /** Iterates over all paths, including the root if it exists. Parents come before their children. */
  paths(): Iterable<string> {
    return this.#core.paths.all();
  }

  /**
   * Starts watching and resolves once the tree is loaded. If this fails, the mirror has ended.
   *
   * @throws RecipeError `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  start(options: WaitOptions = {}): Promise<void> {
    return this.#core.start(options);
  }

  /** Stops watching. Takes at most two seconds. Idempotent. */
  stop(): Promise<void> {
    return this.#core.stop();
  }
}
