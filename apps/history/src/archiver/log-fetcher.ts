import { randomBytes } from 'node:crypto';
import { type Clock, ignoreCodes, isRecord } from '@reeve/base';
import { timeoutSignal } from '@reeve/base/timers';
import type { ClientTls, Coordination } from '@reeve/client';
import { readAll } from '@reeve/task-store';
import { FleetStore, fetchFromHost, type HostRequest } from '@reeve/task-store/fleets';
import {
  decodeWorker,
  type Layout,
  type LogSegment,
  type PastAttempt,
  pastAttempts,
  type TaskStatus,
} from '@reeve/tasks';
import type { NewRun } from '../database/rows.ts';
import type { ArchiverContext } from './namespace-context.ts';

const LOG_BYTES_MAX = 1024 * 1024;
const FETCH_MS_MAX = 3_000;
/** A worker that failed to answer is left alone for this long, so that it cannot slow archiving down. */
const AVOID_MS = 30_000;
const WORKERS_PER_HOST_MAX = 8;

type FetchedLog = NonNullable<NewRun['logs']>[number];

interface LogServer {
  readonly workerId: string;
  readonly host: string;
  readonly address: string;
}

/** Fetches the output that statuses do not hold from the workers of a namespace. */
export class LogFetcher {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #clock: Clock;
  readonly #tls: ClientTls | undefined;
  readonly #avoidedUntil = new Map<string, number>();
  #access: Promise<{ readonly servers: readonly LogServer[]; readonly token: string }> | undefined;

  constructor({ client, clock, connection }: ArchiverContext, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
    this.#clock = clock;
    this.#tls = connection?.tls;
  }

  /** Call before each batch. The workers are read again when a log is needed. */
  forgetWorkers(): void {
    this.#access = undefined;
    for (const [address, until] of this.#avoidedUntil)
      if (until <= this.#clock.now()) this.#avoidedUntil.delete(address);
  }

  /** A status holds the tail of the last attempt, and no output of earlier ones. */
  async fetchAll({ taskId, status }: NewRun): Promise<readonly FetchedLog[]> {
    const isCut = isOutputCut(status);
    if (!isCut && status.history === undefined) return [];
    const logs: FetchedLog[] = [];
    for (const past of [...(status.logSegments ?? []), ...pastAttempts({ status })]) {
      const { attempt } = past;
      const isLast = attempt === status.attempts && status.workerId !== undefined;
      if ((isLast && !isCut) || logs.some((log) => log.attempt === attempt)) continue;
      let log = await this.#fetch(taskId, past);
      if (log === 'token_replaced') log = await this.#fetch(taskId, past);
      if (typeof log === 'object') logs.push(log);
      else if (isLast || log !== 'none') logs.push({ attempt, state: 'unavailable', bytes: 0, text: '' });
    }
    return logs;
  }

  /** Tries the worker, or else the others on its host: after a lost session it has a new id. */
  async #fetch(
    taskId: string,
    { attempt, workerId, host }: PastAttempt | LogSegment,
  ): Promise<FetchedLog | 'none' | 'unreachable' | 'token_replaced'> {
    this.#access ??= this.#readAccess();
    const { servers, token } = await this.#access;
    const own = servers.find((server) => server.workerId === workerId);
    for (const { address } of own ? [own] : servers.filter((one) => one.host === host).slice(0, WORKERS_PER_HOST_MAX)) {
      if (this.#avoidedUntil.has(address)) continue;
      try {
        const log = await download(`${address}/tasks/${taskId}/${attempt}?worker=${encodeURIComponent(workerId)}`, {
          token,
          tls: this.#tls,
        });
        if (log !== undefined) return { attempt, ...log };
        if (own !== undefined) return 'none';
      } catch {
        if ((await new FleetStore(this.#client, this.#layout.root).token()) !== token) {
          this.#access = undefined;
          return 'token_replaced';
        }
        this.#avoidedUntil.set(address, this.#clock.now() + AVOID_MS);
      }
    }
    return 'unreachable';
  }

  async #readAccess() {
    const workerIds = (await this.#client.getChildren(this.#layout.workers).catch(ignoreCodes('no_node'))) ?? [];
    const results = await readAll(
      this.#client,
      workerIds.map((workerId) => this.#layout.worker(workerId)),
    );
    const servers = results.flatMap((result, at): LogServer[] => {
      try {
        const { host, logs } = decodeWorker('data' in result ? result.data : null);
        return logs === undefined ? [] : [{ workerId: workerIds[at] as string, host, address: logs }];
      } catch {
        // The worker has left, or its record is unreadable.
        return [];
      }
    });
    const fleets = new FleetStore(this.#client, this.#layout.root);
    return { servers, token: servers.length === 0 ? '' : await fleets.ensureToken(randomBytes(32).toString('hex')) };
  }
}

/** Whether the last attempt wrote more than its status holds. A handler's tail then starts with `…`. */
function isOutputCut({ log, result, error }: TaskStatus): boolean {
  const output: unknown = error ?? result;
  if (isRecord(output) && (output.stdoutTruncated === true || output.stderrTruncated === true)) return true;
  return log?.startsWith('…') ?? false;
}

/** Downloads the end of a log. Returns undefined if the worker has none, and rejects if the worker fails. */
async function download(
  url: string,
  access: Pick<HostRequest, 'token' | 'tls'>,
): Promise<Omit<FetchedLog, 'attempt'> | undefined> {
  const signal = timeoutSignal(FETCH_MS_MAX);
  const pieces: Uint8Array[] = [];
  let [from, kept, total] = [0, 0, 0];
  do {
    const response = await fetchFromHost(`${url}&from=${from}`, { ...access, signal });
    const start = Number(response.headers.get('x-log-from') ?? Number.NaN);
    total = Number(response.headers.get('x-log-bytes') ?? Number.NaN);
    const isLog = response.ok && Number.isSafeInteger(start) && Number.isSafeInteger(total);
    if (!isLog || total - start > LOG_BYTES_MAX) {
      await response.body?.cancel();
      if (response.status === 404) return undefined;
      if (!isLog) throw new RangeError(`The worker answered with status ${response.status} and no log`);
      from = total - LOG_BYTES_MAX;
      continue;
    }
    from = start;
    for await (const piece of response.body ?? []) {
      pieces.push(piece);
      from += piece.length;
      kept += piece.length;
      if (kept >= LOG_BYTES_MAX) break;
    }
    if (from === start) break;
  } while (from < total && kept < LOG_BYTES_MAX);
  const text = Buffer.concat(pieces).toString('utf8', 0, LOG_BYTES_MAX);
  // The cut may have split a character.
  if (kept < total) return { state: 'truncated', bytes: total, text: text.replace(/^\uFFFD{1,3}/, '') };
  return { state: 'complete', bytes: total, text };
}
