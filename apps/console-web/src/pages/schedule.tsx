import type { ScheduleReport } from '@reeve/sdk';
import { ActionDialog } from '../components/actions/action-dialog.tsx';
import { DialogButton } from '../components/buttons/guarded-button.tsx';
import { OVERLAP_TEXTS, ScheduleDialog } from '../components/dialogs/schedule-dialog.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Section } from '../components/layout/section.tsx';
import { FactCard } from '../components/panels/facts.tsx';
import { formatRule, ScheduleActions, ScheduleStatus } from '../components/panels/schedule-parts.tsx';
import { RecentTasks } from '../components/tables/recent-tasks.tsx';
import { type Column, Rows } from '../components/tables/rows.tsx';
import { clockText, countText, durationText, numberText, useTimeZone } from '../components/text/format.ts';
import { JsonView } from '../components/text/json-view.tsx';
import { HandlerLink, PersonLink, QueueLink } from '../components/text/name-links.tsx';
import { Empty, Time } from '../components/text/text.tsx';
import { Explanation } from '../components/text/text-with-tasks.tsx';
import { navigate } from '../data/address.ts';
import { deleteSchedule } from '../data/changes.ts';
import { may } from '../data/session.ts';
import { useQuery } from '../data/use-query.ts';

const PARENTS = [['/schedules', 'Schedules']] as const;
const SKIP_TEXTS = {
  overlap: 'An earlier run was unfinished',
  too_late: 'The run was too late',
  paused: 'The schedule was paused',
} as const;

/** One schedule: its rule, its next runs and its past runs. */
export function SchedulePage({ name }: { readonly name: string }) {
  // The list is cached by the server, so open tabs cause no further coordinator reads.
  const read = useQuery<{ readonly schedules: readonly ScheduleReport[] }>('/schedules');
  if (read.is !== 'ready') return <Pending of={read} />;
  const schedule = read.data.schedules.find((one) => one.name === name);
  if (schedule === undefined) {
    return (
      <>
        <PageHeader title={name} parents={PARENTS} />
        <Empty title="No schedule has this name" />
      </>
    );
  }
  const { reason, warnings = [], task } = schedule;
  const deletion = (
    <ActionDialog
      title={`Delete schedule ${name}?`}
      verb="Delete"
      change={() => deleteSchedule(name)}
      onDone={() => navigate('/schedules', 'replace')}
    />
  );
  return (
    <>
      <PageHeader title={name} parents={PARENTS} status={<ScheduleStatus schedule={schedule} />}>
        <ScheduleActions schedule={schedule} />
        {mayEdit(schedule) && <DialogButton dialog={<ScheduleDialog schedule={schedule} />}>Edit…</DialogButton>}
        <DialogButton dialog={deletion}>Delete…</DialogButton>
      </PageHeader>
      {[...(reason ? [reason.message] : []), ...warnings].map((text) => (
        <p key={text} class="message notice">
          <Explanation text={text} />
        </p>
      ))}
      <ScheduleFacts schedule={schedule} />
      <NextRuns schedule={schedule} />
      <RecentTasks title="Past runs" filter={{ schedule: name }} />
      <SkippedRuns schedule={schedule} />
      {task.work.kind === 'handler' && task.work.payload !== undefined && task.work.payload !== null && (
        <Section title="Payload">
          <JsonView name="payload" value={task.work.payload} />
        </Section>
      )}
    </>
  );
}

/** A definition that is saved without "payloads" would lose its payload. */
function mayEdit({ task: { queue, work } }: ScheduleReport): boolean {
  return may('payloads', [queue]) && may('submit', [queue]) && (work.kind === 'handler' || may('commands', [queue]));
}

