import { formatDuration } from '@reeve/base';
import type { Client } from '@reeve/client';
import { CliError, quote } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { retryOnConflict } from '@reeve/command/fleet-access';
import { localIdentity } from '@reeve/command/input/local-identity';
import { ago } from '@reeve/command/output/format';
import { renderTable } from '@reeve/command/output/table';
import { type HostDrain, isDrained } from '@reeve/fleets';
import { waitForFleetWorkers } from '@reeve/hosts/deploy/wait-for-workers';
import type { StoredHost } from '@reeve/task-store/fleets';
import { formatResources } from '@reeve/tasks/resources';

interface DrainRequest {
  readonly forMs: number | undefined;
  readonly reason: string | undefined;
  readonly waitMs: number | undefined;
}

/** A host that runs workers or an agent. */
interface Host extends StoredHost {
  /** The number of workers registered from this host. */
  readonly workers: number;
}

export async function listHosts(context: Context): Promise<ExitCode> {
  const { output } = context;
  const hosts = await withClient(context, (client) => readHosts(context, client));
  if (output.format === 'json') for (const host of hosts) await output.json(host);
  else if (hosts.length === 0)
    output.note(
      'No hosts. Run "reeve agent", or "reeve serve" with an agent, on each machine that should run workers.',
    );
  else await output.line(renderTable(buildColumns(Date.now()), hosts, output));
  return EXIT_CODES.ok;
}

export async function drainHosts(
  context: Context,
  names: readonly string[],
  { forMs, reason, waitMs }: DrainRequest,
): Promise<ExitCode> {
  const since = Date.now();
  const until = forMs === undefined ? {} : { until: since + forMs };
  await changeHosts(context, names, { since, ...until, by: localIdentity(), ...(reason !== undefined && { reason }) });
  if (waitMs !== undefined) await waitForFleetWorkers(context, names, waitMs);
  return EXIT_CODES.ok;
}

export function resumeHosts(context: Context, names: readonly string[]): Promise<ExitCode> {
  return changeHosts(context, names, undefined);
}

async function changeHosts(context: Context, names: readonly string[], drain: HostDrain | undefined) {
  const { FleetStore } = await import('@reeve/task-store/fleets');
  const { output, settings } = context;
  return withClient(context, async (client) => {
    const hosts = await readHosts(context, client);
    requireKnown(names, hosts);
    const store = new FleetStore(client, settings.root);
    await retryOnConflict(() => store.drain(names, drain));
    const text = drain === undefined ? 'resumed' : 'drained; its workers take no new tasks';
    for (const host of names) await output.show({ host, drain }, () => `${host}  ${text}`);
    const isAvailable = (host: StoredHost) => host.agent !== undefined && !isDrained(host, Date.now());
    const hasFleets = hosts.some(({ host, agent }) => names.includes(host) && (agent?.workers.length ?? 0) > 0);
    if (drain !== undefined && hasFleets && !(await store.hosts()).some(isAvailable)) {
      output.note(
        'No other host can run fleet workers, so their tasks wait. Start an agent elsewhere. To stop idle workers here, scale their fleet to 0.',
      );
    }
    return EXIT_CODES.ok;
  });
}

/** @throws CliError `not_found` */
function requireKnown(names: readonly string[], hosts: readonly Host[]): void {
  const unknown = names.find((name) => !hosts.some(({ host }) => host === name));
  if (unknown === undefined) return;
  const facts = {
    code: 'not_found',
    exitCode: EXIT_CODES.notFound,
    advice: 'Run "reeve hosts list" to see all hosts.',
  } as const;
  throw new CliError(facts, `Host ${quote(unknown)} not found`);
}

/** Lists the hosts that have an agent or workers, or are drained. */
export async function readHosts({ settings, signal }: Context, client: Client): Promise<readonly Host[]> {
  const [{ isHostName }, { FleetStore }, { MembershipReader }, { Layout }] = await Promise.all([
    import('@reeve/fleets'),
    import('@reeve/task-store/fleets'),
    import('@reeve/sdk/following'),
    import('@reeve/tasks'),
  ]);
  const [stored, workers] = await Promise.all([
    new FleetStore(client, settings.root).hosts(),
    new MembershipReader(client, new Layout(settings.root), { signal }).workers(),
  ]);
  const placed = workers.flatMap(({ record }) => record?.host ?? []).filter(isHostName);
  const names = new Set([...stored.map(({ host }) => host), ...placed]);
  return [...names].toSorted().map((host) => ({
    ...(stored.find((known) => known.host === host) ?? { host }),
    workers: placed.filter((name) => name === host).length,
  }));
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

function memoryText(agent: StoredHost['agent']): string {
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
