import type { HostSettings, TaskGroups } from '@reeve/console/answers';
import type { MasterSummary, WorkerSummary } from '@reeve/sdk';
import { NOTICE_QUEUE } from '@reeve/tasks/queue-name';
import type { VNode } from 'preact';
import { HoldButton } from '../components/buttons/hold-button.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Section } from '../components/layout/section.tsx';
import { Coordinators } from '../components/panels/coordinators.tsx';
import { type Column, Rows } from '../components/tables/rows.tsx';
import { useRunningTasks, useWorkers, WorkerTable } from '../components/tables/worker-table.tsx';
import { countText, holdText } from '../components/text/format.ts';
import { StatusBadge, StatusIcon } from '../components/text/status.tsx';
import { Copyable, Count, Empty, Time } from '../components/text/text.tsx';
import { tasksHref } from '../data/address.ts';
import { drainHost } from '../data/changes.ts';
import { type Read, useQuery } from '../data/use-query.ts';

interface Host extends HostSettings {
  readonly workers: readonly WorkerSummary[];
  readonly slots: number;
  readonly busy: number;
}

/** A host known from its agent or from a drain. */
interface KnownHost extends HostSettings {
  readonly agent?: { readonly workers: readonly unknown[] };
}

/** Hosts with their workers, followed by masters and coordinators. */
export function MachinesPage() {
  const read = useWorkers();
  const masters = useQuery<{ readonly masters: readonly MasterSummary[] }>('/masters');
  const fleets = useQuery<{ readonly hosts: readonly KnownHost[] }>('/fleets');
  const running = useRunningTasks();
  const failed = useQuery<TaskGroups>('/tasks/groups?state=failed&state=lost&finishedSince=24h&by=host');
  if (read.is !== 'ready') return <Pending of={read} />;
  const { data } = read;
  // The workers report the drains too, except those of hosts without a worker.
  const known: readonly KnownHost[] =
    fleets.is === 'ready'
      ? fleets.data.hosts
      : data.workers.flatMap(({ record, drain }) => (record && drain ? { host: record.host, drain } : []));
  const hosts = groupByHost(data.workers, known);
  const slots = hosts.reduce((sum, host) => sum + host.slots, 0);
  return (
    <>
      <h1>
        {countText(data.workers.length, 'worker')} on{' '}
        {countText(hosts.filter(({ workers }) => workers.length > 0).length, 'host')}
      </h1>
      <p class="cluster-summary">
        {countText(slots, 'slot')}, {hosts.reduce((sum, host) => sum + host.busy, 0)} busy
      </p>
      {data.workers.length === 0 && (
        <Empty title="No workers are connected, so no task can start">
          <Copyable text="reeve worker --commands" />
        </Empty>
      )}
      <DisconnectedWorkers running={running} workers={data.workers} />
      <ul class="cards">
        {hosts.map((host) => (
          <HostCard
            key={host.host}
            host={host}
            drainButton={<DrainButton host={host} hosts={hosts} known={known} />}
            running={running}
            failed={
              failed.is === 'ready' ? failed.data.groups.find((group) => group.host === host.host)?.tasks : undefined
            }
          />
        ))}
      </ul>
      {masters.is === 'ready' && <Masters masters={masters.data.masters} />}
      <Coordinators />
    </>
  );
}

/** Reports running tasks whose workers have disconnected. */
function DisconnectedWorkers({
  running,
  workers,
}: Pick<HostProps, 'running'> & { readonly workers: readonly WorkerSummary[] }) {
  if (running.is !== 'ready') return null;
  const connected = new Set(workers.map(({ workerId }) => workerId));
  const lost = running.data.groups.filter(({ worker }) => worker !== undefined && !connected.has(worker));
  if (lost.length === 0) return null;
  const names = [...new Set(lost.map(({ worker }) => worker))];
  const tasks = lost.reduce((sum, group) => sum + group.tasks, 0);
  return (
    <p class="error-text">
      <StatusIcon is="failed" /> {names.slice(0, 5).join(', ')} {names.length > 5 && `and ${names.length - 5} others `}
      disconnected. Reassigning {countText(tasks, 'task')}.
    </p>
  );
}

