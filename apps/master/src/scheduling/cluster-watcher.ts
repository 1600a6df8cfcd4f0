import { chunk, eachLimited } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult, Watch } from '@reeve/client';
import type { ClusterState, Folder, JournalFolder } from '@reeve/scheduler';
import type { SpecCache } from '@reeve/task-store';
import {
  BUCKET_FOLDERS,
  buckets,
  JOURNAL_FOLDERS,
  type Layout,
  namespaceAt,
  namespacesFolder,
  type PathKind,
} from '@reeve/tasks';
import type { EventType } from '../controllers/controller.ts';
import { MasterError } from '../master-error.ts';
import { IndexPages } from './index-pages.ts';

/** Folders listed per request. With a million tasks, each holds about 4,000 names, or 160 kB. */
const FOLDERS_PER_READ = 4;
/** Folder stats read per request. */
const STATS_PER_READ = 256;
const READS_IN_FLIGHT = 8;
/** About 1 MiB of task ids. The other namespaces of the session wait behind the listings in flight. */
const NAMES_IN_FLIGHT = 26_000;
/** A step is `steps/<bucket>/<id>/<hash>`. */
const STEP_DEPTH = 3;
/** The folders of the records that a master keeps of a waiting task, besides its spec. */
const RECORD_FOLDERS = ['retries', 'signals'] as const;

export interface ClusterWatcherOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly cluster: ClusterState;
  readonly specs: SpecCache;
  /** Called after each event has been applied to the cluster state. */
  readonly onEvent: (path: string, what: EventType, kind?: PathKind['kind']) => void;
}

type Listing = { readonly folder: Folder | JournalFolder; readonly path: string };

/**
 * Keeps the cluster state current with one recursive watch. Events may be missed while disconnected, so after a reconnect it
 * lists the specs that have changed, all other folders, and then the other records that were rewritten (ADR 92). The first
 * listing leaves out the unchanged tasks of the delay index (ADR 110).
 *
 * It does not use `TreeMirror`, which would store a million task names a second time, and would list every folder with
 * its own request, including irrelevant ones.
 */
export class ClusterWatcher {
  readonly pages: IndexPages;
  readonly #options: ClusterWatcherOptions;
  readonly #stopListening: () => void;
  #watch: Watch | undefined;
  #isStopped = false;
  /** Counts disconnects. A listing that started before the latest one is stale. */
  #losses = 0;
  #synced = -1;
  /** The cluster state reflects every transaction before this one. */
  #zxid = 0;

  constructor(options: ClusterWatcherOptions) {
    this.#options = options;
    this.pages = new IndexPages({ ...options, isSynced: () => this.isSynced && !this.#isStopped });
    this.#stopListening = options.client.onSession(({ to }) => {
      if (to !== 'suspended') return;
      this.#losses += 1;
      options.specs.forget();
    });
  }

  /** Whether the cluster state reflects every event on the current connection. */
  get isSynced(): boolean {
    return this.#synced === this.#losses && this.#options.client.state === 'connected';
  }

