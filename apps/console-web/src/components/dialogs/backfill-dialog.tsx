import type { Backfill } from '@reeve/console/answers';
import type { ScheduleReport } from '@reeve/sdk';
import { useState } from 'preact/hooks';
import { tasksHref } from '../../data/address.ts';
import { backfillSchedule } from '../../data/changes.ts';
import { useStore } from '../../data/store.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { usePlan } from '../actions/use-action.ts';
import { clockText, countText, numberText, zone } from '../text/format.ts';
import { Close, Dialog } from './dialog.tsx';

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

interface Props {
  readonly schedule: ScheduleReport;
  readonly onClose: () => void;
}

/** Previews a schedule's past runs and submits them. */
export function BackfillDialog({ schedule: { name, timeZone, overlap }, onClose }: Props) {
  const [span, setSpan] = useState(() => yesterdayIn(timeZone));
  const [parallel, setParallel] = useState('');
  const [done, setDone] = useState<Backfill>();
  const change = backfillSchedule(name, { ...span, ...(parallel !== '' && { parallel: Number(parallel) }) });
  const plan = usePlan<Backfill>(span.from < FIRST_DAY || span.until === '' ? undefined : change, {
    delayMs: DEBOUNCE_MS,
  });
  if (done !== undefined) {
    return (
      <Dialog title={`${countText(done.tasks, 'task')} submitted`} onClose={onClose}>
        <p>
          <a href={tasksHref({ schedule: name })}>View tasks of {name}</a>
        </p>
        <Close />
      </Dialog>
    );
  }
  const tasks = plan.isReady ? (plan.data?.tasks ?? 0) : 0;
  return (
    <ActionDialog
      title={`Backfill ${name}`}
      verb={tasks === 0 ? 'Submit' : `Submit ${countText(tasks, 'task')}`}
      change={() => change}
      plan={plan}
      isReady={tasks > 0}
      onDone={setDone}
      onClose={onClose}
    >
      <label class="field">
        From ({timeZone})
        <input
          type="datetime-local"
          required
          value={span.from}
          onInput={({ currentTarget }) => setSpan({ ...span, from: currentTarget.value })}
        />
      </label>
      <label class="field">
        Until (exclusive)
        <input
          type="datetime-local"
          required
          value={span.until}
          onInput={({ currentTarget }) => setSpan({ ...span, until: currentTarget.value })}
        />
      </label>
      <label class="field">
        Concurrency (default: {overlap === 'allow' ? 'unlimited' : '1'})
        <input
          type="number"
          min={1}
          max={100}
          value={parallel}
          onInput={({ currentTarget }) => setParallel(currentTarget.value)}
        />
      </label>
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
    <dl class="facts">
      <div>
        <dt>Tasks</dt>
        <dd>{numberText(tasks)}</dd>
      </div>
      {skipped > 0 && (
        <div>
          <dt>Skipped</dt>
          <dd>{numberText(skipped)} already submitted</dd>
        </div>
      )}
      {repeated > 0 && (
        <div>
          <dt>Repeated</dt>
          <dd>{numberText(repeated)} may have run before</dd>
        </div>
      )}
      <RunTime name={tasks === 1 ? 'Run' : 'First run'} at={firstAt} timeZone={timeZone} />
      {tasks > 1 && <RunTime name="Last run" at={lastAt} timeZone={timeZone} />}
    </dl>
  );
}

interface RunTimeProps {
  readonly name: string;
  readonly at: number;
  readonly timeZone: string;
}

/** Shows a time in the schedule's time zone and in the viewer's. */
function RunTime({ name, at, timeZone }: RunTimeProps) {
  const own = useStore(zone) === 'utc' ? 'UTC' : undefined;
  const [there, here] = [clockText(at, timeZone), clockText(at, own)];
  return (
    <div>
      <dt>{name}</dt>
      <dd>
        {there} {timeZone}
        {there !== here && <span class="subtext">{here} your time</span>}
      </dd>
    </div>
  );
}
