import { useState } from 'preact/hooks';
import { closeBreaker } from '../../data/changes.ts';
import { useClusterQuery } from '../../data/use-query.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { GuardedButton } from '../buttons/guarded-button.tsx';
import { Section } from '../layout/section.tsx';
import { type Column, LongRows } from '../tables/rows.tsx';
import { numberText } from '../text/format.ts';
import { Time } from '../text/text.tsx';

interface Target {
  readonly kind: 'handler' | 'key';
  readonly name: string;
}

interface OpenState extends Target {
  readonly since: number;
  readonly probeAt: number;
  readonly probe?: object;
}

interface Breaker extends Target {
  readonly failures: number;
  readonly open: readonly OpenState[];
}

type Row = Target & Partial<OpenState> & Pick<Breaker, 'failures'>;

/** The circuit breakers, with a row for each handler or key for which one is open. Absent if there are none. */
export function Breakers() {
  const read = useClusterQuery<{ readonly breakers: readonly Breaker[] }>('/breakers');
  const [closing, setClosing] = useState<Target>();
  if (read.is !== 'ready' || read.data.breakers.length === 0) return null;
  const rows = read.data.breakers.flatMap(({ open, ...breaker }): readonly Row[] =>
    open.length === 0 ? [breaker] : open.map((one) => ({ ...breaker, ...one })),
  );
  const columns: readonly Column<Row>[] = [
    { head: 'Name', is: 'name', cell: ({ name }) => name },
    {
      head: 'Applies to',
      cell: ({ kind, name }) => (kind === 'key' && !name.includes(':') ? 'each key in the family' : kind),
    },
    { head: 'Failures', is: 'number', cell: ({ failures }) => numberText(failures) },
    { head: 'State', cell: ({ since }) => (since === undefined ? 'Closed' : 'Open') },
    { head: 'Opened', cell: ({ since }) => since && <Time at={since} /> },
    { head: 'Next probe', cell: ({ probe, probeAt }) => (probe ? 'Running' : probeAt && <Time at={probeAt} />) },
    {
      head: 'Actions',
      is: 'actions',
      cell: (row) =>
        row.since && (
          <GuardedButton label={`Close breaker: ${row.kind} ${row.name}`} onClick={() => setClosing(row)}>
            Close breaker…
          </GuardedButton>
        ),
    },
  ];
  return (
    <Section title="Circuit breakers">
      <LongRows columns={columns} rows={rows} keyOf={({ kind, name }) => `${kind} ${name}`} />
      {closing && (
        <ActionDialog
          title={`Close the circuit breaker of ${closing.kind} ${closing.name}`}
          verb="Close breaker"
          change={() => closeBreaker(closing)}
          onClose={() => setClosing(undefined)}
        >
          <p>Its tasks start without waiting for a probe. If they still fail, the breaker opens again.</p>
        </ActionDialog>
      )}
    </Section>
  );
}
