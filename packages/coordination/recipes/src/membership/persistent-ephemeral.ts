import { codeOf, copyArgument, deferred, ignoreCodes, invariant } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import { type Coordination, isFinal, type SessionChange } from '@reeve/client';
import { deleteIfExists, disarm, retryCleanup } from '../recipe/cleanup.ts';
import { createUnder } from '../recipe/ensure-path.ts';
import { recipeError, requireKnownOptions } from '../recipe/recipe-error.ts';
import { EventHub, type RecipeEvents } from '../recipe/recipe-events.ts';
import { retrying } from '../recipe/retrying.ts';
import { anySignal, raceWithAbort, toAbortError, toAbortSignal, type WaitOptions } from '../recipe/waiting.ts';

/** How many session timeouts to wait for another session to release the path. */
const TAKEOVER_SESSION_TIMEOUTS = 2;

/**
 * `creating`: the znode is being created or recreated. `present`: it exists. `lost`: the session ended, or the server
 * rejected a request. `stopped`: `stop` was called. The last two states are terminal.
 */
export type PersistentEphemeralState = 'idle' | 'creating' | 'present' | 'lost' | 'stopped';

/** Events emitted by a `PersistentEphemeral`. */
export type PersistentEphemeralEvent =
  /** The znode was created or recreated. */
  | { readonly kind: 'created'; readonly czxid: number }
  /** Another client deleted the znode. It is being recreated. */
  | { readonly kind: 'removed' }
  | { readonly kind: 'lost'; readonly cause: unknown };

/** Options of `PersistentEphemeral`. */
export interface PersistentEphemeralOptions {
  /** The znode's path. Missing parents are created. */
  readonly path: string;
  readonly data: Uint8Array;
}

/**
 * An ephemeral znode that is recreated whenever it is deleted, until `stop` is called or the session ends.
 *
 * @example
 * const till = new PersistentEphemeral(client, { path: '/shop/tills/4', data: Buffer.from('open') });
 * await till.start();
 */
export class PersistentEphemeral {
  readonly path: string;
  readonly events: RecipeEvents<PersistentEphemeralEvent>;
  readonly #client: Coordination;
  readonly #hub: EventHub<PersistentEphemeralEvent>;
  readonly #ended = new AbortController();
  #data: Uint8Array;
  #state: PersistentEphemeralState = 'idle';
  #tried = false;
  /** The creation zxid of the last confirmed znode. Undefined while a create is in doubt. */
  #czxid: number | undefined;
  #unsubscribe: () => void = () => undefined;
  #creating: Promise<void> = Promise.resolve();

  constructor(client: Coordination, options: PersistentEphemeralOptions) {
    requireKnownOptions(options, 'PersistentEphemeral', { path: true, data: true });
    const { path, data } = options;
    this.#client = client;
    this.path = path;
    this.#data = copyArgument(data);
    this.#hub = new EventHub(path);
    this.events = this.#hub;
  }

  get state(): PersistentEphemeralState {
    return this.#state;
  }

