import { ignoreCodes, readInSizedBatches } from '@reeve/base';
import {
  type Coordination,
  isFinal,
  type SessionChange,
  type WatchedEvent,
  type WatchOptions,
  type Znode,
} from '@reeve/client';
import { recipeError, retryCleanup, retrying } from '@reeve/recipes';
import type { ConfigState, KeyChange } from '../model/config-state.ts';
import { scopeOf } from '../model/key.ts';
import { decodeHead, type Head, type Heads } from '../model/records.ts';
import type { ConfigLayout } from '../store/config-layout.ts';
import { ConfigStore } from '../store/config-store.ts';
import { readSnapshot } from '../store/read-snapshot.ts';

/** The changes found by one refresh. */
export interface ConfigUpdate {
  readonly changes: readonly KeyChange[];
  /** The scope head that carried the changes. Missing after a full reload, which may merge several publishes. */
  readonly head?: Head;
}

export interface ConfigWatcherOptions {
  readonly client: Coordination;
  readonly layout: ConfigLayout;
  readonly configState: ConfigState;
  /** Keys and prefixes. Empty means all keys. */
  readonly follows: readonly string[];
  /** Called after each change. */
  readonly onUpdate: (update: ConfigUpdate) => void;
  readonly onUpToDate: () => void;
  /** Called when the connection is lost. */
  readonly onSuspended: () => void;
  /** Called once, on a permanent failure. */
  readonly onLost: (cause: unknown) => void;
}

/**
 * Keeps a follower's state up to date for one session, with one watch per scope. A change costs one read, because the
 * scope's znode contains the whole change.
 */
export class ConfigWatcher {
  readonly #options: ConfigWatcherOptions;
  readonly #store: ConfigStore;
  readonly #stopped = new AbortController();
  /** The paths with an active watch. */
  readonly #armed = new Set<string>();
  /** The scopes whose head must be read again. */
  readonly #dirtyScopes = new Set<string>();
  #scopeListDirty = false;
  #refreshing = false;
  #refreshDone: Promise<void> = Promise.resolve();
  /** State from an earlier session cannot be trusted, so each session starts with a full snapshot. */
  #needsSnapshot = true;
  /** The callers of `catchUp`, oldest first. */
  readonly #waiters: (() => void)[] = [];
  #unsubscribe: () => void = () => undefined;

  constructor(options: ConfigWatcherOptions) {
    this.#options = options;
    this.#store = new ConfigStore(options.client, options.layout);
  }

  start(): void {
    const { client } = this.#options;
    this.#unsubscribe = client.onSession((change) => this.#sessionChanged(change));
    if (isFinal(client.state)) return this.#lose(recipeError('session_over', this.#options.layout.root));
    this.#refreshAll();
  }