/** Returns the hosts that have workers or are drained. */
function groupByHost(workers: readonly WorkerSummary[], known: readonly KnownHost[]): readonly Host[] {
  const now = Date.now();
  const drains = new Map(
    known.flatMap(({ host, drain }) => (drain && (drain.until ?? now) >= now ? [[host, drain] as const] : [])),
  );
  const names = [...new Set([...workers.map(({ record }) => record?.host ?? UNKNOWN), ...drains.keys()])].sort();
  return names.map((host) => {
    const drain = drains.get(host);
    const here = workers.filter(({ record }) => (record?.host ?? UNKNOWN) === host);
    // A console's notification worker offers no capacity for tasks.
    const counted = here.filter(({ record }) => record?.queues.some((queue) => queue !== NOTICE_QUEUE) ?? true);
    const slots = counted.reduce((sum, { record }) => sum + (record?.slots ?? 0), 0);
    const busy = counted.reduce((sum, { assigned, calls = assigned }) => sum + calls, 0);
    return { host, workers: here, slots, busy, ...(drain && { drain }) };
  });
}

/** Host name for workers whose records are unreadable. */
const UNKNOWN = 'unknown';

interface DrainProps {
  readonly host: Host;
  readonly hosts: readonly Host[];
  readonly known: readonly KnownHost[];
}

/** Drains or resumes a host. The confirmation describes the capacity that remains. */
function DrainButton({ host, hosts, known }: DrainProps) {
  const takesTasks = ({ record }: WorkerSummary) => record?.phase === 'accepting';
  const hasOtherHosts = hosts.some((other) => other !== host && other.workers.some(takesTasks));
  const { agent } = known.find((one) => one.host === host.host) ?? {};
  return (
    <HoldButton
      verb="Drain"
      what={`host ${host.host}`}
      isHeld={host.drain !== undefined}
      change={(hold) => drainHost(host, hold)}
    >
      <p>
        Workers on this host receive no new tasks until you resume it.{' '}
        {host.busy > 0 && `${countText(host.busy, 'assigned task')} will finish.`}
      </p>
      {(agent?.workers.length ?? 0) > 0 && <p>Fleet workers move to other hosts that have capacity.</p>}
      {!hasOtherHosts && <p class="error-text">No other host accepts tasks, so new tasks will wait.</p>}
    </HoldButton>
  );
}

interface HostProps {
  readonly host: Host;
  readonly running: Read<TaskGroups>;
  readonly failed: number | undefined;
  readonly drainButton: VNode;
}

function HostCard({ host: { host, workers, slots, busy, drain }, running, failed, drainButton }: HostProps) {
  return (
    <li>
      <header>
        <h2>{host}</h2>
        <span>
          {Math.min(busy, slots)} of {slots} busy
        </span>
        {failed !== undefined && (
          <a href={tasksHref({ state: ['failed', 'lost'], host, finishedSince: '24h' })} class="danger">
            <StatusIcon is="failed" /> <Count of={failed} /> failed here in 24 hours
          </a>
        )}
        {host !== UNKNOWN && <div class="row-actions">{drainButton}</div>}
      </header>
      {drain && <p class="message">{holdText('Drained', drain)}</p>}
      {workers.length > 0 && <WorkerTable workers={workers} running={running} />}
    </li>
  );
}

const MASTER_COLUMNS: readonly Column<MasterSummary>[] = [
  { head: 'Master', is: 'name', cell: ({ masterId }) => masterId },
  {
    head: 'Role',
    cell: ({ role }) => (
      <StatusBadge is={role === 'primary' ? 'succeeded' : 'open'} word={role === 'primary' ? 'primary' : 'standby'} />
    ),
  },
  { head: 'Host', cell: ({ host }) => host },
  { head: 'Since', cell: ({ since }) => <Time at={since} /> },
];

function Masters({ masters }: { readonly masters: readonly MasterSummary[] }) {
  return (
    <Section title="Masters">
      <Rows columns={MASTER_COLUMNS} rows={masters} keyOf={({ masterId }) => masterId}>
        <Empty title="No master is running, so no task is assigned">
          <Copyable text="reeve serve" />
          <Copyable text="reeve master" />
        </Empty>
      </Rows>
    </Section>
  );
}
