import { eachLimited } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult, Watch } from '@reeve/client';
import type { ClusterState, Folder } from '@reeve/scheduler';
import type { SpecCache } from '@reeve/task-store';
import { BUCKET_FOLDERS, buckets, type Layout, namespacesFolder } from '@reeve/tasks';
import type { WhatHappened } from '../controllers/controller.ts';
import { MasterError } from '../master-error.ts';

/** Folders listed by one request: at a million tasks each holds about 4,000 names, 160 kB. */
const FOLDERS_PER_READ = 4;
/** Folders whose stats are read by one request. */
const STATS_PER_READ = 256;
const READS_IN_FLIGHT = 8;

/** What a feed is made of. */
export interface FeedParts {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly cluster: ClusterState;
  readonly specs: SpecCache;
  /** Called after each event that the cluster state has taken. */
  readonly onEvent: (path: string, what: WhatHappened) => void;
}

type Listing = { readonly folder: Folder; readonly path: string };

/**
 * Keeps the cluster state up to date by one recursive watch. Whenever the connection was lost, events may have been
 * missed: then all folders are listed again.
 *
 * It is no `TreeMirror`: the cluster state sorts paths into folders as they come, so a mirror would hold the names of a
 * million tasks a second time, and would list each folder by a request of its own, also those that say nothing here.
 */
export class ClusterWatcher {
  readonly #parts: FeedParts;
  readonly #stopListening: () => void;
  #watch: Watch | undefined;
  #phase: 'running' | 'stopped' = 'running';
  /** Counts lost connections: a listing that began before the last one proves nothing. */
  #losses = 0;
  #synced = -1;

  constructor(parts: FeedParts) {
    this.#parts = parts;
    this.#stopListening = parts.client.onSession(({ to }) => {
      if (to !== 'suspended') return;
      this.#losses += 1;
      parts.specs.forget();
    });
  }

  /** Whether the cluster state shows all that this connection has been told. */
  get isSynced(): boolean {
    return this.#synced === this.#losses && this.#parts.client.state === 'connected';
  }

  /** Brings the cluster state up to date, for the first time or after a lost connection. */
  async sync(): Promise<void> {
    const { client, layout, cluster, specs, onEvent } = this.#parts;
    // Each namespace has a feed of its own.
    const others = `${namespacesFolder(layout.root)}/`;
    this.#watch ??= await client.watch(layout.root, 'persistent_recursive', (event) => {
      if (event.path.startsWith(others)) return;
      cluster.apply(event);
      specs.told(event);
      onEvent(event.path, event.type);
    });
    // It may have been stopped before there was a watch.
    if (this.#phase === 'stopped') return this.stop();
    while (!this.isSynced) {
      const losses = this.#losses;
      await this.#list();
      this.#synced = losses;
    }
  }

  async stop(): Promise<void> {
    this.#phase = 'stopped';
    this.#stopListening();
    await this.#watch?.close();
  }

  async #list(): Promise<void> {
    const { layout, cluster } = this.#parts;
    await this.#listAll([
      { folder: { kind: 'assignments' }, path: layout.assignments },
      { folder: { kind: 'worker' }, path: layout.workers },
    ]);
    // Of every worker that is known, not only of those that were listed: assignments may have gone with their folder.
    const owned = [...cluster.workers.keys()].map((workerId): Listing => {
      return { folder: { kind: 'assignment', workerId }, path: layout.assignmentsOf(workerId) };
    });
    await this.#listAll(owned);
    await this.#listBuckets(bucketListings(layout));
  }

  /** Most buckets of most namespaces are empty: their stats tell that of many by one request. */
  async #listBuckets(listings: readonly Listing[]): Promise<void> {
    const full: Listing[] = [];
    await eachLimited(portionsOf(listings, STATS_PER_READ), READS_IN_FLIGHT, async (some) => {
      const results = await this.#parts.client.multiRead(some.map(({ path }): ReadPart => ({ op: 'getData', path })));
      for (const [i, result] of results.entries()) {
        const listing = some[i] as Listing;
        if ('stat' in result && result.stat.numChildren === 0) this.#parts.cluster.list(listing.folder, []);
        else full.push(listing);
      }
    });
    await this.#listAll(full);
  }

  async #listAll(listings: readonly Listing[]): Promise<void> {
    await eachLimited(portionsOf(listings, FOLDERS_PER_READ), READS_IN_FLIGHT, (some) => this.#listSome(some));
  }

  async #listSome(listings: readonly Listing[]): Promise<void> {
    const parts = listings.map(({ path }): ReadPart => ({ op: 'getChildren', path }));
    const results = await this.#parts.client.multiRead(parts);
    for (const [i, result] of results.entries()) {
      const { folder, path } = listings[i] as Listing;
      this.#parts.cluster.list(folder, childrenOf(path, result));
    }
  }
}

function* portionsOf<T>(all: readonly T[], size: number): Generator<readonly T[]> {
  for (let start = 0; start < all.length; start += size) yield all.slice(start, start + size);
}

/** A folder that is gone has no children. */
function childrenOf(path: string, result: ReadResult): readonly string[] {
  if ('children' in result) return result.children;
  const reason = result.ok ? 'no list' : result.code;
  if (reason === 'no_node') return [];
  throw new MasterError({ code: 'folder_unreadable', path, reason });
}

const KINDS = {
  tasks: 'task',
  statuses: 'status',
  retries: 'retry',
  cancels: 'cancel',
  checkpoints: 'checkpoint',
} as const;

function bucketListings(layout: Layout): readonly Listing[] {
  return BUCKET_FOLDERS.flatMap((name) =>
    buckets.map(
      (bucket, i): Listing => ({ folder: { kind: KINDS[name], bucket: i }, path: `${layout[name]}/${bucket}` }),
    ),
  );
}
