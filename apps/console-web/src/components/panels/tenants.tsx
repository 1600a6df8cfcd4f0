import type { Tenants } from '@reeve/console/answers';
import type { TenantWeight } from '@reeve/sdk';
import { tasksHref } from '../../data/address.ts';
import { setWeight } from '../../data/changes.ts';
import { useClusterQuery, useQuery } from '../../data/use-query.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { DialogButton } from '../buttons/guarded-button.tsx';
import type { Fields } from '../controls.tsx';
import { Field } from '../controls.tsx';
import { Section } from '../layout/section.tsx';
import { type Column, LongRows, Rows } from '../tables/rows.tsx';
import { numberText } from '../text/format.ts';
import { Count, Empty } from '../text/text.tsx';

const WEIGHT_DEFAULT = 1;

/** Loads the weights, and returns the columns that show and change them. */
function useWeights() {
  const read = useClusterQuery<{ readonly weights: readonly TenantWeight[] }>('/weights');
  const list = read.is === 'ready' ? read.data.weights : undefined;
  const weights = new Map<string | undefined, number>(list?.map((one) => [one.fairnessKey, one.weight]));
  const columns: readonly Column<{ readonly fairnessKey?: string | undefined }>[] = [
    { head: 'Weight', is: 'number', cell: ({ fairnessKey }) => weights.get(fairnessKey) ?? WEIGHT_DEFAULT },
    {
      head: 'Actions',
      is: 'actions',
      cell: ({ fairnessKey }) =>
        fairnessKey && (
          <DialogButton
            label={`Set weight: ${fairnessKey}`}
            dialog={<WeightDialog given={fairnessKey} weights={weights} />}
          >
            Set weight…
          </DialogButton>
        ),
    },
  ];
  // Without the list, every tenant would seem to have the default weight.
  return { list, weights, columns: list === undefined ? [] : columns };
}

/** How the tenants share a queue. Renders nothing while no task of the queue has a fairness key. */
export function QueueTenants({ queue }: { readonly queue: string }) {
  const read = useQuery<Tenants>(`/queues/${encodeURIComponent(queue)}/tenants`);
  const weights = useWeights();
  if (read.is !== 'ready' || read.data.tenants.every(({ fairnessKey }) => fairnessKey === undefined)) return null;
  const { tenants, others = { running: 0, ready: 0 } } = read.data;
  const total = tenants.reduce((sum, { running }) => sum + running, others.running);
  const columns: readonly Column<Tenants['tenants'][number]>[] = [
    {
      head: 'Fairness key',
      is: 'name',
      cell: ({ fairnessKey }) =>
        fairnessKey === undefined ? (
          <span class="note">No fairness key</span>
        ) : (
          <a class="row-link" href={tasksHref({ queue, fairnessKey })}>
            {fairnessKey}
          </a>
        ),
    },
    {
      head: 'Share of running tasks',
      cell: ({ running }) => (
        <>
          <meter min={0} max={Math.max(1, total)} value={running} aria-label="Share" />{' '}
          {Math.round((100 * running) / Math.max(1, total))}%
        </>
      ),
    },
    { head: 'Running', is: 'number', cell: ({ running }) => <Count of={running} /> },
    { head: 'Ready', is: 'number', cell: ({ ready }) => <Count of={ready} /> },
    ...weights.columns,
  ];
  return (
    <Section title="Tenants">
      <Rows columns={columns} rows={tenants} keyOf={({ fairnessKey = '' }) => fairnessKey} />
      {others.running + others.ready > 0 && (
        <p class="detail below">
          Other tenants have {numberText(others.running)} running and {numberText(others.ready)} ready.
        </p>
      )}
    </Section>
  );
}

/** The weights for fair scheduling, which apply in every queue. */
export function TenantWeights() {
  const { list, weights, columns } = useWeights();
  if (list === undefined) return null;
  const name: Column<TenantWeight> = {
    head: 'Fairness key',
    is: 'name',
    cell: ({ fairnessKey }) => (
      <a class="row-link" href={tasksHref({ fairnessKey })}>
        {fairnessKey}
      </a>
    ),
  };
  return (
    <Section
      title="Tenant weights"
      actions={<DialogButton dialog={<WeightDialog weights={weights} />}>Add weight…</DialogButton>}
    >
      <LongRows columns={[name, ...columns]} rows={list} keyOf={({ fairnessKey }) => fairnessKey}>
        <Empty title="All tenants have the same weight" />
      </LongRows>
    </Section>
  );
}

interface DialogProps {
  /** Without a fairness key, the dialog asks for one. */
  readonly given?: string;
  readonly weights: ReadonlyMap<string | undefined, number>;
}

function WeightDialog({ given = '', weights }: DialogProps) {
  const change = ({ text }: Fields) => {
    const key = given || text('key');
    return setWeight(key, text('weight') !== '' && Number(text('weight')), weights.get(key));
  };
  return (
    <ActionDialog title={given ? `Weight of ${given}` : 'Add a weight'} verb="Save" change={change}>
      <p>Tenants with waiting tasks share the slots in proportion to their weights, in every queue.</p>
      {given === '' && <Field label="Fairness key" required pattern=".*\S.*" name="key" />}
      <Field
        label="Weight. Leave empty for the default of 1."
        type="number"
        step="any"
        name="weight"
        defaultValue={weights.get(given)?.toString()}
      />
    </ActionDialog>
  );
}
