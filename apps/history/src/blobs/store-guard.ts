import { codeOf, GroupCommit, ignoreCodes } from '@reeve/base';
import { TIMED_OUT, withTimeout } from '@reeve/base/async';
import type { Coordination } from '@reeve/client';
import { NamespaceStore, readBlobRecord, updateBlobRecord } from '@reeve/task-store';
import { type BlobStoreIdentity, HistoryLayout, Layout, namespaceRoot } from '@reeve/tasks';
import type { Driver } from '../database/driver.ts';
import { describeFailure } from '../database/open-database.ts';
import { HistoryError } from '../history-error.ts';
import { type BlobBackend, hasBlob, readBlob, writeBlob } from './blob-backend.ts';
import type { BlobCatalog } from './blob-catalog.ts';
import { listLiveBlobs, type NeededBlob, toBlobKey } from './needed-blobs.ts';

const REQUEST = { timeoutMs: 5_000 };
const ANSWER_MS_MAX = 10_000;
/** Bounds the calls that a silent store has left unanswered. */
const ABANDONED_MAX = 4;
const SAMPLE_MAX = 15;
/** Taking a sample may read every task. */
const SAMPLE_KEEP_MS = 300_000;
const ADVICE =
  'Check --data-dir, --database, --blobs, the environment and the working directory. If the right store is gone for good, run "reeve history accept-loss".';

/** Where a process keeps blobs. */
export interface StorePlace {
  /** The name of the bucket and prefix, or null for the database's default store. */
  readonly bucket: string | null;
  /** For messages. It holds no credentials. */
  readonly description: string;
}

export interface StoreGuardOptions {
  readonly client: Coordination;
  /** The cluster root. */
  readonly root: string;
  readonly driver: Driver;
  readonly backend: BlobBackend;
  readonly catalog: BlobCatalog;
  readonly place: StorePlace;
  /**
   * Whether the process may switch the cluster to its bucket. Only at its start: a running process must not switch back
   * after its replacement has moved the blobs.
   */
  readonly mayMove: boolean;
}

interface DatabaseRow {
  readonly id: string;
  readonly bucket: string | null;
}

/**
 * Decides whether a process has the cluster's store. The tree names the database, the database names the bucket, and
 * the bucket holds a marker with the database's id. If the tree's entry or the marker is missing, the store must have
 * the blobs that are in use. See ADR 54.
 *
 * Methods throw HistoryError: `blob_store_unusable` for a wrong store, and `blob_store_failing` if it cannot answer.
 */
export class StoreGuard {
  readonly #options: StoreGuardOptions;
  readonly #layout: Layout;
  #verdict: 'unknown' | 'right' | HistoryError = 'unknown';
  #verifying: Promise<void> | undefined;
  #binding: Promise<void> | undefined;
  #mayMove: boolean;
  #isBound = false;
  readonly #confirmations = new GroupCommit<never, void>(() => this.#confirm());
  /** The key of the marker, once a store has been found right. */
  #marker: string | undefined;
  /** The key of the marker, while the store lacks it. */
  #unwritten: string | undefined;
  #sample: { readonly blobs: readonly NeededBlob[]; readonly until: number } | undefined;
  #abandoned = 0;

  constructor(options: StoreGuardOptions) {
    this.#options = options;
    this.#layout = new Layout(options.root);
    this.#mayMove = options.mayMove;
  }

  /** False until the store has answered for the first time. */
  get hasVerdict(): boolean {
    return this.#verdict !== 'unknown';
  }

  /** Why the store was wrong when it last answered. */
  get refusal(): HistoryError | undefined {
    return typeof this.#verdict === 'string' ? undefined : this.#verdict;
  }

  /** Resolves if the store is the right one now. It needs no write, so that a full store can still be cleaned up. */
  verify(): Promise<void> {
    this.#verifying ??= this.#verify()
      .catch((error: unknown) => {
        if (codeOf(error) === 'blob_store_unusable') this.#verdict = error as HistoryError;
        throw error;
      })
      .finally(() => {
        this.#verifying = undefined;
      });
    return this.#verifying;
  }

