import { isDeepStrictEqual } from 'node:util';
import { type Deferred, deferred, type Logger } from '@reeve/base';
import { setTimeout, sleep } from '@reeve/base/timers';
import { type Client, monotonicClock } from '@reeve/client';
import {
  type AttemptSpec,
  clampFraction,
  completeSettings,
  toProgressNote,
  WorkerSession,
  type WorkerSettings,
} from '@reeve/execution';
import { type GivenTask, RemotePool, RemoteWorkerStore } from '@reeve/execution/remote';
import { ReeveError } from '@reeve/sdk';
import { type CompletionResult, TaskStore } from '@reeve/task-store';
import { CHECKPOINT_BYTES_MAX, type Layout, type TaskId, type WorkerRecord } from '@reeve/tasks';
import { ApiError } from '../api/api-error.ts';
import type { Lease } from './lease.ts';
import { endOf } from './reported-result.ts';
import type { SaidFinished, SaidRunning, TurnAnswer, TurnRequest } from './turn-schemas.ts';

/** What a worker of another machine is served with. */
export interface RemoteWorkerParts {
  /** Of its session. */
  readonly client: Client;
  readonly layout: Layout;
  readonly logger: Logger;
  /** As it was registered. */
  readonly record: WorkerRecord;
  /** With which it came here. */
  readonly lease: Lease;
  readonly onAttempt: WorkerSettings['onAttempt'];
  /** Nothing more can be done for it here: its next turn goes on elsewhere, or anew. */
  readonly onOver: () => void;
}

/** How an answer is waited for. */
export interface Patience {
  /** Fires when nobody waits for it any more. */
  readonly signal: AbortSignal;
  /** Waits without counting among the requests that are worked on. */
  readonly whileWaiting: <T>(wait: () => Promise<T>) => Promise<T>;
}

/** The answer to a turn, and what the worker knows once it has taken it. */
export type Turned = Omit<TurnAnswer, 'lease'> & { readonly knows: Pick<Lease, 'tasks' | 'stops'> };

/** The turn was not heard, or only in part: it does no harm to say it again. */
export function interrupted(cause?: unknown): ReeveError {
  const advice = 'Say the same again.';
  const message = 'the session of the worker was interrupted: another console has it, or no coordinator answers';
  return new ReeveError({ code: 'unreachable', advice }, message, { cause });
}

/** So much of its lease a turn may wait: the next one is answered in time even if this answer is lost. */
const WAIT_SHARE = 1 / 3;
/** Of its lease, so much is left for a worker to end what it runs. */
const MARGIN_SHARE = 0.1;
const GRACE_MS = 2_000;
const WITHDRAW_MS_MAX = 1_000;

/** A worker that speaks HTTP, for as long as it comes to this console: its session is held here, and its tasks are told. */
export class RemoteWorker {
  readonly #parts: RemoteWorkerParts;
  readonly #pool: RemotePool;
  readonly #store: RemoteWorkerStore;
  readonly #session: WorkerSession;
  /** What waits to be written. */
  readonly #endings = new Map<string, Deferred<CompletionResult>>();
  /** How far tasks are, as it was shown last. */
  readonly #shown = new Map<string, string>();
  #turn: symbol | undefined;
  #bell = deferred();
  #state: 'here' | 'over' = 'here';

