import { deferred, type Logger } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import { onAbort } from '@reeve/base/signals';
import { type Client, monotonicClock } from '@reeve/client';
import { type AttemptSpec, completeSettings, WorkerSession, type WorkerSettings } from '@reeve/execution';
import {
  type AuthorizeChild,
  CallHosts,
  ChildService,
  type HostingBudget,
  RemotePool,
  RemoteWorkerStore,
} from '@reeve/execution/remote';
import { BlobWaits, type CompletionResult, TaskStore } from '@reeve/task-store';
import type { Layout, TaskId, WorkerRecord } from '@reeve/tasks';
import type { Lease, ValueReferences } from './lease.ts';
import { interrupted } from './lease.ts';
import { LiveLogs, type ServedLiveLogs } from './live-logs.ts';
import { dropPlaintext } from './reported-plaintext.ts';
import { findStoreDeadline } from './store-wait.ts';
import { TaskInputs } from './task-inputs.ts';
import { TaskReports } from './task-reports.ts';
import type { TurnAnswer, TurnRequest } from './turn-schemas.ts';
import type { WorkerValues } from './worker-values.ts';

export interface RemoteWorkerOptions {
  /** Holds the worker's session. */
  readonly client: Client;
  readonly layout: Layout;
  readonly logger: Logger;
  readonly tls?: WorkerSettings['tls'] | undefined;
  /** The worker's registration. */
  readonly record: WorkerRecord;
  /** The lease of the worker's first request to this console. */
  readonly lease: Lease;
  readonly values: WorkerValues;
  readonly references: ValueReferences;
  readonly budget: HostingBudget;
  readonly taskLogs: ServedLiveLogs | undefined;
  /** The connect string, for error messages. */
  readonly servers: string;
  /** Called for each attempt whose result was recorded. */
  readonly onAttempt: WorkerSettings['onAttempt'];
  /** This console can no longer serve the worker. Its next poll resumes the session or starts a new one. */
  readonly onClosed: () => void;
}

/** The HTTP request behind a long poll. */
export interface WaitOptions {
  /** Aborted when the client disconnects. */
  readonly signal: AbortSignal;
  /** Waits without counting against the limit on concurrent requests. */
  readonly whileWaiting: <T>(wait: () => Promise<T>) => Promise<T>;
  readonly authorizeChild: AuthorizeChild;
}

/** The response to a poll, and the contents of the next lease. */
export type PollResult = Omit<TurnAnswer, 'lease' | 'inlineBytesMax' | 'outputId'> & {
  readonly nextLease: Pick<Lease, 'tasks' | 'stops' | 'unstoredAt' | 'endsAt'>;
};

/** The share of the lease that a poll may wait. If its response is lost, the next poll is still in time. */
const WAIT_SHARE = 1 / 3;
/** The share of the lease that is reserved for the worker to stop its tasks. */
const MARGIN_SHARE = 0.1;
const GRACE_MS = 2_000;
const WITHDRAW_MS_MAX = 1_000;
/** A worker resends an unstored value only with its next poll, so its polls are short for a while. */
const RESEND = { withinMs: 3_000, waitMsMax: 500 };

/** Holds the session of an HTTP worker while it polls this console. */
export class RemoteWorker {
  readonly inputs: TaskInputs;
  readonly blobWaits = new BlobWaits();
  readonly #options: RemoteWorkerOptions;
  readonly #pool: RemotePool;
  readonly #store: RemoteWorkerStore;
  readonly #session: WorkerSession;
  readonly #reports: TaskReports;
  readonly #logs: LiveLogs;
  readonly #children: ChildService;
  readonly #calls: CallHosts;
  readonly #slots: number;
  readonly #closed = new AbortController();
  #turn: symbol | undefined;
  #changed = deferred();

