import type { QueueSummary } from '@reeve/console/answers';
import { formatDuration, parseDuration } from '@reeve/console/moment';
import { RequestError } from '../../data/api.ts';
import { limitQueue, pauseQueue, setLatencyThreshold } from '../../data/changes.ts';
import { Store, useStore } from '../../data/store.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { Fields } from '../actions/action-form.tsx';
import { LimitDialog } from '../dialogs/limit-dialog.tsx';
import { GuardedButton } from './guarded-button.tsx';
import { HoldButton, HoldDialog } from './hold-button.tsx';

interface Props {
  readonly queue: QueueSummary;
}

interface OpenDialog extends Props {
  readonly about: 'pause' | 'limit' | 'late';
}

/** The open dialog. It lives outside the queue's row, which disappears when the queue empties. */
const openDialog = new Store<OpenDialog | undefined>(undefined);
const close = () => openDialog.set(undefined);

/** Pauses or resumes a queue. */
export function PauseButton({ queue }: Props) {
  return (
    <HoldButton
      queues={[queue.queue]}
      verb="Pause"
      what={`queue ${queue.queue}`}
      isHeld={queue.paused !== undefined}
      letter="p"
      onConfirm={() => openDialog.set({ about: 'pause', queue })}
      resume={() => pauseQueue(queue, false)}
    />
  );
}

export function LimitButton({ queue }: Props) {
  return (
    <GuardedButton
      queues={[queue.queue]}
      label={`Set limit: queue ${queue.queue}`}
      data-key="l"
      onClick={() => openDialog.set({ about: 'limit', queue })}
    >
      Set limit…
    </GuardedButton>
  );
}

export function LatencyThresholdButton({ queue }: Props) {
  return (
    <GuardedButton
      queues={[queue.queue]}
      label={`Set latency threshold: queue ${queue.queue}`}
      onClick={() => openDialog.set({ about: 'late', queue })}
    >
      Set latency threshold…
    </GuardedButton>
  );
}

/** Renders the open queue dialog, if any. */
export function QueueDialog() {
  const current = useStore(openDialog);
  if (current === undefined) return null;
  const { about, queue } = current;
  if (about === 'late') return <LatencyThresholdDialog queue={queue} />;
  return about === 'pause' ? <PauseDialog queue={queue} /> : <QueueLimitDialog queue={queue} />;
}

function PauseDialog({ queue }: Props) {
  return (
    <HoldDialog verb="Pause" what={`queue ${queue.queue}`} hold={(why) => pauseQueue(queue, why)} onClose={close}>
      <p>No task in this queue starts until you resume it. Running tasks continue.</p>
    </HoldDialog>
  );
}

function QueueLimitDialog({ queue }: Props) {
  const { queue: name, limit: now } = queue;
  return (
    <LimitDialog
      what={`queue ${name}`}
      label="Maximum concurrent tasks. Leave empty for no limit."
      now={now}
      change={(limit) => limitQueue(queue, limit)}
      onClose={close}
    />
  );
}

function LatencyThresholdDialog({ queue }: Props) {
  const { queue: name, lateMs } = queue;
  const change = (fields: Fields) => {
    const text = fields.text('late');
    const ms = text === '' ? false : parseDuration(text);
    if (ms === undefined || ms === 0)
      throw new RequestError({
        detail: `Invalid duration "${text}". Use a number with a unit, such as 30s, 5m or 2h.`,
      });
    return setLatencyThreshold(queue, ms);
  };
  const now = lateMs === undefined ? undefined : formatDuration(lateMs);
  return (
    <ActionDialog title={`Latency threshold for queue ${name}`} verb="Save" change={change} onClose={close}>
      <p>When the oldest ready task has waited longer than this, the overview and notifications report a problem.</p>
      <label class="field">
        Duration, such as 30s, 5m or 2h (default: 5m)
        <input name="late" autocomplete="off" defaultValue={now} />
      </label>
    </ActionDialog>
  );
}
