import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { AccessRules } from '@reeve/access';
import { codeOf, type Logger, messageOf } from '@reeve/base';
import { setTimeout, sleep } from '@reeve/base/timers';
import { type Client, type ClientOptions, createClient, endSession, type SessionKey } from '@reeve/client';
import { completeSettings, WorkerOptionsError, type WorkerSettings, workerRecord } from '@reeve/execution';
import { translateError } from '@reeve/sdk/connecting';
import { requireRoomForWorker, WorkerStore } from '@reeve/task-store';
import { decodeWorker, type Layout, type WorkerRecord } from '@reeve/tasks';
import { ApiError } from '../api/api-error.ts';
import { type Lease, leaseKey, openLease, sealLease, workerGone } from './lease.ts';
import { interrupted, type Patience, RemoteWorker } from './remote-worker.ts';
import type { Registration, TurnAnswer, TurnRequest } from './turn-schemas.ts';

/** So many workers come to one console; each has a connection to a coordinator. */
const WORKERS_MAX = 500;
/** A worker that says nothing for so long is given nothing new: at most, and of its lease. */
const REST = { msMax: 3_000, share: 1 / 5 };

/** How the sessions of workers are opened. */
export interface TurnWorkersParts {
  readonly servers: string;
  readonly auth?: ClientOptions['auth'] | undefined;
  readonly tls?: ClientOptions['tls'] | undefined;
  readonly layout: Layout;
  /** Called for each attempt whose end is written. */
  readonly onAttempt: WorkerSettings['onAttempt'];
  readonly logger: Logger;
}

/** What happens to requests when the session goes elsewhere, or its server dies. */
const PASSING: ReadonlySet<string> = new Set([
  'connection_loss',
  'client_closed',
  'session_moved',
  'session_lost',
  'deadline_exceeded',
]);

interface Here {
  readonly worker: Promise<RemoteWorker>;
  /** Turns that are under way. */
  turns: number;
  rest?: NodeJS.Timeout;
  /** It is let go of: whoever comes meanwhile begins anew behind that. */
  released?: Promise<void>;
}

/**
 * The workers that come to this console by HTTP. What matters of them lies with the coordinators and in the lease that
 * each of them brings along, so that any console can go on with any of them.
 */
export class TurnWorkers {
  readonly #parts: TurnWorkersParts;
  readonly #here = new Map<string, Here>();
  #key: Promise<Buffer> | undefined;

  constructor(parts: TurnWorkersParts) {
    this.#parts = parts;
  }

