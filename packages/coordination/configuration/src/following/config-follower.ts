import { hostname } from 'node:os';
import { type Backoff, backoffMs, codeOf, deferred, invariant } from '@reeve/base';
import { setTimeout, sleep } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import {
  EventHub,
  type RecipeEvents,
  raceWithAbort,
  recipeError,
  toAbortSignal,
  type WaitOptions,
  waitForCleanup,
} from '@reeve/recipes';
import { configError, requireKnownOptions } from '../config-error.ts';
import { ConfigState, type KeyChange } from '../model/config-state.ts';
import { documentAt } from '../model/document.ts';
import type { JsonValue } from '../model/json.ts';
import { checkKey } from '../model/key.ts';
import type { FollowerIdentity } from '../model/stage.ts';
import { ConfigLayout } from '../store/config-layout.ts';
import { type ConfigSetting, LiveSetting, type SettingOptions } from './config-setting.ts';
import { type ConfigUpdate, ConfigWatcher } from './config-watcher.ts';
import { FollowerReport } from './follower-report.ts';
import { LastKnownGood } from './last-known-good.ts';

/** Default for `patienceMs`. */
const CACHE_FALLBACK_MS = 2_000;

/** Maximum number of keys and prefixes per follower. */
const FOLLOWS_MAX = 500;

/** Backoff before opening a new session after the previous one ends. */
const sessionBackoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 5_000, jitter: 0.5 };

/**
 * `reading`: loading the initial values. `ready`: up to date. `stale`: disconnected, and serving the last known values.
 * `lost`: the session ended or the server rejected a request. `stopped`: `stop` was called. The last two states are
 * terminal, but the values remain readable.
 */
export type FollowerState = 'idle' | 'reading' | 'ready' | 'stale' | 'lost' | 'stopped';

/** Events emitted by a `ConfigFollower`. */
export type ConfigEvent =
  /** Keys changed. Covers one whole publish, or all changes missed while disconnected. */
  | {
      readonly kind: 'changed';
      readonly changes: readonly KeyChange[];
      /** Missing if the event merges several changes or results from a rollout. */
      readonly author?: string;
      readonly comment?: string;
    }
  | { readonly kind: 'moved'; readonly to: FollowerState }
  /** The cache file could not be read or written, or the status report failed. The follower keeps running. */
  | { readonly kind: 'failed'; readonly what: 'file' | 'report'; readonly cause: unknown }
  | { readonly kind: 'lost'; readonly cause: unknown };

/** Options of `ConfigFollower`. */
export interface FollowerOptions {
  /** The root znode of the configuration, such as `/reeve/config`. It need not exist yet. */
  readonly path: string;
  /** The keys and prefixes to follow. Default: all keys. */
  readonly follow?: readonly string[];
  /** Identifies the follower in percentage rollouts and reports. Keep it stable. Default: the host name. */
  readonly id?: string;
  /** Labels that rollout stages can select on. */
  readonly labels?: Readonly<Record<string, string>>;
  /** Whether to report the applied versions for `ConfigRollouts`. Default: `on`. */
  readonly report?: 'on' | 'off';
  /** A cache file for the last known values, which lets the follower start while no server is reachable. */
  readonly file?: string;
  /** How long `start` waits for a server before using the cache file, in milliseconds. Default: 2 s. */
  readonly patienceMs?: number;
}

/** A client, or a client factory. With a factory, the follower opens a new session when one expires. */
export type SessionSource = Coordination | (() => Coordination);

/**
 * Keeps a local copy of config keys up to date and emits an event for each change.
 *
 * @example
 * const follower = new ConfigFollower(client, { path: '/reeve/config', follow: ['billing'] });
 * const limits = follower.follow('billing/limits', z.object({ max: z.int() }), { max: 10 });
 * await follower.start();
 * for await (const event of limits.events) console.log(event.kind, limits.value.max);
 */
export class ConfigFollower {
  readonly events: RecipeEvents<ConfigEvent>;
  readonly #source: SessionSource;
  readonly #options: FollowerOptions;
  readonly #self: FollowerIdentity;
  readonly #follows: readonly string[];
  readonly #configState: ConfigState;
  readonly #layout: ConfigLayout;
  readonly #hub: EventHub<ConfigEvent>;
  readonly #file: LastKnownGood | undefined;
  readonly #stopped = new AbortController();
  readonly #settings = new Set<LiveSetting<unknown>>();
  readonly #loaded = deferred();
  /** Whether initial values have been loaded, from the server or the cache file. */
  #hasValues = false;
  #state: FollowerState = 'idle';
  #client: Coordination | undefined;
  #watcher: ConfigWatcher | undefined;
  #report: FollowerReport | undefined;
  #saved: Promise<void> = Promise.resolve();
  #failures = 0;

