import { randomBytes } from 'node:crypto';
import { hostname } from 'node:os';
import { AccessRules } from '@reeve/access';
import { codeOf, fallBackOn, messageOf } from '@reeve/base';
import { setTimeout, sleep, timeoutSignal } from '@reeve/base/timers';
import { type Client, type ClientOptions, createClient, type SessionKey } from '@reeve/client';
import { completeSettings, WorkerOptionsError, workerRecord } from '@reeve/execution';
import { HostingBudget, toEventOffers, tryRecordStop } from '@reeve/execution/remote';
import { ReeveError } from '@reeve/sdk';
import { translateError } from '@reeve/sdk-core/connecting';
import { isFinalBlobError, requireRoomForWorker, toWriteLimit, WorkerStore } from '@reeve/task-store';
import { decodeWorker, type TaskId, type WorkerRecord } from '@reeve/tasks';
import { isEncrypted } from '@reeve/tasks/encrypted';
import { ApiError, invalidArgument } from '../api/api-error.ts';
import { toDeclarations, toRunOptions } from './handler-options.ts';
import { interrupted, type Lease, leaseKey, openLease, sealLease, ValueReferences, workerGone } from './lease.ts';
import type { ServedLiveLogs } from './live-logs.ts';
import type { RemoteWorkerOptions } from './remote-worker.ts';
import { RemoteWorker, type WaitOptions } from './remote-worker.ts';
import type { Registration, TurnAnswer, TurnRequest, Upload } from './turn-schemas.ts';
import { INLINE_BYTES_MAX } from './worker-values.ts';

/** Per console. Each worker has its own connection to a coordinator. */
const WORKERS_MAX = 500;
/** A worker that has not polled for this time, or this share of its lease, gets no new tasks. */
const IDLE = { msMax: 3_000, share: 1 / 5 };
/** How long an upload or a download waits for the blob store. A proxy would end a long wait. */
const TRANSFER_WAIT_MS = 5_000;

export interface TurnWorkersOptions
  extends Pick<RemoteWorkerOptions, 'servers' | 'tls' | 'layout' | 'values' | 'onAttempt' | 'logger'> {
  readonly auth?: ClientOptions['auth'] | undefined;
  /** Called once, for the first worker. */
  readonly serveLogs?: (() => Promise<ServedLiveLogs>) | undefined;
}

/** Errors that occur when the session moves to another console, or its coordinator dies. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  'connection_loss',
  'client_closed',
  'session_moved',
  'session_lost',
  'deadline_exceeded',
]);

interface Connected {
  readonly worker: Promise<RemoteWorker>;
  /** Polls in progress. */
  turns: number;
  idleTimer?: NodeJS.Timeout;
  /** Set while the worker is being released. A poll that arrives meanwhile waits, and then resumes the session. */
  released?: Promise<void>;
}

/**
 * The HTTP workers that poll this console. Their state is in the coordinator and in the lease that each request
 * carries, so any console can serve any worker.
 */
export class TurnWorkers {
  readonly #consoleId = randomBytes(8).toString('hex');
  readonly #options: TurnWorkersOptions;
  readonly #workers = new Map<string, Connected>();
  readonly #budget = new HostingBudget();
  readonly #outputId = randomBytes(6).toString('base64url');
  #key: Promise<Buffer> | undefined;
  #servingLogs: Promise<ServedLiveLogs> | undefined;
  #taskLogs: ServedLiveLogs | undefined;

  constructor(parts: TurnWorkersOptions) {
    this.#options = parts;
  }

  /** The address that serves the logs of the workers' tasks, once a worker has polled. */
  get logsAddress(): string | undefined {
    return this.#taskLogs?.address;
  }

