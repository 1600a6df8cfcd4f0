import { isDeepStrictEqual } from 'node:util';
import { type Deferred, deferred, ignoreCodes, type Logger } from '@reeve/base';
import { withTimeout } from '@reeve/base/async';
import { setTimeout } from '@reeve/base/timers';
import { type Client, monotonicClock } from '@reeve/client';
import {
  type AttemptSpec,
  clampFraction,
  completeSettings,
  toProgressNote,
  WorkerSession,
  type WorkerSettings,
} from '@reeve/execution';
import { type DeliveredTask, RemotePool, RemoteWorkerStore, toStreamFailure } from '@reeve/execution/remote';
import { ReeveError } from '@reeve/sdk';
import { type CompletionResult, isFinalBlobError, TaskStore } from '@reeve/task-store';
import type { AttemptResult, Layout, TaskId, WorkerRecord } from '@reeve/tasks';
import type { Lease } from './lease.ts';
import { parseReportedResult } from './reported-result.ts';
import { parseReportedWrites } from './reported-writes.ts';
import type { ReportedFinished, ReportedRunning, TurnAnswer, TurnRequest } from './turn-schemas.ts';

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
}

/** The response to a poll, and the contents of the next lease. */
export type PollResult = Omit<TurnAnswer, 'lease'> & { readonly nextLease: Pick<Lease, 'tasks' | 'stops'> };

/** The poll was not processed, or only in part. It is safe to repeat. */
export function interrupted(cause?: unknown): ReeveError {
  const advice = 'Repeat the request.';
  const message = 'The worker session was interrupted: another console took it over, or no coordinator is reachable';
  return new ReeveError({ code: 'unreachable', advice }, message, { cause });
}

/** The share of the lease that a poll may wait. If its response is lost, the next poll is still in time. */
const WAIT_SHARE = 1 / 3;
/** The share of the lease that is reserved for the worker to stop its tasks. */
const MARGIN_SHARE = 0.1;
const GRACE_MS = 2_000;
const WITHDRAW_MS_MAX = 1_000;

/** Holds the session of an HTTP worker while it polls this console. */
export class RemoteWorker {
  readonly #options: RemoteWorkerOptions;
  readonly #pool: RemotePool;
  readonly #store: RemoteWorkerStore;
  readonly #session: WorkerSession;
  /** Results that are being written. */
  readonly #completions = new Map<string, Deferred<CompletionResult>>();
  /** The latest published progress of each task. */
  readonly #progress = new Map<string, string>();
  #turn: symbol | undefined;
  #changed = deferred();
  #isClosed = false;