  /** Registers a worker. It is given tasks from its first turn on: before, nobody knows whether it has heard of this. */
  async register(said: Registration): Promise<Pick<TurnAnswer, 'lease' | 'leaseMs'> & { readonly workerId: string }> {
    const { layout } = this.#parts;
    this.#requireRoom();
    const record = recordOf(said);
    return this.#translated(async () => {
      const client = await this.#open(said.leaseMs);
      try {
        await requireRoomForWorker(client, layout);
        const key = await this.#leaseKey(client);
        const workerId = `${said.name ?? nameOfHost(record.host)}-${randomBytes(5).toString('hex')}`;
        await new WorkerStore(client, workerId, layout).register(record);
        const { sessionKey: session, sessionTimeoutMs: leaseMs } = client;
        client.detach();
        return { workerId, leaseMs, lease: sealLease(key, { workerId, session, leaseMs, tasks: [], stops: [] }) };
      } catch (error) {
        await client.close();
        throw error;
      }
    });
  }

  /** @throws ApiError `worker_gone` when its lease has ended */
  async turn(workerId: string, asked: TurnRequest, patience: Patience): Promise<TurnAnswer> {
    return this.#translated(async () => {
      const key = await this.#leaseKey();
      const lease = leaseOf(key, asked.lease, workerId);
      if (!this.#here.has(workerId)) await requireListener(patience);
      const here = await this.#reach(lease);
      here.turns += 1;
      clearTimeout(here.rest);
      try {
        const { knows, ...answer } = await (await here.worker).turn(asked, lease, patience);
        return { ...answer, lease: sealLease(key, { ...lease, ...knows }) };
      } finally {
        here.turns -= 1;
        if (here.turns === 0) this.#restLater(here, lease);
      }
    });
  }

  /** The worker leaves: what it has goes to others at once. */
  async leave(workerId: string, text: string): Promise<void> {
    await this.#translated(async () => {
      const lease = leaseOf(await this.#leaseKey(), text, workerId);
      const here = this.#here.get(workerId);
      await here?.released;
      if (here === undefined || here.released !== undefined)
        await endSession(this.#clientOptions(lease), lease.session);
      else await this.#release(here, 'leaving');
    });
  }

  /** Leaves them all to other consoles. */
  async stop(): Promise<void> {
    await Promise.all([...this.#here.values()].map((here) => this.#release(here, 'moving')));
  }

  async #reach(lease: Lease): Promise<Here> {
    const known = this.#here.get(lease.workerId);
    if (known?.released !== undefined) {
      await known.released;
      return this.#reach(lease);
    }
    if (known !== undefined) return known;
    this.#requireRoom();
    const here: Here = { worker: this.#begin(lease, () => this.#forget(lease.workerId, here)), turns: 0 };
    this.#here.set(lease.workerId, here);
    here.worker.catch(() => this.#forget(lease.workerId, here));
    return here;
  }

  #forget(workerId: string, here: Here): void {
    clearTimeout(here.rest);
    if (this.#here.get(workerId) === here) this.#here.delete(workerId);
  }

  /** Goes on with the session of a worker, wherever it was held until now. */
  async #begin(lease: Lease, onOver: () => void): Promise<RemoteWorker> {
    const { layout, onAttempt, logger } = this.#parts;
    const client = await this.#open(lease.leaseMs, lease.session);
    try {
      // This server may be behind the one that has taken what was written last.
      await client.sync(layout.root);
      const record = await readRecord(client, layout.worker(lease.workerId));
      const over = () => {
        client.detach();
        onOver();
      };
      const worker = new RemoteWorker({ client, layout, logger, record, lease, onAttempt, onOver: over });
      await worker.begin();
      return worker;
    } catch (error) {
      client.detach();
      throw error;
    }
  }

  #restLater(here: Here, { leaseMs }: Lease): void {
    clearTimeout(here.rest);
    here.rest = setTimeout(() => void this.#release(here, 'resting'), Math.min(REST.msMax, leaseMs * REST.share));
    here.rest.unref();
  }

  #release(here: Here, how: Parameters<RemoteWorker['release']>[0]): Promise<void> {
    clearTimeout(here.rest);
    here.released ??= here.worker.then(
      (worker) => worker.release(how),
      () => undefined,
    );
    return here.released;
  }

  async #open(sessionTimeoutMs: number, session?: SessionKey): Promise<Client> {
    const access = new AccessRules();
    const options = { ...this.#clientOptions({ leaseMs: sessionTimeoutMs }), aclOf: access.aclOf };
    const client = createClient({ ...options, ...(session !== undefined && { session }) });
    try {
      await client.connected();
      await access.follow(client, this.#parts.layout.root);
      return client;
    } catch (error) {
      const isOver = session !== undefined && client.state === 'expired';
      if (session === undefined) await client.close();
      else client.detach();
      throw isOver ? workerGone('its lease has ended, and others have its tasks') : error;
    }
  }

  #clientOptions({ leaseMs: sessionTimeoutMs }: Pick<Lease, 'leaseMs'>): ClientOptions {
    const { servers, auth = [], tls, logger } = this.#parts;
    return { servers, auth, ...(tls !== undefined && { tls }), sessionTimeoutMs, logger };
  }

  #leaseKey(client?: Client): Promise<Buffer> {
    if (this.#key !== undefined) return this.#key;
    const key = client === undefined ? this.#readKey() : leaseKey(client, this.#parts.layout.root);
    this.#key = key;
    key.catch(() => {
      this.#key = undefined;
    });
    return key;
  }

  async #readKey(): Promise<Buffer> {
    const client = await this.#open(SHORT_MS);
    return leaseKey(client, this.#parts.layout.root).finally(() => client.close());
  }

  #requireRoom(): void {
    if (this.#here.size < WORKERS_MAX) return;
    const advice = 'Start another console, and let some workers go there.';
    const message = `${WORKERS_MAX} workers come to this console, as many as it serves`;
    throw new ApiError({ code: 'too_many_requests', retryAfter: 5, advice }, message);
  }

  async #translated<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (PASSING.has(codeOf(error) ?? '')) throw interrupted(error);
      throw translateError(error, this.#parts.servers, this.#parts.layout.root);
    }
  }
}

const SHORT_MS = 5_000;

/**
 * A console that was frozen hears what its workers have long said again elsewhere: to take them back would disturb them.
 *
 * @throws ReeveError `unreachable` when nobody waits for the answer any more
 */
async function requireListener({ signal }: Patience): Promise<void> {
  // That a connection was closed is heard only behind what has come by it.
  await sleep(LISTEN_MS);
  if (signal.aborted) throw interrupted();
}

const LISTEN_MS = 5;
const HOST_CHARACTERS_MAX = 64;

/** @throws ApiError `worker_gone` for the lease of another worker, or of none */
function leaseOf(key: Buffer, text: string, workerId: string): Lease {
  const lease = openLease(key, text);
  if (lease.workerId !== workerId) throw workerGone(`this is the lease of ${lease.workerId}`);
  return lease;
}

/** @throws ApiError `invalid_argument` */
function recordOf(said: Registration): WorkerRecord {
  const { leaseMs: _lease, handlers, memoryMb: memoryMaxMb, host = hostname(), pid = 0, ...given } = said;
  const memory = memoryMaxMb === undefined ? {} : { memoryMaxMb };
  const known = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  try {
    const settings = completeSettings({ connect: '', ...known, ...memory });
    const record = workerRecord(settings, { handlers, startedAt: Date.now(), phase: 'draining' });
    return { ...record, host, pid };
  } catch (error) {
    if (error instanceof WorkerOptionsError) throw new ApiError({ code: 'invalid_argument' }, messageOf(error));
    throw error;
  }
}

/** People call their machines what they like; in the id of a worker there is room for some characters. */
function nameOfHost(host: string): string {
  return host.replaceAll(/[^\w.-]+/g, '-').slice(0, HOST_CHARACTERS_MAX) || 'worker';
}

async function readRecord(client: Client, path: string): Promise<WorkerRecord> {
  try {
    return decodeWorker((await client.getData(path)).data);
  } catch (error) {
    throw codeOf(error) === 'no_node' ? workerGone('it is not registered any more') : error;
  }
}
