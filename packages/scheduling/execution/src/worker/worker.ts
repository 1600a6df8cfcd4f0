import { randomBytes } from 'node:crypto';
import { AccessRules } from '@reeve/access';
import { type AttemptResult, wasInterrupted } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptRequests } from '@reeve/attempts/attempt/attempt-spec';
import { type Backoff, codeOf, deferred, type Logger, messageOf } from '@reeve/base';
import { retry, withTimeout } from '@reeve/base/async';
import { type Client, createClient, endSession, type SessionKey } from '@reeve/client';
import { retryStart } from '@reeve/client/retry-start';
import {
  BlobWaits,
  createRoot,
  initialiseForWorker,
  requireRoomForWorker,
  toWriteLimit,
  WorkerStore,
} from '@reeve/task-store';
import { Layout, newTaskId, STREAM_TAKEN, TASK_ID_RANDOM_BYTES } from '@reeve/tasks';
import { encryptResult } from '../encryption/encrypt-records.ts';
import { encryptRequests } from '../encryption/encrypt-requests.ts';
import type { AttemptPool } from '../pool/attempt-pool.ts';
import { PoolError } from '../pool/pool-error.ts';
import type { PoolEvents } from '../pool/worker-pool.ts';
import { ChildService } from '../session/child-service.ts';
import { requireRelease } from '../session/pinned-work.ts';
import { WorkerSession } from '../session/worker-session.ts';
import type { RunningWorker, WorkerReport } from './running-worker.ts';
import type { WorkerSettings } from './worker-options.ts';

const reconnectBackoff: Backoff = { baseMs: 200, factor: 2, ceilingMs: 10_000, jitter: 0.5 };

/** After a drain, remaining results are written within this time or dropped. */
const FLUSH_MS_MAX = 5_000;

/** Starts a worker that runs its attempts in the pool from `makePool`. Resolves when it is registered. */
export async function startWorker(
  settings: WorkerSettings,
  makePool: (events: PoolEvents) => AttemptPool,
): Promise<RunningWorker> {
  const worker = new Worker(settings, makePool);
  await worker.start();
  return worker;
}

const SESSION_LOST = { kind: 'failed', facts: { code: 'closed' }, message: 'The worker lost its session' } as const;

class Worker implements RunningWorker {
  readonly #settings: WorkerSettings;
  readonly #logger: Logger;
  readonly #pool: AttemptPool;
  readonly #startedAt = Date.now();
  readonly #stopping = new AbortController();
  /** Resolved by `stop`, which ends a drain's wait for tasks. */
  readonly #hurried = deferred();
  /** Receives the result of the startup check, which is the only attempt before the first session. */
  #onChecked: ((result: AttemptResult) => void) | undefined;
  #client: Client | undefined;
  #session: WorkerSession | undefined;
  /** Serves the child task requests of the current session. */
  #children: ChildService | undefined;
  #workerId = '';
  #stopped: Promise<void> | undefined;