  constructor(options: RemoteWorkerOptions) {
    const { client, layout, logger, record, lease, onAttempt } = options;
    this.#options = options;
    const { workerId } = lease;
    this.#store = new RemoteWorkerStore(client, workerId, layout);
    this.#pool = new RemotePool({
      taken: lease.tasks.map((task) => ({ ...task, stoppedFor: findStop(lease, task.taskId) })),
      graceMs: GRACE_MS,
      onEnd: (spec, end) => this.#session.ended(spec, end),
      announceStart: (spec) => this.#session.requests.announceStart(spec),
      onChange: () => this.#notify(),
    });
    const { slots, queues, fleet, labels, memoryMb: memoryMaxMb, host, pid } = record;
    const name = workerId.replace(/-[^-]*$/, '');
    const memory = memoryMaxMb === undefined ? {} : { memoryMaxMb };
    const request = {
      connect: '',
      root: layout.root,
      name,
      slots,
      queues,
      fleet,
      labels,
      ...(options.tls && { tls: options.tls }),
      ...memory,
      ...(record.resources && { resources: record.resources }),
      onAttempt,
      logger,
    };
    this.#session = new WorkerSession({
      client,
      store: this.#store,
      pool: this.#pool,
      settings: completeSettings({ ...request, graceMs: GRACE_MS }),
      handlers: () => record.handlers,
      startedAt: record.startedAt,
      logger,
      onLost: () => this.#close(),
      remote: { host, pid, onReleased: (taskId, result) => this.#released(taskId, result) },
    });
    client.onSession(({ to }) => {
      // Another console may have taken over the session, and reconnecting would take it back.
      if (to !== 'connected') this.#close();
    });
  }

  /** Loads the worker's assignments. */
  async begin(): Promise<void> {
    await this.#session.begin();
  }

  /** Processes the worker's report, and responds as soon as there is a new task or stop request. */
  async turn(reported: TurnRequest, lease: Lease, waitOptions: WaitOptions): Promise<PollResult> {
    const arrivedAt = monotonicClock.now();
    const turn = Symbol('turn');
    this.#turn = turn;
    // A newer poll ends the one that is waiting.
    this.#notify();
    if (reported.phase === 'draining') void this.#session.drain();
    const unstored: string[] = [];
    const keepUnstored =
      ({ taskId }: { readonly taskId: string }) =>
      (error: unknown) => {
        ignoreCodes('blob_store_unavailable')(error);
        return void unstored.push(taskId);
      };
    const [answers] = await Promise.all([
      Promise.all(reported.finished.map((one) => this.#onFinished(one).catch(keepUnstored(one)))),
      Promise.all(reported.running.map((one) => this.#onRunning(one).catch(keepUnstored(one)))),
    ]);
    const finished = answers.filter((answer) => answer !== undefined);
    // The worker keeps a result that the blob store has not taken, so its task still counts as running.
    const request = {
      ...reported,
      running: [...reported.running, ...reported.finished.filter(({ taskId }) => unstored.includes(taskId))],
    };
    const waitMs = reported.finished.length > 0 ? 0 : Math.min(request.waitMs, lease.leaseMs * WAIT_SHARE);
    const isOpen = () => this.#turn === turn && !waitOptions.signal.aborted;
    const updates = await this.#waitForUpdates({ request, lease, until: arrivedAt + waitMs, isOpen }, waitOptions);
    const leaseMs = this.#options.client.sessionDeadline - arrivedAt - lease.leaseMs * MARGIN_SHARE;
    return {
      ...updates,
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
    if (this.#isClosed) return;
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
    if (this.#isClosed) return;
    this.#isClosed = true;
    this.#session.end();
    void this.#pool.abortAll();
    const error = interrupted();
    for (const completion of this.#completions.values()) completion.reject(error);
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
      const tasks = isOpen() ? await this.#pool.take({ running, taken, free: request.free }) : [];
      // A task that another console has delivered was added without its values.
      for (const { spec } of tasks.filter(({ spec }) => this.#session.values.needsLoad(spec)))
        await this.#session.values.load(spec).catch((error: unknown) => Promise.reject(interrupted(error)));
      if (this.#isClosed) throw interrupted();
      const stop = request.running.flatMap(({ taskId, fence }) => {
        const why = this.#pool.reasonToStop(taskId, fence);
        return why === undefined ? [] : [{ taskId, why }];
      });
      const stops = stop.map(({ taskId, why }) => `${taskId} ${why}`);
      const isNew = tasks.length > 0 || stops.some((one) => !lease.stops.includes(one));
      const leftMs = until - monotonicClock.now();
      if (!isNew && leftMs > 0 && isOpen()) {
        await whileWaiting(() => waitForChange(changed, leftMs, signal));
        continue;
      }
      const still = request.running.flatMap(({ taskId, fence }) => this.#pool.given(taskId, fence) ?? []);
      const has = [...still, ...tasks].map(({ taskId, fence, batch, at }) => ({ taskId, fence, batch, at }));
      return { tasks: tasks.map(toApiTask), stop, nextLease: { tasks: has, stops } };
    }
  }

  /** Finishes an attempt. Resolves when the result is durable. */
  async #onFinished(reported: ReportedFinished): Promise<TurnAnswer['finished'][number]> {
    const { taskId, fence } = reported;
    const running = this.#pool.given(taskId, fence);
    if (running !== undefined) await this.#save(reported, running.spec);
    const failure = running && (await this.#storeStreams(reported, running));
    const { values } = this.#session;
    let result = failure ?? parseReportedResult(reported, running?.at ?? Date.now());
    if (running !== undefined && values.needsStore(result)) result = await values.storeResult(running.spec, result);
    // A concurrent poll may have reported the same result meanwhile.
    const given = this.#pool.given(taskId, fence);
    const completion = this.#completions.get(taskId) ?? deferred<CompletionResult>();
    if (given !== undefined) {
      this.#completions.set(taskId, completion);
      this.#finishDelivered(reported, given, result);
    } else if (!this.#completions.has(taskId)) return { taskId, is: await this.#lookUpResult(taskId as TaskId) };
    return { taskId, is: await completion.promise };
  }

  #finishDelivered(reported: ReportedFinished, given: DeliveredTask, result: AttemptResult): void {
    const { spec } = given;
    if (reported.log !== undefined)
      this.#session.requests.onOutput(spec, [{ at: Date.now(), stream: 'log', text: reported.log }]);
    if (reported.returned === true && spec.repeat === 'once') this.#pool.takeBack(given);
    else this.#pool.end(given, result);
  }

  /** For a result that is repeated because the response was lost: looks up whether it was written. */
  async #lookUpResult(taskId: TaskId): Promise<CompletionResult> {
    const tasks = new TaskStore(this.#options.client, this.#options.layout);
    const [[status], [retry]] = await Promise.all([tasks.readStatuses([taskId]), tasks.readRetries([taskId])]);
    const last = status?.kind === 'found' ? status.value.workerId : undefined;
    const before = retry?.kind === 'found' ? retry.value.history?.at(-1)?.workerId : undefined;
    return (last ?? before) === this.#store.workerId ? 'written' : 'taken';
  }

  #released(taskId: string, result: CompletionResult | 'handed_back'): void {
    this.#completions.get(taskId)?.resolve(result === 'taken' ? 'taken' : 'written');
    this.#completions.delete(taskId);
    this.#progress.delete(taskId);
  }

  async #onRunning(reported: ReportedRunning): Promise<void> {
    const given = this.#pool.given(reported.taskId, reported.fence);
    if (given === undefined) return;
    const { spec } = given;
    const { progress: fraction, note = '' } = reported;
    if (fraction !== undefined && this.#progress.get(reported.taskId) !== `${fraction} ${note}`) {
      this.#progress.set(reported.taskId, `${fraction} ${note}`);
      this.#session.requests.reportProgress(spec, { fraction: clampFraction(fraction), note: toProgressNote(note) });
    }
    // First, because the worker does not resend its writes if only its checkpoint was not stored.
    const failure = await this.#storeStreams(reported, given);
    if (failure !== undefined && this.#pool.given(given.taskId, given.fence) === given) this.#pool.end(given, failure);
    else await this.#save(reported, spec);
  }

  /** Also voids the chunks of earlier attempts. Returns the failure of an attempt whose writes cannot be stored. */
  async #storeStreams(reported: ReportedRunning, { spec, at }: DeliveredTask): Promise<AttemptResult | undefined> {
    if (!reported.writes?.length && spec.hasStreams !== true) return undefined;
    const writes = parseReportedWrites(reported);
    if (Array.isArray(writes)) for (const write of writes) this.#session.requests.writeStream(spec, write);
    const failure = Array.isArray(writes) ? await this.#session.requests.flushStreams(spec) : writes;
    if (this.#isClosed) throw interrupted();
    return failure && { ...toStreamFailure(failure), startedAt: at };
  }

  async #save(reported: ReportedRunning | ReportedFinished, spec: AttemptSpec): Promise<void> {
    // Workers repeat the state in each poll, so an unchanged one is skipped.
    if (!('save' in reported) || isDeepStrictEqual(reported.save, spec.checkpoint?.state)) return;
    try {
      await this.#session.requests.save(
        spec,
        reported.save,
        await this.#session.values.toCheckpoint(spec, reported.save),
      );
    } catch (cause) {
      if (!isFinalBlobError(cause)) throw cause;
      // The worker cannot know the cluster's limit, and rejecting the poll would stop its other tasks.
      const given = this.#pool.given(reported.taskId, reported.fence);
      const error = { code: 'handler_failed', errorCode: 'state_invalid', message: cause.message };
      if (given !== undefined) this.#pool.end(given, { kind: 'failed', error, retry: 'never', startedAt: given.at });
    }
  }
}

interface PendingPoll {
  readonly request: TurnRequest;
  readonly lease: Lease;
  readonly until: number;
  readonly isOpen: () => boolean;
}

function findStop({ stops }: Lease, taskId: string) {
  return (['cancelled', 'timed_out'] as const).find((why) => stops.includes(`${taskId} ${why}`));
}

function toFences(tasks: readonly { readonly taskId: string; readonly fence: number }[]) {
  return new Map(tasks.map(({ taskId, fence }) => [taskId, fence]));
}

function toApiTask({ taskId, fence, spec }: DeliveredTask): TurnAnswer['tasks'][number] {
  const { attempt, work, queue, timeoutMs, repeat, checkpoint, trace, deferrals } = spec;
  const { handler, payload } = work.kind === 'handler' ? work : { handler: '', payload: undefined };
  return {
    taskId,
    fence,
    attempt,
    handler,
    payload,
    queue,
    ...(deferrals && { deferrals }),
    ...(timeoutMs > 0 && { timeoutMs }),
    ...(spec.shard && { shard: spec.shard }),
    ...(repeat === 'once' && { once: true }),
    ...(checkpoint?.state !== undefined && { saved: checkpoint.state }),
    ...(trace && { trace }),
  };
}

/** Resolves on a change, on the timeout, or when the client disconnects. */
async function waitForChange(changed: Promise<void>, ms: number, signal: AbortSignal): Promise<void> {
  const over = deferred();
  const timer = setTimeout(over.resolve, ms);
  signal.addEventListener('abort', over.resolve as () => void, { once: true });
  await Promise.race([changed, over.promise]);
  clearTimeout(timer);
  signal.removeEventListener('abort', over.resolve as () => void);
}
