import { createReadStream, statSync } from 'node:fs';
import type { ServerResponse } from 'node:http';
import { pipeline } from 'node:stream/promises';
import type { Logger } from '@reeve/base';
import type { ListenSecurity } from './listen-security.ts';
import { lastLines } from './log-file.ts';
import type { ReleaseStore } from './release-store.ts';
import { type AuthorizedRequest, sendText, TokenServer, type TokenServerOptions } from './token-server.ts';

const LINES_MAX = 10_000;
const HEALTH = '/healthz';

export interface AgentServerOptions extends ListenSecurity {
  readonly host: string;
  readonly port: number;
  /** The fleet token that requests must present. */
  readonly token: TokenServerOptions['token'];
  /** The reason why the agent is unhealthy, if it is. Served without authentication. */
  readonly problem: () => string | undefined;
  readonly releases: ReleaseStore;
  /** Returns the path of a worker's log file. */
  readonly logPath: (worker: string) => string | undefined;
  readonly logger: Logger;
}

/** Serves a host's releases and logs to other agents and to the CLI. */
export class AgentServer {
  readonly #options: AgentServerOptions;
  readonly #server: TokenServer;

  constructor(options: AgentServerOptions) {
    this.#options = options;
    this.#server = new TokenServer({ ...options, open: [HEALTH], answer: (incoming) => this.#answer(incoming) });
  }

  /** Valid after `start`. */
  get address(): string {
    return this.#server.address;
  }

  start(): Promise<void> {
    return this.#server.start();
  }

  stop(): Promise<void> {
    return this.#server.stop();
  }

  async #answer(incoming: AuthorizedRequest): Promise<void> {
    const { request, response, segments, query } = incoming;
    const [resource, name = ''] = segments;
    if (request.url === HEALTH) return this.#health(response);
    if (resource === 'releases' && /^[0-9a-f]{64}$/.test(name)) return this.#release(incoming, name);
    if (resource === 'logs' && request.method === 'GET') return this.#log(response, name, query);
    return sendText(response, 404, 'Not found');
  }

  #health(response: ServerResponse): void {
    const problem = this.#options.problem();
    sendText(response, problem === undefined ? 200 : 503, `${problem ?? 'ok'}\n`);
  }

  async #release({ request, response }: AuthorizedRequest, digest: string): Promise<void> {
    const { releases } = this.#options;
    if (request.method === 'PUT') {
      await releases.store(digest, request);
      return sendText(response, 201, 'Stored');
    }
    if (!releases.has(digest)) return sendText(response, 404, 'Release not found');
    if (request.method === 'HEAD') return sendText(response, 200, '');
    const archive = releases.archivePath(digest);
    response.writeHead(200, { 'content-type': 'application/gzip', 'content-length': statSync(archive).size });
    await pipeline(createReadStream(archive), response);
  }

  /** Serves the last lines of a log, or the bytes after offset `from`. The `x-log-bytes` header has the log's size. */
  async #log(response: ServerResponse, worker: string, query: URLSearchParams): Promise<void> {
    const file = this.#options.logPath(worker);
    if (file === undefined) return sendText(response, 404, 'Worker not found');
    const { size } = statSync(file, { throwIfNoEntry: false }) ?? { size: 0 };
    response.setHeader('x-log-bytes', size);
    const from = Number(query.get('from') ?? Number.NaN);
    if (Number.isNaN(from)) {
      const count = Math.min(LINES_MAX, Math.max(1, Number(query.get('lines') ?? 100) || 1));
      const lines = lastLines(file, { count }).map((line) => `${line}\n`);
      return sendText(response, 200, lines.join(''));
    }
    // An offset beyond the end means that the log was rotated.
    const start = from > size ? 0 : from;
    if (start === size) return sendText(response, 200, '');
    response.writeHead(200, { 'content-type': 'text/plain; charset=utf-8' });
    await pipeline(createReadStream(file, { start, end: size - 1 }), response);
  }
}
