import type { PersonSummary, TokenSummary } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { GuardedButton } from '../components/buttons/guarded-button.tsx';
import { NewToken } from '../components/dialogs/new-token.tsx';
import { Section } from '../components/layout/section.tsx';
import { KeyTable } from '../components/tables/key-table.tsx';
import { type Column, LongRows } from '../components/tables/rows.tsx';
import { PersonLink } from '../components/text/name-links.tsx';
import { Copyable, Empty, Loading, Time } from '../components/text/text.tsx';
import { navigate } from '../data/address.ts';
import { type Answer, useQuery } from '../data/use-query.ts';

type PeopleAnswer = Answer<{ readonly people: readonly PersonSummary[] }>;

/** API keys and people. */
export function AccessPage() {
  const people: PeopleAnswer = useQuery('/people', 'once');
  return (
    <>
      <h1>Access</h1>
      <Tokens onChanged={people.reload} />
      <People {...people} />
    </>
  );
}

function Tokens({ onChanged }: { readonly onChanged: () => void }) {
  const { data, loadError, reload } = useQuery<{ readonly tokens: readonly TokenSummary[] }>('/tokens');
  const [isCreating, setCreating] = useState(false);
  const reloadAll = () => {
    reload();
    onChanged();
  };
  if (data === undefined) return loadError ? <p class="error-text">{loadError.message}</p> : <Loading />;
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
        <KeyTable keys={data.tokens} onChanged={reloadAll} />
      )}
      {isCreating && <NewToken onClose={() => setCreating(false)} onCreated={reloadAll} />}
    </Section>
  );
}

const PEOPLE_COLUMNS: readonly Column<PersonSummary>[] = [
  { head: 'Name', is: 'name', cell: ({ name }) => <PersonLink name={name} /> },
  { head: 'Status', cell: ({ removed }) => (removed ? 'Removed' : 'Active') },
  { head: 'Last seen', cell: ({ seenAt }) => (seenAt === undefined ? '–' : <Time at={seenAt} />) },
  { head: 'API keys', is: 'number', cell: ({ keys }) => keys },
];

function People({ data, loadError }: PeopleAnswer) {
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
      {loadError && <p class="error-text">{loadError.message}</p>}
      {data?.people.length === 0 && <Empty title="No recent users, and no owners of API keys" />}
      {data !== undefined && data.people.length > 0 && (
        <LongRows columns={PEOPLE_COLUMNS} rows={data.people} keyOf={({ name }) => name} />
      )}
    </Section>
  );
}
