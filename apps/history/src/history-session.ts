import { AccessRules, withRoleCheck } from '@reeve/access';
import { type Clock, ignoreCodes, type Logger, messageOf, SingleFlight } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import { type Client, type ClientOptions, createClient, isFinal } from '@reeve/client';
import { LeaderElection } from '@reeve/recipes';
import { createRoot, initialise, readAll } from '@reeve/task-store';
import {
  decodeHistoryRecord,
  encodeHistoryRecord,
  HistoryLayout,
  type HistoryServerRecord,
  Layout,
  namespaceRoot,
  namespacesFolder,
} from '@reeve/tasks';
import { ArchiveGuard } from './archive-guard.ts';
import { Archiver } from './archiver/archiver.ts';
import { BlobAuditor } from './blobs/blob-auditor.ts';
import { BlobCollector } from './blobs/blob-collector.ts';
import { BlobService, type BlobStore } from './blobs/blob-service.ts';
import { StoreGuard, type StorePlace } from './blobs/store-guard.ts';
import { StoreMonitor } from './blobs/store-monitor.ts';
import type { AuditRetention } from './database/audit-table.ts';
import type { Driver } from './database/driver.ts';
import { HistoryWriter } from './database/history-writer.ts';
import { RetentionGuard, type RetentionSettings } from './database/retention-guard.ts';
import { HistoryError } from './history-error.ts';
import { Registrar, type RegistrarOptions, type Registration } from './registrar.ts';

/** Finds changes that no watch reports, such as new roles or a failing blob store. */
const RECONCILE_INTERVAL_MS = 5_000;
const TOKEN_MS_MAX = 2_000;

export interface SessionOptions extends Pick<RegistrarOptions, 'readCertificate'> {
  readonly connection: Omit<ClientOptions, 'aclOf'>;
  readonly root: string;
  readonly record: HistoryServerRecord;
  readonly driver: Driver;
  readonly blobs: BlobStore & { readonly place: StorePlace };
  /** The first session of a process fails on a wrong store. A later one reports it, and waits for the right one. */
  readonly isFirst: boolean;
  readonly retention: RetentionSettings;
  readonly auditRetention: AuditRetention;
  readonly confirmedCluster: string | undefined;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onArchived: (namespace: string, count: number) => void;
}

/** One coordinator session of a history process: its registrations, its candidacy and, once elected, the archiver. */
export class HistorySession {
  readonly client: Client;
  readonly blobs: BlobService;
  readonly storeMonitor: StoreMonitor;
  /** Resolves when the session or its candidacy is lost, or `stop` is called. */
  readonly ended = Promise.withResolvers<void>();
  readonly #options: SessionOptions;
  readonly #access = new AccessRules();
  readonly #registrar: Registrar;
  readonly #guard: ArchiveGuard;
  readonly #storeGuard: StoreGuard;
  readonly #reconciling = new SingleFlight(() => this.#reconcile());
  #archiver: Archiver | undefined;
  #collector: BlobCollector | undefined;
  #auditor: BlobAuditor | undefined;
  #isCheckingStore = false;
  #timer: NodeJS.Timeout | undefined;
  #reconciled: Promise<void> | undefined;
  #isStarted = false;
  #isStopped = false;

