import type { Backfill } from '@reeve/console/answers';
import type { ScheduleReport } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { tasksHref } from '../../data/address.ts';
import { backfillSchedule } from '../../data/changes.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { usePlan } from '../actions/use-action.ts';
import { Field } from '../controls.tsx';
import { Facts } from '../panels/facts.tsx';
import { clockText, countText, numberText, useTimeZone } from '../text/format.ts';
import { InfoDialog, openDialog } from './dialog.tsx';

const DAY_MS = 24 * 3_600_000;
/** Debounce delay for the preview request. */
const DEBOUNCE_MS = 250;
/** A partly typed year, such as 0002, is a valid date and must not be previewed. */
const FIRST_DAY = '1970';

/** A past time range in the schedule's time zone. */
interface Span {
  readonly from: string;
  readonly until: string;
}

/** Previews a schedule's past runs and submits them. */
export function BackfillDialog({ schedule: { name, timeZone, overlap } }: { readonly schedule: ScheduleReport }) {
  const [span, setSpan] = useState(() => yesterdayIn(timeZone));
  const [parallel, setParallel] = useState('');
  const change = backfillSchedule(name, { ...span, ...(parallel !== '' && { parallel: Number(parallel) }) });
  const plan = usePlan<Backfill>(span.from < FIRST_DAY || span.until === '' ? undefined : change, {
    delayMs: DEBOUNCE_MS,
  });
  const showDone = (done: Backfill) =>
    openDialog(
      <InfoDialog title={`${countText(done.tasks, 'task')} submitted`}>
        <p>
          <a href={tasksHref({ schedule: name })}>View tasks of {name}</a>
        </p>
      </InfoDialog>,
    );
  const tasks = plan.isReady ? (plan.data?.tasks ?? 0) : 0;
  return (
    <ActionDialog
      title={`Backfill ${name}`}
      verb={tasks === 0 ? 'Submit' : `Submit ${countText(tasks, 'task')}`}
      change={() => change}
      plan={plan}
      isReady={tasks > 0}
      onDone={showDone}
    >
      <Field
        label={`From (${timeZone})`}
        type="datetime-local"
        required
        value={span.from}
        onText={(from) => setSpan({ ...span, from })}
      />
      <Field
        label="Until (exclusive)"
        type="datetime-local"
        required
        value={span.until}
        onText={(until) => setSpan({ ...span, until })}
      />
      <Field
        label={`Concurrency (default: ${overlap === 'allow' ? 'unlimited' : '1'})`}
        type="number"
        min={1}
        max={100}
        value={parallel}
        onText={setParallel}
      />
      <div role="status">{plan.data && <Preview plan={plan.data} timeZone={timeZone} />}</div>
    </ActionDialog>
  );
}

function yesterdayIn(timeZone: string): Span {
  const [, today = ''] = clockText(Date.now(), timeZone).split(' ');
  const yesterday = new Date(Date.parse(today) - DAY_MS).toISOString().slice(0, 10);
  return { from: `${yesterday}T00:00`, until: `${today}T00:00` };
}

function Preview({ plan, timeZone }: { readonly plan: Backfill; readonly timeZone: string }) {
  const { tasks, skipped = 0, repeated = 0, firstAt, lastAt } = plan;
  if (tasks === 0 && skipped > 0)
    return <p>Every run in this range already has a task. To repeat runs, use the command with --rerun.</p>;
  if (firstAt === undefined || lastAt === undefined) return <p>The schedule has no runs in this range.</p>;
  return (
    <Facts
      of={[
        ['Tasks', numberText(tasks)],
        ['Skipped', skipped > 0 ? `${numberText(skipped)} already submitted` : undefined],
        ['Repeated', repeated > 0 ? `${numberText(repeated)} may have run before` : undefined],
        [tasks === 1 ? 'Run' : 'First run', <RunTime key="" at={firstAt} timeZone={timeZone} />],
        ['Last run', tasks > 1 ? <RunTime key="" at={lastAt} timeZone={timeZone} /> : undefined],
      ]}
    />
  );
}

/** Shows a time in the schedule's time zone and in the viewer's. */
function RunTime({ at, timeZone }: { readonly at: number; readonly timeZone: string }) {
  const own = useTimeZone();
  const [there, here] = [clockText(at, timeZone), clockText(at, own)];
  return (
    <>
      {there} {timeZone}
      {there !== here && <span class="subtext">{here} your time</span>}
    </>
  );
}
