import type { Tenants } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { tasksHref } from '../../data/address.ts';
import { setWeight } from '../../data/changes.ts';
import { useClusterQuery, useQuery } from '../../data/use-query.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import type { Fields } from '../actions/action-form.tsx';
import { GuardedButton } from '../buttons/guarded-button.tsx';
import { Section } from '../layout/section.tsx';
import { type Column, LongRows, Rows } from '../tables/rows.tsx';
import { numberText } from '../text/format.ts';
import { Count, Empty } from '../text/text.tsx';

const WEIGHT_DEFAULT = 1;

interface Weight {
  readonly fairnessKey: string;
  readonly weight: number;
}

/** Loads the weights. `edit` opens `dialog` for a fairness key; the empty key asks for one. */
function useWeights() {
  const read = useClusterQuery<{ readonly weights: readonly Weight[] }>('/weights');
  const [editing, edit] = useState<string>();
  const list = read.is === 'ready' ? read.data.weights : undefined;
  const weights = new Map<string | undefined, number>(list?.map((one) => [one.fairnessKey, one.weight]));
  const columns: readonly Column<{ readonly fairnessKey?: string | undefined }>[] = [
    { head: 'Weight', is: 'number', cell: ({ fairnessKey }) => weights.get(fairnessKey) ?? WEIGHT_DEFAULT },
    {
      head: 'Actions',
      is: 'actions',
      cell: ({ fairnessKey }) =>
        fairnessKey && (
          <GuardedButton label={`Set weight: ${fairnessKey}`} onClick={() => edit(fairnessKey)}>
            Set weight…
          </GuardedButton>
        ),
    },
  ];
  const dialog = editing !== undefined && list && (
    <WeightDialog given={editing} weights={weights} onClose={() => edit(undefined)} />
  );
  // Without the list, every tenant would seem to have the default weight.
  return { list, columns: list === undefined ? [] : columns, edit, dialog };
}

/** How the tenants share a queue. Renders nothing while no task of the queue has a fairness key. */
export function QueueTenants({ queue }: { readonly queue: string }) {
  const read = useQuery<Tenants>(`/queues/${encodeURIComponent(queue)}/tenants`);
  const weights = useWeights();
  if (read.is !== 'ready') return null;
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
    <>
      {tenants.some(({ fairnessKey }) => fairnessKey !== undefined) && (
        <Section title="Tenants">
          <Rows columns={columns} rows={tenants} keyOf={({ fairnessKey = '' }) => fairnessKey} />
          {others.running + others.ready > 0 && (
            <p class="detail below">
              Other tenants have {numberText(others.running)} running and {numberText(others.ready)} ready.
            </p>
          )}
        </Section>
      )}
      {weights.dialog}
    </>
  );
}

/** The weights for fair scheduling, which apply in every queue. */
export function TenantWeights() {
  const { list, columns, edit, dialog } = useWeights();
  if (list === undefined) return null;
  const name: Column<Weight> = {
    head: 'Fairness key',
    is: 'name',
    cell: ({ fairnessKey }) => (
      <a class="row-link" href={tasksHref({ fairnessKey })}>
        {fairnessKey}
      </a>
    ),
  };
  return (
    <Section title="Tenant weights" actions={<GuardedButton onClick={() => edit('')}>Add weight…</GuardedButton>}>
      {list.length === 0 ? (
        <Empty title="All tenants have the same weight" />
      ) : (
        <LongRows columns={[name, ...columns]} rows={list} keyOf={({ fairnessKey }) => fairnessKey} />
      )}
      {dialog}
    </Section>
  );
}

interface DialogProps {
  readonly given: string;
  readonly weights: ReadonlyMap<string | undefined, number>;
  readonly onClose: () => void;
}

function WeightDialog({ given, weights, onClose }: DialogProps) {
  const change = ({ text }: Fields) => {
    const key = given || text('key');
    return setWeight(key, text('weight') !== '' && Number(text('weight')), weights.get(key));
  };
  return (
    <ActionDialog title={given ? `Weight of ${given}` : 'Add a weight'} verb="Save" change={change} onClose={onClose}>
      <p>Tenants with waiting tasks share the slots in proportion to their weights, in every queue.</p>
      {given === '' && (
        <label class="field">
          Fairness key
          <input required pattern=".*\S.*" autocomplete="off" name="key" />
        </label>
      )}
      <label class="field">
        Weight. Leave empty for the default of 1.
        <input type="number" step="any" name="weight" defaultValue={weights.get(given)?.toString()} />
      </label>
    </ActionDialog>
  );
}
