import type { IncomingMessage } from 'node:http';
import { hostname } from 'node:os';
import { type Backoff, bracketIpv6, type Logger, messageOf, silent } from '@reeve/base';
import { retry, TIMED_OUT, withTimeout } from '@reeve/base/async';
import { type CertificateExpiry, findExpiry } from '@reeve/base/certificates';
import type { ClientOptions } from '@reeve/client';
import type { HistoryStatus } from '@reeve/task-index';
import { BlobApi } from './api/blob-api.ts';
import { type HttpServer, type ListenOptions, listen, type Reply } from './api/http-server.ts';
import { QueryApi } from './api/query-api.ts';
import { readUnerasedTasks } from './api/unerased-tasks.ts';
import { refuseWhileRestoring } from './backup/restore-mark.ts';
import { SqlBlobCatalog } from './blobs/blob-catalog.ts';
import { BLOB_TIMES } from './blobs/blob-fate.ts';
import { openBackend } from './blobs/open-backend.ts';
import type { BlobPlace } from './blobs/replication.ts';
import type { StorePlace } from './blobs/store-guard.ts';
import type { AuditRetention } from './database/audit-table.ts';
import { HistoryReader, measureDatabase } from './database/history-reader.ts';
import type { HistoryRetention } from './database/history-writer.ts';
import { type Database, type DatabaseOptions, openDatabase } from './database/open-database.ts';
import { type RetentionSettings, readRetention } from './database/retention-guard.ts';
import { HistoryMetrics } from './history-metrics.ts';
import { HistorySession, type SessionOptions } from './history-session.ts';

const RETAIN_MS = 30 * 86_400_000;
/** A shorter retention is probably a number of months, typed with `m`. */
const RETAIN_MS_PLAUSIBLE = 3 * 3_600_000;
const RETAIN_BYTES = 10 * 1024 ** 3;
const AUDIT_RETAIN_MS = 365 * 86_400_000;
const AUDIT_RETAIN_BYTES = 1024 ** 3;
const SESSION_TIMEOUT_MS = 10_000;
const PROBE_MS_MAX = 2_000;
const SESSION_BACKOFF: Backoff = { baseMs: 100, factor: 2, ceilingMs: 5_000, jitter: 0.5 };

export interface HistoryOptions
  extends BlobPlace,
    Pick<ClientOptions, 'auth' | 'tls'>,
    Pick<ListenOptions, 'certificate'> {
  /** The coordinators: `host:port[,host:port…]`. */
  readonly connect: string;
  /** The cluster root. Default: `/reeve`. */
  readonly root?: string | undefined;
  readonly database: DatabaseOptions;
  /** Default: `127.0.0.1`. */
  readonly host?: string | undefined;
  /** Default: a free port. */
  readonly port?: number | undefined;
  /** The host name or address under which clients reach this process. Default: `host`. */
  readonly advertise?: string | undefined;
  /** Default: 30 days. */
  readonly retainMs?: number | undefined;
  /** Default: 10 GiB. */
  readonly retainBytes?: number | undefined;
  /** Default: a year. */
  readonly auditRetainMs?: number | undefined;
  /** Default: 1 GiB. */
  readonly auditRetainBytes?: number | undefined;
  /** The limits that apply at once, even if they delete most of the archive. */
  readonly confirmed?: RetentionSettings['confirmed'];
  /** The number of history processes that should run. Default: two, once two have run together. */
  readonly expectedProcesses?: number | undefined;
  /** The name of the file of `certificate`, for reports of its expiry. */
  readonly certificateFile?: string | undefined;
  /** The cluster that may read tasks which were archived under other roles. */
  readonly confirmedCluster?: string | undefined;
  /** Whether its port has `/metrics`, which needs no token. Default: true. */
  readonly servesMetrics?: boolean | undefined;
  readonly sessionTimeoutMs?: number | undefined;
  readonly logger?: Logger | undefined;
}

/** A history process that runs in this process. */
export interface RunningHistory {
  /** The registered address of its query API. */
  readonly address: string;
  readonly port: number;
  /** The reason why it is unhealthy, if it is. */
  findProblem(): Promise<string | undefined>;
  /** In the Prometheus text format. */
  readMetrics(): Promise<string>;
  /** Idempotent. */
  stop(): Promise<void>;
}

/**
 * Opens the database, serves queries and joins the election of the archiver. Resolves once it is registered in every
 * namespace. From then on it survives outages of the coordinators and of the database.
 *
 * @throws HistoryError; ClientError if no coordinator is reachable
 */
