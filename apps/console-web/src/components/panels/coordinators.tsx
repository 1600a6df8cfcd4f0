import type { Coordinators as Answer } from '@reeve/console/answers';
import { useQuery } from '../../data/use-query.ts';
import { type Column, Rows } from '../tables/rows.tsx';
import { countText, numberText, sizeText } from '../text/format.ts';
import { StatusBadge } from '../text/status.tsx';

const STATUS_LABELS = {
  whole: 'healthy',
  degraded: 'degraded',
  no_quorum: 'no quorum: no writes',
} as const;

const COLUMNS: readonly Column<Answer['members'][number]>[] = [
  { head: 'Coordinator', is: 'name', cell: ({ address }) => address },
  { head: 'Role', cell: ({ role }) => role ?? '–' },
  { head: 'Lag', is: 'number', cell: ({ behind }) => (behind === undefined ? '–' : numberText(behind)) },
  {
    head: 'Data',
    cell: ({ znodes, dataBytes }) =>
      (znodes === undefined ? '–' : countText(znodes, 'znode')) +
      (dataBytes === undefined ? '' : `, ${sizeText(dataBytes)}`),
  },
  { head: 'Problem', cell: ({ problem }) => (problem === '' ? 'none' : <span class="danger">{problem}</span>) },
];

/** The coordinators' roles, replication lag and data size. */
export function Coordinators() {
  const read = useQuery<Answer>('/coordinators');
  if (read.is !== 'ready') return null;
  const { status, members } = read.data;
  return (
    <section aria-labelledby="coordinators">
      <h2 id="coordinators">
        Coordinators <StatusBadge is={status === 'whole' ? 'succeeded' : 'failed'} word={STATUS_LABELS[status]} />
      </h2>
      <Rows columns={COLUMNS} rows={members} keyOf={({ address }) => address} />
    </section>
  );
}
