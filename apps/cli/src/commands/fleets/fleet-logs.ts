import { messageOf } from '@reeve/base';
import { sleep, timeoutSignal } from '@reeve/base/timers';
import type { FleetStore, WorkerProcess } from '@reeve/fleets';
import type { Context } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { fleetNamed, withFleets } from '../../fleets/fleet-access.ts';

const LOOK_MS = 500;
const ASK_MS_MAX = 10_000;

/** The options of `reeve fleet logs`, as commander gives them. */
export interface RawLogs {
  readonly follow?: true;
  readonly worker?: string;
  readonly lines: number;
}

/** `reeve fleet logs`. */
export async function fleetLogs(context: Context, name: string, raw: RawLogs): Promise<ExitCode> {
  const { signal } = context;
  return withFleets(context, async (store) => {
    await fleetNamed(store, name);
    const logs = new FleetLogs(context, { store, name, raw });
    do {
      await logs.showNew();
      if (raw.follow === true) await sleep(LOOK_MS, { signal }).catch(() => undefined);
    } while (raw.follow === true && !signal.aborted);
    return EXIT_CODES.ok;
  });
}

interface Wanted {
  readonly store: FleetStore;
  readonly name: string;
  readonly raw: RawLogs;
}

/** A worker, and whom to ask for its log. */
interface Logged {
  readonly worker: WorkerProcess;
  readonly host: string;
  readonly address: string;
}

/** What the workers of a fleet write, as far as it was shown. */
class FleetLogs {
  readonly #context: Context;
  readonly #wanted: Wanted;
  /** How far the log of each worker was read, bytes. */
  readonly #read = new Map<string, number>();
  /** What was said last: it is not said again and again. */
  #remark = '';

  constructor(context: Context, wanted: Wanted) {
    this.#context = context;
    this.#wanted = wanted;
  }

  async showNew(): Promise<void> {
    const authorization = `Bearer ${await this.#wanted.store.token()}`;
    const workers = await this.#workers();
    const problems = workers.length === 0 ? [this.#whyNone()] : [];
    for (const logged of workers) {
      try {
        await this.#show(logged, authorization);
      } catch (error) {
        problems.push(`${logged.host} does not answer: ${messageOf(error)}`);
      }
    }
    const remark = [...new Set(problems)].join('\n');
    if (remark !== '' && remark !== this.#remark) this.#context.output.note(remark);
    this.#remark = remark;
  }

  async #workers(): Promise<readonly Logged[]> {
    const { store, name, raw } = this.#wanted;
    return (await store.hosts()).flatMap(({ host, agent }) => {
      const own = (agent?.workers ?? []).filter(({ fleet }) => fleet === name);
      const asked = own.filter((worker) => raw.worker === undefined || raw.worker === worker.name);
      return asked.map((worker) => ({ worker, host, address: agent?.address ?? '' }));
    });
  }

  #whyNone(): string {
    const { name, raw } = this.#wanted;
    const what = raw.worker === undefined ? `${name} has no worker` : `${name} has no worker ${raw.worker}`;
    return `${what} at this moment: "reeve fleet get ${name}" shows all`;
  }

  async #show({ worker, host, address }: Logged, authorization: string): Promise<void> {
    const { output } = this.#context;
    const from = this.#read.get(worker.name);
    const query = from === undefined ? `lines=${this.#wanted.raw.lines}` : `from=${from}`;
    const url = `${address}/logs/${encodeURIComponent(worker.name)}?${query}`;
    const answer = await fetch(url, { headers: { authorization }, signal: timeoutSignal(ASK_MS_MAX) });
    const bytes = Buffer.from(await answer.arrayBuffer());
    if (!answer.ok) return;
    // A line that is being written is shown when it is whole.
    const whole = bytes.lastIndexOf('\n') + 1;
    this.#read.set(worker.name, Number(answer.headers.get('x-log-bytes') ?? 0) - (bytes.length - whole));
    for (const line of bytes.toString('utf8', 0, whole).split('\n').slice(0, -1)) {
      await output.show({ worker: worker.name, host, line }, () => `${output.colors.dim(worker.name)}  ${line}`);
    }
  }
}