  constructor(parts: RemoteWorkerParts) {
    const { client, layout, logger, record, lease, onAttempt } = parts;
    this.#parts = parts;
    const { workerId } = lease;
    this.#store = new RemoteWorkerStore(client, workerId, layout);
    this.#pool = new RemotePool({
      taken: lease.tasks,
      graceMs: GRACE_MS,
      onEnd: (execution, end) => this.#session.ended(execution, end),
      announceStart: (execution) => this.#session.announceStart(execution),
      onNews: () => this.#ring(),
    });
    const { slots, queues, fleet, labels, memoryMb: memoryMaxMb, host, pid } = record;
    const name = workerId.replace(/-[^-]*$/, '');
    const memory = memoryMaxMb === undefined ? {} : { memoryMaxMb };
    const asked = { connect: '', root: layout.root, name, slots, queues, fleet, labels, ...memory, onAttempt, logger };
    this.#session = new WorkerSession({
      client,
      store: this.#store,
      pool: this.#pool,
      settings: completeSettings({ ...asked, graceMs: GRACE_MS }),
      handlers: () => record.handlers,
      startedAt: record.startedAt,
      logger,
      onLost: () => this.#over(),
      remote: { host, pid, onReleased: (taskId, result) => this.#released(taskId, result) },
    });
    client.onSession(({ to }) => {
      // Another console may have it now: to connect again would take it away from there.
      if (to !== 'connected') this.#over();
    });
  }

  /** Reads what it has been given. */
  async begin(): Promise<void> {
    await this.#session.begin();
  }

  /** Takes what the worker says, and answers as soon as there is something to tell it. */
  async turn(asked: TurnRequest, lease: Lease, patience: Patience): Promise<Turned> {
    const arrivedAt = monotonicClock.now();
    const turn = Symbol('turn');
    this.#turn = turn;
    // A newer turn ends the one that waits.
    this.#ring();
    if (asked.phase === 'draining') void this.#session.drain();
    const [finished] = await Promise.all([
      Promise.all(asked.finished.map((one) => this.#end(one))),
      Promise.all(asked.running.map((one) => this.#hear(one))),
    ]);
    const waitMs = finished.length > 0 ? 0 : Math.min(asked.waitMs, lease.leaseMs * WAIT_SHARE);
    const isOpen = () => this.#turn === turn && !patience.signal.aborted;
    const news = await this.#news({ asked, lease, until: arrivedAt + waitMs, isOpen }, patience);
    const leaseMs = this.#parts.client.sessionDeadline - arrivedAt - lease.leaseMs * MARGIN_SHARE;
    return { ...news, finished, leaseMs: Math.max(0, Math.floor(leaseMs)) };
  }

  /**
   * Lets go of it. `resting`: nothing has come from it for a while, so it is given nothing until it comes again. `moving`:
   * another console may go on at once. `leaving`: it is gone for good, and what it has goes to others.
   */
  async release(how: 'resting' | 'moving' | 'leaving'): Promise<void> {
    if (this.#state === 'over') return;
    const { client } = this.#parts;
    if (how !== 'moving') {
      void this.#session.drain();
      if (how === 'leaving') this.#pool.returnAll();
      await Promise.race([this.#session.flushed(), sleep(WITHDRAW_MS_MAX, { ref: false })]);
      // Answers come in the order of the requests: behind this one, all is written.
      await this.#store.announcedAt({ timeoutMs: WITHDRAW_MS_MAX }).catch(() => undefined);
    }
    if (how === 'leaving') {
      this.#session.end();
      await client.close();
    }
    this.#over();
  }

  #over(): void {
    if (this.#state === 'over') return;
    this.#state = 'over';
    this.#session.end();
    void this.#pool.abortAll();
    const error = interrupted();
    for (const ending of this.#endings.values()) ending.reject(error);
    this.#ring();
    this.#parts.onOver();
  }

  #ring(): void {
    this.#bell.resolve();
    this.#bell = deferred();
  }

  async #news({ asked, lease, until, isOpen }: Waiting, { signal, whileWaiting }: Patience) {
    const running = attemptsOf(asked.running);
    const taken = attemptsOf(lease.tasks);
    for (;;) {
      const bell = this.#bell.promise;
      const tasks = isOpen() ? await this.#pool.take({ running, taken, free: asked.free }) : [];
      if (this.#state === 'over') throw interrupted();
      const stop = asked.running.flatMap(({ taskId, fence }) => {
        const why = this.#pool.reasonToStop(taskId, fence);
        return why === undefined ? [] : [{ taskId, why }];
      });
      const stops = stop.map(({ taskId, why }) => `${taskId} ${why}`);
      const isNew = tasks.length > 0 || stops.some((one) => !lease.stops.includes(one));
      const leftMs = until - monotonicClock.now();
      if (!isNew && leftMs > 0 && isOpen()) {
        await whileWaiting(() => ringing(bell, leftMs, signal));
        continue;
      }
      const still = asked.running.flatMap(({ taskId, fence }) => this.#pool.given(taskId, fence) ?? []);
      const has = [...still, ...tasks].map(({ taskId, fence, batch, at }) => ({ taskId, fence, batch, at }));
      return { tasks: tasks.map(told), stop, knows: { tasks: has, stops } };
    }
  }

  /** Takes the end of an attempt, and says when that is on disk. */
  async #end(said: SaidFinished): Promise<TurnAnswer['finished'][number]> {
    const { taskId, fence } = said;
    const running = this.#pool.given(taskId, fence);
    if (running !== undefined) await this.#save(said, running.execution);
    // Another turn may have said the same meanwhile.
    const given = this.#pool.given(taskId, fence);
    const ending = this.#endings.get(taskId) ?? deferred<CompletionResult>();
    if (given !== undefined) {
      this.#endings.set(taskId, ending);
      this.#endGiven(said, given);
    } else if (!this.#endings.has(taskId)) return { taskId, is: await this.#fateOf(taskId as TaskId) };
    return { taskId, is: await ending.promise };
  }

  #endGiven(said: SaidFinished, given: GivenTask): void {
    const { execution, at } = given;
    if (said.log !== undefined) this.#session.onOutput(execution, [{ at: Date.now(), stream: 'log', text: said.log }]);
    if (said.returned === true && execution.repeat === 'once') this.#pool.takeBack(given);
    else this.#pool.end(given, endOf(said, at));
  }

  /** What was said before, in a turn whose answer was lost, is as it was written then. */
  async #fateOf(taskId: TaskId): Promise<CompletionResult> {
    const tasks = new TaskStore(this.#parts.client, this.#parts.layout);
    const [[status], [retry]] = await Promise.all([tasks.readStatuses([taskId]), tasks.readRetries([taskId])]);
    const last = status?.kind === 'found' ? status.value.workerId : undefined;
    const before = retry?.kind === 'found' ? retry.value.history?.at(-1)?.workerId : undefined;
    return (last ?? before) === this.#store.workerId ? 'written' : 'taken';
  }

  #released(taskId: string, result: CompletionResult | 'handed_back'): void {
    this.#endings.get(taskId)?.resolve(result === 'taken' ? 'taken' : 'written');
    this.#endings.delete(taskId);
    this.#shown.delete(taskId);
  }

  async #hear(said: SaidRunning): Promise<void> {
    const given = this.#pool.given(said.taskId, said.fence);
    if (given === undefined) return;
    const { execution } = given;
    const { progress: fraction, note = '' } = said;
    if (fraction !== undefined && this.#shown.get(said.taskId) !== `${fraction} ${note}`) {
      this.#shown.set(said.taskId, `${fraction} ${note}`);
      this.#session.tellProgress(execution, { fraction: clampFraction(fraction), note: toProgressNote(note) });
    }
    await this.#save(said, execution);
  }

  async #save(said: SaidRunning | SaidFinished, execution: AttemptSpec): Promise<void> {
    // Workers say it in each turn: what is on disk already is not written again.
    if (!('save' in said) || isDeepStrictEqual(said.save, execution.checkpoint?.state)) return;
    const bytes = Buffer.byteLength(JSON.stringify(said.save));
    if (bytes > CHECKPOINT_BYTES_MAX) {
      const message = `the state of task ${said.taskId} takes ${bytes} bytes, at most ${CHECKPOINT_BYTES_MAX}`;
      throw new ApiError({ code: 'invalid_argument' }, message);
    }
    await this.#session.save(execution, said.save);
  }
}

interface Waiting {
  readonly asked: TurnRequest;
  readonly lease: Lease;
  readonly until: number;
  readonly isOpen: () => boolean;
}

function attemptsOf(tasks: readonly { readonly taskId: string; readonly fence: number }[]) {
  return new Map(tasks.map(({ taskId, fence }) => [taskId, fence]));
}

/** A task in the words of the API. */
function told({ taskId, fence, execution }: GivenTask): TurnAnswer['tasks'][number] {
  const { attempt, work, queue, timeoutMs, repeat, checkpoint, trace } = execution;
  const { handler, payload } = work.kind === 'handler' ? work : { handler: '', payload: undefined };
  return {
    taskId,
    fence,
    attempt,
    handler,
    payload,
    queue,
    ...(timeoutMs > 0 && { timeoutMs }),
    ...(repeat === 'once' && { once: true }),
    ...(checkpoint?.state !== undefined && { saved: checkpoint.state }),
    ...(trace && { trace }),
  };
}

/** Until the bell rings, the time is up or nobody waits any more. */
async function ringing(bell: Promise<void>, ms: number, signal: AbortSignal): Promise<void> {
  const over = deferred();
  const timer = setTimeout(over.resolve, ms);
  signal.addEventListener('abort', over.resolve as () => void, { once: true });
  await Promise.race([bell, over.promise]);
  clearTimeout(timer);
  signal.removeEventListener('abort', over.resolve as () => void);
}