  /**
   * Creates the znode. If another session holds the path, as after a restart, waits up to two session timeouts for that
   * session to end.
   *
   * @throws RecipeError `name_taken`, `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async start(options: WaitOptions = {}): Promise<void> {
    invariant(this.#state === 'idle', 'start() can only be called once');
    this.#unsubscribe = this.#client.onSession((change) => this.#sessionChanged(change));
    const wanted = toAbortSignal(options);
    try {
      await raceWithAbort(wanted, this.path, this.#create(wanted));
    } catch (error) {
      if (wanted.aborted) await this.stop();
      throw error;
    }
  }

  /**
   * Updates the znode's data. If the znode is being recreated, it gets the new data.
   *
   * @throws RecipeError `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  async update(data: Uint8Array, options: WaitOptions = {}): Promise<void> {
    this.#data = copyArgument(data);
    if (this.#state === 'idle') return;
    const wanted = toAbortSignal(options, this.#ended.signal);
    try {
      // Until creation completes, the znode may belong to another session.
      await raceWithAbort(wanted, this.path, this.#creating);
      // Always write the latest data, so that a retry cannot overwrite a later update.
      await this.#retrying(() => this.#client.setData(this.path, this.#data), wanted);
    } catch (error) {
      // The znode is being recreated with the new data.
      if (codeOf(error) !== 'no_node') throw error;
    }
  }

  /**
   * Deletes the znode. Takes at most two seconds. While disconnected it returns at once, and the znode is deleted on
   * reconnect or session expiry. Idempotent.
   */
  async stop(): Promise<void> {
    if (this.#state === 'stopped' || this.#state === 'lost') return;
    this.#end('stopped');
    this.#hub.end();
    await this.#cleanUp();
  }

  async #cleanUp(): Promise<void> {
    if (!this.#tried) return;
    await retryCleanup(this.#client, this.path, () => this.#deleteOwnZnode());
  }

  async #deleteOwnZnode(): Promise<void> {
    await this.#creating.catch(() => undefined);
    await disarm(this.#client, this.path, this.#changed);
    // Sync first: the create may have gone through another server.
    await this.#client.sync(this.path);
    // The znode may now belong to another session, or to a newer instance in this session.
    const stat = await this.#client.exists(this.path);
    const isOwn = stat?.ephemeralOwner === this.#client.sessionId && stat.czxid === (this.#czxid ?? stat.czxid);
    if (isOwn) await deleteIfExists(this.#client, this.path);
  }

  #create(wanted?: AbortSignal): Promise<void> {
    this.#state = 'creating';
    this.#creating = this.#enter(toAbortSignal({ signal: wanted }, this.#ended.signal));
    return this.#creating;
  }

  async #enter(abortSignal: AbortSignal): Promise<void> {
    let takeoverTimeout: AbortSignal | undefined;
    try {
      while ((await this.#retrying(() => this.#claim(), abortSignal)) === 'taken') {
        // Start the timer when the other owner is first seen, so that time spent disconnected does not count.
        takeoverTimeout ??= timeoutSignal(this.#client.sessionTimeoutMs * TAKEOVER_SESSION_TIMEOUTS);
        if (takeoverTimeout.aborted) throw recipeError('name_taken', this.path);
        await this.#untilChanged(anySignal(takeoverTimeout, abortSignal));
      }
      await this.#maintain(abortSignal);
    } catch (error) {
      if (!abortSignal.aborted) this.#lose(error);
      throw error;
    }
  }

  /** Creates the znode. If it exists, checks whether this session owns it, as after a lost response. */
  async #claim(): Promise<'ours' | 'taken'> {
    const data = this.#data;
    this.#tried = true;
    this.#czxid = undefined;
    const created = await createUnder(this.#client, this.path, { data, mode: 'ephemeral' }).catch(
      ignoreCodes('node_exists'),
    );
    if (created !== undefined) return 'ours';
    const stat = await this.#client.exists(this.path);
    if (stat?.ephemeralOwner !== this.#client.sessionId) return 'taken';
    // Take over the znode of this session. A stopped instance may be deleting it concurrently.
    const adopted = await this.#client.setData(this.path, data).catch(ignoreCodes('no_node'));
    return adopted === undefined ? 'taken' : 'ours';
  }

  /** Resolves when the znode changes or is deleted, or when `signal` is aborted. */
  async #untilChanged(signal: AbortSignal): Promise<void> {
    const changed = deferred();
    const onChange = () => changed.resolve();
    signal.addEventListener('abort', onChange, { once: true });
    try {
      const stat = await this.#retrying(() => this.#client.exists(this.path, { watch: onChange }), signal);
      if (stat !== undefined && !signal.aborted) await changed.promise;
    } catch (error) {
      if (!signal.aborted) throw error;
    } finally {
      signal.removeEventListener('abort', onChange);
      // Not awaited, so that an abort does not hang on an unresponsive server.
      this.#client.unwatch(this.path, onChange).catch(() => undefined);
    }
  }

  /** Watches the znode, and recreates it if it is gone. */
  async #maintain(wanted: AbortSignal): Promise<void> {
    const stat = await this.#retrying(() => this.#client.exists(this.path, { watch: this.#changed }), wanted);
    const isOwn = stat?.ephemeralOwner === this.#client.sessionId;
    if (isOwn) this.#czxid = stat.czxid;
    if (this.#ended.signal.aborted) {
      // Stopped while the read was in flight, so remove the watch.
      this.#client.unwatch(this.path, this.#changed).catch(() => undefined);
      throw toAbortError(this.#ended.signal, this.path);
    }
    if (isOwn) return this.#markPresent(stat.czxid);
    if (this.#state === 'present') this.#hub.emit({ kind: 'removed' });
    await this.#create();
  }

  #markPresent(czxid: number): void {
    if (this.#state === 'present') return;
    this.#state = 'present';
    this.#hub.emit({ kind: 'created', czxid });
  }

  readonly #changed = (): void => {
    // Failures are reported through `lost`. A create in progress checks the znode itself.
    if (this.#state === 'present') this.#maintain(this.#ended.signal).catch((error) => this.#lose(error));
  };

  #sessionChanged({ to }: SessionChange): void {
    if (isFinal(to)) this.#lose(recipeError('session_over', this.path));
  }

  #lose(cause: unknown): void {
    if (this.#state === 'stopped' || this.#state === 'lost') return;
    this.#end('lost');
    this.#hub.emit({ kind: 'lost', cause });
    this.#hub.end();
    // The session may still be alive, so delete the abandoned znode.
    this.#cleanUp().catch(() => undefined);
  }

  #end(state: 'lost' | 'stopped'): void {
    this.#state = state;
    this.#ended.abort(recipeError(state === 'lost' ? 'session_over' : 'stopped', this.path));
    this.#unsubscribe();
  }

  #retrying<T>(step: () => Promise<T>, stopped: AbortSignal): Promise<T> {
    return retrying({ client: this.#client, path: this.path, stopped }, step);
  }
}
