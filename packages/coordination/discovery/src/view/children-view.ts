import { codeOf, deferred, invariant } from '@reeve/base';
import type { Coordination, Znode } from '@reeve/client';
import {
  type ChildrenEvent,
  ChildrenMirror,
  EventHub,
  type MirrorState,
  type MirrorStateEvent,
  type RecipeEvents,
  raceWithAbort,
  recipeError,
  toAbortSignal,
  type WaitOptions,
} from '@reeve/recipes';
import { type ClientSource, followSessions } from '../session/sessions.ts';

/**
 * `stale`: disconnected or between sessions, and serving the last known data. With a plain client as the source, the
 * view becomes `lost` when the session ends.
 */
export type ViewState = MirrorState;

/** A change in a view's connection state. */
export type ViewStateEvent = MirrorStateEvent;

/** Maximum number of buffered events per iterator. Large because the initial listing is emitted at once. */
export const VIEW_EVENTS_WAITING_MAX = 65_536;

/** Follows the children of a znode across sessions. A subclass turns their changes into its events `E`. */
export abstract class ChildrenView<E> {
  readonly path: string;
  readonly events: RecipeEvents<E | ViewStateEvent>;
  readonly #hub: EventHub<E | ViewStateEvent>;
  readonly #source: ClientSource;
  /** The children that the subclass knows. */
  readonly #names = new Set<string>();
  #state: ViewState = 'idle';
  #mirror: ChildrenMirror<'kept'> | undefined;
  #detach: () => void = () => undefined;
  readonly #loaded = deferred();

  constructor(source: ClientSource, path: string) {
    this.path = path;
    this.#source = source;
    this.#hub = new EventHub(path, { waitingMax: VIEW_EVENTS_WAITING_MAX });
    this.events = this.#hub;
  }

  get state(): ViewState {
    return this.#state;
  }

  /**
   * Starts watching and resolves once the children are loaded. The znode need not exist.
   *
   * @throws RecipeError `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async start(options: WaitOptions = {}): Promise<void> {
    invariant(this.#state === 'idle', 'start() can only be called once');
    this.#state = 'listing';
    const { path } = this;
    this.#detach = followSessions(this.#source, {
      path,
      begin: (client) => this.#begin(client),
      over: (cause) => this.#lose(cause),
    });
    try {
      await raceWithAbort(toAbortSignal(options), path, this.#loaded.promise);
    } catch (error) {
      await this.stop();
      throw error;
    }
  }

  /** Stops watching without emitting an event. Takes at most two seconds. Idempotent. */
  async stop(): Promise<void> {
    if (this.#state !== 'lost') this.#state = 'stopped';
    this.#hub.end();
    this.#loaded.reject(recipeError('stopped', this.path));
    this.#detach();
    const mirror = this.#mirror;
    this.#mirror = undefined;
    await mirror?.stop();
  }

  /** Called for a new or changed child. A new session reports all existing children again. */
  protected abstract update(name: string, znode: Znode): void;

  protected abstract remove(name: string): void;

  protected emit(event: E): void {
    this.#hub.emit(event);
  }

  #begin(client: Coordination): void {
    const mirror = new ChildrenMirror(client, { path: this.path, data: 'kept' });
    this.#mirror = mirror;
    mirror.events.subscribe((event) => {
      if (mirror === this.#mirror) this.#onMirrorEvent(event, mirror);
    });
    // A failure is reported through the `lost` event.
    mirror.start().catch(() => undefined);
  }

  #onMirrorEvent(event: ChildrenEvent<'kept'>, mirror: ChildrenMirror<'kept'>): void {
    switch (event.kind) {
      case 'added':
      case 'changed':
        this.#names.add(event.name);
        return this.update(event.name, event.znode);
      case 'removed':
        return this.#remove(event.name);
      case 'ready':
        this.#state = 'ready';
        // These children were deleted between two sessions.
        for (const name of this.#names.difference(mirror.names)) this.#remove(name);
        this.#hub.emit(event);
        return this.#loaded.resolve();
      case 'stale':
        return this.#goStale();
      case 'lost':
        // After session expiry, the source reports whether another session follows.
        return codeOf(event.cause) === 'session_over' ? this.#goStale() : this.#lose(event.cause);
    }
  }

  #remove(name: string): void {
    if (this.#names.delete(name)) this.remove(name);
  }

  #goStale(): void {
    if (this.#state !== 'ready') return;
    this.#state = 'stale';
    this.#hub.emit({ kind: 'stale' });
  }

  #lose(cause: unknown): void {
    if (this.#state === 'lost' || this.#state === 'stopped') return;
    this.#state = 'lost';
    this.#loaded.reject(cause);
    this.#detach();
    this.#hub.emit({ kind: 'lost', cause });
    this.#hub.end();
  }
}
