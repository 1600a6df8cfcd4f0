import type { IncomingMessage } from 'node:http';
import { tryParseJson } from '@reeve/base';
import { isSameSecret } from '@reeve/base/http';
import type { ArchivedRun, HistoryCalls, HistoryFailure, HistoryStatus } from '@reeve/task-index';
import { listAudit, readAuditEnds } from '../database/audit-table.ts';
import type { Driver } from '../database/driver.ts';
import { HistoryReader } from '../database/history-reader.ts';
import { describeFailure } from '../database/open-database.ts';
import { findExpiry } from '../database/rows.ts';
import type { Reply } from './http-server.ts';
import { REQUESTS } from './requests.ts';
import type { DeletedTasks } from './unerased-tasks.ts';

const BODY_BYTES_MAX = 256 * 1024;
/** Bounds the memory of replies, and the queue in front of the database. */
const QUERIES_MAX = 64;
const BUSY: HistoryFailure = { code: 'database_unavailable', message: 'Too many queries are running.', busy: true };
const PATH = /^\/v1\/namespaces\/([^/]+)\/([a-z]+)$/;

const STATUS_CODES: Readonly<Record<HistoryFailure['code'], number>> = {
  invalid_request: 400,
  unauthorized: 401,
  not_found: 404,
  database_unavailable: 503,
};

type Handlers = {
  readonly [Call in keyof HistoryCalls]: (
    request: HistoryCalls[Call]['request'],
  ) => Promise<HistoryCalls[Call]['response']>;
};

export interface QueryApiOptions {
  readonly driver: Driver;
  readonly auditRetainMs: number;
  /** Resolves to null while the process is starting. */
  readonly findToken: (namespace: string, kind: 'token' | 'auditToken') => Promise<string | undefined | null>;
  /** Rejects if the cluster may not read the archive. */
  readonly checkGuard: (namespace: string) => Promise<void>;
  /** Returns the deleted tasks that no reply may show. */
  readonly readDeleted: (namespace: string) => Promise<DeletedTasks>;
  readonly readStatus: (namespace: string) => Promise<HistoryStatus>;
}

/** Authenticates, validates and answers the calls of `HistoryCalls`. */
export class QueryApi {
  readonly #options: QueryApiOptions;
  #inFlight = 0;

  constructor(options: QueryApiOptions) {
    this.#options = options;
  }

  async answer(request: IncomingMessage, path: string): Promise<Reply> {
    const [, namespace, call = ''] = PATH.exec(path) ?? [];
    if (namespace === undefined || request.method !== 'POST' || !Object.hasOwn(REQUESTS, call)) {
      return fail('not_found', 'Not found. Use GET /healthz or POST /v1/namespaces/<namespace>/<call>.');
    }
    const token = await this.#options.findToken(namespace, 'token').catch(() => null);
    if (token === null) return fail('database_unavailable', 'History cannot read its token from the coordinators.');
    if (token === undefined || !isSameSecret(request.headers.authorization ?? '', `Bearer ${token}`)) {
      return fail('unauthorized', 'Missing or invalid history token for this namespace.');
    }
    const body = await readBody(request);
    if (body === undefined) return fail('invalid_request', `The body is larger than ${BODY_BYTES_MAX} bytes.`);
    if (this.#inFlight >= QUERIES_MAX) return toJsonReply(STATUS_CODES[BUSY.code], BUSY);
    this.#inFlight += 1;
    try {
      return await this.#call(namespace, call as keyof HistoryCalls, tryParseJson(body));
    } catch (error) {
      return fail('database_unavailable', `The history database is unavailable: ${describeFailure(error)}`);
    } finally {
      this.#inFlight -= 1;
    }
  }

  async #call<Call extends keyof HistoryCalls>(namespace: string, call: Call, body: unknown): Promise<Reply> {
    const parsed = REQUESTS[call].safeParse(body);
    if (!parsed.success) {
      const [issue] = parsed.error.issues;
      return fail('invalid_request', `Invalid ${issue?.path.join('.') || 'body'}: ${issue?.message}`.slice(0, 300));
    }
    if ('token' in parsed.data) {
      const token = await this.#options.findToken(namespace, 'auditToken');
      if (!token || !isSameSecret(parsed.data.token, token))
        return fail('unauthorized', 'Invalid audit token for this namespace.');
    }
    const reader = new HistoryReader(this.#options.driver, namespace);
    await this.#options.checkGuard(namespace);
    const readDeleted = () => this.#options.readDeleted(namespace);
    const dropDeleted = async <Page extends { readonly runs: readonly ArchivedRun[] }>(read: () => Promise<Page>) => {
      const deleted = await readDeleted();
      const page = await read();
      return { ...page, runs: page.runs.filter((run) => !deleted.has(run.taskId) && !hasExpired(run)) };
    };
    const handlers: Handlers = {
      get: (request) => dropDeleted(() => reader.get(request)),
      runs: (request) => dropDeleted(() => reader.runs(request)),
      journal: (request) => dropDeleted(() => reader.journal(request)),
      list: (request) => dropDeleted(() => reader.list(request)),
      log: async (request) => ((await readDeleted()).has(request.taskId) ? {} : reader.log(request)),
      statistics: (request) => reader.statistics(request),
      export: (request) => dropDeleted(() => reader.export(request)),
      audit: (request) => this.#listAudit(namespace, request),
      status: () => this.#options.readStatus(namespace),
    };
    return toJsonReply(200, await handlers[call](parsed.data));
  }

  async #listAudit(namespace: string, { queries }: HistoryCalls['audit']['request']) {
    const { driver, auditRetainMs } = this.#options;
    const listings = [];
    for (const query of queries) listings.push(await listAudit(driver, namespace, query));
    return { listings, endsAt: await readAuditEnds(driver, namespace), retainedSince: Date.now() - auditRetainMs };
  }
}

/**
 * Whether a run's own `retain` has passed. Queries hide such runs, because an outage or a restore can delay their
 * deletion.
 */
function hasExpired(run: ArchivedRun): boolean {
  return (findExpiry(run) ?? Infinity) < Date.now();
}

function fail(code: HistoryFailure['code'], message: string): Reply {
  return toJsonReply(STATUS_CODES[code], { code, message });
}

function toJsonReply(status: number, body: object): Reply {
  return { status, contentType: 'application/json', body: JSON.stringify(body) };
}

/** Returns undefined for a body that is too large. */
async function readBody(request: IncomingMessage): Promise<Buffer | undefined> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of request as AsyncIterable<Buffer>) {
    bytes += chunk.length;
    if (bytes <= BODY_BYTES_MAX) chunks.push(chunk);
  }
  return bytes > BODY_BYTES_MAX ? undefined : Buffer.concat(chunks);
}