function ScheduleFacts({ schedule }: { readonly schedule: ScheduleReport }) {
  const { task, overlap, missed, counts, from, until, runsLeft, except, spreadMs, lateMs, pauseAfterFailures } =
    schedule;
  const { work, queue } = task;
  return (
    <FactCard
      of={[
        ['Runs', <code key="">{formatRule(schedule)}</code>, 'wide'],
        work.kind === 'handler'
          ? ['Handler', <HandlerLink key="" name={work.handler} />, 'wide']
          : ['Command', <code key="">{work.shell ?? work.argv.join(' ')}</code>, 'wide'],
        ['Queue', <QueueLink key="" name={queue} />],
        ['Author', schedule.by?.[0] && <PersonLink key="" name={schedule.by[0]} />],
        ['Webhook', describeWebhook(schedule), 'wide'],
        ['On overlap', OVERLAP_TEXTS[overlap]],
        ['Missed runs', missed === 'all' ? 'Submit all' : 'Submit the latest'],
        [
          'Scheduled runs',
          `${numberText(counts.submitted)}${runsLeft === undefined ? '' : ` of ${numberText(counts.submitted + runsLeft)}`}`,
        ],
        ['Manual runs', schedule.manualRuns && numberText(schedule.manualRuns)],
        ['Skipped', numberText(counts.missed + counts.overlap + counts.tooLate + counts.paused)],
        ['From', from === undefined ? undefined : <Time key="" at={from} />],
        ['Until', until === undefined ? undefined : <Time key="" at={until} />],
        ['Except', except?.join(', '), 'wide'],
        ['Spread', spreadMs === 0 ? undefined : durationText(spreadMs)],
        ['Skip if later than', lateMs === undefined ? undefined : durationText(lateMs)],
        ['Pause after', pauseAfterFailures === undefined ? undefined : countText(pauseAfterFailures, 'failure')],
      ]}
    />
  );
}

function describeWebhook({ task, omitted }: ScheduleReport & { readonly omitted?: readonly string[] }) {
  return omitted?.includes('notify') ? 'Set. Its address requires the "payloads" right.' : task.notify;
}

/** Shows the times in the viewer's time zone and, where it differs, in the schedule's. */
function NextRuns({ schedule: { name, timeZone, cron } }: { readonly schedule: ScheduleReport }) {
  const own = useTimeZone();
  const path = `/schedules/${encodeURIComponent(name)}/next?count=5`;
  const read = useQuery<{ readonly next: readonly number[] }>(path);
  if (read.is !== 'ready' || read.data.next.length === 0) return null;
  const { next } = read.data;
  const differs = cron.length > 0 && next.some((at) => clockText(at, timeZone) !== clockText(at, own));
  const columns: readonly Column<number>[] = [
    { head: own ?? 'Your time', is: 'name', cell: (at) => clockText(at, own) },
    ...(differs ? [{ head: timeZone, cell: (at: number) => clockText(at, timeZone) }] : []),
    { head: 'Starts in', is: 'number', cell: (at) => (at > Date.now() ? durationText(at - Date.now()) : 'now') },
  ];
  return (
    <Section title="Next runs">
      <Rows columns={columns} rows={next} keyOf={String} />
    </Section>
  );
}

type Tick = ScheduleReport['recent'][number];

const SKIPPED_COLUMNS: readonly Column<Tick>[] = [
  { head: 'Scheduled for', is: 'name', cell: ({ at }) => <Time at={at} /> },
  {
    head: 'Reason',
    cell: ({ skipped, because }) => {
      const text = skipped === undefined ? 'Earlier runs were merged into this one' : SKIP_TEXTS[skipped];
      return because === undefined ? text : <a href={`/tasks/${because}`}>{text}</a>;
    },
  },
  { head: 'Runs skipped', is: 'number', cell: ({ missed, skipped }) => numberText(missed + (skipped ? 1 : 0)) },
];

function SkippedRuns({ schedule }: { readonly schedule: ScheduleReport }) {
  const ticks = schedule.recent.filter(({ skipped, missed }) => skipped !== undefined || missed > 0);
  if (ticks.length === 0) return null;
  return (
    <Section title="Skipped runs">
      <Rows columns={SKIPPED_COLUMNS} rows={ticks} keyOf={({ at }) => String(at)} />
    </Section>
  );
}
