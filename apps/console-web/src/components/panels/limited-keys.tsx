import type { LimitedKeys as Answer } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { tasksHref } from '../../data/address.ts';
import { type LimitedName, limitKeys } from '../../data/changes.ts';
import { useClusterQuery } from '../../data/use-query.ts';
import { GuardedButton } from '../buttons/guarded-button.tsx';
import { LimitDialog } from '../dialogs/limit-dialog.tsx';
import { type Column, Rows } from '../tables/rows.tsx';
import { countText, numberText } from '../text/format.ts';
import { Count } from '../text/text.tsx';

type Family = Answer['families'][number];
type Key = Answer['keys'][number];

type EditLimit = (target: LimitedName) => void;

/** Per-key concurrency limits, fullest first. Renders nothing when no task has a concurrency key. */
export function LimitedKeys() {
  const read = useClusterQuery<Answer>('/keys');
  const [target, edit] = useState<LimitedName>();
  if (read.is !== 'ready' || read.data.families.length === 0) return null;
  const { families, keys, limited, uncounted = 0 } = read.data;
  return (
    <section aria-labelledby="keys">
      <h2 id="keys">
        Per-key concurrency limits <span class="count">{limited > 0 && countText(limited, 'limited key')}</span>
      </h2>
      <Rows columns={familyColumns(edit)} rows={families} keyOf={({ family }) => family} />
      {keys.length > 0 && (
        <div class="below">
          <Rows columns={keyColumns(edit)} rows={keys} keyOf={({ key }) => key} />
        </div>
      )}
      {limited > keys.length && (
        <p class="detail">{numberText(limited - keys.length)} more keys with lower usage are not shown.</p>
      )}
      {uncounted > 0 && <p class="detail">{countText(uncounted, 'task')} with other keys are not counted.</p>}
      {target && (
        <LimitDialog
          what={target.name}
          label={
            target.name.includes(':')
              ? 'Maximum concurrent tasks with this key. Leave empty to use the limit of its family.'
              : 'Maximum concurrent tasks per key in this family. Leave empty for no limit.'
          }
          now={target.own}
          change={(limit) => limitKeys(target, limit)}
          onClose={() => edit(undefined)}
        />
      )}
    </section>
  );
}

function familyColumns(edit: EditLimit): readonly Column<Family>[] {
  return [
    { head: 'Family', is: 'name', cell: ({ family }) => family },
    { head: 'Limit per key', cell: ({ limit }) => (limit === undefined ? 'Unlimited' : numberText(limit)) },
    { head: 'Running', is: 'number', cell: ({ running }) => <Count of={running} /> },
    { head: 'Ready', is: 'number', cell: ({ ready }) => <Count of={ready} /> },
    {
      head: 'Actions',
      is: 'actions',
      cell: ({ family, limit, setting }) => <KeyLimitButton name={family} own={limit} setting={setting} edit={edit} />,
    },
  ];
}

function keyColumns(edit: EditLimit): readonly Column<Key>[] {
  return [
    {
      head: 'Concurrency key',
      is: 'name',
      cell: ({ key }) => (
        <a class="row-link" href={tasksHref({ state: ['waiting', 'running'], key })}>
          {key}
        </a>
      ),
    },
    {
      head: 'Running',
      is: 'number',
      cell: ({ running, limit }) => `${numberText(running)} of ${numberText(limit)}`,
    },
    { head: 'Ready', is: 'number', cell: ({ ready }) => <Count of={ready} /> },
    {
      head: 'Actions',
      is: 'actions',
      cell: ({ key, limit, exception, setting }) => (
        <KeyLimitButton name={key} own={exception && limit} setting={setting} edit={edit} />
      ),
    },
  ];
}

interface ButtonProps extends LimitedName {
  readonly setting: string | undefined;
  readonly edit: EditLimit;
}

/** Renders nothing when the name cannot be expressed as a config key. */
function KeyLimitButton({ name, own, setting, edit }: ButtonProps) {
  if (setting === undefined) return null;
  return (
    <GuardedButton label={`Set limit: ${name}`} data-key="l" onClick={() => edit({ name, own })}>
      Set limit…
    </GuardedButton>
  );
}
