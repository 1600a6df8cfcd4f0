import { timeoutSignal } from '@reeve/base/timers';
import type { TaskReport, WorkerSummary } from '@reeve/sdk';

const ASK_MS_MAX = 5_000;
/** So many workers of a host are asked. */
const WORKERS_MAX = 20;

/** An attempt of a task, and who runs it or has run it. */
export interface AttemptPlace {
  readonly attempt: number;
  /** Missing when nobody knows any more. */
  readonly workerId?: string;
  readonly host?: string;
  readonly state: 'waiting' | 'running' | 'over';
}

/** A piece of a log. */
export interface LogPiece {
  /** Its first byte: later than asked for, where what is between is not kept. */
  readonly from: number;
  readonly bytes: Buffer;
  /** How long the log is, bytes. */
  readonly total: number;
}

/** How many attempts of a task have started. */
export function startedOf({ status, assignment, retry }: TaskReport): number {
  return status?.attempts ?? assignment?.attempt ?? retry?.attempts ?? 0;
}

/** Where an attempt runs or ran, as far as the task remembers. */
export function placeOf(task: TaskReport, attempt: number): AttemptPlace {
  const { status, assignment, attempts } = task;
  if (assignment?.attempt === attempt) return { attempt, workerId: assignment.workerId, state: 'running' };
  if (status === undefined && attempt > startedOf(task)) return { attempt, state: 'waiting' };
  const past = attempts.find((one) => one.attempt === attempt);
  const { workerId, host } = past ?? {};
  return { attempt, state: 'over', ...(workerId !== undefined && { workerId }), ...(host !== undefined && { host }) };
}

/** What workers are asked with. */
export interface LogAccess {
  readonly workers: () => Promise<readonly WorkerSummary[]>;
  /** What workers want to hear from whoever asks them for logs. */
  readonly token: () => Promise<string>;
}

/** Asks workers for what attempts of a task have written. */
export class AttemptLogs {
  readonly #access: LogAccess;
  readonly #taskId: string;
  #token: string | undefined;
  /** Who has answered last, and about which attempt. */
  #source: { readonly attempt: number; readonly address: string } | undefined;

  constructor(access: LogAccess, taskId: string) {
    this.#access = access;
    this.#taskId = taskId;
  }

  /** What an attempt has written from the byte `from` on, or a part of it; undefined when no worker has it. */
  async read(place: AttemptPlace, from: number): Promise<LogPiece | undefined> {
    const { attempt, workerId } = place;
    if (workerId === undefined) return undefined;
    const known = this.#source?.attempt === attempt ? [this.#source.address] : [];
    for (const address of known.length > 0 ? known : await this.#addressesFor(place)) {
      const url = `${address}/tasks/${this.#taskId}/${attempt}?worker=${encodeURIComponent(workerId)}&from=${from}`;
      const piece = await this.#ask(url).catch(() => undefined);
      if (piece === undefined) continue;
      this.#source = { attempt, address };
      return piece;
    }
    this.#source = undefined;
    return undefined;
  }

  /** First the worker itself; it may also have another id by now, as it has after a lost session. */
  async #addressesFor({ workerId, host }: AttemptPlace): Promise<readonly string[]> {
    const workers = await this.#access.workers();
    const isItself = (worker: WorkerSummary) => worker.workerId === workerId;
    const others = workers.filter((worker) => !isItself(worker) && host !== undefined && worker.record?.host === host);
    const asked = [...workers.filter(isItself), ...others].flatMap(({ record }) => record?.logs ?? []);
    return asked.slice(0, WORKERS_MAX);
  }

  async #ask(url: string): Promise<LogPiece | undefined> {
    this.#token ??= await this.#access.token();
    const headers = { authorization: `Bearer ${this.#token}` };
    const answer = await fetch(url, { headers, signal: timeoutSignal(ASK_MS_MAX) });
    if (!answer.ok) return undefined;
    const bytes = Buffer.from(await answer.arrayBuffer());
    const numberIn = (header: string) => Number(answer.headers.get(header));
    return { from: numberIn('x-log-from'), bytes, total: numberIn('x-log-bytes') };
  }
}
