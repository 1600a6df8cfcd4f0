import { messageOf } from '@reeve/base';
import { sleep, timeoutSignal } from '@reeve/base/timers';
import type { ClientTls } from '@reeve/client';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { requireFleet, withFleets } from '@reeve/command/fleet-access';
import { clientTls } from '@reeve/command/input/tls-files';
import type { WorkerProcess } from '@reeve/fleets';
import { type FleetStore, fetchFromHost } from '@reeve/task-store/fleets';

const POLL_MS = 500;
const REQUEST_MS_MAX = 10_000;

/** Parsed options of `reeve fleet logs`. */
export interface RawLogs {
  readonly follow?: true;
  readonly worker?: string;
  readonly lines: number;
}

export async function fleetLogs(context: Context, name: string, raw: RawLogs): Promise<ExitCode> {
  const { signal } = context;
  return withFleets(context, async (store) => {
    await requireFleet(store, name);
    const logs = new FleetLogs(context, { store, name, raw });
    do {
      await logs.showNew();
      if (raw.follow === true) await sleep(POLL_MS, { signal }).catch(() => undefined);
    } while (raw.follow === true && !signal.aborted);
    return EXIT_CODES.ok;
  });
}

interface LogQuery {
  readonly store: FleetStore;
  readonly name: string;
  readonly raw: RawLogs;
}

/** A worker and the agent that serves its log. */
interface LogSource {
  readonly worker: WorkerProcess;
  readonly host: string;
  readonly address: string;
}

/** Prints the logs of a fleet's workers incrementally. */
class FleetLogs {
  readonly #context: Context;
  readonly #query: LogQuery;
  readonly #tls: ClientTls | undefined;
  /** The byte offset read so far, by worker. */
  readonly #offsets = new Map<string, number>();
  /** The last warning, so that it is not repeated on each poll. */
  #lastWarning = '';

  constructor(context: Context, query: LogQuery) {
    this.#context = context;
    this.#query = query;
    this.#tls = clientTls(context.settings.tls).tls;
  }

  async showNew(): Promise<void> {
    const token = (await this.#query.store.token()) ?? '';
    const workers = await this.#workers();
    const problems = workers.length === 0 ? [this.#noWorkersMessage()] : [];
    for (const source of workers) {
      try {
        await this.#show(source, token);
      } catch (error) {
        problems.push(`Cannot reach host ${source.host}: ${messageOf(error)}`);
      }
    }
    const warning = [...new Set(problems)].join('\n');
    if (warning !== '' && warning !== this.#lastWarning) this.#context.output.note(warning);
    this.#lastWarning = warning;
  }

  async #workers(): Promise<readonly LogSource[]> {
    const { store, name, raw } = this.#query;
    return (await store.hosts()).flatMap(({ host, agent }) => {
      const own = (agent?.workers ?? []).filter(({ fleet }) => fleet === name);
      const asked = own.filter((worker) => raw.worker === undefined || raw.worker === worker.name);
      return asked.map((worker) => ({ worker, host, address: agent?.address ?? '' }));
    });
  }

  #noWorkersMessage(): string {
    const { name, raw } = this.#query;
    const what =
      raw.worker === undefined ? `Fleet ${name} has no workers` : `Fleet ${name} has no worker ${raw.worker}`;
    return `${what}. Run "reeve fleet get ${name}" for details.`;
  }

  async #show({ worker, host, address }: LogSource, token: string): Promise<void> {
    const { output } = this.#context;
    const from = this.#offsets.get(worker.name);
    const query = from === undefined ? `lines=${this.#query.raw.lines}` : `from=${from}`;
    const url = `${address}/logs/${encodeURIComponent(worker.name)}?${query}`;
    const answer = await fetchFromHost(url, { token, tls: this.#tls, signal: timeoutSignal(REQUEST_MS_MAX) });
    const bytes = Buffer.from(await answer.arrayBuffer());
    if (!answer.ok) return;
    // A partial last line is printed once it is complete.
    const whole = bytes.lastIndexOf('\n') + 1;
    this.#offsets.set(worker.name, Number(answer.headers.get('x-log-bytes') ?? 0) - (bytes.length - whole));
    for (const line of bytes.toString('utf8', 0, whole).split('\n').slice(0, -1)) {
      await output.show({ worker: worker.name, host, line }, () => `${output.colors.dim(worker.name)}  ${line}`);
    }
  }
}
