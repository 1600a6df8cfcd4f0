import { unreachable } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { requireKnownOptions } from '../recipe/recipe-error.ts';
import { EventHub, type RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
import { MirrorCore } from './mirror-core.ts';
import type { DataChoice, MirrorEvent, MirrorState, MirrorStateEvent, Shown } from './mirror-events.ts';
import { join } from './path-set.ts';

/** Options of `ChildrenMirror`. */
export interface ChildrenMirrorOptions<D extends DataChoice = 'ignored'> {
  /** The parent znode. It need not exist. */
  readonly path: string;
  /** `kept` also caches each child's data. Default: `ignored`, which caches only names. */
  readonly data?: D | undefined;
}

/** Events emitted by a `ChildrenMirror`, in server order. */
export type ChildrenEvent<D extends DataChoice = DataChoice> =
  | { readonly kind: 'added'; readonly name: string; readonly znode: Shown<D> }
  /** A child's data was set. */
  | {
      readonly kind: 'changed';
      readonly name: string;
      readonly znode: Shown<D>;
      readonly before: Shown<D>;
    }
  | { readonly kind: 'removed'; readonly name: string; readonly before: Shown<D> }
  | MirrorStateEvent;

/**
 * A live cache of a znode's children and, optionally, their data. Comparable to Curator's `PathChildrenCache`.
 *
 * It uses a recursive watch and discards events from deeper levels, so a busy subtree adds overhead.
 *
 * @example
 * const shelves = new ChildrenMirror(client, { path: '/shop/shelves' });
 * await shelves.start();
 * console.log([...shelves.names]);
 */
export class ChildrenMirror<D extends DataChoice = 'ignored'> {
  readonly path: string;
  readonly events: RecipeEvents<ChildrenEvent<D>>;
  readonly #core: MirrorCore;

  constructor(client: Coordination, options: ChildrenMirrorOptions<D>) {
    requireKnownOptions(options, 'ChildrenMirror', { path: true, data: true });
    const { path, data } = options;
    this.path = path;
    this.#core = new MirrorCore(client, { root: path, depth: 1, data: data ?? 'ignored' });
    this.events = EventHub.map(this.#core.hub, (event) => toChildEvent(event, path) as ChildrenEvent<D> | undefined);
  }

  get state(): MirrorState {
    return this.#core.state;
  }

  /** A live set of the children's names. */
  get names(): ReadonlySet<string> {
    return this.#core.paths.children(this.path);
  }

  /** Returns a child's data and stat, or `undefined` if it does not exist. Requires `data: 'kept'`. */
  get(name: string): Shown<D> | undefined {
    return this.#core.get(join(this.path, name)) as Shown<D> | undefined;
  }

  /** Starts watching and resolves once the children are loaded. Throws the same errors as `TreeMirror.start`. */
  start(options: WaitOptions = {}): Promise<void> {
    return this.#core.start(options);
  }

  /** Stops watching. Takes at most two seconds. Idempotent. */
  stop(): Promise<void> {
    return this.#core.stop();
  }
}

function toChildEvent(event: MirrorEvent, parent: string): ChildrenEvent | undefined {
  if (!('path' in event)) return event;
  // Events about the parent itself are dropped.
  if (event.path === parent) return undefined;
  const name = event.path.slice(event.path.lastIndexOf('/') + 1);
  switch (event.kind) {
    case 'created':
      return { kind: 'added', name, znode: event.znode };
    case 'changed':
      return { kind: 'changed', name, znode: event.znode, before: event.before };
    case 'deleted':
      return { kind: 'removed', name, before: event.before };
    default:
      return unreachable(event);
  }
}