  constructor(options: SessionOptions) {
    this.#options = options;
    this.client = createClient({ ...options.connection, aclOf: this.#access.aclOf });
    const store = { ...options, ...options.blobs, client: this.client };
    const guard = new StoreGuard({ ...store, mayMove: options.isFirst });
    this.#storeGuard = guard;
    this.storeMonitor = new StoreMonitor({ ...store, guard, onChanged: () => this.#onStoreChanged() });
    this.blobs = new BlobService({
      ...store,
      guard,
      monitor: this.storeMonitor,
      onMissing: (namespace, taskId) => this.#auditor?.noteMissing(namespace, taskId),
    });
    this.#guard = new ArchiveGuard({ ...options, client: this.client, access: this.#access });
    this.#registrar = new Registrar({
      ...options,
      client: withRoleCheck(this.client, options.root),
      access: this.#access,
      onChanged: () => this.#reconcileSoon(),
    });
    this.client.onSession(({ to }) => isFinal(to) && this.ended.resolve());
  }

  get registrations(): ReadonlyMap<string, Registration> {
    return this.#registrar.registrations;
  }

  /** Whether clients can find this process, and it has verified its store at least once. */
  get isReady(): boolean {
    return this.#isStarted && (this.#storeGuard.hasVerdict || !this.#options.isFirst);
  }

  /** Present while this process is elected. */
  get archiver(): Archiver | undefined {
    return this.#archiver;
  }

  /** Rejects if this process may not answer queries about the namespace's archive. */
  async checkArchive(namespace: string): Promise<void> {
    // A refused store does not block queries if only the bucket is wrong, so check the database alone.
    if (this.#storeGuard.refusal !== undefined) await this.#storeGuard.verifyDatabase();
    await this.#guard.check(namespace);
  }

  /** Reads the token for each query, because a revocation replaces it. Returns null until the namespaces are known. */
  async readToken(namespace: string, kind: 'token' | 'auditToken'): Promise<string | undefined | null> {
    if (this.#reconciled === undefined) return null;
    // A client can find a new registration before this process has read it back.
    if (!this.registrations.has(namespace)) await this.#reconciled;
    if (!this.registrations.has(namespace)) return undefined;
    const token = new HistoryLayout(namespaceRoot({ root: this.#options.root, namespace }))[kind];
    const znode = await this.client.getData(token, { timeoutMs: TOKEN_MS_MAX }).catch(ignoreCodes('no_node'));
    return znode?.data?.toString();
  }

  async start(): Promise<void> {
    const { client } = this;
    const { root, record } = this.#options;
    const paths = new HistoryLayout(root);
    await client.connected();
    const layout = new Layout(root);
    await createRoot(client, layout);
    await this.#access.follow(client, root);
    await initialise(client, layout);
    for (const folder of [paths.servers, paths.archivers]) await this.#checkOthers(folder);
    await this.#checkFirst();
    await client.watch(namespacesFolder(root), 'persistent', () => this.#reconcileSoon());
    await this.#reconciling.run();
    this.#timer = setInterval(() => this.#tick(), RECONCILE_INTERVAL_MS).unref();
    const election = new LeaderElection(client, { path: paths.archivers, data: encodeHistoryRecord(record) });
    election.events.subscribe((event) =>
      event.kind === 'elected' ? this.#lead(event.candidate.path) : this.ended.resolve(),
    );
    await election.start();
    this.#isStarted = true;
  }

  /** Closing the session ends the candidacy and the registrations. Idempotent. */
  async stop(): Promise<void> {
    this.#isStopped = true;
    clearInterval(this.#timer);
    this.#collector?.stop();
    this.#auditor?.stop();
    const stopped = this.#archiver?.stop();
    this.#archiver = undefined;
    await this.client.close();
    await stopped;
    this.ended.resolve();
  }

  /** Runs before the registration, so that a wrong process neither serves clients nor keeps the right one from starting. */
  async #checkFirst(): Promise<void> {
    await this.storeMonitor.check();
    const { refusal } = this.#storeGuard;
    if (refusal !== undefined && this.#options.isFirst) throw refusal;
  }

  #tick(): void {
    this.#reconcileSoon();
    if (this.#isCheckingStore) return;
    this.#isCheckingStore = true;
    void this.storeMonitor
      .check()
      .catch((error: unknown) =>
        this.#options.logger.debug({ reason: messageOf(error) }, 'cannot check the blob store'),
      )
      .finally(() => {
        this.#isCheckingStore = false;
      });
  }

  #onStoreChanged(): void {
    this.#registrar.blobProblem = this.storeMonitor.problem;
    this.#auditor?.wake();
    // Before the first reconciliation the session is still starting, and will reconcile by itself.
    if (this.#reconciled !== undefined) this.#reconcileSoon();
  }

  /** Processes with different databases would each hold and serve only a part of history. */
  async #checkOthers(folder: string): Promise<void> {
    const { record } = this.#options;
    const names = (await this.client.getChildren(folder).catch(ignoreCodes('no_node'))) ?? [];
    const paths = names.map((name) => `${folder}/${name}`);
    for (const [at, result] of (await readAll(this.client, paths)).entries()) {
      const other = decodeHistoryRecord('server', 'data' in result ? result.data : null);
      if (other === undefined) continue;
      if (other.databaseId !== record.databaseId) {
        const advice = 'Stop that process first. To run several, give them the same PostgreSQL database.';
        const message = `A history process with another database is running on ${other.host} (process ${other.pid})`;
        throw new HistoryError({ code: 'database_conflict', advice }, message);
      }
      // This process holds the lock of the SQLite file, so the other one has crashed. Do not wait for its session.
      if (record.database === 'sqlite') await this.client.delete(paths[at] as string).catch(ignoreCodes('no_node'));
    }
  }

  #lead(candidatePath: string): void {
    if (this.#isStopped) return;
    const { driver, logger } = this.#options;
    const context = { ...this.#options, client: this.client, candidatePath, writer: new HistoryWriter(driver) };
    const retention = new RetentionGuard(driver, this.#options.retention, logger);
    const beforeClaim = async () => {
      await this.#storeGuard.verifyDatabase();
      this.#collector?.wake();
      this.#auditor?.wake();
    };
    this.#archiver = new Archiver({ ...context, retention, guard: this.#guard, beforeClaim }, () => this.registrations);
    const store = {
      ...context,
      ...context.blobs,
      guard: this.#storeGuard,
      listNamespaces: () => this.registrations.keys(),
    };
    this.#collector = new BlobCollector(store);
    this.#auditor = new BlobAuditor(store);
    logger.info({ event: 'history_elected' }, 'this history process is the archiver');
  }

  #reconcileSoon(): void {
    if (this.#isStopped) return;
    this.#reconciling.run().catch((error: unknown) => {
      this.#options.logger.debug({ reason: messageOf(error) }, 'cannot update the registrations; retrying');
    });
  }

  async #reconcile(): Promise<void> {
    const reconciled = this.#registrar.reconcile();
    this.#reconciled = reconciled.catch(() => undefined);
    await reconciled;
    this.#archiver?.wake();
  }
}
