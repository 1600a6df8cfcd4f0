import type { FleetLog, FleetReport } from '@reeve/console/fleet-answers';
import { useState } from 'preact/hooks';
import { DialogButton } from '../components/buttons/guarded-button.tsx';
import { Select } from '../components/controls.tsx';
import { RollbackDialog, ScaleDialog } from '../components/dialogs/fleet-dialogs.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Section } from '../components/layout/section.tsx';
import { FactCard } from '../components/panels/facts.tsx';
import { FleetStatus, formatRelease, formatSize, RolloutProgress } from '../components/panels/fleet-status.tsx';
import { type Column, LongRows, Rows } from '../components/tables/rows.tsx';
import { useWorkers } from '../components/tables/worker-table.tsx';
import { numberText } from '../components/text/format.ts';
import { NameLinks, QueueLink, WorkerLink } from '../components/text/name-links.tsx';
import { StatusBadge } from '../components/text/status.tsx';
import { Empty, LogTail, Time } from '../components/text/text.tsx';
import { toQuery } from '../data/address.ts';
import { may } from '../data/session.ts';
import { useQuery } from '../data/use-query.ts';

type Revision = FleetReport['revisions'][number];
type Worker = FleetReport['workers'][number];

const PARENTS = [['/fleets', 'Fleets']] as const;
const PHASE_STATUSES = { starting: 'ready', healthy: 'succeeded', failing: 'failed', stopping: 'paused' } as const;

const KEPT_COLUMNS: readonly Column<NonNullable<FleetReport['kept']>[number]>[] = [
  {
    head: 'Release',
    is: 'name',
    cell: ({ release, problem }) => (
      <>
        {release}
        {problem && <span class="subtext wrapped">{problem}</span>}
      </>
    ),
  },
  { head: 'Revision', is: 'number', cell: ({ revision }) => revision },
  { head: 'Pinned tasks', is: 'number', cell: ({ tasks }) => numberText(tasks) },
  { head: 'Workers', is: 'number', cell: ({ workers }) => workers },
];

/** One fleet: its rollout, workers, revisions and logs. */
export function FleetPage({ name }: { readonly name: string }) {
  const read = useQuery<FleetReport>(`/fleets/${encodeURIComponent(name)}`);
  if (read.is === 'failed' && read.error.problem.code === 'not_found') {
    return (
      <>
        <PageHeader title={name} parents={PARENTS} />
        <Empty title="No fleet has this name" />
      </>
    );
  }
  if (read.is !== 'ready') return <Pending of={read} />;
  const fleet = read.data;
  const { spec, revision, revisions, progress, problem, failing } = fleet;
  return (
    <>
      <PageHeader title={name} parents={PARENTS} status={<FleetStatus fleet={fleet} />}>
        <DialogButton dialog={<ScaleDialog fleet={fleet} />}>Scale…</DialogButton>
      </PageHeader>
      {problem && <p class="error-text message">{problem.split('\n')[0]}</p>}
      {failing && (
        <p class="notice danger">
          {numberText(failing.failed)} of {numberText(failing.failed + failing.succeeded)} recent tasks failed on this
          release. <a href="/failures?since=1h">View failures</a>
        </p>
      )}
      <FactCard
        of={[
          ['Rollout', <RolloutProgress key="" of={progress} />, 'wide'],
          ['Revision', revision],
          ['Release', formatRelease(spec)],
          ['Workers', formatSize(spec)],
          ['Slots per worker', spec.slots],
          ['Queues', <NameLinks key="" names={spec.queues} link={QueueLink} />],
        ]}
      />
      <Workers fleet={fleet} />
      {fleet.kept && (
        <Section title="Releases kept for pinned tasks">
          <Rows columns={KEPT_COLUMNS} rows={fleet.kept} keyOf={(one) => String(one.revision)} />
        </Section>
      )}
      <Section title="Revisions">
        <Rows
          columns={buildRevisionColumns(fleet)}
          rows={revisions.toReversed()}
          keyOf={(one) => String(one.revision)}
        />
      </Section>
      <FailureLogs fleet={fleet} />
      {fleet.workers.length > 0 && <Logs fleet={fleet} />}
    </>
  );
}

