import type { PersonSummary, TokenSummary } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { GuardedButton } from '../components/buttons/guarded-button.tsx';
import { NewToken } from '../components/dialogs/new-token.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Section } from '../components/layout/section.tsx';
import { KeyTable } from '../components/tables/key-table.tsx';
import { type Column, LongRows } from '../components/tables/rows.tsx';
import { PersonLink } from '../components/text/name-links.tsx';
import { Copyable, Empty, Time } from '../components/text/text.tsx';
import { navigate } from '../data/address.ts';
import { useQuery } from '../data/use-query.ts';

/** API keys and people. */
export function AccessPage() {
  return (
    <>
      <h1>Access</h1>
      <Tokens />
      <People />
    </>
  );
}

function Tokens() {
  const read = useQuery<{ readonly tokens: readonly TokenSummary[] }>('/tokens');
  const [isCreating, setCreating] = useState(false);
  if (read.is !== 'ready') return <Pending of={read} />;
  const { data } = read;
  const create = (
    <GuardedButton needs="admin" look="primary" onClick={() => setCreating(true)}>
      Create API key…
    </GuardedButton>
  );
  return (
    <Section title="API keys" actions={create}>
      {data.tokens.length === 0 ? (
        <Empty title="No API keys yet">
          <Copyable text="reeve token create ci --may read,submit" />
        </Empty>
      ) : (
        <KeyTable keys={data.tokens} />
      )}
      {isCreating && <NewToken onClose={() => setCreating(false)} />}
    </Section>
  );
}

const PEOPLE_COLUMNS: readonly Column<PersonSummary>[] = [
  { head: 'Name', is: 'name', cell: ({ name }) => <PersonLink name={name} /> },
  { head: 'Status', cell: ({ removed }) => (removed ? 'Removed' : 'Active') },
  { head: 'Last seen', cell: ({ seenAt }) => (seenAt === undefined ? '–' : <Time at={seenAt} />) },
  { head: 'API keys', is: 'number', cell: ({ keys }) => keys },
];

function People() {
  const read = useQuery<{ readonly people: readonly PersonSummary[] }>('/people', 'once');
  const find = (event: SubmitEvent) => {
    event.preventDefault();
    const name = String(new FormData(event.currentTarget as HTMLFormElement).get('name')).trim();
    if (name !== '') navigate(`/access/${encodeURIComponent(name)}`);
  };
  const form = (
    <form class="row-actions" onSubmit={find}>
      <input name="name" required aria-label="Address or user name" placeholder="Address or user name" />
      <button type="submit" class="secondary">
        Find
      </button>
    </form>
  );
  return (
    <Section title="People" actions={form}>
      {read.is !== 'ready' ? (
        <Pending of={read} />
      ) : read.data.people.length === 0 ? (
        <Empty title="No recent users, and no owners of API keys" />
      ) : (
        <LongRows columns={PEOPLE_COLUMNS} rows={read.data.people} keyOf={({ name }) => name} />
      )}
    </Section>
  );
}
