import { type Logger, messageOf } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { Coordination, RequestOptions } from '@reeve/client';
import { FleetStore } from '@reeve/task-store/fleets';
import { Layout, type TaskId } from '@reeve/tasks';
import { localAddress } from './local-address.ts';
import { type AuthorizedRequest, type ListenSecurity, TokenServer } from './token-server.ts';

/** The logs of deleted tasks are never served, and are discarded this often. */
const SWEEP_INTERVAL_MS = 10 * 60_000;
const LOOKUP_MS_MAX = 5_000;

/** The logs that a worker keeps. */
interface KeptLogs {
  read(
    attempt: { readonly taskId: TaskId; readonly attempt: number; readonly workerId: string },
    from: number,
  ): Promise<{ readonly bytes: Buffer; readonly from: number; readonly total: number } | undefined>;
  dropDeleted(findCzxid: (taskId: TaskId) => Promise<number | undefined>, only?: TaskId): Promise<void>;
}

/** Runs work with the current session. */
export type WithClient = <T>(work: (client: Coordination) => Promise<T>, options: RequestOptions) => Promise<T>;

interface TaskLogServerOptions extends ListenSecurity {
  readonly connect: string;
  readonly root: string;
  /** Default: the address used to reach the coordinators. */
  readonly host: string | undefined;
  readonly port: number;
  readonly logger: Logger;
  readonly withClient: WithClient | undefined;
}

/** Serves a worker's task logs to clients that present the fleet token. The worker keeps running if this fails. */
export class TaskLogServer<Logs extends KeptLogs> {
  readonly logs: Logs;
  readonly served: Promise<void>;
  readonly #options: TaskLogServerOptions;
  readonly #sweeps = setInterval(() => this.#sweep(), SWEEP_INTERVAL_MS).unref();
  #server: TokenServer | undefined;
  #withClient: WithClient | undefined;

  constructor(logs: Logs, options: TaskLogServerOptions) {
    this.logs = logs;
    this.#options = options;
    this.#withClient = options.withClient;
    this.served = this.#serve().catch((error: unknown) =>
      options.logger.warn(
        { event: 'task_logs_unserved', reason: messageOf(error) },
        'Cannot serve task logs; only the tail of each log is stored with its task',
      ),
    );
  }

  get address(): string | undefined {
    return this.#server?.address;
  }

  useSession(client: Coordination): void {
    this.#withClient = (work) => work(client);
  }

  async stop(): Promise<void> {
    clearInterval(this.#sweeps);
    await this.served;
    await this.#server?.stop();
  }

  async #serve(): Promise<void> {
    const { connect, root, host } = this.#options;
    const server = new TokenServer({
      ...this.#options,
      host: host ?? (await localAddress(connect)),
      token: async (options) => this.#withClient?.((client) => new FleetStore(client, root).token(options), options),
      answer: (request) => this.#answer(request),
    });
    await server.start();
    this.#server = server;
  }

  /** `GET /tasks/ID/ATTEMPT?worker=ID&from=BYTE`: returns a chunk of the log, starting at or after that offset. */
  async #answer({ request, response, segments, query }: AuthorizedRequest): Promise<void> {
    const [resource, taskId = '', attempt = ''] = segments;
    const asked = { taskId: taskId as TaskId, attempt: Number(attempt), workerId: query.get('worker') ?? '' };
    await this.#dropDeleted(asked.taskId);
    const from = Number.parseInt(query.get('from') ?? '', 10) || 0;
    const piece = request.method === 'GET' && resource === 'tasks' ? await this.logs.read(asked, from) : undefined;
    const type = { 'content-type': 'text/plain; charset=utf-8' };
    if (piece === undefined) response.writeHead(404, type).end('Not found\n');
    else response.writeHead(200, { ...type, 'x-log-from': piece.from, 'x-log-bytes': piece.total }).end(piece.bytes);
  }

  #sweep(): void {
    this.#dropDeleted().catch((error: unknown) =>
      this.#options.logger.debug({ reason: messageOf(error) }, 'Cannot look up deleted tasks'),
    );
  }

  async #dropDeleted(only?: TaskId): Promise<void> {
    const layout = new Layout(this.#options.root);
    const options = { timeoutMs: LOOKUP_MS_MAX };
    const findCzxid = async (taskId: TaskId) =>
      (await this.#withClient?.((client) => client.exists(layout.task(taskId), options), options))?.czxid;
    await this.logs.dropDeleted(findCzxid, only);
  }
}
