import type { TaskGroups } from '@reeve/console/answers';
import type { ComponentChildren } from 'preact';
import { useState } from 'preact/hooks';
import { tasksHref, toQuery } from '../../data/address.ts';
import { changeRate, type RateLimit, type RateTarget } from '../../data/rate-changes.ts';
import { reloadReads, useQuery } from '../../data/use-query.ts';
import { GuardedButton } from '../buttons/guarded-button.tsx';
import { FormDialog } from '../dialogs/form-dialog.tsx';
import { shellWord } from '../dialogs/shell-word.ts';
import { Section } from '../layout/section.tsx';
import type { Setting } from '../layout/settings.tsx';
import { type Column, LongRows } from '../tables/rows.tsx';
import { numberText } from '../text/format.ts';
import { HandlerLink, QueueLink } from '../text/name-links.tsx';
import { Empty } from '../text/text.tsx';

const KIND_LABELS = { key: 'Key or key family', queue: 'Queue', handler: 'Handler' } as const;

/** Loads the rate limits. `edit` opens `dialog` for a target, or for a new limit. */
function useRateLimits() {
  const read = useQuery<{ readonly rates: readonly RateLimit[] }>('/rates');
  const [editing, edit] = useState<RateTarget | 'new'>();
  const close = () => {
    edit(undefined);
    reloadReads();
  };
  const rates = read.is === 'ready' ? read.data.rates : undefined;
  const dialog = editing && rates && (
    <RateDialog rates={rates} target={editing === 'new' ? undefined : editing} onClose={close} />
  );
  return { rates, edit, dialog };
}

function findRate(rates: readonly RateLimit[], { kind, name }: RateTarget): RateLimit | undefined {
  return rates.find((one) => one.kind === kind && one.name === name);
}

function renderButton(target: RateTarget, edit: (target: RateTarget) => void): ComponentChildren {
  return (
    <GuardedButton
      queues={target.kind === 'queue' ? [target.name] : 'all'}
      label={`Set rate: ${target.kind} ${target.name}`}
      onClick={() => edit(target)}
    >
      Set rate…
    </GuardedButton>
  );
}

/** Returns the rate limit of a queue or a handler, with the others that its waiting tasks are under and the button that changes it. */
export function useRateSetting(target: RateTarget): Setting {
  const { rates, edit, dialog } = useRateLimits();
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
    <>
      {renderButton(target, edit)}
      {dialog}
    </>,
  ];
}

/** All rate limits of queues, handlers and keys. */
export function RateLimits() {
  const { rates, edit, dialog } = useRateLimits();
  if (rates === undefined) return null;
  const columns: readonly Column<RateLimit>[] = [
    { head: 'Name', is: 'name', cell: renderName },
    {
      head: 'Applies to',
      cell: ({ kind, name }) => (kind === 'key' && !name.includes(':') ? 'each key in the family' : kind),
    },
    { head: 'Rate', is: 'number', cell: ({ rate }) => rate },
    { head: 'Burst', is: 'number', cell: ({ burst }) => numberText(burst) },
    { head: 'Actions', is: 'actions', cell: (rate) => renderButton(rate, edit) },
  ];
  return (
    <Section title="Rate limits" actions={<GuardedButton onClick={() => edit('new')}>Add rate limit…</GuardedButton>}>
      {rates.length === 0 ? (
        <Empty title="No queue, handler or key has a rate limit" />
      ) : (
        <LongRows columns={columns} rows={rates} keyOf={({ kind, name }) => `${kind} ${name}`} />
      )}
      {dialog}
    </Section>
  );
}

function renderName({ kind, name }: RateTarget) {
  if (kind === 'queue') return <QueueLink name={name} isRowLink />;
  if (kind === 'handler') return <HandlerLink name={name} isRowLink />;
  return name.includes(':') ? <a href={tasksHref({ key: name })}>{name}</a> : name;
}

interface DialogProps {
  readonly rates: readonly RateLimit[];
  /** Without a target, the dialog asks for one. */
  readonly target: RateTarget | undefined;
  readonly onClose: () => void;
}

function RateDialog({ rates, target: given, onClose }: DialogProps) {
  const before = given && findRate(rates, given);
  const [target, setTarget] = useState<RateTarget>(given ?? { kind: 'key', name: '' });
  const [rate, setRate] = useState(before?.rate ?? '');
  const [burst, setBurst] = useState(before === undefined ? '' : String(before.burst));
  const chosen = { kind: target.kind, name: given?.name ?? target.name.trim() };
  const next = rate.trim() === '' ? undefined : { rate: rate.trim(), ...(burst !== '' && { burst: Number(burst) }) };
  const save = async () => {
    await changeRate(chosen, { before: findRate(rates, chosen), next });
    onClose();
  };
  const flags = next ? `${shellWord(next.rate)}${burst && ` --burst ${burst}`}` : 'none';
  return (
    <FormDialog
      title={given ? `Rate limit for ${given.kind} ${given.name}` : 'Add a rate limit'}
      verb="Save"
      command={
        chosen.name && (next || before) ? `reeve ${chosen.kind}s set ${shellWord(chosen.name)} --rate ${flags}` : ''
      }
      onSubmit={save}
      onClose={onClose}
    >
      {given === undefined && <TargetFields target={target} onChange={setTarget} />}
      <label class="field">
        Rate, such as 10/s, 100/m or 1000/d.{before && ' Leave empty to remove the limit.'}
        <input
          required={!before}
          autocomplete="off"
          value={rate}
          onInput={({ currentTarget }) => setRate(currentTarget.value)}
        />
      </label>
      <label class="field">
        Burst: how many may start at once. Leave empty for one second's worth.
        <input type="number" min={1} value={burst} onInput={({ currentTarget }) => setBurst(currentTarget.value)} />
      </label>
    </FormDialog>
  );
}

function TargetFields({
  target,
  onChange,
}: {
  readonly target: RateTarget;
  readonly onChange: (target: RateTarget) => void;
}) {
  return (
    <>
      <label class="field">
        Applies to
        <select
          value={target.kind}
          onChange={({ currentTarget }) => onChange({ ...target, kind: currentTarget.value as RateTarget['kind'] })}
        >
          {Object.entries(KIND_LABELS).map(([kind, label]) => (
            <option key={kind} value={kind}>
              {label}
            </option>
          ))}
        </select>
      </label>
      <label class="field">
        {target.kind === 'key'
          ? 'Name: one key such as api:acme, or a family such as api to limit each of its keys'
          : 'Name'}
        <input
          required
          pattern=".*\S.*"
          autocomplete="off"
          value={target.name}
          onInput={({ currentTarget }) => onChange({ ...target, name: currentTarget.value })}
        />
      </label>
    </>
  );
}
