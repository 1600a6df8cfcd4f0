import { formatDuration } from '@reeve/base';
import { notFound, quote } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { withFleets } from '@reeve/command/fleet-access';
import { localIdentity } from '@reeve/command/input/local-identity';
import { ago } from '@reeve/command/output/format';
import { showTable } from '@reeve/command/output/table';
import type { HostReport } from '@reeve/fleets';
import { type HostDrain, isDrained } from '@reeve/fleets';
import { waitForFleetWorkers } from '@reeve/hosts/deploy/wait-for-workers';
import type { Host } from '@reeve/operations/fleets/fleets';
import { formatResources } from '@reeve/tasks/resources';

interface DrainRequest {
  readonly forMs: number | undefined;
  readonly reason: string | undefined;
  readonly waitMs: number | undefined;
}

export async function listHosts(context: Context): Promise<ExitCode> {
  const { output } = context;
  const hosts = await withFleets(context, (store) => store.listHosts({ signal: context.signal }));
  await showTable(output, buildColumns(Date.now()), hosts);
  if (hosts.length === 0)
    output.note(
      'No hosts. Run "reeve agent", or "reeve serve" with an agent, on each machine that should run workers.',
    );
  return EXIT_CODES.ok;
}

export async function drainHosts(
  context: Context,
  names: readonly string[],
  { forMs, reason, waitMs }: DrainRequest,
): Promise<void> {
  const since = Date.now();
  const until = forMs === undefined ? {} : { until: since + forMs };
  await changeHosts(context, names, { since, ...until, by: localIdentity(), ...(reason !== undefined && { reason }) });
  if (waitMs !== undefined) await waitForFleetWorkers(context, names, waitMs);
}

export function resumeHosts(context: Context, names: readonly string[]): Promise<ExitCode> {
  return changeHosts(context, names, undefined);
}

async function changeHosts(context: Context, names: readonly string[], drain: HostDrain | undefined) {
  const { output, signal } = context;
  return withFleets(context, async (store) => {
    const hosts = await store.listHosts({ signal });
    const unknown = names.find((name) => !hosts.some(({ host }) => host === name));
    if (unknown !== undefined)
      throw notFound(`Host ${quote(unknown)} not found`, 'Run "reeve hosts list" to see all hosts.');
    await store.drain(names, drain);
    const text = drain === undefined ? 'resumed' : 'drained; its workers take no new tasks';
    for (const host of names) await output.show({ host, drain }, () => `${host}  ${text}`);
    const isAvailable = (host: HostReport) => host.agent !== undefined && !isDrained(host, Date.now());
    const hasFleets = hosts.some(({ host, agent }) => names.includes(host) && (agent?.workers.length ?? 0) > 0);
    if (drain !== undefined && hasFleets && !(await store.readHostReports()).some(isAvailable)) {
      output.note(
        'No other host can run fleet workers, so their tasks wait. Start an agent elsewhere. To stop idle workers here, scale their fleet to 0.',
      );
    }
    return EXIT_CODES.ok;
  });
}

function buildColumns(now: number) {
  return [
    { head: 'HOST', text: ({ host }: Host) => host },
    {
      head: 'WORKERS',
      text: ({ agent, workers }: Host) => String(Math.max(workers, agent?.workers.length ?? 0)),
      align: 'right' as const,
    },
    { head: 'MEMORY', text: ({ agent }: Host) => memoryText(agent), align: 'right' as const },
    { head: 'RESOURCES', text: ({ agent }: Host) => formatResources(agent?.resources ?? {}) },
    {
      head: 'UP',
      text: ({ agent }: Host) => (agent === undefined ? '' : ago(agent.startedAt, now)),
      align: 'right' as const,
    },
    { head: 'STATE', text: (host: Host) => stateText(host, now) },
    {
      head: 'LABELS',
      text: ({ agent }: Host) =>
        Object.entries(agent?.labels ?? {})
          .map((pair) => pair.join('='))
          .join(' '),
    },
  ];
}

function memoryText(agent: HostReport['agent']): string {
  return agent === undefined || agent.memoryMb === 0 ? '' : `${agent.memoryMb} MiB`;
}

function stateText(host: Host, now: number): string {
  const { agent, drain, workers } = host;
  if (drain !== undefined && isDrained(host, now)) {
    const { until, by, reason } = drain;
    const time = until === undefined ? '' : ` for ${formatDuration(until - now)}`;
    return `drained${time}${by === undefined ? '' : ` by ${by}`}${reason === undefined ? '' : `: ${reason}`}`;
  }
  if (agent !== undefined) return 'active';
  return workers > 0 ? 'active, no agent' : 'offline';
}