  /** See `ConfigFollower.catchUp`. */
  catchUp(): Promise<void> | undefined {
    if (!this.#refreshing || this.#stopped.signal.aborted) return undefined;
    return new Promise((resolve) => this.#waiters.push(resolve));
  }

  #release(count: number): void {
    for (const resolve of this.#waiters.splice(0, count)) resolve();
  }

  /** Stops and removes the watches. Takes at most two seconds. Idempotent. */
  async stop(): Promise<void> {
    if (this.#stopped.signal.aborted) return;
    this.#end();
    const { client, layout } = this.#options;
    await retryCleanup(client, layout.root, () => this.#removeWatches());
  }

  #end(): void {
    this.#stopped.abort();
    this.#unsubscribe();
    this.#release(this.#waiters.length);
  }

  #lose(cause: unknown): void {
    if (this.#stopped.signal.aborted) return;
    this.#end();
    this.#options.onLost(cause);
    // The session may still be alive, so remove the watches.
    retryCleanup(this.#options.client, this.#options.layout.root, () => this.#removeWatches()).catch(() => undefined);
  }

  #sessionChanged({ to }: SessionChange): void {
    if (isFinal(to)) this.#lose(recipeError('session_over', this.#options.layout.root));
    else if (to === 'suspended') this.#options.onSuspended();
    else if (to === 'connected') this.#refreshAll();
  }

  #refreshAll(): void {
    const { follows, configState } = this.#options;
    const scopes = follows.length === 0 ? [...configState.revisions.keys()] : follows.map(scopeOf);
    for (const scope of scopes) this.#dirtyScopes.add(scope);
    this.#scopeListDirty = follows.length === 0;
    this.#refresh();
  }

  /** Starts a refresh, unless one is already running. */
  #refresh(): void {
    if (this.#refreshing || this.#stopped.signal.aborted) return;
    this.#refreshing = true;
    this.#refreshDone = this.#refreshUntilClean().catch((error) => this.#lose(error));
  }

  async #refreshUntilClean(): Promise<void> {
    do {
      const earlierWaiters = this.#waiters.length;
      const heads = await this.#retrying(() => this.#readDirtyHeads());
      if (this.#stopped.signal.aborted) break;
      if (this.#applyHeads(heads) === 'gap') {
        const snapshot = await this.#retrying(() => readSnapshot(this.#store, this.#options.follows));
        if (this.#stopped.signal.aborted) break;
        this.#needsSnapshot = false;
        this.#notify({ changes: this.#options.configState.replace(snapshot) });
      }
      this.#release(earlierWaiters);
    } while (this.#dirtyScopes.size > 0 || this.#scopeListDirty);
    this.#refreshing = false;
    this.#release(this.#waiters.length);
    if (!this.#stopped.signal.aborted && this.#options.client.state === 'connected') this.#options.onUpToDate();
  }

  #applyHeads(heads: Heads): 'applied' | 'gap' {
    if (this.#needsSnapshot) return 'gap';
    for (const [scope, head] of heads) {
      const changes = this.#options.configState.take(scope, head);
      if (changes === 'gap') return 'gap';
      this.#notify({ changes, ...(head !== undefined && { head }) });
    }
    return 'applied';
  }

  #notify(update: ConfigUpdate): void {
    if (update.changes.length > 0 || update.head !== undefined) this.#options.onUpdate(update);
  }

  async #readDirtyHeads(): Promise<Heads> {
    if (this.#scopeListDirty) await this.#listScopes();
    const { client, layout } = this.#options;
    const scopes = [...this.#dirtyScopes];
    this.#dirtyScopes.clear();
    try {
      const heads = new Map<string, Head | undefined>();
      // A head contains a whole change, so it can have the size of a transaction.
      const reads = readInSizedBatches(scopes, {
        read: (scope) => this.#readHead(scope),
        measure: async (scope) => (await client.exists(layout.scope(scope)))?.dataLength ?? 0,
      });
      for await (const { scope, head } of reads) heads.set(scope, head);
      return heads;
    } catch (error) {
      for (const scope of scopes) this.#dirtyScopes.add(scope);
      throw error;
    }
  }

  async #listScopes(): Promise<void> {
    const { layout, configState } = this.#options;
    this.#scopeListDirty = false;
    const found = await this.#armedRead(layout.scopes, (options) =>
      this.#options.client.getChildren(layout.scopes, options),
    ).catch((error) => {
      this.#scopeListDirty = true;
      throw error;
    });
    for (const scope of found ?? []) if (!configState.revisions.has(scope)) this.#dirtyScopes.add(scope);
  }

  async #readHead(scope: string): Promise<{ readonly scope: string; readonly head: Head | undefined }> {
    const path = this.#options.layout.scope(scope);
    const found = await this.#armedRead<Znode>(path, (options) => this.#options.client.getData(path, options));
    return { scope, head: found && decodeHead({ ...found, path }) };
  }

  /** Reads a znode and watches it, even if it does not exist. */
  async #armedRead<T>(path: string, read: (options: WatchOptions) => Promise<T>): Promise<T | undefined> {
    for (;;) {
      const found = await this.#arming(path, read).catch(ignoreCodes('no_node'));
      if (found !== undefined) return found;
      if (this.#armed.has(path)) return undefined;
      const stat = await this.#arming(path, (options) => this.#options.client.exists(path, options));
      if (stat === undefined) return undefined;
    }
  }

  /** Marks the path as watched before sending the read, because the event may fire before this code resumes. */
  async #arming<T>(path: string, read: (options: WatchOptions) => Promise<T>): Promise<T> {
    if (this.#armed.has(path)) return read({});
    this.#armed.add(path);
    try {
      return await read({ watch: this.#changed });
    } catch (error) {
      this.#armed.delete(path);
      throw error;
    }
  }

  /** Waits for reads in flight, so that their watches are removed too. */
  async #removeWatches(): Promise<void> {
    await this.#refreshDone;
    for (const path of [...this.#armed]) {
      await this.#options.client.unwatch(path, this.#changed);
      this.#armed.delete(path);
    }
  }

  readonly #changed = ({ path }: WatchedEvent): void => {
    this.#armed.delete(path);
    const { scopes } = this.#options.layout;
    if (path === scopes) this.#scopeListDirty = true;
    else this.#dirtyScopes.add(path.slice(scopes.length + 1));
    this.#refresh();
  };

  #retrying<T>(step: () => Promise<T>): Promise<T> {
    const { client, layout } = this.#options;
    return retrying({ client, path: layout.root, stopped: this.#stopped.signal }, step);
  }
}