export async function runHistory(options: HistoryOptions): Promise<RunningHistory> {
  const { retainMs = RETAIN_MS, confirmed, logger = silent } = options;
  if (retainMs < RETAIN_MS_PLAUSIBLE && retainMs !== confirmed?.retainMs) {
    logger.warn(
      { event: 'history_retention_short', retainMs },
      '--retain is shorter than three hours; "m" means minutes, and "mo" means months',
    );
  }
  const history = new History(options, await openDatabase(options.database, logger));
  try {
    return await history.start();
  } catch (error) {
    await history.stop();
    throw error;
  }
}

function toStorePlace({ database, s3 }: HistoryOptions): StorePlace {
  const own = database.kind === 'sqlite' ? `${database.directory} on ${hostname()}` : 'PostgreSQL';
  return { bucket: s3?.name ?? null, description: s3 === undefined ? own : `${own} with ${s3.name}` };
}

class History {
  readonly #options: HistoryOptions;
  readonly #database: Database;
  readonly #root: string;
  readonly #logger: Logger;
  readonly #retention: HistoryRetention;
  readonly #auditRetention: AuditRetention;
  readonly #metrics = new HistoryMetrics();
  readonly #api: QueryApi;
  readonly #blobApi = new BlobApi(() => this.#session?.blobs);
  readonly #catalog: SqlBlobCatalog;
  readonly #stopping = new AbortController();
  #server: HttpServer | undefined;
  #session: HistorySession | undefined;
  #running: Promise<void> | undefined;
  #stopped: Promise<void> | undefined;

  constructor(options: HistoryOptions, database: Database) {
    this.#options = options;
    this.#database = database;
    this.#catalog = new SqlBlobCatalog(database.driver);
    this.#root = options.root ?? '/reeve';
    this.#logger = options.logger ?? silent;
    this.#retention = { retainMs: options.retainMs ?? RETAIN_MS, retainBytes: options.retainBytes ?? RETAIN_BYTES };
    const { auditRetainMs = AUDIT_RETAIN_MS, auditRetainBytes = AUDIT_RETAIN_BYTES } = options;
    this.#auditRetention = { retainMs: auditRetainMs, retainBytes: auditRetainBytes };
    this.#api = new QueryApi({
      auditRetainMs,
      driver: database.driver,
      findToken: async (namespace, kind) => (this.#session ? this.#session.readToken(namespace, kind) : null),
      checkGuard: (namespace) => (this.#session as HistorySession).checkArchive(namespace),
      readDeleted: (namespace) => {
        // The session exists, because it has just checked this query's token.
        const { client } = this.#session as HistorySession;
        return readUnerasedTasks({ client, driver: database.driver, root: this.#root }, namespace);
      },
      readStatus: (namespace) => this.#readStatus(namespace),
    });
  }

  async start(): Promise<RunningHistory> {
    const { connect, auth, tls, certificate, host = '127.0.0.1', port = 0, advertise = host } = this.#options;
    const { sessionTimeoutMs = SESSION_TIMEOUT_MS } = this.#options;
    const [{ id: databaseId, driver }, logger] = [this.#database, this.#logger];
    await refuseWhileRestoring(driver);
    const backend = await openBackend(driver, this.#options.database, this.#options.s3);
    const isOnOneDisk = backend.kind === 'files' && this.#options.trustsDisk !== true;
    const intercept = this.#blobApi.accept.bind(this.#blobApi);
    this.#server = await listen({ host, port, certificate, logger, intercept }, (request, path) =>
      this.#answer(request, path),
    );
    const address = `${certificate ? 'https' : 'http'}://${bracketIpv6(advertise)}:${this.#server.port}`;
    const options: SessionOptions = {
      connection: { servers: connect, sessionTimeoutMs, logger, ...(auth && { auth }), ...(tls && { tls }) },
      record: {
        address,
        host: hostname(),
        pid: process.pid,
        startedAt: Date.now(),
        database: driver.kind,
        databaseId,
        blobs: backend.kind,
        expectedProcesses: this.#options.expectedProcesses,
      },
      readCertificate: () => this.#readCertificate(),
      blobs: { backend, isOnOneDisk, catalog: this.#catalog, times: BLOB_TIMES, place: toStorePlace(this.#options) },
      isFirst: true,
      root: this.#root,
      retention: { ...this.#retention, confirmed: this.#options.confirmed },
      auditRetention: this.#auditRetention,
      confirmedCluster: this.#options.confirmedCluster,
      clock: Date,
      driver,
      logger,
      onArchived: (namespace, count) => this.#metrics.countArchived(namespace, count),
    };
    await this.#openSession(options);
    // It rejects only with the reason of `#stopping`.
    this.#running = this.#keepRunning({ ...options, isFirst: false }).catch(() => undefined);
    return {
      address,
      port: this.#server.port,
      findProblem: () => this.#findProblem(),
      readMetrics: () => this.#readMetrics(),
      stop: () => this.stop(),
    };
  }

  stop(): Promise<void> {
    this.#stopped ??= (async () => {
      this.#stopping.abort();
      await this.#session?.stop();
      await Promise.all([this.#running, this.#server?.stop()]);
      await this.#database.driver.close();
    })();
    return this.#stopped;
  }

  #readCertificate(): CertificateExpiry | undefined {
    const { certificate, certificateFile = 'certificate' } = this.#options;
    return certificate && findExpiry(certificateFile, certificate.cert ?? '');
  }

  async #keepRunning(options: SessionOptions): Promise<void> {
    const onError = (error: unknown) =>
      this.#logger.warn(
        { event: 'history_session_failed', reason: messageOf(error) },
        'cannot start a session with the coordinator; retrying',
      );
    for (;;) {
      await this.#session?.ended.promise;
      await this.#session?.stop();
      await retry(() => this.#openSession(options), {
        backoff: SESSION_BACKOFF,
        signal: this.#stopping.signal,
        onError,
      });
    }
  }

  async #openSession(options: SessionOptions): Promise<void> {
    const session = new HistorySession(options);
    // Set first, so that stop() can interrupt the start.
    this.#session = session;
    try {
      await session.start();
    } catch (error) {
      await session.stop();
      throw error;
    }
  }

