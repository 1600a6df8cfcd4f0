import type { WorkerSummary } from '@reeve/sdk';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Section } from '../components/layout/section.tsx';
import { type Fact, FactCard, Facts } from '../components/panels/facts.tsx';
import { RecentTasks } from '../components/tables/recent-tasks.tsx';
import { type ListedWorker, SlotUsage, useWorkers } from '../components/tables/worker-table.tsx';
import { holdText, numberText, sizeText } from '../components/text/format.ts';
import { FleetLink, HandlerLink, NameLinks, QueueLink } from '../components/text/name-links.tsx';
import { StatusBadge } from '../components/text/status.tsx';
import { Since, Time } from '../components/text/text.tsx';
import { useQuery } from '../data/use-query.ts';

const MIB = 1024 * 1024;

/** One worker: what it offers, and its tasks. The tasks remain after it has disconnected. */
export function WorkerPage({ workerId }: { readonly workerId: string }) {
  const read = useWorkers();
  if (read.is !== 'ready') return <Pending of={read} />;
  const worker = read.data.workers.find((one) => one.workerId === workerId);
  return (
    <>
      <PageHeader title={workerId} parents={[['/machines', 'Machines']]} status={<WorkerStatus worker={worker} />} />
      {worker === undefined && (
        <p class="note">No worker with this id is connected. A worker gets a new id when it restarts.</p>
      )}
      {worker?.problem && <p class="error-text">{worker.problem}</p>}
      {worker?.drain && <p class="message">{holdText('Host drained', worker.drain)}</p>}
      {worker && <WorkerFacts worker={worker} />}
      {worker && <RecentTasks title="Running tasks" filter={{ state: 'running', worker: workerId }} />}
      <RecentTasks filter={{ worker: workerId }} />
    </>
  );
}

function WorkerStatus({ worker }: { readonly worker: WorkerSummary | undefined }) {
  if (worker === undefined) return <StatusBadge is="cancelled" word="Not connected" />;
  if (worker.record === undefined) return <StatusBadge is="warning" word="Unreadable registration" />;
  if (worker.record.isDisconnected) return <StatusBadge is="lost" word="Disconnected" />;
  if (worker.record.phase === 'accepting') return <StatusBadge is="succeeded" word="Accepting tasks" />;
  return <StatusBadge is="paused" word={worker.drain ? 'Draining' : 'Shutting down'} />;
}

function WorkerFacts({ worker }: { readonly worker: ListedWorker }) {
  const fleets = useQuery<{ readonly fleets: readonly { readonly name: string }[] }>('/fleets');
  if (worker.record === undefined) return null;
  const { host, pid, startedAt, fleet, memoryMb, labels, queues, handlers, runs, workflows } = worker.record;
  const labelTexts = Object.entries(labels).map(([name, value]) => `${name}=${value}`);
  const all = Number.POSITIVE_INFINITY;
  return (
    <>
      <FactCard
        of={[
          ['Host', host],
          ['Process id', pid],
          ['Started', <Time key="" at={startedAt} />],
          ['Uptime', <Since key="" at={startedAt} />],
          [
            'Fleet',
            fleets.is === 'ready' && fleets.data.fleets.some(({ name }) => name === fleet) ? (
              <FleetLink key="" name={fleet} />
            ) : undefined,
          ],
          ['Runs', [...runs, ...(workflows ? ['workflows'] : [])].join(', '), 'wide'],
        ]}
      />
      <Section title="Capacity">
        <FactCard
          of={[
            ['Slots', <SlotUsage key="" worker={worker} />, 'wide'],
            ...listResources(worker),
            ['Memory per task', memoryMb === undefined ? undefined : sizeText(memoryMb * MIB)],
          ]}
        />
      </Section>
      <Section title="Routing">
        <div class="card stacked">
          <Facts
            of={[
              ['Queues', <NameLinks key="" names={queues} link={QueueLink} most={all} />],
              ['Handlers', <NameLinks key="" names={handlers} link={HandlerLink} most={all} />],
              ['Labels', labelTexts.join(', ') || '–'],
            ]}
          />
        </div>
      </Section>
    </>
  );
}

/** Returns how much of each resource is in use, with the ids of devices. */
function listResources({ record, resourcesInUse = {} }: ListedWorker): readonly Fact[] {
  const [used, devices] = [new Map(Object.entries(resourcesInUse)), new Map(Object.entries(record?.devices ?? {}))];
  return Object.entries(record?.resources ?? {}).map(([name, offered]) => {
    const [amount, ids] = [used.get(name) ?? 0, devices.get(name)];
    return [
      name,
      <>
        <meter min={0} max={offered} value={amount} aria-label={`${name} in use`} /> {numberText(amount)}/
        {numberText(offered)}
        {name === 'memory' && ' MiB'}
        {ids && <span class="subtext wrapped">Devices: {ids.join(', ')}</span>}
      </>,
      'wide',
    ];
  });
}
