import { type AttemptResult, failed } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptRequests, AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { Logger } from '@reeve/base';
import { ChildCalls } from '@reeve/durable/hosts/child-calls';
import type { ExchangeAnswer, ExchangeReport } from '@reeve/durable/hosts/exchange';
import { HostedAttempt } from '@reeve/durable/hosts/hosted-attempt';
import type { HostingBudget } from '@reeve/durable/hosts/hosting-budget';
import type { ChildAnswer, ChildPlacement, ChildRequest, EmitRequest } from '@reeve/sdk-core/in-handler';
import { estimateJsonSize, type TaskId } from '@reeve/tasks';
import type { ChildService } from '../session/child-service.ts';
import type { WorkerSession } from '../session/worker-session.ts';
import type { DeliveredTask, RemotePool } from './remote-pool.ts';

/** A response takes no further answers once it has this many bytes of them. The next poll gets the others. */
const RESPONSE_BYTES_TARGET = 1024 * 1024;

type Attempt = Pick<DeliveredTask, 'taskId' | 'fence'>;

export interface ReportedAttempt extends Attempt {
  readonly exchange?: ExchangeReport | undefined;
}

/** Resolves to the refusal if the worker's API key may not submit this child, make this emit, or have the task that the submit has joined. */
export type AuthorizeChild = (
  child: { readonly task: object } | { readonly joined: TaskId } | { readonly emit: EmitRequest },
) => Promise<ChildAnswer | undefined>;

export interface CallHostsOptions {
  readonly pool: RemotePool;
  readonly session: Pick<WorkerSession, 'requests' | 'ended' | 'checkLease'>;
  readonly children: Pick<ChildService, 'answer' | 'forget'>;
  readonly references: {
    sealChild(parent: Attempt, child: ChildPlacement): string;
    openChild(parent: Attempt, text: string): ChildPlacement | undefined;
  };
  readonly budget: HostingBudget;
  readonly graceMs: number;
  readonly logger: Logger;
  /** Called when a waiting poll may have something to return. */
  readonly onChange: () => void;
}

interface Hosted {
  readonly task: DeliveredTask;
  readonly host: HostedAttempt | ChildCalls;
  /** Whether its result is being written. */
  isEnding?: true;
}

/** Serves the calls of one HTTP worker's attempts: all those of durable handlers, and those about children of plain ones. */
export class CallHosts {
  readonly #options: CallHostsOptions;
  readonly #hosted = new Map<string, Hosted>();
  readonly #requests: AttemptRequests;
  /** The authorization check of the latest poll. It is set before any call arrives. */
  #authorize: AuthorizeChild | undefined;

