import { timeoutSignal } from '@reeve/base/timers';
import type { ClientTls } from '@reeve/client';
import type { TaskReport, WorkerSummary } from '@reeve/sdk';
import { fetchFromHost } from '@reeve/task-store/fleets';

const TIMEOUT_MS = 5_000;
/** Maximum workers to query on one host. */
const WORKERS_MAX = 20;

/** An attempt and the worker that runs or ran it. */
export interface AttemptLocation {
  readonly attempt: number;
  /** Missing if the task's history does not include the attempt. */
  readonly workerId?: string;
  readonly host?: string;
  readonly state: 'waiting' | 'running' | 'over';
}

/** A byte range of a log. */
export interface LogPiece {
  /** Offset of the first byte. It is later than requested if the bytes in between were discarded. */
  readonly from: number;
  readonly bytes: Buffer;
  /** Total size of the log in bytes. */
  readonly total: number;
}

export function countStartedAttempts({ status, assignment, retry }: TaskReport): number {
  return status?.attempts ?? assignment?.attempt ?? retry?.attempts ?? 0;
}

/** Finds the worker of an attempt in the task's history. */
export function locateAttempt(task: TaskReport, attempt: number): AttemptLocation {
  const { status, assignment, attempts } = task;
  if (assignment?.attempt === attempt) return { attempt, workerId: assignment.workerId, state: 'running' };
  if (status === undefined && attempt > countStartedAttempts(task)) return { attempt, state: 'waiting' };
  const past = attempts.find((one) => one.attempt === attempt);
  const { workerId, host } = past ?? {};
  return { attempt, state: 'over', ...(workerId !== undefined && { workerId }), ...(host !== undefined && { host }) };
}

export interface LogAccess {
  readonly workers: () => Promise<readonly WorkerSummary[]>;
  /** Returns the token that workers require for log requests. */
  readonly token: () => Promise<string>;
  readonly tls?: ClientTls | undefined;
  /** Asked last. A console still has the logs of an HTTP worker that is gone. */
  readonly fallback?: string | undefined;
}

/** Fetches the logs of a task's attempts from workers. */
export class AttemptLogs {
  readonly #access: LogAccess;
  readonly #taskId: string;
  #token: string | undefined;
  /** The worker that last served a log, and for which attempt. */
  #source: { readonly attempt: number; readonly address: string } | undefined;

  constructor(access: LogAccess, taskId: string) {
    this.#access = access;
    this.#taskId = taskId;
  }

  /** Reads a range starting at byte `from`. Returns `undefined` if no worker has the log. */
  async read(location: AttemptLocation, from: number): Promise<LogPiece | undefined> {
    const { attempt, workerId } = location;
    if (workerId === undefined) return undefined;
    const known = this.#source?.attempt === attempt ? [this.#source.address] : [];
    for (const address of known.length > 0 ? known : await this.#addressesFor(location)) {
      const url = `${address}/tasks/${this.#taskId}/${attempt}?worker=${encodeURIComponent(workerId)}&from=${from}`;
      const piece = await this.#fetch(url).catch(() => undefined);
      if (piece === undefined) continue;
      this.#source = { attempt, address };
      return piece;
    }
    this.#source = undefined;
    return undefined;
  }

  /** Tries the worker first, then others on its host: after a lost session it has a new id. */
  async #addressesFor({ workerId, host }: AttemptLocation): Promise<readonly string[]> {
    const workers = await this.#access.workers();
    const isItself = (worker: WorkerSummary) => worker.workerId === workerId;
    const others = workers.filter((worker) => !isItself(worker) && host !== undefined && worker.record?.host === host);
    const addresses = [...workers.filter(isItself), ...others].flatMap(({ record }) => record?.logs ?? []);
    const { fallback = [] } = this.#access;
    // The HTTP workers of one console share its address.
    return [...new Set([...new Set(addresses)].slice(0, WORKERS_MAX).concat(fallback))];
  }

  async #fetch(url: string): Promise<LogPiece | undefined> {
    this.#token ??= await this.#access.token();
    const answer = await fetchFromHost(url, {
      token: this.#token,
      tls: this.#access.tls,
      signal: timeoutSignal(TIMEOUT_MS),
    });
    const bytes = Buffer.from(await answer.arrayBuffer());
    if (answer.status === 401) {
      // Retry with the current token, because a revocation replaces it.
      const refused = this.#token;
      this.#token = await this.#access.token();
      if (this.#token !== refused) return this.#fetch(url);
    }
    if (!answer.ok) return undefined;
    const readNumber = (header: string) => Number(answer.headers.get(header));
    return { from: readNumber('x-log-from'), bytes, total: readNumber('x-log-bytes') };
  }
}
