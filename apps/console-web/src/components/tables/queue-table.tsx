import type { QueueSummary } from '@reeve/console/answers';
import { describeBacklog } from '../../data/backlog.ts';
import { useNow } from '../../data/clock.ts';
import { holdText } from '../text/format.ts';
import { QueueLink } from '../text/name-links.tsx';
import { StatusBadge } from '../text/status.tsx';
import { Count, Since } from '../text/text.tsx';
import type { Column } from './rows.tsx';

export function QueueStatus({ queue }: { readonly queue: QueueSummary }) {
  return <StatusBadge {...describeBacklog(queue, useNow({ isTicking: queue.ready > 0 }))} />;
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