  async #answer(request: IncomingMessage, path: string): Promise<Reply> {
    if (path === '/metrics' && this.#options.servesMetrics !== false) {
      return { status: 200, contentType: this.#metrics.registry.contentType, body: await this.#readMetrics() };
    }
    if (path !== '/healthz') return this.#api.answer(request, path);
    const isLiveness = new URLSearchParams(request.url?.split('?')[1]).get('check') === 'live';
    const problem = isLiveness ? undefined : await this.#findProblem();
    return { status: problem === undefined ? 200 : 503, contentType: 'text/plain', body: `${problem ?? 'ok'}\n` };
  }

  async #readMetrics(): Promise<string> {
    const bytes = await this.#measureDatabase();
    this.#metrics.showCertificate(this.#readCertificate());
    await this.#metrics.refresh(this.#session, this.#root, bytes);
    return this.#metrics.registry.metrics();
  }

  async #findProblem(): Promise<string | undefined> {
    const bytes = await this.#measureDatabase();
    if (this.#session?.client.state !== 'connected') return 'not connected to a coordinator';
    if (!this.#session.isReady) return 'not registered yet, or the blob store is not verified yet';
    // A bucket that fails later leaves the process ready, because it still answers queries.
    if (this.#session.storeMonitor.problem?.kind === 'wrong') return 'wrong blob store';
    return bytes === undefined ? 'the database is unavailable' : undefined;
  }

  /** Returns undefined if the database does not answer. */
  async #measureDatabase(): Promise<number | undefined> {
    const measured = await withTimeout(
      measureDatabase(this.#database.driver).catch(() => undefined),
      PROBE_MS_MAX,
    );
    return measured === TIMED_OUT ? undefined : measured;
  }

  async #readStatus(namespace: string): Promise<HistoryStatus> {
    const { driver } = this.#database;
    const archiver = this.#session?.archiver;
    const lag = archiver?.getLag(namespace);
    const { held } = await readRetention(driver);
    const { count = 0, bytes = 0 } =
      (await this.#catalog.readTotals()).find((one) => one.namespace === namespace) ?? {};
    const stored = {
      ...(await new HistoryReader(driver, namespace).summarize()),
      bytes: await measureDatabase(driver),
    };
    return {
      role: archiver === undefined ? 'standby' : 'archiver',
      ...stored,
      blobs: { count, bytes },
      ...this.#retention,
      ...(held && { retentionHeldUntil: held.until }),
      ...(lag && { lag }),
    };
  }
}
