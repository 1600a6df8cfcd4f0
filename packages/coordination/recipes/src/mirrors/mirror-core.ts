import { deferred, invariant, unreachable } from '@reeve/base';
import type { Coordination, Znode } from '@reeve/client';
import { recipeError } from '../recipe/recipe-error.ts';
import { EventHub } from '../recipe/recipe-events.ts';
import { raceWithAbort, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';
import { DataFollower } from './data-follower.ts';
import type { DataChoice, MirrorEvent, MirrorState } from './mirror-events.ts';
import { type PathEvent, PathFollower, type Subtree } from './path-follower.ts';
import type { PathSet } from './path-set.ts';

/** Maximum number of buffered events per iterator. Large because the initial listing is emitted at once. */
const MIRROR_EVENTS_WAITING_MAX = 65_536;

export interface MirrorCoreOptions extends Subtree {
  readonly data: DataChoice;
  /** Maximum number of buffered events per iterator. Default: 65,536. */
  readonly waitingMax?: number | undefined;
}

/** The state machine shared by all mirrors. */
export class MirrorCore {
  readonly hub: EventHub<MirrorEvent>;
  readonly #follower: PathFollower;
  readonly #data: DataFollower | undefined;
  readonly #root: string;
  readonly #complete = deferred();
  #state: MirrorState = 'idle';

  constructor(client: Coordination, { root, depth, data, waitingMax }: MirrorCoreOptions) {
    this.#root = root;
    this.hub = new EventHub(root, { waitingMax: waitingMax ?? MIRROR_EVENTS_WAITING_MAX });
    this.#follower = new PathFollower(client, { root, depth }, (event) => this.#onEvent(event));
    if (data === 'ignored') return;
    this.#data = new DataFollower({
      client,
      root,
      ended: this.#follower.ended,
      emit: (event) => this.hub.emit(event),
      onListed: (listing) => this.#listed(listing),
      onFailure: (error) => this.#follower.fail(error),
    });
  }

  get state(): MirrorState {
    return this.#state;
  }

  /** The paths that have been emitted as existing. */
  get paths(): PathSet {
    return (this.#data ?? this.#follower).paths;
  }

  get(path: string): Znode | undefined {
    return this.#data?.get(path);
  }

  async start(options: WaitOptions): Promise<void> {
    invariant(this.#state === 'idle', 'start() can only be called once');
    const wanted = toAbortSignal(options);
    // The follower reports failures as `lost` events.
    this.#follower.start().catch(() => undefined);
    try {
      await raceWithAbort(wanted, this.#root, this.#complete.promise);
    } catch (error) {
      if (wanted.aborted) await this.stop();
      throw error;
    }
  }

  async stop(): Promise<void> {
    if (this.#state === 'stopped' || this.#state === 'lost') return;
    this.#state = 'stopped';
    this.hub.end();
    this.#complete.reject(recipeError('stopped', this.#root));
    await this.#follower.stop();
  }

  #onEvent(event: PathEvent): void {
    switch (event.kind) {
      case 'created':
      case 'changed':
      case 'deleted':
        if (this.#data !== undefined) return this.#data.push(event);
        return this.hub.emit({ ...event, znode: undefined, before: undefined });
      case 'listing':
        this.#state = 'listing';
        return this.#data?.readAgain();
      case 'listed':
        return this.#data === undefined ? this.#listed(event.listing) : this.#data.push(event);
      case 'stale':
        this.#state = 'stale';
        return this.hub.emit(event);
      case 'lost':
        this.#state = 'lost';
        this.#complete.reject(event.cause);
        this.hub.emit(event);
        return this.hub.end();
      default:
        return unreachable(event);
    }
  }

  #listed(listing: number): void {
    if (listing !== this.#follower.listing) return;
    this.#state = 'ready';
    this.#complete.resolve();
    this.hub.emit({ kind: 'ready' });
  }
}
