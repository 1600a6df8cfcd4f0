import type { AuthorizedRequest, ListenSecurity, TokenServer } from '@reeve/agent/token-server';
import { type Logger, messageOf } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { Coordination, RequestOptions } from '@reeve/client';
import type { Context } from '@reeve/command/context';
import {
  type RawListenCertificate,
  readListenCertificate,
  withListenCertificate,
} from '@reeve/command/input/listen-certificate';
import { port } from '@reeve/command/input/numbers';
import { clientTls } from '@reeve/command/input/tls-files';
import type { TaskId } from '@reeve/tasks';
import type { ServedTaskLogs, TaskLogs } from '@reeve/worker';
import type { Command } from 'commander';

/** The logs of deleted tasks are never served, and are discarded this often. */
const SWEEP_INTERVAL_MS = 10 * 60_000;
const LOOKUP_MS_MAX = 5_000;

/** Parsed options of the task log server. */
export interface RawTaskLogs extends RawListenCertificate {
  readonly logsPort?: number;
  readonly logsHost?: string;
  /** False with `--no-logs`. */
  readonly logs: boolean;
}

/** Adds the options of the task log server. */
export function withTaskLogs(command: Command): Command {
  return withListenCertificate(command, 'task logs')
    .option('--logs-port <port>', 'Port that serves "reeve tasks logs" (default: a free one)', port)
    .option('--logs-host <address>', 'Address for --logs-port (default: the address used to reach the coordinators)')
    .option('--no-logs', 'Do not keep or serve full task logs; only the tail is stored with each task');
}

/** Runs work with the current session. */
type WithClient = <T>(work: (client: Coordination) => Promise<T>, options: RequestOptions) => Promise<T>;

/** Serves a worker's task logs to clients that present the fleet token. The worker keeps running if this fails. */
export class TaskLogServer implements ServedTaskLogs {
  readonly logs: TaskLogs;
  readonly served: Promise<void>;
  readonly #context: Context;
  readonly #logger: Logger;
  readonly #sweeps = setInterval(() => this.#sweep(), SWEEP_INTERVAL_MS).unref();
  #server: TokenServer | undefined;
  #address: string | undefined;
  #withClient: WithClient | undefined;

  constructor(
    context: Context,
    raw: RawTaskLogs,
    {
      logs,
      logger,
      withClient,
    }: { readonly logs: TaskLogs; readonly logger: Logger; readonly withClient?: WithClient },
  ) {
    this.#withClient = withClient;
    this.logs = logs;
    this.#context = context;
    this.#logger = logger;
    this.served = this.#serve(raw, {
      ...clientTls(context.settings.tls),
      listenCertificate: readListenCertificate(raw),
    });
  }

  get address(): string | undefined {
    return this.#address;
  }

  useSession(client: Coordination): void {
    this.#withClient = (work) => work(client);
  }

  async stop(): Promise<void> {
    clearInterval(this.#sweeps);
    await this.served;
    await this.#server?.stop();
  }

  async #serve({ logsHost, logsPort = 0 }: RawTaskLogs, security: ListenSecurity): Promise<void> {
    const logger = this.#logger;
    try {
      const [{ TokenServer }, { localAddress }] = await Promise.all([
        import('@reeve/agent/token-server'),
        import('@reeve/agent/local-address'),
      ]);
      const host = logsHost ?? (await localAddress(this.#context.settings.connect));
      const parts = { host, port: logsPort, logger, token: (options: RequestOptions) => this.#readToken(options) };
      const server = new TokenServer({ ...parts, ...security, answer: (asked) => this.#answer(asked) });
      await server.start();
      this.#server = server;
      this.#address = server.address;
    } catch (error) {
      logger.warn(
        { event: 'task_logs_unserved', reason: messageOf(error) },
        'Cannot serve task logs; only the tail of each log is stored with its task',
      );
    }
  }

  async #readToken(options: RequestOptions): Promise<string | undefined> {
    const { FleetStore } = await import('@reeve/task-store/fleets');
    return this.#withClient?.((client) => new FleetStore(client, this.#context.settings.root).token(options), options);
  }

  async #answer(request: AuthorizedRequest): Promise<void> {
    await this.#dropDeleted((request.segments[1] ?? '') as TaskId);
    await answer(this.logs, request);
  }

  #sweep(): void {
    this.#dropDeleted().catch((error: unknown) =>
      this.#logger.debug({ reason: messageOf(error) }, 'Cannot look up deleted tasks'),
    );
  }

  async #dropDeleted(only?: TaskId): Promise<void> {
    const { Layout } = await import('@reeve/tasks');
    const layout = new Layout(this.#context.settings.root);
    const options = { timeoutMs: LOOKUP_MS_MAX };
    const findCzxid = async (taskId: TaskId) =>
      (await this.#withClient?.((client) => client.exists(layout.task(taskId), options), options))?.czxid;
    await this.logs.dropDeleted(findCzxid, only);
  }
}

/** `GET /tasks/ID/ATTEMPT?worker=ID&from=BYTE`: returns a chunk of the log, starting at or after that offset. */
async function answer(logs: TaskLogs, { request, response, segments, query }: AuthorizedRequest): Promise<void> {
  const [resource, taskId = '', attempt = ''] = segments;
  const asked = { taskId: taskId as TaskId, attempt: Number(attempt), workerId: query.get('worker') ?? '' };
  const from = Number.parseInt(query.get('from') ?? '', 10) || 0;
  const piece = request.method === 'GET' && resource === 'tasks' ? await logs.read(asked, from) : undefined;
  const type = { 'content-type': 'text/plain; charset=utf-8' };
  if (piece === undefined) response.writeHead(404, type).end('Not found\n');
  else {
    const place = { 'x-log-from': piece.from, 'x-log-bytes': piece.total };
    response.writeHead(200, { ...type, ...place }).end(piece.bytes);
  }
}
