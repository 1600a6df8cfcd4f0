import type { ScheduleReport } from '@reeve/sdk';
import { DialogButton } from '../components/buttons/guarded-button.tsx';
import { ScheduleDialog } from '../components/dialogs/schedule-dialog.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { formatRule, ScheduleActions, ScheduleStatus } from '../components/panels/schedule-parts.tsx';
import { type Column, Rows } from '../components/tables/rows.tsx';
import { clockText, countText, useTimeZone } from '../components/text/format.ts';
import { ScheduleLink } from '../components/text/name-links.tsx';
import { StatusBadge } from '../components/text/status.tsx';
import { Copyable, Empty, Time } from '../components/text/text.tsx';
import { Explanation } from '../components/text/text-with-tasks.tsx';
import { may } from '../data/session.ts';
import { useQuery } from '../data/use-query.ts';

/** Schedules with their next and last runs. */
export function SchedulesPage() {
  const read = useQuery<{ readonly schedules: readonly ScheduleReport[] }>('/schedules');
  if (read.is !== 'ready') return <Pending of={read} />;
  const { schedules } = read.data;
  return (
    <>
      <PageHeader title={schedules.length === 0 ? 'Schedules' : countText(schedules.length, 'schedule')}>
        {may('submit', 'any') && <DialogButton dialog={<ScheduleDialog />}>Create schedule…</DialogButton>}
      </PageHeader>
      <Rows columns={COLUMNS} rows={schedules} keyOf={({ name }) => name}>
        <Empty title="No schedules yet">
          <Copyable text="reeve schedules put nightly --cron '30 2 * * *' -- ./report.sh" />
        </Empty>
      </Rows>
    </>
  );
}

const COLUMNS: readonly Column<ScheduleReport>[] = [
  {
    head: 'Schedule',
    is: 'name',
    cell: ({ name, reason }) => (
      <>
        <ScheduleLink name={name} isRowLink />
        {reason && (
          <span class="subtext wrapped">
            <Explanation text={reason.message} />
          </span>
        )}
      </>
    ),
  },
  { head: 'Status', cell: (schedule) => <ScheduleStatus schedule={schedule} /> },
  { head: 'Runs', cell: formatRule },
  { head: 'Next run', cell: (schedule) => <NextRun schedule={schedule} /> },
  { head: 'Last run', cell: renderLastRun },
  {
    head: 'Actions',
    is: 'actions',
    cell: (schedule) => <ScheduleActions schedule={schedule} />,
  },
];

/** Shows the next run in the viewer's time zone and, where it differs, in the schedule's. */
function NextRun({ schedule }: { readonly schedule: ScheduleReport }) {
  const own = useTimeZone();
  const { cron, timeZone, next } = schedule;
  const [at] = next;
  if (at === undefined) return <>–</>;
  const there = clockText(at, timeZone);
  return (
    <>
      <Time at={at} />
      {cron.length > 0 && there !== clockText(at, own) && (
        <span class="subtext wrapped">
          {there} {timeZone}
        </span>
      )}
    </>
  );
}

function renderLastRun({ last }: ScheduleReport) {
  if (last === undefined) return '–';
  return (
    <a href={`/tasks/${last.taskId}`}>
      <StatusBadge is={last.state} /> {last.finishedAt !== undefined && <Time at={last.finishedAt} />}
    </a>
  );
}