  /** Call it before each upload. The first one binds the cluster to the store. */
  async admitUpload(): Promise<void> {
    if (this.refusal !== undefined) throw this.refusal;
    if (this.#verdict === 'right' && this.#isBound) return;
    this.#binding ??= this.verify()
      .then(() => this.mark())
      .then(async () => this.#bind(await this.#readDatabase()))
      .finally(() => {
        this.#binding = undefined;
      });
    await this.#binding;
  }

  /** Call it after each upload, because the endpoint or the mount may have led to another store since the last check. */
  confirmUpload(): Promise<void> {
    return this.#confirmations.add([]);
  }

  /** Checks only the database, because archiving continues while a bucket fails. */
  async verifyDatabase(): Promise<void> {
    const stored = await readBlobRecord(this.#options.client, this.#layout, REQUEST);
    this.#compare(stored?.record.store, await this.#readDatabase());
  }

  /** Writes the marker if `verify` has found a right store without one. */
  async mark(): Promise<void> {
    const { backend } = this.#options;
    const key = this.#unwritten;
    if (key === undefined) return;
    await this.call(() =>
      writeBlob(backend, key, Buffer.from('null')).catch(async (error: unknown) => {
        // Another process may have written it first.
        if (!(await hasBlob(backend, key))) throw error;
      }),
    );
    this.#unwritten = undefined;
  }

  /** Calls the store with a deadline. */
  async call<T>(work: () => Promise<T>): Promise<T> {
    const toFailure = (message: string) => new HistoryError({ code: 'blob_store_failing' }, message);
    const silence = `no answer within ${ANSWER_MS_MAX / 1_000} s`;
    if (this.#abandoned >= ABANDONED_MAX) throw toFailure(silence);
    const working = work();
    const result = await withTimeout(working, ANSWER_MS_MAX).catch((error: unknown) =>
      Promise.reject(toFailure(describeFailure(error))),
    );
    if (result !== TIMED_OUT) return result;
    this.#abandoned += 1;
    const release = () => {
      this.#abandoned -= 1;
    };
    working.then(release, release);
    throw toFailure(silence);
  }

  async #confirm(): Promise<void> {
    const isMarked = async (key = this.#marker) =>
      key !== undefined && (await this.call(() => readBlob(this.#options.backend, key))) !== undefined;
    if (await isMarked()) return;
    await this.verify();
    await this.mark();
    // Check the marker again, because `verify` may have joined a check that began before the store was swapped.
    if (!(await isMarked())) throw new HistoryError({ code: 'blob_store_failing' }, 'the store has lost its marker');
  }

  async #verify(): Promise<void> {
    const { client, driver, backend, place } = this.#options;
    await client.sync(this.#layout.root, REQUEST);
    const { store, accepted } = (await readBlobRecord(client, this.#layout, REQUEST))?.record ?? {};
    const database = await this.#readDatabase();
    if (accepted !== 'store') this.#compare(store, database);
    const marker = toMarkerKey(backend, database.id);
    const isMarked = await this.call(() => hasBlob(backend, marker));
    this.#unwritten = undefined;
    this.#isBound = store !== undefined;
    if (accepted !== 'store') {
      if (database.bucket !== null && database.bucket !== place.bucket) await this.#checkMove(database.bucket);
      if (!isMarked || (store === undefined && this.#verdict !== 'right')) await this.#checkEvidence();
    }
    if (database.bucket !== place.bucket)
      await this.call(() =>
        driver.transaction((sql) => sql.query('UPDATE reeve_database SET blobs = ?', [place.bucket])),
      );
    [this.#verdict, this.#mayMove, this.#marker] = ['right', false, marker];
    if (isMarked) this.#sample = undefined;
    else this.#unwritten = marker;
    if (accepted === 'store') {
      await this.mark();
      const identity = (await this.#listUsers()).length > 0 ? this.#toIdentity(database) : undefined;
      this.#isBound = identity !== undefined;
      await updateBlobRecord(client, this.#layout, () => ({ store: identity, isUnused: undefined, accepted: 'blobs' }));
    } else if (store === undefined ? await this.#holdsBlobs() : store.description !== place.description) {
      await this.#bind(database);
    }
  }

  #compare(store: BlobStoreIdentity | undefined, database: DatabaseRow): void {
    if (store === undefined || store.databaseId === database.id) return;
    const describe = ({ description, databaseId }: BlobStoreIdentity) =>
      `${description} (id ${databaseId.slice(0, 8)})`;
    throw toRefusal(
      `The large values of this cluster are in ${describe(store)}, and not in ${describe(this.#toIdentity(database))}`,
    );
  }

  /**
   * Allows a move to another bucket only if that has the newest blob. The marker is no proof: an unfinished copy may
   * have it.
   */
  async #checkMove(previous: string): Promise<void> {
    const { backend, catalog } = this.#options;
    if (this.#mayMove) {
      const [newest] = await this.call(() => catalog.listNewest(1));
      if (newest === undefined) return this.#requireAlone(previous);
      if (await this.call(() => hasBlob(backend, toBlobKey(newest)))) return;
    }
    const advice = `Give every history process that --blobs, or copy the objects first. If they are gone for good, run "reeve history accept-loss".`;
    throw toRefusal(`The blobs of this database are in ${previous}`, advice);
  }

  /**
   * Refuses a move while another history process runs. With no blob to look for, a mistyped prefix would pass as a
   * move, and take the store away from that process.
   */
  async #requireAlone(previous: string): Promise<void> {
    const { client, root } = this.#options;
    const sessions = await client.getChildren(new HistoryLayout(root).servers, REQUEST).catch(ignoreCodes('no_node'));
    if (sessions?.some((name) => name !== `${client.sessionId}`) !== true) return;
    const advice = 'Give every history process that --blobs. To change it, stop them all first.';
    throw toRefusal(`Another history process is running, and the blobs of this database go to ${previous}`, advice);
  }

  /** Accepts a store that has most of the blobs in use. The audit reports the others. */
  async #checkEvidence(): Promise<void> {
    const { backend, catalog, place } = this.#options;
    const live = await this.#sampleLiveBlobs();
    const known = await this.call(() => catalog.listNewest(SAMPLE_MAX));
    const blobs = live.length > 0 ? live : known;
    const found = await this.call(() => Promise.all(blobs.map((blob) => hasBlob(backend, toBlobKey(blob)))));
    const missing = blobs.filter((_, at) => !found[at]);
    if (missing[0] !== undefined && 2 * missing.length >= blobs.length)
      throw toRefusal(
        `${place.description} lacks large values of this cluster, such as one of task ${missing[0].taskId}`,
      );
    // Refuse the right bucket with a wrong database, or the collector would delete the blobs of all archived runs.
    if (!this.#isBound && live.length > 0 && known.length === 0)
      throw toRefusal(`The database of ${place.description} knows none of the large values of this cluster`);
  }

  async #sampleLiveBlobs(): Promise<readonly NeededBlob[]> {
    if (this.#sample !== undefined && performance.now() < this.#sample.until) return this.#sample.blobs;
    const { client } = this.#options;
    const users = await this.#listUsers();
    const stored = await readBlobRecord(client, this.#layout, REQUEST);
    // The first upload clears `isUnused`, but a stored record may have kept it. Uploads also show in `bytes`.
    if (stored?.record.isUnused === true && users.every(({ bytes }) => bytes === 0)) return [];
    const blobs: NeededBlob[] = [];
    for (const { namespace } of users) {
      for await (const page of blobs.length < SAMPLE_MAX ? listLiveBlobs(this.#options, namespace) : []) {
        if (blobs.push(...page.slice(0, SAMPLE_MAX - blobs.length)) === SAMPLE_MAX) break;
      }
    }
    if (users.length > 0 && blobs.length === 0)
      await updateBlobRecord(client, this.#layout, ({ store }) => (store === undefined ? { isUnused: true } : {}));
    this.#sample = { blobs, until: performance.now() + SAMPLE_KEEP_MS };
    return blobs;
  }

  /** Lists the namespaces that may have used the store. */
  async #listUsers(): Promise<readonly { readonly namespace: string; readonly bytes: number }[]> {
    const { client, root } = this.#options;
    const names = await new NamespaceStore(client, root).names();
    const records = await Promise.all(
      names.map((namespace) => readBlobRecord(client, new Layout(namespaceRoot({ root, namespace })), REQUEST)),
    );
    return names.flatMap((namespace, at) => {
      const stored = records[at];
      return stored?.mayHaveBlobs === true ? { namespace, bytes: stored.record.bytes } : [];
    });
  }

  /** Whether the store has any blobs of this cluster. If not, it can be replaced without harm. */
  async #holdsBlobs(): Promise<boolean> {
    const known = await this.call(() => this.#options.catalog.listNewest(1));
    return known.length > 0 && (await this.#listUsers()).length > 0;
  }

  async #bind(database: DatabaseRow): Promise<void> {
    await updateBlobRecord(this.#options.client, this.#layout, ({ store }) => {
      this.#compare(store, database);
      return { store: this.#toIdentity(database), isUnused: undefined };
    });
    this.#isBound = true;
  }

  #toIdentity({ id }: DatabaseRow): BlobStoreIdentity {
    return { databaseId: id, description: this.#options.place.description };
  }

  /** Read each time, because a host name or a pooler can lead to another database while the process runs. */
  async #readDatabase(): Promise<DatabaseRow> {
    const text = 'SELECT id, blobs AS bucket FROM reeve_database';
    const [row] = await this.call(() => this.#options.driver.query<DatabaseRow>(text));
    if (row === undefined) throw toRefusal('The history database has been emptied');
    return row;
  }
}

/** The key of the object by which a store shows that it belongs to a database. */
export function toMarkerKey({ kind }: BlobBackend, databaseId: string): string {
  return `_probe/${kind}-${databaseId}`;
}

function toRefusal(message: string, advice = ADVICE): HistoryError {
  return new HistoryError({ code: 'blob_store_unusable', advice }, message);
}
