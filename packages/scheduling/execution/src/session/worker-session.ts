import { hostname } from 'node:os';
import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { CodedError } from '@reeve/base';
import { BlobClient, BlobWaits } from '@reeve/task-store';
import { type AttemptResult, Layout, toWorkerOrigin, type WorkerOrigin, type WorkerRecord } from '@reeve/tasks';
import { StreamWriter } from '../streams/stream-writer.ts';
import { AttemptValues } from '../values/attempt-values.ts';
import { AssignmentIntake } from './assignment-intake.ts';
import type { AssignmentWatcher } from './assignment-watcher.ts';
import { AttemptRequests } from './attempt-requests.ts';
import type { BundleGatherer } from './bundle-gatherer.ts';
import { DurableAssignments } from './durable-assignments.ts';
import { HeldAssignments } from './held-assignments.ts';
import { LeaseKeeper } from './lease-keeper.ts';
import { LiveSettings } from './live-settings.ts';
import { ProgressWriter } from './progress-writer.ts';
import { tryRecordStop } from './record-stop.ts';
import type { SessionParts, SessionPhase, WorkerSessionOptions } from './session-options.ts';
import { ValueTransfers } from './value-transfers.ts';
import { buildSessionRecord } from './worker-record.ts';
import { WorkerRegistration } from './worker-registration.ts';

/** An assignment that has not started within this time is handed back, because another worker may be free. */
const HAND_BACK_MS = 1_000;

class WorkerSessionError extends CodedError<{ readonly code: 'session_lost' }> {}

/** One coordinator session of a worker. It connects the parts that serve its assignments, and begins, drains and ends them. */
export class WorkerSession {
  readonly workerId: string;
  readonly values: AttemptValues;
  readonly requests: AttemptRequests;
  readonly blobWaits: BlobWaits;
  readonly #origin: WorkerOrigin;
  readonly #options: WorkerSessionOptions;
  readonly #lease: LeaseKeeper;
  readonly #registration: WorkerRegistration;
  readonly #watcher: AssignmentWatcher;
  readonly #bundles: BundleGatherer;
  readonly #held: HeldAssignments;
  readonly #live: LiveSettings;
  readonly #progress: ProgressWriter;
  readonly #durable: DurableAssignments;
  readonly #transfers: ValueTransfers;
  readonly #streams: StreamWriter;
  #phase: SessionPhase = 'accepting';
  #isRegistered = false;
  #unlisten: (() => void) | undefined;

