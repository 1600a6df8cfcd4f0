import type { PersonSummary, TokenSummary } from '@reeve/console/answers';
import { DialogButton } from '../components/buttons/guarded-button.tsx';
import { toSubmitHandler } from '../components/controls.tsx';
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
  if (read.is !== 'ready') return <Pending of={read} />;
  const create = (
    <DialogButton needs="admin" look="primary" dialog={<NewToken />}>
      Create API key…
    </DialogButton>
  );
  return (
    <Section title="API keys" actions={create}>
      <KeyTable keys={read.data.tokens}>
        <Empty title="No API keys yet">
          <Copyable text="reeve token create ci --may read,submit" />
        </Empty>
      </KeyTable>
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
  const find = toSubmitHandler(
    ({ text }) => text('name') !== '' && navigate(`/access/${encodeURIComponent(text('name'))}`),
  );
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
      ) : (
        <LongRows columns={PEOPLE_COLUMNS} rows={read.data.people} keyOf={({ name }) => name}>
          <Empty title="No recent users, and no owners of API keys" />
        </LongRows>
      )}
    </Section>
  );
}
