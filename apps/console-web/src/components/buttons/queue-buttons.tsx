import { formatExactDuration } from '@reeve/base/units';
import type { QueueSummary } from '@reeve/console/answers';
import { parseDuration } from '@reeve/console/moment';
import { RequestError } from '../../data/api.ts';
import type { Change } from '../../data/changes.ts';
import { limitQueue, pauseQueue, setLatencyThreshold } from '../../data/changes.ts';
import type { Queues } from '../../data/page-access.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { Fields } from '../controls.tsx';
import { Field } from '../controls.tsx';
import { DialogButton } from './guarded-button.tsx';
import { HoldButton } from './hold-button.tsx';

interface Props {
  readonly queue: QueueSummary;
}

/** Pauses or resumes a queue. */
export function PauseButton({ queue }: Props) {
  return (
    <HoldButton
      queues={[queue.queue]}
      verb="Pause"
      what={`queue ${queue.queue}`}
      isHeld={queue.paused !== undefined}
      change={(hold) => pauseQueue(queue, hold)}
    >
      <p>No task in this queue starts until you resume it. Running tasks continue.</p>
    </HoldButton>
  );
}

export function QueueLimitButton({ queue }: Props) {
  return (
    <LimitButton
      queues={[queue.queue]}
      what={`queue ${queue.queue}`}
      label="Maximum concurrent tasks. Leave empty for no limit."
      now={queue.limit}
      change={(limit) => limitQueue(queue, limit)}
    />
  );
}

interface LimitProps {
  /** For example `queue images`. */
  readonly what: string;
  readonly queues?: Queues;
  /** Label of the input field. */
  readonly label: string;
  readonly now: number | undefined;
  readonly change: (limit: number | false) => Change;
}

/** Sets or removes a concurrency limit. */
export function LimitButton({ what, queues, label, now, change }: LimitProps) {
  const read = ({ text }: Fields) => change(text('limit') !== '' && Number(text('limit')));
  const dialog = (
    <ActionDialog title={`Concurrency limit for ${what}`} verb="Save" change={read}>
      <Field label={label} name="limit" type="number" min={0} max={1_000_000} defaultValue={now?.toString()} />
    </ActionDialog>
  );
  return (
    <DialogButton queues={queues} label={`Set limit: ${what}`} data-key="l" dialog={dialog}>
      Set limit…
    </DialogButton>
  );
}

export function LatencyThresholdButton({ queue }: Props) {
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
  const now = lateMs === undefined ? undefined : formatExactDuration(lateMs);
  const dialog = (
    <ActionDialog title={`Latency threshold for queue ${name}`} verb="Save" change={change}>
      <p>When the oldest ready task has waited longer than this, the overview and notifications report a problem.</p>
      <Field label="Duration, such as 30s, 5m or 2h (default: 5m)" name="late" defaultValue={now} />
    </ActionDialog>
  );
  return (
    <DialogButton queues={[name]} label={`Set latency threshold: queue ${name}`} dialog={dialog}>
      Set latency threshold…
    </DialogButton>
  );
}
