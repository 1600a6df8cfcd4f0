import type { Coordination, Znode } from '@reeve/client';
import { requireKnownOptions } from '../recipe/recipe-error.ts';
import type { RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
import { MirrorCore } from './mirror-core.ts';
import type { MirrorEvent, MirrorState } from './mirror-events.ts';

/** Options of `NodeMirror`. */
export interface NodeMirrorOptions {
  /** The znode to watch. It need not exist. */
  readonly path: string;
}

/**
 * A live cache of one znode, comparable to Curator's `NodeCache`. Rapid changes may be coalesced, but the latest is
 * always emitted.
 *
 * @example
 * const limits = new NodeMirror(client, { path: '/shop/limits' });
 * await limits.start();
 * console.log(String(limits.znode?.data));
 */
export class NodeMirror {
  readonly path: string;
  readonly events: RecipeEvents<MirrorEvent<'kept'>>;
  readonly #core: MirrorCore;

  constructor(client: Coordination, options: NodeMirrorOptions) {
    requireKnownOptions(options, 'NodeMirror', { path: true });
    const { path } = options;
    this.path = path;
    this.#core = new MirrorCore(client, { root: path, depth: 0, data: 'kept' });
    this.events = this.#core.hub as RecipeEvents<MirrorEvent<'kept'>>;
  }

  get state(): MirrorState {
    return this.#core.state;
  }

  /** The data and stat as of the last data change, or `undefined` if the znode does not exist. */
  get znode(): Znode | undefined {
    return this.#core.get(this.path);
  }

  /** Starts watching and resolves once the znode is loaded. Throws the same errors as `TreeMirror.start`. */
  start(options: WaitOptions = {}): Promise<void> {
    return this.#core.start(options);
  }

  /** Stops watching. Takes at most two seconds. Idempotent. */
  stop(): Promise<void> {
    return this.#core.stop();
  }
}
