import type { TaskGroups } from '@reeve/console/answers';
import type { RateLimit } from '@reeve/sdk';
import { defaultBurst } from '@reeve/tasks/rate';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { tasksHref, toQuery } from '../../data/address.ts';
import { RequestError } from '../../data/api.ts';
import type { RevisedRate } from '../../data/changes.ts';
import { type RateTarget, setRate } from '../../data/changes.ts';
import { useQuery } from '../../data/use-query.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { DialogButton } from '../buttons/guarded-button.tsx';
import type { Fields } from '../controls.tsx';
import { Field, SelectField } from '../controls.tsx';
import { Section } from '../layout/section.tsx';
import type { Setting } from '../layout/settings.tsx';
import { type Column, LongRows } from '../tables/rows.tsx';
import { numberText } from '../text/format.ts';
import { HandlerLink, QueueLink } from '../text/name-links.tsx';
import { Empty } from '../text/text.tsx';

type Limit = RateLimit & RevisedRate;

const KIND_LABELS = { key: 'Key or key family', queue: 'Queue', handler: 'Handler' } as const;

export const APPLIES_TO: Column<RateTarget> = {
  head: 'Applies to',
  cell: ({ kind, name }) => (kind === 'key' && !name.includes(':') ? 'each key in the family' : kind),
};

function useRateLimits(): readonly Limit[] | undefined {
  const read = useQuery<{ readonly rates: readonly Limit[] }>('/rates');
  return read.is === 'ready' ? read.data.rates : undefined;
}

function findRate(rates: readonly Limit[], { kind, name }: RateTarget): Limit | undefined {
  return rates.find((one) => one.kind === kind && one.name === name);
}

function renderButton(target: RateTarget, rates: readonly Limit[]): ComponentChildren {
  return (
    <DialogButton
      queues={target.kind === 'queue' ? [target.name] : 'all'}
      label={`Set rate: ${target.kind} ${target.name}`}
      dialog={<RateDialog rates={rates} target={target} />}
    >
      Set rate…
    </DialogButton>
  );
}

/** Returns the rate limit of a queue or a handler, with the others that its waiting tasks are under and the button that changes it. */
export function useRateSetting(target: RateTarget): Setting {
  const rates = useRateLimits();
  const current = rates && findRate(rates, target);
  const by = target.kind === 'queue' ? 'handler' : 'queue';
  const candidates = rates?.filter(({ kind }) => kind === by) ?? [];
  const query = toQuery({ by, state: 'waiting', [target.kind]: target.name });
  const waiting = useQuery<TaskGroups>(candidates.length === 0 ? undefined : `/tasks/groups?${query}`);
  const others = candidates.filter(
    ({ name }) => waiting.is === 'ready' && waiting.data.groups.some((group) => group[by] === name),
  );
  const text =
    current === undefined ? `None on this ${target.kind}` : `${current.rate}, burst ${numberText(current.burst)}`;
  return [
    'Rate limit',
    <>
      {rates === undefined ? '–' : text}
      {others.map(({ name, rate }) => (
        <span key={name} class="subtext wrapped">
          {KIND_LABELS[by]} {name} is limited to {rate}
        </span>
      ))}
    </>,
    rates && renderButton(target, rates),
  ];
}

/** All rate limits of queues, handlers and keys. */
export function RateLimits() {
  const rates = useRateLimits();
  if (rates === undefined) return null;
  const columns: readonly Column<Limit>[] = [
    { head: 'Name', is: 'name', cell: renderName },
    APPLIES_TO,
    { head: 'Rate', is: 'number', cell: ({ rate }) => rate },
    { head: 'Burst', is: 'number', cell: ({ burst }) => numberText(burst) },
    { head: 'Actions', is: 'actions', cell: (rate) => renderButton(rate, rates) },
  ];
  return (
    <Section
      title="Rate limits"
      actions={<DialogButton dialog={<RateDialog rates={rates} />}>Add rate limit…</DialogButton>}
    >
      <LongRows columns={columns} rows={rates} keyOf={({ kind, name }) => `${kind} ${name}`}>
        <Empty title="No queue, handler or key has a rate limit" />
      </LongRows>
    </Section>
  );
}

function renderName({ kind, name }: RateTarget) {
  if (kind === 'queue') return <QueueLink name={name} isRowLink />;
  if (kind === 'handler') return <HandlerLink name={name} isRowLink />;
  return name.includes(':') ? <a href={tasksHref({ key: name })}>{name}</a> : name;
}

interface DialogProps {
  readonly rates: readonly Limit[];
  /** Without a target, the dialog asks for one. */
  readonly target?: RateTarget;
}

function RateDialog({ rates, target }: DialogProps) {
  const before = target && findRate(rates, target);
  // A default burst must follow the new rate, so it is not offered as a value.
  const ownBurst = before && before.burst !== defaultBurst(before) ? String(before.burst) : '';
  const change = ({ text, optional }: Fields) => {
    const { kind, name } = target ?? { kind: text('kind') as RateTarget['kind'], name: text('name') };
    const [rate, burst] = [optional('rate'), optional('burst')];
    if (name === '' || (rate ?? before) === undefined)
      throw new RequestError({ detail: 'Enter a name and a rate, such as 10/s.' });
    const next = rate === undefined ? undefined : { rate, burst: burst === undefined ? undefined : Number(burst) };
    return setRate({ kind, name }, next, findRate(rates, { kind, name }));
  };
  return (
    <ActionDialog
      title={target ? `Rate limit for ${target.kind} ${target.name}` : 'Add a rate limit'}
      verb="Save"
      change={change}
    >
      {target === undefined && <TargetFields />}
      <Field
        label={`Rate, such as 10/s, 100/m or 1000/d.${before ? ' Leave empty to remove the limit.' : ''}`}
        name="rate"
        required={!before}
        defaultValue={before?.rate}
      />
      <Field
        label="Burst: how many may start at once. Leave empty for one second's worth."
        name="burst"
        type="number"
        min={1}
        defaultValue={ownBurst}
      />
    </ActionDialog>
  );
}

function TargetFields() {
  const [kind, setKind] = useState('key');
  return (
    <>
      <SelectField
        look="field"
        label="Applies to"
        name="kind"
        options={Object.entries(KIND_LABELS)}
        onChoose={setKind}
      />
      <Field
        label={
          kind === 'key' ? 'Name: one key such as api:acme, or a family such as api to limit each of its keys' : 'Name'
        }
        name="name"
        required
      />
    </>
  );
}