  /** Loads the cluster state, initially or after a reconnect. */
  async sync(): Promise<void> {
    const { client, layout, cluster, specs, onEvent } = this.#options;
    // Each namespace has its own watcher.
    const others = `${namespacesFolder(layout.root)}/`;
    // A unique task causes three more events, and no master acts on them.
    const keys = `${layout.uniques}/`;
    this.#watch ??= await client.watch(layout.root, 'persistent_recursive', (event) => {
      if (this.#synced === this.#losses) this.#zxid = Math.max(this.#zxid, event.zxid);
      const location = layout.locate(event.path);
      if (location === undefined && (event.path.startsWith(keys) || event.path.startsWith(others))) return;
      cluster.apply(event, location);
      specs.apply(event);
      if (location === undefined) this.pages.changed(event);
      onEvent(event.path, event.type, location?.kind);
    });
    // stop() may have run before the watch existed.
    if (this.#isStopped) return this.stop();
    while (!this.isSynced) {
      const losses = this.#losses;
      await this.pages.list();
      if (this.#synced < 0) await this.pages.load();
      await Promise.all([this.#muteUnused(), this.#list()]);
      if (this.#synced >= 0) await this.#listChanged();
      this.#synced = losses;
    }
    this.pages.follow();
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    this.#stopListening();
    await this.#watch?.close();
  }

  /**
   * Each step of a durable task would wake every master, which needs to know only that the task has a journal. Deduplication
   * keys are of no use to it either. The bounds of a namespace count both.
   */
  async #muteUnused(): Promise<void> {
    const { client, layout } = this.#options;
    if (namespaceAt(layout.root) !== undefined) return;
    await Promise.all([client.muteEvents?.(layout.steps, STEP_DEPTH), client.muteEvents?.(layout.uniques, 1)]);
  }

  async #list(): Promise<void> {
    const { layout, cluster } = this.#options;
    await this.#listAll([
      { folder: { kind: 'assignments' }, path: layout.assignments },
      { folder: { kind: 'worker' }, path: layout.workers },
    ]);
    // List every known worker, not only those just listed: a folder may have been deleted with its assignments.
    const owned = [...cluster.workers.keys()].map((workerId): Listing => {
      return { folder: { kind: 'assignment', workerId }, path: layout.assignmentsOf(workerId) };
    });
    await this.#listAll(owned);
    await this.#listBuckets(bucketListings(layout));
    await Promise.all(JOURNAL_FOLDERS.map((kind) => this.#listJournals(kind)));
  }

  /** A server that cannot filter a listing names every task, so that all records are read again. */
  async #listChanged(): Promise<void> {
    const { client, layout, cluster } = this.#options;
    const paths = RECORD_FOLDERS.flatMap((folder) => buckets.map((bucket) => `${layout[folder]}/${bucket}`));
    await eachLimited(chunk(paths, FOLDERS_PER_READ), READS_IN_FLIGHT, async (some) => {
      const parts = some.map((path): ReadPart => ({ op: 'getChildren', path }));
      const results = await client.multiRead(parts, { changedSince: this.#zxid });
      for (const [i, result] of results.entries()) cluster.missedWrites(toChildren(some[i] as string, result));
    });
  }

  /** These buckets are created on first use, so most of them are missing. */
  async #listJournals(kind: JournalFolder['kind']): Promise<void> {
    const { client, layout, cluster } = this.#options;
    const [result] = await client.multiRead([{ op: 'getChildren', path: layout[kind] }]);
    const existing = new Set(toChildren(layout[kind], result as ReadResult));
    const listings: Listing[] = [];
    for (const [bucket, name] of buckets.entries()) {
      if (existing.has(name)) listings.push({ folder: { kind, bucket }, path: `${layout[kind]}/${name}` });
      else cluster.list({ kind, bucket }, []);
    }
    await this.#listAll(listings);
  }

  /** Most buckets are empty, and one request can check the stats of many. */
  async #listBuckets(listings: readonly Listing[]): Promise<void> {
    const full: Listing[] = [];
    let namesMax = 1;
    await eachLimited(chunk(listings, STATS_PER_READ), READS_IN_FLIGHT, async (some) => {
      const results = await this.#options.client.multiRead(some.map(({ path }): ReadPart => ({ op: 'getData', path })));
      for (const [i, result] of results.entries()) {
        const listing = some[i] as Listing;
        if ('stat' in result) namesMax = Math.max(namesMax, result.stat.numChildren);
        if ('stat' in result && result.stat.numChildren === 0) this.#options.cluster.list(listing.folder, []);
        else full.push(listing);
      }
    });
    const readsInFlight = (foldersPerRead: number) =>
      Math.min(READS_IN_FLIGHT, Math.ceil(NAMES_IN_FLIGHT / foldersPerRead / namesMax));
    const isFiltered = this.#synced >= 0 || this.#options.cluster.index.size > 0;
    const plain: Listing[] = [];
    await eachLimited(full, readsInFlight(1), async ({ folder, path }) => {
      if (folder.kind !== 'task' || !isFiltered) plain.push({ folder, path });
      else if (this.#synced < 0 || !(await this.#listChangedTasks(folder.bucket, path)))
        await this.#listUnindexed(folder.bucket, path);
    });
    await this.#listAll(plain, readsInFlight(FOLDERS_PER_READ));
  }

  /** Returns false if a task was deleted too, which only a listing of the whole bucket shows. */
  async #listChangedTasks(bucket: number, path: string): Promise<boolean> {
    const { client, cluster } = this.#options;
    const parts: ReadPart[] = [
      { op: 'getData', path },
      { op: 'getChildren', path },
    ];
    const [folder, listing] = await client.multiRead(parts, { changedSince: this.#zxid });
    const known = cluster.listChangedTasks(bucket, toChildren(path, listing as ReadResult));
    return folder !== undefined && 'stat' in folder && folder.stat.numChildren === known;
  }

  /** A server that cannot leave out known children names every task, which drops the rows of the bucket. */
  async #listUnindexed(bucket: number, path: string): Promise<void> {
    const { client, cluster } = this.#options;
    const sent = cluster.index.beginListing(bucket);
    const [result, last] = await client.multiRead([{ op: 'getChildren', path }], sent && { known: sent.fingerprints });
    const found = last !== undefined && 'data' in last ? last.data : null;
    const checked = sent && found ? { rows: sent.rows, found } : undefined;
    cluster.list({ kind: 'task', bucket }, toChildren(path, result as ReadResult), checked);
  }

  async #listAll(listings: readonly Listing[], readsInFlight = READS_IN_FLIGHT): Promise<void> {
    await eachLimited(chunk(listings, FOLDERS_PER_READ), readsInFlight, (some) => this.#listSome(some));
  }

  async #listSome(listings: readonly Listing[]): Promise<void> {
    const parts = listings.map(({ path }): ReadPart => ({ op: 'getChildren', path }));
    const results = await this.#options.client.multiRead(parts);
    for (const [i, result] of results.entries()) {
      const { folder, path } = listings[i] as Listing;
      this.#options.cluster.list(folder, toChildren(path, result));
    }
  }
}

/** A missing folder has no children. */
function toChildren(path: string, result: ReadResult): readonly string[] {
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
