import type { ScheduleReport } from '@reeve/sdk';
import { pauseSchedule, runSchedule } from '../../data/changes.ts';
import { ActionButton } from '../actions/action-button.tsx';
import { DialogButton } from '../buttons/guarded-button.tsx';
import { BackfillDialog } from '../dialogs/backfill-dialog.tsx';
import { durationText } from '../text/format.ts';
import { StatusBadge } from '../text/status.tsx';

export function formatRule({ cron, everyMs, timeZone }: ScheduleReport): string {
  return everyMs > 0 ? `every ${durationText(everyMs)}` : `${cron.join(' and ')} ${timeZone}`;
}

export function ScheduleStatus({ schedule: { paused, next } }: { readonly schedule: ScheduleReport }) {
  if (paused) return <StatusBadge is="paused" word="Paused" />;
  return next.length === 0 ? <StatusBadge is="skipped" word="Ended" /> : <StatusBadge is="delayed" word="Active" />;
}

export function ScheduleActions({ schedule }: { readonly schedule: ScheduleReport }) {
  const { name, paused } = schedule;
  return (
    <>
      <ActionButton change={() => runSchedule(schedule)} label={`Run now: ${name}`}>
        Run now
      </ActionButton>
      <ActionButton
        change={() => pauseSchedule(name, paused ? 'resume' : 'pause')}
        label={`${paused ? 'Resume' : 'Pause'}: ${name}`}
      >
        {paused ? 'Resume' : 'Pause'}
      </ActionButton>
      <DialogButton dialog={<BackfillDialog schedule={schedule} />} label={`Backfill: ${name}`}>
        Backfill…
      </DialogButton>
    </>
  );
}