  constructor(options: CallHostsOptions) {
    const { session } = options;
    const { requests } = session;
    this.#options = options;
    this.#requests = {
      child: (spec, request) => this.#askAboutChild(spec, request),
      checkLease: () => session.checkLease(),
      journal: (spec, request) => requests.journal(spec, request),
      save: (spec, state) => requests.save(spec, state),
      stream: (spec, write) => requests.writeStream(spec, write),
      flush: (spec) => requests.flushStreams(spec),
      output: (spec, pieces) => void requests.onOutput(spec, pieces),
      progress: (spec, progress) => requests.reportProgress(spec, progress),
    };
  }

  /** Starts the engine for a durable attempt that this console delivers, or has taken over. */
  begin(task: DeliveredTask): void {
    const { pool, budget, graceMs, logger, onChange } = this.#options;
    const { taskId, fence, spec } = task;
    this.release(taskId);
    budget.attempts += 1;
    const host = new HostedAttempt({
      spec,
      startedAt: task.at,
      requests: this.#requests,
      graceMs,
      logger,
      onChange,
      onBytes: (bytes) => {
        budget.bytes += bytes;
      },
      onEnd: (result) => void (pool.given(taskId, fence) === task && pool.end(task, result)),
    });
    this.#hosted.set(taskId, { task, host });
  }

  /** Takes the calls of a poll. Returns true if the poll must not wait. */
  receive(running: readonly ReportedAttempt[], poll: { authorize: AuthorizeChild; isDraining: boolean }): boolean {
    const { budget } = this.#options;
    this.#authorize = poll.authorize;
    const isHandingOver = poll.isDraining || budget.isOverdrawn;
    let isUrgent = false;
    for (const attempt of running) {
      const { exchange } = attempt;
      const host = exchange && this.#findHost(attempt);
      if (exchange === undefined || host === undefined) continue;
      if (exchange.unreadable !== undefined) this.#refuse(attempt, exchange.unreadable);
      isUrgent = host.receive(exchange) || exchange.more === true || isUrgent;
      // After a move between consoles, hand over only once the worker has resent its calls: the replay needs them to
      // reach the running steps and record their results.
      if (isHandingOver && host instanceof HostedAttempt && host.answer(exchange)?.resend !== true) host.handOver();
    }
    return isUrgent;
  }

  answer(running: readonly ReportedAttempt[]): (Attempt & ExchangeAnswer)[] {
    let room = RESPONSE_BYTES_TARGET;
    return running.flatMap(({ taskId, fence, exchange }) => {
      const answer = exchange && room > 0 ? this.#findHost({ taskId, fence })?.answer(exchange, room) : undefined;
      if (answer === undefined) return [];
      room -= estimateJsonSize(answer, room);
      return [{ taskId, fence, ...answer }];
    });
  }

  /** Records the result of an attempt that has left the pool. */
  ended(spec: AttemptSpec, result: AttemptResult): void {
    const { session } = this.#options;
    const hosted = this.#hosted.get(spec.taskId);
    if (hosted?.task.spec !== spec) return session.ended(spec, result);
    const { host } = hosted;
    if (host instanceof ChildCalls) {
      this.release(spec.taskId);
      return session.ended(spec, result);
    }
    hosted.isEnding = true;
    void host.loaded.then(() => {
      host.close();
      session.ended(spec, result);
    });
  }

  /**
   * Returns the attempt if its result is still being written. The worker must keep it until then, so that another
   * console can end it if this one fails.
   */
  findEnding({ taskId, fence }: Attempt): DeliveredTask | undefined {
    const hosted = this.#hosted.get(taskId);
    return hosted?.isEnding && hosted.task.fence === fence ? hosted.task : undefined;
  }

  /** Call it when a task is finished, handed back or reassigned. */
  release(taskId: string): void {
    const { children, budget, onChange } = this.#options;
    const hosted = this.#hosted.get(taskId);
    if (hosted === undefined) return;
    const { task, host } = hosted;
    this.#hosted.delete(taskId);
    host.close();
    // An HTTP worker awaits its submits, so one that is still under way has lost its attempt.
    children.forget(task.spec, { wasInterrupted: true });
    budget.bytes -= host.bytes;
    if (host instanceof ChildCalls) return;
    budget.attempts -= 1;
    onChange();
  }

  close(): void {
    for (const taskId of this.#hosted.keys()) this.release(taskId);
  }

  #refuse({ taskId, fence }: Attempt, message: string): void {
    const { pool } = this.#options;
    const task = pool.given(taskId, fence) as DeliveredTask;
    pool.end(task, { ...failed('result_invalid', message, 'never'), startedAt: task.at });
  }

  #findHost({ taskId, fence }: Attempt): Hosted['host'] | undefined {
    const { pool, references, budget, onChange } = this.#options;
    const task = pool.given(taskId, fence);
    if (task === undefined) return undefined;
    const known = this.#hosted.get(taskId);
    if (known?.task === task) return known.host;
    this.release(taskId);
    const host = new ChildCalls({
      ask: (request) => this.#askAboutChild(task.spec, request),
      seal: (child) => references.sealChild(task, child),
      unseal: (text) => references.openChild(task, text),
      onBytes: (bytes) => {
        budget.bytes += bytes;
      },
      onChange,
    });
    this.#hosted.set(taskId, { task, host });
    return host;
  }

  async #askAboutChild(spec: AttemptSpec, request: ChildRequest): Promise<ChildAnswer> {
    const { session, children } = this.#options;
    const subject =
      request.do === 'emit' ? { emit: request.request } : request.do === 'submit' && { task: request.task };
    const refusal = subject && (await this.#authorize?.(subject));
    if (refusal) return refusal;
    if (this.#hosted.get(spec.taskId)?.task.spec !== spec) return new Promise(() => {});
    const served = await children.answer(spec, request, session.requests.findChildRun(spec));
    const placed = request.do === 'submit' && served.kind === 'done' ? (served.value as ChildPlacement) : undefined;
    const answer = (placed?.how === 'joined' && (await this.#authorize?.({ joined: placed.taskId }))) || served;
    // If this console lost the attempt during the request, drop the failure: the handler repeats the call at another
    // console.
    const isCutOff = answer.kind === 'failed' && this.#hosted.get(spec.taskId)?.task.spec !== spec;
    return isCutOff ? new Promise(() => {}) : answer;
  }
}