  constructor(source: SessionSource, options: FollowerOptions) {
    requireKnownOptions(options, 'ConfigFollower', {
      path: true,
      follow: true,
      id: true,
      labels: true,
      report: true,
      file: true,
      patienceMs: true,
    });
    this.#source = source;
    this.#options = options;
    this.#follows = [...new Set(options.follow ?? [])].map(checkKey);
    if (this.#follows.length > FOLLOWS_MAX) {
      throw configError({ code: 'too_many', what: 'keys and prefixes to follow', countMax: FOLLOWS_MAX });
    }
    this.#self = { id: options.id ?? hostname(), labels: options.labels ?? {} };
    this.#configState = new ConfigState(this.#self, this.#follows);
    this.#layout = new ConfigLayout(options.path);
    this.#hub = new EventHub(options.path);
    this.events = this.#hub;
    this.#file = options.file === undefined ? undefined : new LastKnownGood(options.file, options.path);
  }

  get state(): FollowerState {
    return this.#state;
  }

  /** The current values, by key. */
  get values(): ReadonlyMap<string, JsonValue> {
    return new Map([...this.#configState.values].map(([key, { value }]) => [key, value]));
  }

  /** Returns the value of a key, an object of all keys under a prefix, or `undefined` if nothing matches. */
  get(key: string): JsonValue | undefined {
    const values = this.#configState.values;
    return values.get(key)?.value ?? (values.has(key) ? null : documentAt(this.values, key));
  }

  /** Returns the version of a key, or 0 if it does not exist. */
  version(key: string): number {
    return this.#configState.values.get(key)?.version ?? 0;
  }

  /**
   * Returns a typed, live view of a key or prefix. `fallback` applies while nothing is published. A value that fails
   * the schema is ignored and reported as a `refused` event.
   */
  follow<T>(key: string, schema: SettingOptions<T>['schema'], fallback: T): ConfigSetting<T> {
    invariant(this.#configState.follows(checkKey(key)), `${key} must be covered by the follow option`);
    const setting = new LiveSetting({ key, schema, fallback }, this.#options.path);
    this.#settings.add(setting as unknown as LiveSetting<unknown>);
    setting.take(this.get(key));
    return setting;
  }

  /**
   * Starts following. Resolves once values are loaded from the server, or from the cache file if no server responds
   * within `patienceMs`.
   *
   * @throws RecipeError `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async start(options: WaitOptions = {}): Promise<void> {
    invariant(this.#state === 'idle', 'start() can only be called once');
    const { path, patienceMs = CACHE_FALLBACK_MS } = this.#options;
    this.#setState('reading');
    const signal = toAbortSignal(options);
    await this.#restore();
    if (!this.#stopped.signal.aborted) this.#open();
    const fallbackTimer = setTimeout(() => this.#fallBackToCache(), patienceMs);
    try {
      await raceWithAbort(signal, path, this.#loaded.promise);
    } catch (error) {
      if (this.state !== 'lost') await this.stop();
      throw error;
    } finally {
      clearTimeout(fallbackTimer);
    }
  }

  /**
   * Resolves once the values include every change that precedes the client's latest event or reply, or the session has
   * ended. Returns `undefined` if they already do.
   */
  catchUp(): Promise<void> | undefined {
    return this.#watcher?.catchUp();
  }

  /** Stops following, and removes the watches and the status report. Takes at most two seconds. Idempotent. */
  async stop(): Promise<void> {
    if (this.#state === 'stopped') return;
    const wasLost = this.#state === 'lost';
    this.#loaded.reject(recipeError('stopped', this.#options.path));
    this.#end('stopped');
    if (wasLost) return;
    const client = this.#client;
    const cleanup = Promise.all([this.#watcher?.stop(), this.#report?.stop()]).then(() => this.#saved);
    if (client === undefined) return;
    await waitForCleanup(client, cleanup);
    if (typeof this.#source === 'function') await client.close();
  }

  /** Loads the cache file, if there is one. */
  async #restore(): Promise<void> {
    try {
      const values = await this.#file?.read();
      if (values === undefined) return;
      this.#configState.restore(new Map([...values].filter(([key]) => this.#configState.follows(key))));
      this.#hasValues = true;
      this.#refreshSettings();
    } catch (cause) {
      this.#hub.emit({ kind: 'failed', what: 'file', cause });
    }
  }

  /** Falls back to the cached values when no server has responded in time. */
  #fallBackToCache(): void {
    if (!this.#hasValues) return;
    this.#markStale();
    this.#loaded.resolve();
  }

  #open(): void {
    let client: Coordination;
    try {
      client = typeof this.#source === 'function' ? this.#source() : this.#source;
    } catch (cause) {
      return this.#lose(cause);
    }
    this.#client = client;
    this.#watcher = new ConfigWatcher({
      client,
      layout: this.#layout,
      configState: this.#configState,
      follows: this.#follows,
      onUpdate: (news) => this.#onUpdate(news),
      onUpToDate: () => this.#upToDate(client),
      onSuspended: () => this.#markStale(),
      onLost: (cause) => this.#sessionLost(client, cause),
    });
    this.#watcher.start();
  }

  #onUpdate({ changes, head }: ConfigUpdate): void {
    if (changes.length > 0) {
      this.#refreshSettings();
      // The initial load is not a change.
      if (this.#hasValues) this.#emitChanged(changes, head);
    }
    this.#save();
    this.#report?.renew();
  }

  #emitChanged(changes: readonly KeyChange[], head: ConfigUpdate['head']): void {
    const isPublish = changes.every(({ key }) => head?.entries.some((entry) => entry.key === key));
    if (head === undefined || !isPublish) return this.#hub.emit({ kind: 'changed', changes });
    const { author, comment } = head;
    this.#hub.emit({ kind: 'changed', changes, author, ...(comment !== undefined && { comment }) });
  }

  #refreshSettings(): void {
    for (const setting of this.#settings) setting.take(this.get(setting.key));
  }

  #save(): void {
    if (this.#file === undefined) return;
    this.#saved = this.#file.write(this.#configState.values).catch((cause) => {
      this.#hub.emit({ kind: 'failed', what: 'file', cause });
    });
  }

  #upToDate(client: Coordination): void {
    this.#failures = 0;
    if (!this.#hasValues) this.#save();
    this.#hasValues = true;
    if (this.#report === undefined && this.#options.report !== 'off') this.#startReport(client);
    this.#setState('ready');
    this.#loaded.resolve();
  }

  #startReport(client: Coordination): void {
    const self = { ...this.#self, follows: this.#follows };
    const applied = () => ({
      applied: Object.fromEntries(this.#configState.revisions),
      rollouts: this.#configState.reached,
    });
    const onFailure = (cause: unknown) => this.#hub.emit({ kind: 'failed', what: 'report', cause });
    this.#report = new FollowerReport(client, { group: this.#layout.followers, self, applied, onFailure });
    this.#report.start();
  }

  #sessionLost(client: Coordination, cause: unknown): void {
    this.#report?.stop().catch(() => undefined);
    this.#report = undefined;
    const isOver = codeOf(cause) === 'session_over';
    if (typeof this.#source === 'function') client.close().catch(() => undefined);
    if (typeof this.#source !== 'function' || !isOver) return this.#lose(cause);
    this.#markStale();
    this.#failures += 1;
    const { signal } = this.#stopped;
    sleep(backoffMs(sessionBackoff, this.#failures, Math.random), { signal }).then(
      () => this.#open(),
      () => undefined,
    );
  }

  #lose(cause: unknown): void {
    if (this.#state === 'stopped' || this.#state === 'lost') return;
    this.#loaded.reject(cause);
    this.#hub.emit({ kind: 'lost', cause });
    this.#end('lost');
  }

  #end(state: 'lost' | 'stopped'): void {
    this.#setState(state);
    this.#stopped.abort(recipeError(state === 'lost' ? 'lost' : 'stopped', this.#options.path));
    for (const setting of this.#settings) setting.end();
    this.#hub.end();
  }

  /** A follower that has no values yet cannot be stale. */
  #markStale(): void {
    if (this.#state === 'ready' || (this.#state === 'reading' && this.#hasValues)) this.#setState('stale');
  }

  #setState(to: FollowerState): void {
    if (to === this.#state || this.#state === 'stopped') return;
    this.#state = to;
    this.#hub.emit({ kind: 'moved', to });
  }
}