  constructor(options: WorkerSessionOptions) {
    const { client, store, logger, settings } = options;
    this.#options = options;
    this.workerId = store.workerId;
    this.#origin = toWorkerOrigin({ host: options.remote?.host ?? hostname(), labels: settings.labels });
    this.#lease = this.#createLeaseKeeper();
    this.#progress = new ProgressWriter({ store, logger });
    const layout = new Layout(settings.root);
    const kind = options.remote === undefined ? 'local' : 'remote';
    this.#registration = new WorkerRegistration({
      store,
      kind,
      logger,
      buildRecord: () => this.#record(),
      countSlots: () => this.slots,
      findSensitive: () => options.pool.handlers.sensitive,
      findOffers: () => options.pool.handlers.offers,
    });
    this.#streams = new StreamWriter({ client, layout, workerId: this.workerId, kind, logger });
    const onData = () => this.#transfers.noteProgress();
    const waits = options.blobWaits ?? new BlobWaits();
    this.blobWaits = waits;
    waits.listen(() => this.#registration.changedSoon());
    const blobs = new BlobClient({ run: (work) => work(client), layout, tls: settings.tls, onData, waits });
    this.values = new AttemptValues(blobs);
    this.#transfers = new ValueTransfers({
      values: this.values,
      logger,
      discardsResult: (active) => this.#durable.discardsResult(active),
      onSlots: () => this.slotsChanged(),
    });
    const clock = { now: () => this.#registration.clock.now() };
    this.#durable = new DurableAssignments({
      ...options,
      layout,
      blobs,
      workerId: this.workerId,
      progress: this.#progress,
      clock,
      awaitChild: options.awaitChild ?? (async () => {}),
      finish: (active, result) => this.#held.finish(active, result),
    });
    const parts = this.#listParts();
    this.#held = new HeldAssignments({
      ...parts,
      onReleased: (taskId) => this.#watcher.released(taskId),
      onClosed: (active) => this.#bundles.remove(active),
      onLeaseExpired: (reason) => this.#lose(reason),
    });
    const intake = new AssignmentIntake({
      ...parts,
      held: this.#held,
      lease: this.#lease,
      countSlots: () => this.slots,
    });
    this.#watcher = intake.watcher;
    this.#bundles = intake.bundles;
    this.requests = new AttemptRequests({ ...parts, held: this.#held, kind });
    this.#live = new LiveSettings({ ...options, onChange: () => this.#onSettings() });
  }

  #createLeaseKeeper(): LeaseKeeper {
    const { client, pool, settings } = this.#options;
    return new LeaseKeeper({
      client,
      pool,
      graceMs: settings.graceMs,
      isBusy: () => this.#held.all.size > 0,
      onRenewed: () => this.#onLeaseRenewed(),
      onLost: (reason) => this.#lose(reason),
    });
  }

  #listParts(): SessionParts {
    return {
      ...this.#options,
      values: this.values,
      blobWaits: this.blobWaits,
      transfers: this.#transfers,
      durable: this.#durable,
      streams: this.#streams,
      progress: this.#progress,
      registration: this.#registration,
      origin: this.#origin,
      phase: () => this.#phase,
    };
  }

  /** The current maximum number of concurrent attempts. */
  get slots(): number {
    return Math.max(1, this.#live.slots + this.#options.pool.extraSlots + this.#transfers.extraSlots);
  }

  /** Publishes the slot count and the handlers after a short delay, which coalesces changes. */
  slotsChanged(): void {
    this.#registration.changedSoon();
  }

  /** Registers the worker, so that the primary assigns it tasks. */
  async begin(): Promise<void> {
    const { client, pool, settings, remote } = this.#options;
    pool.resize(settings.slots);
    this.#lease.start();
    this.#unlisten = client.onSession(({ to }) => {
      if (to === 'connected') this.#onReconnected();
      else if (to !== 'suspended') this.#lose(`the session is ${to}`);
    });
    await this.#watcher.open();
    await this.#live.start();
    await this.#registration.open();
    // A session that is lost during `begin` reports that by this rejection only, not by `onLost`.
    if (this.#phase !== 'accepting')
      throw new WorkerSessionError({ code: 'session_lost' }, 'The session was lost during registration');
    this.#isRegistered = true;
    if (remote !== undefined) await this.#watcher.reconcile(() => []).then(() => this.#watcher.settled());
    // The settings may have changed since the record was built.
    this.#registration.publishIfStale();
    const { slots, queues } = this.#live;
    this.#options.logger.info(
      { event: 'worker_registered', workerId: this.workerId, slots, queues, fleet: settings.fleet },
      'worker registered',
    );
  }

  /** Ends the session if this process was paused beyond its lease, without waiting for the next tick. */
  checkLease(): void {
    this.#lease.check();
  }

  /** Records the result of an attempt. Ignores attempts of earlier sessions. */
  ended(attemptSpec: AttemptSpec, result: AttemptResult): void {
    const active = this.requests.findOpen(attemptSpec);
    if (active !== undefined) this.#held.ended(active, result);
  }

  /** Hands back a task for which an HTTP worker lacks the key. */
  awaitKey(attemptSpec: AttemptSpec, keyId: string | undefined): void {
    const active = this.requests.findOpen(attemptSpec);
    if (active !== undefined) this.#held.awaitKey(active, keyId);
  }

  /** Accepts no new tasks, requeues those that have not started or only wait, and waits until all results are recorded. */
  async drain(): Promise<void> {
    if (this.#phase !== 'accepting') return;
    this.#phase = 'draining';
    const { pool } = this.#options;
    // The phase is only a hint for the primary. Tasks that it still assigns are handed back.
    this.#registration.publish();
    this.#durable.drain();
    this.#held.handBack(this.#bundles.takeAll());
    this.#held.handBack(pool.takeUnstarted());
    this.#held.handBack(this.#transfers.downloading);
    pool.requeueWaiting?.();
    await pool.idle();
    await this.flushed();
  }

  /** The number of unfinished at-most-once tasks. */
  get once(): number {
    return this.#held.once;
  }

  /** Aborts repeatable tasks, and waits until the results of the at-most-once tasks are recorded. */
  async drainOnce(): Promise<void> {
    this.#held.abortRepeatable();
    await this.#options.pool.idle();
    await this.flushed();
  }

  /** Resolves when all results are written. */
  flushed(): Promise<void> {
    return this.#held.flushed();
  }

  /** Like `end`, for a graceful stop: the primary does not report the remaining assignments as lost. Never rejects. */
  async leave(): Promise<void> {
    if (this.#phase === 'over') return;
    const { client, settings, logger } = this.#options;
    const { isIdle } = this.#held;
    this.end();
    const layout = new Layout(settings.root);
    await tryRecordStop(client, { layout, workerId: this.workerId, stop: isIdle ? 'idle' : 'busy', logger });
  }

  /** Stops all writes. Remaining assignments are reassigned when the client closes its session. */
  end(): void {
    this.#phase = 'over';
    this.#lease.stop();
    this.#registration.close();
    this.#unlisten?.();
    this.#watcher.close();
    this.#held.writer.stop();
    this.#live.stop().catch(() => undefined);
    this.#progress.stop();
    this.#durable.close();
    this.#transfers.close();
    this.#streams.close();
    this.#held.clear();
  }

  #onSettings(): void {
    this.#options.pool.resize(this.#live.slots);
    this.#registration.changed();
  }

  #onLeaseRenewed(): void {
    const { pool, client } = this.#options;
    const sinceMs = performance.now() - HAND_BACK_MS;
    this.#held.handBack(pool.takeWaiting(sinceMs));
    if (this.#watcher.isSettled) this.#held.handBack(this.#bundles.takeIncomplete(sinceMs));
    if (client.state === 'connected') this.#registration.publishIfStale();
  }

  #onReconnected(): void {
    this.#options.logger.info(
      { event: 'worker_reconnected', workerId: this.workerId },
      'reconnected to the coordinator',
    );
    this.#held.writer.wake();
    this.#registration.reconnected();
    void this.#watcher.reconcile(() => this.#held.all.values());
  }

  #record(): WorkerRecord {
    return buildSessionRecord(this.#options, {
      slots: this.slots,
      queues: this.#live.queues,
      phase: this.#phase === 'accepting' ? 'accepting' : 'draining',
      host: this.#origin.host,
      awaitingStore: this.#transfers.stalled,
      awaitingBlob: this.blobWaits.taskIds,
    });
  }

  #lose(reason: string): void {
    if (this.#phase === 'over') return;
    const unwritten = this.#held.all.size;
    this.end();
    this.#options.logger.warn(
      { event: 'worker_session_lost', workerId: this.workerId, unwritten, reason },
      'worker session lost; aborting its tasks',
    );
    if (this.#isRegistered) this.#options.onLost(reason);
  }
}
