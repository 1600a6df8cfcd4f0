import type { Client } from '@reeve/client';
import { type HostDrain, isDrained, type StoredHost } from '@reeve/fleets';
import { CliError } from '../../cli-error.ts';
import { type Context, withClient } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { untilWritten } from '../../fleets/fleet-access.ts';
import { formatDuration } from '../../input/duration.ts';
import { ownName } from '../../input/local-identity.ts';
import { ago } from '../../output/format.ts';
import { renderTable } from '../../output/table.ts';

/** A machine on which workers run, or could. */
interface Host extends StoredHost {
  /** How many workers are registered from there. */
  readonly workers: number;
}

/** Lists the hosts. */
export async function listHosts(context: Context): Promise<ExitCode> {
  const { output } = context;
  const hosts = await withClient(context, (client) => hostsOf(context, client));
  if (output.format === 'json') for (const host of hosts) await output.json(host);
  else if (hosts.length === 0) output.note('no hosts: start "reeve agent" on each machine that is to run workers');
  else await output.line(renderTable(columnsAt(Date.now()), hosts, output));
  return EXIT_CODES.ok;
}

/** Has workers on hosts take nothing new. */
export function drainHosts(
  context: Context,
  names: readonly string[],
  { forMs, reason }: { readonly forMs: number | undefined; readonly reason: string | undefined },
): Promise<ExitCode> {
  const since = Date.now();
  const until = forMs === undefined ? {} : { until: since + forMs };
  return changeHosts(context, names, { since, ...until, by: ownName(), ...(reason !== undefined && { reason }) });
}

/** Has hosts take tasks and workers again. */
export function resumeHosts(context: Context, names: readonly string[]): Promise<ExitCode> {
  return changeHosts(context, names, undefined);
}

async function changeHosts(context: Context, names: readonly string[], drain: HostDrain | undefined) {
  const { FleetStore } = await import('@reeve/fleets');
  const { output, settings } = context;
  return withClient(context, async (client) => {
    const hosts = await hostsOf(context, client);
    requireKnown(names, hosts);
    const store = new FleetStore(client, settings.root);
    await untilWritten(() => store.drain(names, drain));
    const text = drain === undefined ? 'takes tasks again' : 'is drained: its workers take nothing new';
    for (const host of names) await output.show({ host, drain }, () => `${host}  ${text}`);
    const isLeft = (host: StoredHost) => host.agent !== undefined && !isDrained(host, Date.now());
    const hasFleets = hosts.some(({ host, agent }) => names.includes(host) && (agent?.workers.length ?? 0) > 0);
    if (drain !== undefined && hasFleets && !(await store.hosts()).some(isLeft)) {
      output.note(
        'No other host takes workers of fleets, so those that run go on: start an agent elsewhere, or scale to 0.',
      );
    }
    return EXIT_CODES.ok;
  });
}

/** @throws CliError `not_found` */
function requireKnown(names: readonly string[], hosts: readonly Host[]): void {
  const unknown = names.find((name) => !hosts.some(({ host }) => host === name));
  if (unknown === undefined) return;
  const facts = { code: 'not_found', exitCode: EXIT_CODES.notFound, advice: 'reeve hosts list shows all.' } as const;
  throw new CliError(facts, `there is no host ${unknown}`);
}

/** The hosts with an agent or workers, and those that are drained. */
export async function hostsOf({ settings, signal }: Context, client: Client): Promise<readonly Host[]> {
  const [{ FleetStore, isHostName }, { MembershipReader }, { Layout }] = await Promise.all([
    import('@reeve/fleets'),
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

function columnsAt(now: number) {
  return [
    { head: 'HOST', text: ({ host }: Host) => host },
    {
      head: 'WORKERS',
      text: ({ agent, workers }: Host) => String(Math.max(workers, agent?.workers.length ?? 0)),
      align: 'right' as const,
    },
    { head: 'MEMORY', text: ({ agent }: Host) => memoryText(agent), align: 'right' as const },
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
  if (agent !== undefined) return 'takes workers';
  return workers > 0 ? 'takes tasks, has no agent' : 'away';
}