function Workers({ fleet }: { readonly fleet: FleetReport }) {
  const read = useWorkers();
  const connected = read.is === 'ready' ? read.data.workers : [];
  // A worker's id is the name of its process, followed by its session.
  const findId = ({ name }: Worker) =>
    connected.find(({ workerId, record }) => record?.fleet === fleet.name && workerId.startsWith(`${name}-`))?.workerId;
  const columns: readonly Column<Worker>[] = [
    {
      head: 'Worker',
      is: 'name',
      cell: (worker) => {
        const workerId = findId(worker);
        return (
          <>
            {workerId === undefined ? worker.name : <WorkerLink name={workerId} isRowLink />}
            {worker.reason && <span class="subtext wrapped">{worker.reason.split('\n')[0]}</span>}
          </>
        );
      },
    },
    { head: 'Status', cell: ({ phase }) => <StatusBadge is={PHASE_STATUSES[phase]} word={phase} /> },
    { head: 'Host', cell: ({ host }) => host },
    { head: 'Revision', is: 'number', cell: ({ revision }) => revision },
    { head: 'Unexpected exits', is: 'number', cell: ({ exits }) => exits },
  ];
  return (
    <Section title="Workers">
      <LongRows columns={columns} rows={fleet.workers} keyOf={({ name }) => name}>
        <Empty title="No workers are running" />
      </LongRows>
    </Section>
  );
}

function findFailure({ failed }: FleetReport, { revision, failure }: Revision): string | undefined {
  return revision === failed?.revision ? failed.reason : failure;
}

/** The last log lines of each failed revision, newest first. Its workers may be gone. */
function FailureLogs({ fleet }: { readonly fleet: FleetReport }) {
  const sections = fleet.revisions.toReversed().flatMap((one) => {
    const [cause = '', ...log] = findFailure(fleet, one)?.split('\n') ?? [];
    if (log.length === 0) return [];
    return (
      <Section key={one.revision} title={`Revision ${one.revision} failed`} note={cause}>
        <LogTail text={log.join('\n')} />
      </Section>
    );
  });
  return <>{sections}</>;
}

function buildRevisionColumns(fleet: FleetReport): readonly Column<Revision>[] {
  // Without the "payloads" right, specs that look equal may differ in their environment.
  const isCurrentSpec = (spec: Revision['spec']) =>
    !spec.omitted && JSON.stringify(spec) === JSON.stringify(fleet.spec);
  const renderStatus = (one: Revision) => {
    const { revision, spec } = one;
    if (findFailure(fleet, one) !== undefined) return <StatusBadge is="failed" />;
    if (revision === fleet.revision) return <StatusBadge is="running" word="current" />;
    if (isCurrentSpec(spec)) return 'same as current';
    return revision === fleet.good ? <StatusBadge is="succeeded" word="last healthy" /> : '–';
  };
  return [
    {
      head: 'Revision',
      is: 'name',
      cell: (one) => (
        <>
          Revision {one.revision}
          {[findFailure(fleet, one), one.comment].map(
            (text) =>
              text && (
                <span key={text} class="subtext wrapped">
                  {text.split('\n')[0]}
                </span>
              ),
          )}
        </>
      ),
    },
    { head: 'Status', cell: renderStatus },
    { head: 'Release', cell: ({ spec }) => formatRelease(spec) },
    { head: 'Workers', cell: ({ spec }) => formatSize(spec) },
    { head: 'Author', cell: ({ author }) => author },
    { head: 'Created', is: 'number', cell: ({ at }) => <Time at={at} /> },
    {
      head: 'Actions',
      is: 'actions',
      cell: (one) =>
        one.revision !== fleet.revision &&
        !isCurrentSpec(one.spec) && (
          <DialogButton
            label={`Roll back to revision ${one.revision}`}
            dialog={<RollbackDialog fleet={fleet} to={one} />}
          >
            Roll back…
          </DialogButton>
        ),
    },
  ];
}

/** The end of one worker's log. Starts with a failing worker, if there is one. */
function Logs({ fleet: { name, workers } }: { readonly fleet: FleetReport }) {
  const [chosen, setChosen] = useState<string>();
  const disabledReason = may('payloads') ? undefined : 'Requires the "payloads" right for all queues';
  const fallback = workers.find(({ phase }) => phase === 'failing') ?? workers[0];
  const worker = (workers.find((one) => one.name === chosen) ?? fallback)?.name ?? '';
  const path = `/fleets/${encodeURIComponent(name)}/logs?${toQuery({ worker })}`;
  const read = useQuery<FleetLog>(disabledReason === undefined ? path : undefined);
  const names = workers.map((one) => one.name);
  const picker = <Select class="name-filter" aria-label="Worker" options={names} value={worker} onChoose={setChosen} />;
  return (
    <Section title="Logs" note="last 200 lines" actions={disabledReason === undefined && picker}>
      {disabledReason && <Empty title={disabledReason} />}
      {!disabledReason && read.is !== 'ready' && <Pending of={read} />}
      {read.is === 'ready' && <LogTail key={worker} text={read.data.text || 'No output yet.'} />}
    </Section>
  );
}
