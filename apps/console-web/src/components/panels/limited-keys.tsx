import type { LimitedKeys as Answer } from '@reeve/console/answers';
import { tasksHref } from '../../data/address.ts';
import { type LimitedName, limitKeys } from '../../data/changes.ts';
import { useClusterQuery } from '../../data/use-query.ts';
import { LimitButton } from '../buttons/queue-buttons.tsx';
import { Section } from '../layout/section.tsx';
import { type Column, Rows } from '../tables/rows.tsx';
import { countText, numberText } from '../text/format.ts';
import { Count } from '../text/text.tsx';

type Family = Answer['families'][number];
type Key = Answer['keys'][number];

/** Per-key concurrency limits, fullest first. Renders nothing when no task has a concurrency key. */
export function LimitedKeys() {
  const read = useClusterQuery<Answer>('/keys');
  if (read.is !== 'ready' || read.data.families.length === 0) return null;
  const { families, keys, limited, uncounted = 0 } = read.data;
  return (
    <Section title="Per-key concurrency limits" note={limited > 0 && countText(limited, 'limited key')}>
      <Rows columns={FAMILY_COLUMNS} rows={families} keyOf={({ family }) => family} />
      {keys.length > 0 && (
        <div class="below">
          <Rows columns={KEY_COLUMNS} rows={keys} keyOf={({ key }) => key} />
        </div>
      )}
      {limited > keys.length && (
        <p class="detail">{numberText(limited - keys.length)} more keys with lower usage are not shown.</p>
      )}
      {uncounted > 0 && <p class="detail">{countText(uncounted, 'task')} with other keys are not counted.</p>}
    </Section>
  );
}

const FAMILY_COLUMNS: readonly Column<Family>[] = [
  { head: 'Family', is: 'name', cell: ({ family }) => family },
  { head: 'Limit per key', cell: ({ limit }) => (limit === undefined ? 'Unlimited' : numberText(limit)) },
  { head: 'Running', is: 'number', cell: ({ running }) => <Count of={running} /> },
  { head: 'Ready', is: 'number', cell: ({ ready }) => <Count of={ready} /> },
  {
    head: 'Actions',
    is: 'actions',
    cell: ({ family, limit, setting }) => setting && <KeyLimitButton name={family} own={limit} />,
  },
];

const KEY_COLUMNS: readonly Column<Key>[] = [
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
    cell: ({ key, limit, exception, setting }) => setting && <KeyLimitButton name={key} own={exception && limit} />,
  },
];

/** Only a name with a `setting` can be expressed as a config key, and so have a limit of its own. */
function KeyLimitButton(target: LimitedName) {
  const label = target.name.includes(':')
    ? 'Maximum concurrent tasks with this key. Leave empty to use the limit of its family.'
    : 'Maximum concurrent tasks per key in this family. Leave empty for no limit.';
  return <LimitButton what={target.name} label={label} now={target.own} change={(limit) => limitKeys(target, limit)} />;
}