  constructor(settings: WorkerSettings, makePool: (events: PoolEvents) => AttemptPool) {
    this.#settings = settings;
    this.#logger = settings.logger;
    const { keyring } = settings;
    const requests = this.#createRequests();
    this.#pool = makePool({
      onEnd: (spec, end) => {
        settings.taskLogs?.logs.ended(spec, end);
        this.#children?.forget(spec, { wasInterrupted: wasInterrupted(end) });
        if (this.#onChecked !== undefined) return this.#onChecked(end);
        this.#session?.ended(spec, spec.cipher === undefined ? end : encryptResult(end, spec.cipher));
      },
      onHandlers: (handlers) => {
        this.#logger.warn(
          { event: 'handlers_changed', handlers },
          'handler files changed; new attempts run the new version',
        );
        this.#session?.slotsChanged();
      },
      requests: keyring === undefined ? requests : encryptRequests(requests, keyring),
      onSlots: () => this.#session?.slotsChanged(),
      announceStart: async (spec) => (await this.#session?.requests.announceStart(spec)) ?? 'withheld',
    });
  }

  #createRequests(): AttemptRequests {
    return {
      child: (spec, request) =>
        this.#children?.answer(spec, request, this.#session?.requests.findChildRun(spec)) ??
        Promise.resolve(SESSION_LOST),
      checkLease: () => this.#session?.checkLease(),
      journal: (spec, request) => this.#session?.requests.journal(spec, request) ?? Promise.resolve({ kind: 'taken' }),
      save: async (spec, state) => (await this.#session?.requests.save(spec, state)) ?? 'taken',
      stream: (spec, write) => this.#session?.requests.writeStream(spec, write),
      // The self-check runs before the first session, and has no task to store streams with.
      flush: async (spec) =>
        this.#workerId === '' ? undefined : (this.#session?.requests.flushStreams(spec) ?? STREAM_TAKEN),
      output: (spec, pieces) => {
        const added = this.#session?.requests.onOutput(spec, pieces) ?? pieces;
        if (added.length > 0) this.#settings.taskLogs?.logs.write(spec, added);
      },
      progress: (spec, progress) => this.#session?.requests.reportProgress(spec, progress),
    };
  }

  get workerId(): string {
    return this.#workerId;
  }

  report(): WorkerReport {
    const { running, busy, queueLength } = this.#pool;
    const slots = this.#session?.slots ?? this.#settings.slots;
    const once = this.#session?.once ?? 0;
    return { state: this.#state(), slots, running, once, waiting: queueLength + busy - running };
  }

  #state(): WorkerReport['state'] {
    if (this.#stopped !== undefined) return 'stopping';
    if (this.#session === undefined || this.#client?.state !== 'connected') return 'away';
    return this.#pool.isHealthy ? 'working' : 'failing';
  }

  /** Loads the handlers, connects and registers. Cleans up if any step fails. */
  async start(): Promise<void> {
    try {
      await Promise.all([this.#pool.start(), this.#settings.taskLogs?.served]);
      requireRelease(this.#settings, this.#pool);
      if (this.#settings.check !== undefined) await this.#runCheck(this.#settings.check);
      await retryStart(() => this.#open(), {
        timeoutMs: this.#settings.startTimeoutMs,
        transientCodes: ['not_initialised', 'data_not_migrated', 'roles_required'],
        onRetry: (error, waitMs) => this.#logRegistrationFailure(error, waitMs),
      });
    } catch (error) {
      await this.#pool.stop();
      throw error;
    }
  }

  /** Runs a handler once, before the worker accepts tasks. @throws PoolError `check_failed` */
  async #runCheck(handler: string): Promise<void> {
    const checked = deferred<AttemptResult>();
    this.#onChecked = checked.resolve;
    this.#pool.add({
      taskId: newTaskId(Date.now(), randomBytes(TASK_ID_RANDOM_BYTES)),
      workerId: 'none',
      queue: 'none',
      attempt: 1,
      fence: 0,
      run: 0,
      timeoutMs: 0,
      work: { kind: 'handler', handler, payload: null },
      repeat: 'repeatable',
      queuedMs: performance.now(),
    });
    const result = await checked.promise;
    this.#onChecked = undefined;
    if (result.kind === 'succeeded') return;
    const { message, stack = message } = result.error;
    throw new PoolError({ code: 'check_failed', handler }, `The startup check "${handler}" failed: ${stack}`);
  }

  drain(): Promise<void> {
    this.#stopped ??= this.#shutDown(this.#settings.drainMs, this.#settings.once);
    return this.#stopped;
  }

  stop(): Promise<void> {
    if (this.#stopped !== undefined) this.#hurried.resolve();
    this.#stopped ??= this.#shutDown(0, 'stopped');
    return this.#stopped;
  }

  /** @param unclosed an earlier session, which keeps its registration and its tasks until it ends */
  async #open(unclosed?: SessionKey): Promise<void> {
    const { connect: servers, auth, tls, sessionTimeoutMs, root, name } = this.#settings;
    const options = { servers, auth, ...(tls && { tls }), sessionTimeoutMs };
    const access = new AccessRules();
    const client = createClient({
      ...options,
      logger: this.#logger,
      aclOf: access.aclOf,
      writeLimit: toWriteLimit(root),
    });
    this.#client = client;
    try {
      await client.connected();
      // If this fails, that session still expires.
      if (unclosed !== undefined) await endSession(options, unclosed).catch(() => undefined);
      const layout = new Layout(root);
      await createRoot(client, layout);
      await access.follow(client, root);
      await initialiseForWorker(client, layout);
      await requireRoomForWorker(client, layout);
      this.#workerId = `${name}-${randomBytes(5).toString('hex')}`;
      await this.#begin(client, new WorkerStore(client, this.#workerId, layout));
    } catch (error) {
      await client.close();
      throw error;
    }
  }

  async #begin(client: Client, store: WorkerStore): Promise<void> {
    const { root, connect, tls, keyring } = this.#settings;
    this.#settings.taskLogs?.useSession?.(client);
    const blobWaits = new BlobWaits();
    const findSensitive = () => this.#pool.handlers.sensitive;
    const children = new ChildService({ client, root, connect, tls, keyring, blobWaits, findSensitive });
    const session: WorkerSession = new WorkerSession({
      client,
      store,
      pool: this.#pool,
      settings: this.#settings,
      handlers: () => this.#pool.handlers.names,
      startedAt: this.#startedAt,
      logger: this.#logger,
      onLost: () => void this.#reopen(client),
      blobWaits,
      nameSkippedUndos: (taskId, error, signal) => children.nameSkippedUndos(taskId, error, signal),
      awaitChild: (parent, child, signal) => children.awaitChild(parent, child, signal),
    });
    this.#session = session;
    this.#children = children;
    try {
      this.#settings.onRegistering();
      await session.begin();
    } catch (error) {
      if (this.#stopping.signal.aborted) await session.leave();
      session.end();
      this.#session = undefined;
      // The session may have received tasks before it failed.
      await this.#pool.abortAll('session_lost');
      throw error;
    }
    const { workerId } = store;
    this.#settings.onRegistered({ workerId, session: client.sessionKey, handlers: this.#pool.handlers.names });
  }

  /** All attempts of the lost session must have stopped before the next session begins. */
  async #reopen(lost: Client): Promise<void> {
    this.#session = undefined;
    await this.#pool.abortAll('session_lost');
    await this.#children?.close();
    // A disconnected client cannot close its session, and a coordinator that restarts gives each session a full timeout.
    const unclosed = lost.state === 'suspended' ? lost.sessionKey : undefined;
    lost.close().catch(() => undefined);
    // Rejects only when the worker is stopped.
    await retry(() => this.#open(unclosed), {
      backoff: reconnectBackoff,
      signal: this.#stopping.signal,
      onError: (error, { waitMs }) => this.#logRegistrationFailure(error, waitMs),
    }).catch(() => undefined);
  }

  #logRegistrationFailure(error: unknown, waitMs: number): void {
    const facts = { code: codeOf(error), reason: messageOf(error), waitMs };
    this.#logger.warn({ event: 'registration_failed', ...facts }, 'cannot register the worker; retrying');
  }

  async #shutDown(waitMs: number, once: WorkerSettings['once']): Promise<void> {
    this.#stopping.abort();
    this.#logger.info({ event: 'worker_stopping', workerId: this.#workerId, waitMs }, 'worker stopping');
    const session = this.#session;
    if (once === 'finished') this.#pool.limitWaits(waitMs);
    const waitFor = (work: Promise<void>) => Promise.race([work, this.#hurried.promise]);
    if (session !== undefined) await withTimeout(waitFor(session.drain()), waitMs);
    if (session !== undefined && once === 'finished' && session.once > 0) await waitFor(session.drainOnce());
    await this.#pool.abortAll('draining');
    if (session !== undefined) await withTimeout(session.flushed(), FLUSH_MS_MAX);
    await this.#session?.leave();
    await this.#children?.close();
    await this.#client?.close();
    await this.#pool.stop();
    this.#logger.info({ event: 'worker_stopped', workerId: this.#workerId }, 'worker stopped');
  }
}
