import type { TaskGroups } from '@reeve/console/answers';
import type { WorkerSummary } from '@reeve/sdk';
import { type Read, useClusterQuery, useQuery } from '../../data/use-query.ts';
import { renderKnown } from '../layout/pending.tsx';
import { Section } from '../layout/section.tsx';
import { HandlerLink, NameLinks, QueueLink, WorkerLink } from '../text/name-links.tsx';
import { Copyable, Empty, Time } from '../text/text.tsx';
import { type Column, LongRows } from './rows.tsx';

export interface ListedWorker extends WorkerSummary {
  readonly resourcesInUse?: Readonly<Record<string, number>>;
}

export function useWorkers() {
  return useClusterQuery<{ readonly workers: readonly ListedWorker[] }>('/workers');
}

/** Counts the running tasks by worker and handler. */
export function useRunningTasks(): Read<TaskGroups> {
  return useQuery<TaskGroups>('/tasks/groups?state=running&by=worker,handler,command');
}

interface TableProps {
  readonly workers: readonly WorkerSummary[];
  readonly running: Read<TaskGroups>;
}

export function WorkerTable({ workers, running }: TableProps) {
  const columns: readonly Column<WorkerSummary>[] = [
    { head: 'Worker', is: 'name', cell: renderName },
    { head: 'Slots', cell: (worker) => <SlotUsage worker={worker} /> },
    {
      head: 'Running',
      cell: ({ workerId }) =>
        renderKnown(running, ({ groups }) => (
          <RunningTasks groups={groups.filter(({ worker }) => worker === workerId)} />
        )),
    },
    { head: 'Queues', cell: ({ record }) => <NameLinks names={record?.queues ?? []} link={QueueLink} most={4} /> },
    { head: 'Started', is: 'number', cell: ({ record }) => record && <Time at={record.startedAt} /> },
  ];
  return <LongRows columns={columns} rows={workers} keyOf={({ workerId }) => workerId} />;
}

interface SectionProps {
  readonly serves: (record: NonNullable<WorkerSummary['record']>) => boolean;
  readonly emptyText: string;
  /** The command that starts a suitable worker. */
  readonly command?: string;
}

/** The workers of a queue or a handler. */
export function WorkersSection({ serves, emptyText, command }: SectionProps) {
  const [read, running] = [useWorkers(), useRunningTasks()];
  if (read.is !== 'ready') return null;
  const workers = read.data.workers.filter(({ record }) => record && serves(record));
  return (
    <Section title="Workers">
      {workers.length === 0 ? (
        <Empty title={emptyText}>{command && <Copyable text={command} />}</Empty>
      ) : (
        <WorkerTable workers={workers} running={running} />
      )}
    </Section>
  );
}

function RunningTasks({ groups }: { readonly groups: TaskGroups['groups'] }) {
  if (groups.length === 0) return <>–</>;
  return (
    <ul class="names">
      {groups.map(({ handler, command = '…', tasks }) => (
        <li key={`${handler} ${command}`}>
          {handler === undefined ? <span>$ {command}</span> : <HandlerLink name={handler} />}{' '}
          <span class="count">× {tasks}</span>
        </li>
      ))}
    </ul>
  );
}

function renderName({ workerId, record, problem, drain }: WorkerSummary) {
  return (
    <>
      <WorkerLink name={workerId} isRowLink />
      {record?.labels.release && (
        <span class="subtext wrapped">
          release {record.labels.release}
          {record.pinnedOnly && ', pinned tasks only'}
        </span>
      )}
      {record?.phase === 'draining' && (
        <span class="subtext">{drain ? 'draining' : record.isDisconnected ? 'disconnected' : 'shutting down'}</span>
      )}
      {problem && <span class="subtext wrapped">{problem}</span>}
    </>
  );
}

export function SlotUsage({ worker: { record, assigned, calls = assigned } }: { readonly worker: WorkerSummary }) {
  const slots = record?.slots ?? 0;
  const busy = Math.min(calls, slots);
  return (
    <>
      <meter min={0} max={Math.max(1, slots)} value={busy} aria-label={`${calls} of ${slots} slots`} /> {busy}/{slots}
      {calls > slots && <span class="detail"> +{calls - slots} queued</span>}
    </>
  );
}
