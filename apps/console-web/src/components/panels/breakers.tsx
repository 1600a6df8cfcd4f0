import type { Breaker } from '@reeve/sdk';
import { closeBreaker } from '../../data/changes.ts';
import { useClusterQuery } from '../../data/use-query.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { DialogButton } from '../buttons/guarded-button.tsx';
import { Section } from '../layout/section.tsx';
import { type Column, LongRows } from '../tables/rows.tsx';
import { numberText } from '../text/format.ts';
import { Time } from '../text/text.tsx';
import { APPLIES_TO } from './rate-limits.tsx';

type Row = Omit<Breaker, 'open'> & Partial<Breaker['open'][number]>;

/** The circuit breakers, with a row for each handler or key for which one is open. Absent if there are none. */
export function Breakers() {
  const read = useClusterQuery<{ readonly breakers: readonly Breaker[] }>('/breakers');
  if (read.is !== 'ready' || read.data.breakers.length === 0) return null;
  const rows = read.data.breakers.flatMap(({ open, ...breaker }): readonly Row[] =>
    open.length === 0 ? [breaker] : open.map((one) => ({ ...breaker, ...one })),
  );
  const columns: readonly Column<Row>[] = [
    { head: 'Name', is: 'name', cell: ({ name }) => name },
    APPLIES_TO,
    { head: 'Failures', is: 'number', cell: ({ failures }) => numberText(failures) },
    { head: 'State', cell: ({ since }) => (since === undefined ? 'Closed' : 'Open') },
    { head: 'Opened', cell: ({ since }) => since && <Time at={since} /> },
    { head: 'Next probe', cell: ({ probe, probeAt }) => (probe ? 'Running' : probeAt && <Time at={probeAt} />) },
    {
      head: 'Actions',
      is: 'actions',
      cell: (row) =>
        row.since && (
          <DialogButton label={`Close breaker: ${row.kind} ${row.name}`} dialog={<CloseDialog {...row} />}>
            Close breaker…
          </DialogButton>
        ),
    },
  ];
  return (
    <Section title="Circuit breakers">
      <LongRows columns={columns} rows={rows} keyOf={({ kind, name }) => `${kind} ${name}`} />
    </Section>
  );
}

function CloseDialog({ kind, name }: Row) {
  return (
    <ActionDialog
      title={`Close the circuit breaker of ${kind} ${name}`}
      verb="Close breaker"
      change={() => closeBreaker({ kind, name })}
    >
      <p>Its tasks start without waiting for a probe. If they still fail, the breaker opens again.</p>
    </ActionDialog>
  );
}