  /** Registers a worker. It gets tasks only from its first poll on, because this response may be lost. */
  async register(
    registration: Registration,
  ): Promise<Pick<TurnAnswer, 'lease' | 'leaseMs' | 'inlineBytesMax'> & { readonly workerId: string }> {
    const { layout } = this.#options;
    this.#requireCapacity();
    const record = buildRecord(registration);
    const runOptions = toRunOptions(registration);
    const declarations = toDeclarations(registration);
    return this.#translated(async () => {
      const client = await this.#open(registration.leaseMs);
      try {
        await requireRoomForWorker(client, layout);
        const key = await this.#leaseKey(client);
        const workerId = `${registration.name ?? toWorkerName(record.host)}-${randomBytes(5).toString('hex')}`;
        const store = new WorkerStore(client, workerId, layout);
        await store.declareSensitive(declarations);
        await store.subscribe(toEventOffers(Object.entries(runOptions)) ?? new Map(), { isNew: true });
        await store.register(record);
        const { sessionKey: session, sessionTimeoutMs: leaseMs } = client;
        client.detach();
        const { slots } = record;
        const lease = sealLease(key, { workerId, session, leaseMs, tasks: [], stops: [], slots, runOptions });
        return { workerId, leaseMs, lease, inlineBytesMax: INLINE_BYTES_MAX };
      } catch (error) {
        await client.close();
        throw error;
      }
    });
  }

  /**
   * Refuses a poll that is meant for another console. A worker behind a load balancer names its console, because moving
   * to another one replays all its durable attempts.
   *
   * @throws ApiError `other_console`
   */
  requireConsole(consoleId: string | string[] | undefined): void {
    if (consoleId === undefined || consoleId === this.#consoleId) return;
    const advice = 'Repeat the request. If that console is gone, omit the header.';
    throw new ApiError({ code: 'other_console', advice }, 'The header "Reeve-Console" names another console.');
  }

  /** @throws ApiError `worker_gone` if the lease has expired */
  async turn(workerId: string, request: TurnRequest, waitOptions: WaitOptions): Promise<TurnAnswer> {
    return this.#translated(async () => {
      const key = await this.#leaseKey();
      const lease = verifyLease(key, request.lease, workerId);
      if (!this.#workers.has(workerId)) await requireConnectedClient(waitOptions);
      const connected = await this.#getOrResume(lease);
      connected.turns += 1;
      clearTimeout(connected.idleTimer);
      try {
        const { nextLease, ...answer } = await (await connected.worker).turn(request, lease, waitOptions);
        const offers = { inlineBytesMax: INLINE_BYTES_MAX, ...(this.logsAddress && { outputId: this.#outputId }) };
        return { ...answer, lease: sealLease(key, { ...lease, ...nextLease }), consoleId: this.#consoleId, ...offers };
      } finally {
        connected.turns -= 1;
        if (connected.turns === 0) this.#releaseWhenIdle(connected, lease);
      }
    });
  }

  /**
   * Stores a result or checkpoint, and returns the reference to report. It leaves the worker's session alone, because a
   * load balancer may send the worker's polls to another console meanwhile.
   *
   * @throws ReeveError `blob_store_unavailable` if the request has to be repeated
   */
  upload(workerId: string, { lease, taskId, fence, of, value }: Upload): Promise<{ readonly reference?: string }> {
    return this.#translated(async () => {
      const key = await this.#leaseKey();
      if (!verifyLease(key, lease, workerId).tasks.some((task) => task.taskId === taskId && task.fence === fence))
        throw new ApiError({ code: 'not_found' }, 'The lease does not list this attempt. Send the latest lease.');
      const until = timeoutSignal(TRANSFER_WAIT_MS);
      const worker = await this.#findConnected(workerId);
      if (worker?.isEncrypted(taskId, fence) === true && !isEncrypted(value))
        throw invalidArgument('The task is encrypted, and this value is not.');
      const stored = await this.#options.values
        .store({ taskId: taskId as TaskId, of, value }, until, worker?.blobWaits)
        .catch(throwTransferError);
      if (stored.kind === 'refused') throw invalidArgument(stored.message);
      if (stored.kind === 'inline') return {};
      return { reference: new ValueReferences(key, workerId).seal({ taskId, fence, of: 'upload', blob: stored.blob }) };
    });
  }

  /** Returns a payload or checkpoint. Like `upload`, it leaves the session alone. @throws ReeveError */
  download(workerId: string, text: string): Promise<unknown> {
    return this.#translated(async () => {
      const reference = new ValueReferences(await this.#leaseKey(), workerId).open(text);
      if (reference === undefined) throw invalidArgument('The reference was not issued to this worker.');
      const worker = await this.#findConnected(workerId);
      const load = () => this.#options.values.load(reference, timeoutSignal(TRANSFER_WAIT_MS), worker?.blobWaits);
      return worker?.inputs.find(reference) ?? load().catch(throwTransferError);
    });
  }

  async #findConnected(workerId: string): Promise<RemoteWorker | undefined> {
    return this.#workers.get(workerId)?.worker.catch(() => undefined);
  }

  /** Unregisters a worker. Its tasks are reassigned at once. */
  async leave(workerId: string, text: string): Promise<void> {
    await this.#translated(async () => {
      const lease = verifyLease(await this.#leaseKey(), text, workerId);
      const connected = this.#workers.get(workerId);
      await connected?.released;
      if (connected === undefined || connected.released !== undefined) await this.#closeSession(lease);
      else await this.#release(connected, 'leaving');
    });
  }

  /** Releases all sessions for other consoles. */
  async stop(): Promise<void> {
    this.#options.values.stop();
    await Promise.all([...this.#workers.values()].map((connected) => this.#release(connected, 'moving')));
    await this.#taskLogs?.stop();
  }

  /** Closes the session of a worker that this console is not serving. Succeeds if the session has already ended. */
  async #closeSession({ workerId, leaseMs, session, tasks }: Lease): Promise<void> {
    const { layout, logger } = this.#options;
    const client = await this.#open(leaseMs, session).catch(fallBackOn('worker_gone', undefined));
    if (client === undefined) return;
    await tryRecordStop(client, { layout, workerId, stop: tasks.length === 0 ? 'idle' : 'busy', logger });
    await client.close();
  }

  async #getOrResume(lease: Lease): Promise<Connected> {
    const known = this.#workers.get(lease.workerId);
    if (known?.released !== undefined) {
      await known.released;
      return this.#getOrResume(lease);
    }
    if (known !== undefined) return known;
    this.#requireCapacity();
    const connected: Connected = {
      worker: this.#resume(lease, () => this.#remove(lease.workerId, connected)),
      turns: 0,
    };
    this.#workers.set(lease.workerId, connected);
    connected.worker.catch(() => this.#remove(lease.workerId, connected));
    return connected;
  }

  #remove(workerId: string, connected: Connected): void {
    clearTimeout(connected.idleTimer);
    if (this.#workers.get(workerId) === connected) this.#workers.delete(workerId);
  }

  /** Resumes a worker's session, whichever console held it before. */
  async #resume(lease: Lease, onClosed: () => void): Promise<RemoteWorker> {
    const { layout } = this.#options;
    this.#servingLogs ??= this.#options.serveLogs?.();
    this.#taskLogs = await this.#servingLogs;
    const references = new ValueReferences(await this.#leaseKey(), lease.workerId);
    const client = await this.#open(lease.leaseMs, lease.session);
    try {
      // This coordinator may lag behind the one that accepted the latest write.
      await client.sync(layout.root);
      const record = await readRecord(client, layout.worker(lease.workerId));
      const over = () => {
        client.detach();
        onClosed();
      };
      const parts = { client, record, lease, references, budget: this.#budget, taskLogs: this.#taskLogs };
      const worker = new RemoteWorker({ ...this.#options, ...parts, onClosed: over });
      await worker.begin();
      return worker;
    } catch (error) {
      client.detach();
      throw error;
    }
  }

  #releaseWhenIdle(connected: Connected, { leaseMs }: Lease): void {
    clearTimeout(connected.idleTimer);
    connected.idleTimer = setTimeout(
      () => void this.#release(connected, 'resting'),
      Math.min(IDLE.msMax, leaseMs * IDLE.share),
    );
    connected.idleTimer.unref();
  }

  #release(connected: Connected, how: Parameters<RemoteWorker['release']>[0]): Promise<void> {
    clearTimeout(connected.idleTimer);
    connected.released ??= connected.worker.then(
      (worker) => worker.release(how),
      () => undefined,
    );
    return connected.released;
  }

  async #open(sessionTimeoutMs: number, session?: SessionKey): Promise<Client> {
    const access = new AccessRules();
    const writeLimit = toWriteLimit(this.#options.layout.root);
    const { servers, auth = [], tls, logger } = this.#options;
    const options = { servers, auth, sessionTimeoutMs, logger, aclOf: access.aclOf, writeLimit };
    const client = createClient({ ...options, ...(tls && { tls }), ...(session && { session }) });
    try {
      await client.connected();
      await access.follow(client, this.#options.layout.root);
      return client;
    } catch (error) {
      const isExpired = session !== undefined && client.state === 'expired';
      if (session === undefined) await client.close();
      else client.detach();
      throw isExpired ? workerGone('its lease has expired, and its tasks were reassigned') : error;
    }
  }

  #leaseKey(client?: Client): Promise<Buffer> {
    if (this.#key !== undefined) return this.#key;
    const key = client === undefined ? this.#readKey() : leaseKey(client, this.#options.layout.root);
    this.#key = key;
    key.catch(() => {
      this.#key = undefined;
    });
    return key;
  }

  async #readKey(): Promise<Buffer> {
    const client = await this.#open(KEY_SESSION_MS);
    return leaseKey(client, this.#options.layout.root).finally(() => client.close());
  }

  #requireCapacity(): void {
    if (this.#workers.size < WORKERS_MAX) return;
    const advice = 'Start another console, and point some workers at it.';
    const message = `This console has reached its limit of ${WORKERS_MAX} HTTP workers`;
    throw new ApiError({ code: 'too_many_requests', retryAfter: 5, advice }, message);
  }

  async #translated<T>(work: () => Promise<T>): Promise<T> {
    try {
      return await work();
    } catch (error) {
      if (TRANSIENT_CODES.has(codeOf(error) ?? '')) throw interrupted(error);
      if (codeOf(error) === 'sensitive_refused' || codeOf(error) === 'subscription_refused')
        throw invalidArgument(messageOf(error));
      throw translateError(error, this.#options.servers, this.#options.layout.root);
    }
  }
}

const KEY_SESSION_MS = 5_000;

function throwTransferError(cause: unknown): never {
  if (isFinalBlobError(cause)) throw new ReeveError({ code: 'blob_missing' }, cause.message, { cause });
  throw new ReeveError({ code: 'blob_store_unavailable', advice: 'Repeat the request.' }, messageOf(cause), { cause });
}

/**
 * Drops a poll whose client has left. After a pause, a console reads old polls that workers have since repeated
 * elsewhere, and resuming their sessions here would take them from that other console.
 *
 * @throws ReeveError `unreachable` if the client has disconnected
 */
async function requireConnectedClient({ signal }: WaitOptions): Promise<void> {
  // A closed connection is noticed only after its data has been read.
  await sleep(DISCONNECT_WAIT_MS);
  if (signal.aborted) throw interrupted();
}

const DISCONNECT_WAIT_MS = 5;
const HOST_CHARACTERS_MAX = 64;

/** @throws ApiError `worker_gone` if the lease is invalid or belongs to another worker */
function verifyLease(key: Buffer, text: string, workerId: string): Lease {
  const lease = openLease(key, text);
  if (lease.workerId !== workerId) throw workerGone(`the lease belongs to ${lease.workerId}`);
  return lease;
}

/** @throws ApiError `invalid_argument` */
function buildRecord(registration: Registration): WorkerRecord {
  const {
    leaseMs: _lease,
    defaults: _defaults,
    durable: _durable,
    subscribed,
    handlers,
    memoryMb: memoryMaxMb,
    host = hostname(),
    pid = 0,
    encryption,
    ...given
  } = registration;
  const memory = memoryMaxMb === undefined ? {} : { memoryMaxMb };
  const known = Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined));
  try {
    const settings = completeSettings({ connect: '', ...known, ...memory });
    const record = workerRecord(settings, { handlers, startedAt: Date.now(), phase: 'draining' });
    return { ...record, host, pid, ...(encryption && { encryption }), ...(subscribed && { subscribed }) };
  } catch (error) {
    if (error instanceof WorkerOptionsError) throw invalidArgument(messageOf(error));
    throw error;
  }
}

/** Reduces a host name to the characters that a worker id allows. */
function toWorkerName(host: string): string {
  return host.replaceAll(/[^\w.-]+/g, '-').slice(0, HOST_CHARACTERS_MAX) || 'worker';
}

async function readRecord(client: Client, path: string): Promise<WorkerRecord> {
  try {
    return decodeWorker((await client.getData(path)).data);
  } catch (error) {
    throw codeOf(error) === 'no_node' ? workerGone('its registration was removed') : error;
  }
}