  constructor(options: RemoteWorkerOptions) {
    const { client, layout, logger, record, lease, values, references, budget, servers: connect, tls } = options;
    this.#options = options;
    const { workerId } = lease;
    this.#store = new RemoteWorkerStore(client, workerId, layout);
    this.#logs = new LiveLogs(options.taskLogs?.logs);
    this.#pool = new RemotePool({
      taken: lease.tasks.map((task) => ({ ...task, stoppedFor: findStop(lease, task.taskId) })),
      handlers: { names: record.handlers, runOptions: lease.runOptions },
      graceMs: GRACE_MS,
      durable: { hasRoom: () => budget.hasRoom, begin: (task) => this.#calls.begin(task) },
      onEnd: (spec, end) => {
        this.#logs.ended(spec.taskId, end);
        this.#calls.ended(spec, end);
      },
      announceStart: (spec) => this.#session.requests.announceStart(spec),
      onNotStopped: (spec) => logNotStopped(logger, spec),
      onChange: () => this.#notify(),
    });
    this.#slots = lease.slots;
    const { blobWaits } = this;
    const findSensitive = () => this.#pool.handlers.sensitive;
    const children = new ChildService({ client, root: layout.root, connect, tls, blobWaits, findSensitive });
    this.#children = children;
    this.#session = new WorkerSession({
      client,
      store: this.#store,
      pool: this.#pool,
      settings: toSettings(options, this.#slots),
      handlers: () => record.handlers,
      startedAt: record.startedAt,
      logger,
      onLost: () => this.#close(),
      blobWaits,
      nameSkippedUndos: (taskId, error, signal) => children.nameSkippedUndos(taskId, error, signal),
      awaitChild: (parent, child, signal) => children.awaitChild(parent, child, signal),
      remote: {
        host: record.host,
        pid: record.pid,
        ...(record.encryption && { encryption: record.encryption }),
        onReleased: (taskId, result) => {
          this.#calls.release(taskId);
          this.#logs.ended(taskId);
          this.#reports.released(taskId, result);
        },
      },
    });
    const hosting = { pool: this.#pool, session: this.#session, children, references, budget, logger };
    this.#calls = new CallHosts({ ...hosting, graceMs: GRACE_MS, onChange: () => this.#notify() });
    const shared = { pool: this.#pool, references, closed: this.#closed.signal };
    const lookUpResult = (taskId: TaskId) => this.#lookUpResult(taskId);
    this.#reports = new TaskReports({
      ...shared,
      requests: this.#session.requests,
      values,
      logs: this.#logs,
      waits: this.blobWaits,
      lookUpResult,
      awaitKey: (spec, keyId) => {
        this.#calls.release(spec.taskId);
        this.#session.awaitKey(spec, keyId);
      },
    });
    this.inputs = new TaskInputs({ ...shared, values: this.#session.values, onLoaded: () => this.#notify() });
    client.onSession(({ to }) => {
      // Another console may have taken over the session, and reconnecting would take it back.
      if (to !== 'connected') this.#close();
    });
  }

  /** Loads the worker's assignments. */
  async begin(): Promise<void> {
    await this.#session.begin();
  }

  isEncrypted(taskId: string, fence: number): boolean {
    return this.#pool.given(taskId, fence)?.spec.encryptionKeyId !== undefined;
  }

  /** Processes the worker's report, and responds as soon as there is a new task or stop request. */
  async turn(given: TurnRequest, lease: Lease, waitOptions: WaitOptions): Promise<PollResult> {
    const reported = dropPlaintext(given, (taskId, fence) => this.isEncrypted(taskId, fence));
    const arrivedAt = monotonicClock.now();
    const turn = Symbol('turn');
    this.#turn = turn;
    // A newer poll ends the one that is waiting.
    this.#notify();
    if (reported.phase === 'draining') void this.#session.drain();
    this.#lendSlots(reported);
    const poll = { authorize: waitOptions.authorizeChild, isDraining: reported.phase === 'draining' };
    const isUrgent = this.#calls.receive(reported.running, poll);
    const { finished, unstored } = await this.#reports.record(reported, findStoreDeadline(lease));
    // The worker keeps a result that the blob store has not taken, so its task still counts as running.
    const request = {
      ...reported,
      running: [...reported.running, ...reported.finished.filter(({ taskId }) => unstored.includes(taskId))],
    };
    const unstoredAt = unstored.length > 0 ? Date.now() : lease.unstoredAt;
    const waitMsMax = Date.now() - (unstoredAt ?? 0) < RESEND.withinMs ? RESEND.waitMsMax : lease.leaseMs * WAIT_SHARE;
    const waitMs = isUrgent || reported.finished.length > 0 ? 0 : Math.min(request.waitMs, waitMsMax);
    const isOpen = () => this.#turn === turn && !waitOptions.signal.aborted;
    const updates = await this.#waitForUpdates({ request, lease, until: arrivedAt + waitMs, isOpen }, waitOptions);
    const leaseMs = this.#options.client.sessionDeadline - arrivedAt - lease.leaseMs * MARGIN_SHARE;
    const endsAt = Math.floor(Date.now() + arrivedAt + leaseMs - monotonicClock.now());
    return {
      ...updates,
      nextLease: { ...updates.nextLease, unstoredAt, endsAt },
      finished,
      ...(unstored.length > 0 && { unstored }),
      leaseMs: Math.max(0, Math.floor(leaseMs)),
    };
  }

  /**
   * Stops serving the worker. `resting`: it has not polled for a while, and gets no tasks until it does. `moving`:
   * another console may continue at once. `leaving`: it has unregistered, and its tasks are reassigned.
   */
  async release(how: 'resting' | 'moving' | 'leaving'): Promise<void> {
    if (this.#closed.signal.aborted) return;
    const { client } = this.#options;
    if (how !== 'moving') {
      void this.#session.drain();
      if (how === 'leaving') this.#pool.returnAll();
      await withTimeout(this.#session.flushed(), WITHDRAW_MS_MAX);
      // Replies arrive in request order, so all earlier writes are done after this one.
      await this.#store.announcedAt({ timeoutMs: WITHDRAW_MS_MAX }).catch(() => undefined);
    }
    if (how === 'leaving') {
      await this.#session.leave();
      await client.close();
    }
    this.#close();
  }

  #close(): void {
    if (this.#closed.signal.aborted) return;
    this.#closed.abort();
    this.#session.end();
    this.#calls.close();
    this.#logs.close();
    void this.#children.close();
    void this.#pool.abortAll();
    this.#notify();
    this.#options.onClosed();
  }

  #notify(): void {
    this.#changed.resolve();
    this.#changed = deferred();
  }

  async #waitForUpdates({ request, lease, until, isOpen }: PendingPoll, { signal, whileWaiting }: WaitOptions) {
    const running = toFences(request.running);
    const taken = toFences(lease.tasks);
    for (;;) {
      const changed = this.#changed.promise;
      const due = isOpen() ? await this.#pool.take({ running, taken, free: request.free }) : [];
      const tasks = this.inputs.toApiTasks(due, request);
      if (this.#closed.signal.aborted) throw interrupted();
      const stop = request.running.flatMap(({ taskId, fence }) => {
        const why = this.#calls.findEnding({ taskId, fence }) ? undefined : this.#pool.reasonToStop(taskId, fence);
        return why === undefined ? [] : [{ taskId, why }];
      });
      const stops = stop.map(({ taskId, why }) => `${taskId} ${why}`);
      const exchanges = this.#calls.answer(request.running);
      const isNew = tasks.length + exchanges.length > 0 || stops.some((one) => !lease.stops.includes(one));
      const leftMs = until - monotonicClock.now();
      if (!isNew && leftMs > 0 && isOpen()) {
        await whileWaiting(() => waitForChange(changed, leftMs, signal));
        continue;
      }
      const held = [...request.running, ...tasks].flatMap(
        (task) => this.#pool.given(task.taskId, task.fence) ?? this.#calls.findEnding(task) ?? [],
      );
      const has = held.map(({ taskId, fence, batch, at, hasReturned }) => ({ taskId, fence, batch, at, hasReturned }));
      return { tasks, stop, ...(exchanges.length > 0 && { exchanges }), nextLease: { tasks: has, stops } };
    }
  }

  /** Lets the primary fill the slots that the worker offers in place of tasks that only wait. */
  #lendSlots({ running, free }: TurnRequest): void {
    const pool = this.#pool;
    const countSlots = (tasks: typeof running) =>
      new Set(tasks.map(({ taskId, fence }) => pool.given(taskId, fence)?.spec.bundleId ?? taskId)).size;
    const idle = countSlots(running.filter(({ uploading, blocked }) => uploading ?? blocked));
    const extraSlots = idle && Math.max(0, Math.min(idle, countSlots(running) + free - this.#slots));
    const hasBlockedHolder = running.some(
      ({ taskId, fence, blocked }) => blocked && pool.given(taskId, fence)?.spec.needs,
    );
    if (extraSlots === pool.extraSlots && hasBlockedHolder === pool.hasBlockedHolder) return;
    Object.assign(pool, { extraSlots, hasBlockedHolder });
    this.#session.slotsChanged();
  }

  async #lookUpResult(taskId: TaskId): Promise<CompletionResult> {
    const tasks = new TaskStore(this.#options.client, this.#options.layout);
    const [[status], [retry]] = await Promise.all([tasks.readStatuses([taskId]), tasks.readRetries([taskId])]);
    const last = status?.kind === 'found' ? status.value.workerId : undefined;
    const before = retry?.kind === 'found' ? retry.value.history?.at(-1)?.workerId : undefined;
    return (last ?? before) === this.#store.workerId ? 'written' : 'taken';
  }
}

interface PendingPoll {
  readonly request: TurnRequest;
  readonly lease: Lease;
  readonly until: number;
  readonly isOpen: () => boolean;
}

function toSettings(options: RemoteWorkerOptions, slots: number) {
  const { record, lease, layout, tls, taskLogs, onAttempt, logger } = options;
  const { queues, fleet, labels, memoryMb: memoryMaxMb, resources } = record;
  return completeSettings({
    connect: '',
    root: layout.root,
    name: lease.workerId.replace(/-[^-]*$/, ''),
    slots,
    queues,
    fleet,
    labels,
    ...(tls && { tls }),
    ...(taskLogs && { taskLogs }),
    ...(memoryMaxMb !== undefined && { memoryMaxMb }),
    ...(resources && { resources }),
    onAttempt,
    logger,
    graceMs: GRACE_MS,
  });
}

function logNotStopped(logger: Logger, { taskId, workerId }: AttemptSpec): void {
  logger.warn(
    { event: 'handler_not_stopped', taskId, workerId },
    'a handler ignored its abort signal and was abandoned; its code may still be running',
  );
}

function findStop({ stops }: Lease, taskId: string) {
  return (['cancelled', 'timed_out'] as const).find((why) => stops.includes(`${taskId} ${why}`));
}

function toFences(tasks: readonly { readonly taskId: string; readonly fence: number }[]) {
  return new Map(tasks.map(({ taskId, fence }) => [taskId, fence]));
}

/** Resolves on a change, on the timeout, or when the client disconnects. */
async function waitForChange(changed: Promise<void>, ms: number, signal: AbortSignal): Promise<void> {
  const left = deferred();
  const unsubscribe = onAbort(signal, left.resolve);
  await withTimeout(Promise.race([changed, left.promise]), ms);
  unsubscribe();
}
