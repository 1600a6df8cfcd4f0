import { Pending } from '../components/layout/pending.tsx';
import { Section } from '../components/layout/section.tsx';
import { FleetStatus, type FleetSummary, formatRelease, RolloutProgress } from '../components/panels/fleet-status.tsx';
import { type Column, LongRows } from '../components/tables/rows.tsx';
import { countText } from '../components/text/format.ts';
import { FleetLink } from '../components/text/name-links.tsx';
import { StatusBadge } from '../components/text/status.tsx';
import { Copyable, Empty, Time } from '../components/text/text.tsx';
import { useQuery } from '../data/use-query.ts';

interface Fleet extends FleetSummary {
  readonly at: number;
}

interface Host {
  readonly host: string;
  readonly agent?: { readonly platform: string; readonly node: string; readonly workers: readonly unknown[] };
  readonly drain?: { readonly since: number };
}

const FLEET_COLUMNS: readonly Column<Fleet>[] = [
  {
    head: 'Fleet',
    is: 'name',
    cell: ({ name, problem }) => (
      <>
        <FleetLink name={name} isRowLink />
        {problem && <span class="subtext wrapped">{problem.split('\n')[0]}</span>}
      </>
    ),
  },
  { head: 'Status', cell: (fleet) => <FleetStatus fleet={fleet} /> },
  { head: 'Workers', cell: ({ progress }) => <RolloutProgress of={progress} /> },
  { head: 'Release', cell: ({ spec }) => formatRelease(spec) },
  { head: 'Revision', is: 'number', cell: ({ revision }) => revision },
  { head: 'Deployed', is: 'number', cell: ({ at }) => <Time at={at} /> },
];

const HOST_COLUMNS: readonly Column<Host>[] = [
  { head: 'Host', is: 'name', cell: ({ host }) => host },
  { head: 'Status', cell: renderHostStatus },
  { head: 'Platform', cell: ({ agent }) => (agent ? `${agent.platform}, Node.js ${agent.node}` : '–') },
  { head: 'Workers', is: 'number', cell: ({ agent }) => agent?.workers.length ?? '–' },
];

function renderHostStatus({ agent, drain }: Host) {
  if (drain) return <StatusBadge is="paused" word={agent ? 'drained' : 'drained, no agent'} />;
  return agent ? <StatusBadge is="succeeded" word="online" /> : <StatusBadge is="failed" word="agent offline" />;
}

/** Fleets, their releases and their hosts. */
export function FleetsPage() {
  const read = useQuery<{ readonly fleets: readonly Fleet[]; readonly hosts: readonly Host[] }>('/fleets');
  if (read.is !== 'ready') return <Pending of={read} />;
  const { fleets, hosts } = read.data;
  return (
    <>
      <h1>{fleets.length === 0 ? 'Fleets' : countText(fleets.length, 'fleet')}</h1>
      <LongRows columns={FLEET_COLUMNS} rows={fleets} keyOf={({ name }) => name}>
        <Empty title="No fleets">
          <p>A fleet runs workers on many hosts and updates them with rolling deployments.</p>
          <Copyable text="reeve fleet apply fleet.yaml" />
        </Empty>
      </LongRows>
      {hosts.length > 0 && (
        <Section title="Hosts">
          <LongRows columns={HOST_COLUMNS} rows={hosts} keyOf={({ host }) => host} />
        </Section>
      )}
    </>
  );
}
