import type { QueueSummary } from '@reeve/console/answers';
import { durationText, holdText, rateText } from '../text/format.ts';
import { QueueLink } from '../text/name-links.tsx';
import { StatusBadge } from '../text/status.tsx';
import { Count, Since } from '../text/text.tsx';
import type { Column } from './rows.tsx';

/** Waiting reasons that an operator has configured or a handler has asked for. */
const BLOCKERS: Readonly<Record<string, string>> = {
  queue_rate_limited: 'Rate limited',
  handler_rate_limited: 'Rate limited',
  key_rate_limited: 'Rate limited',
  key_held: 'On hold',
  breaker_open: 'Breaker open',
  batch_filling: 'Filling a batch',
  handler_paused: 'Handler paused',
};

/** Describes a queue's backlog, extrapolating from the rates of the last minute. */
export function QueueStatus({ queue }: { readonly queue: QueueSummary }) {
  const { ready, paused, workers, submittedPerSecond, succeededPerSecond, failedPerSecond } = queue;
  const finishedPerSecond = succeededPerSecond + failedPerSecond;
  const gain = finishedPerSecond - submittedPerSecond;
  if (paused !== undefined) return <StatusBadge is="paused" word="Paused" />;
  if (ready === 0) return <StatusBadge is="succeeded" word="No backlog" />;
  const blocker = BLOCKERS[queue.reasons?.[0]?.code ?? ''];
  if (blocker !== undefined) return <StatusBadge is="warning" word={blocker} />;
  if (finishedPerSecond === 0) return <StatusBadge is="warning" word={workers === 0 ? 'No workers' : 'Stalled'} />;
  if (gain <= -0.1) return <StatusBadge is="warning" word={`Growing by ${rateText(-gain)}/s`} />;
  return <StatusBadge is="running" word={gain <= 0 ? 'Steady' : `Clears in ${durationText((ready / gain) * 1_000)}`} />;
}

/** The columns that every table of queues starts with. */
export const QUEUE_COLUMNS: readonly Column<QueueSummary>[] = [
  {
    head: 'Queue',
    is: 'name',
    cell: ({ queue, paused }) => (
      <>
        <QueueLink name={queue} isRowLink />
        {paused && <span class="subtext wrapped">{holdText('Paused', paused)}</span>}
      </>
    ),
  },
  { head: 'Backlog', cell: (queue) => <QueueStatus queue={queue} /> },
  { head: 'Ready', is: 'number', cell: ({ ready }) => <Count of={ready} /> },
  {
    head: 'Running',
    is: 'number',
    cell: ({ running, limit }) => (
      <>
        <Count of={running} />
        {limit !== undefined && ` of ${limit}`}
      </>
    ),
  },
  {
    head: 'Oldest',
    is: 'number',
    cell: ({ readySince }) => (readySince === undefined ? '–' : <Since at={readySince} />),
  },
];
