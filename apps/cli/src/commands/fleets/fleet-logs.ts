import { messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { withFleets } from '@reeve/command/fleet-access';
import { clientTls } from '@reeve/command/input/tls-files';
import type { HostReport } from '@reeve/fleets';
import { readWorkerLog } from '@reeve/operations/fleets/agent-requests';
import { fleetNotFound } from './fleet-messages.ts';

const POLL_MS = 500;

/** Parsed options of `reeve fleet logs`. */
export interface RawLogs {
  readonly follow?: true;
  readonly worker?: string;
  readonly lines: number;
}

export async function fleetLogs(context: Context, name: string, raw: RawLogs): Promise<ExitCode> {
  const { output, signal, settings } = context;
  const { tls } = clientTls(settings.tls);
  /** The byte offset read so far, by worker. */
  const offsets = new Map<string, number>();
  /** The last warning, so that it is not repeated on each poll. */
  let lastWarning = '';
  return withFleets(context, async (store) => {
    if ((await store.find(name)) === undefined) throw fleetNotFound(name);
    const access = { token: await store.ensureToken(), tls };
    do {
      const workers = listWorkers(await store.readHostReports(), name, raw);
      const problems = new Set(workers.length === 0 ? [describeNoWorkers(name, raw)] : []);
      for (const { worker, host, address } of workers) {
        const log = await readWorkerLog({ address, worker, from: offsets.get(worker), lines: raw.lines }, access).catch(
          (error: unknown) => void problems.add(`Cannot reach host ${host}: ${messageOf(error)}`),
        );
        if (log === undefined) continue;
        offsets.set(worker, log.next);
        for (const line of log.lines)
          await output.show({ worker, host, line }, () => `${output.colors.dim(worker)}  ${line}`);
      }
      const warning = [...problems].join('\n');
      if (warning !== '' && warning !== lastWarning) output.note(warning);
      lastWarning = warning;
      if (raw.follow === true) await sleep(POLL_MS, { signal }).catch(() => undefined);
    } while (raw.follow === true && !signal.aborted);
    return EXIT_CODES.ok;
  });
}

/** Lists the selected workers, with the address of the agent that serves each log. */
function listWorkers(hosts: readonly HostReport[], fleet: string, { worker }: RawLogs) {
  return hosts.flatMap(({ host, agent }) =>
    (agent?.workers ?? [])
      .filter((one) => one.fleet === fleet && one.name === (worker ?? one.name))
      .map(({ name }) => ({ worker: name, host, address: agent?.address ?? '' })),
  );
}

function describeNoWorkers(name: string, { worker }: RawLogs): string {
  const what = worker === undefined ? `Fleet ${name} has no workers` : `Fleet ${name} has no worker ${worker}`;
  return `${what}. Run "reeve fleet get ${name}" for details.`;
}
