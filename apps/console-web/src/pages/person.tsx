import type { PersonReport, Removal } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { ActionDialog } from '../components/actions/action-dialog.tsx';
import { DialogButton } from '../components/buttons/guarded-button.tsx';
import { AuditLink } from '../components/buttons/page-button.tsx';
import { Field } from '../components/controls.tsx';
import { PageHeader } from '../components/layout/page-header.tsx';
import { Pending } from '../components/layout/pending.tsx';
import { Section } from '../components/layout/section.tsx';
import { KeyTable } from '../components/tables/key-table.tsx';
import { type Column, Rows } from '../components/tables/rows.tsx';
import { countText } from '../components/text/format.ts';
import { FleetLink, ScheduleLink } from '../components/text/name-links.tsx';
import { Empty } from '../components/text/text.tsx';
import { changeAccess } from '../data/changes.ts';
import { useQuery } from '../data/use-query.ts';

const PARENTS = [['/access', 'Access']] as const;
const ACTIONS = {
  'sign-out': {
    verb: 'Sign out',
    done: 'Signed out.',
    text: 'Their sessions and unused links end. They can sign in again.',
  },
  remove: {
    verb: 'Remove',
    done: 'Removed.',
    text: 'Their sessions and unused links end, and they cannot sign in again.',
  },
  readmit: { verb: 'Readmit', done: 'Readmitted.', text: 'They can sign in again. Their API keys do not return.' },
} as const;

const SHARED_ACCESS =
  "The person may still have full access: the cluster has no roles, or this console uses the owner's shared credential. " +
  'If they may hold the line of owner.auth, replace that credential, and withdraw any password or certificate of theirs. ' +
  'Then run "reeve access remove", to revoke the API keys that they have created meanwhile.';

type Action = keyof typeof ACTIONS;

/** What one person has created, and the end of their access. */
export function PersonPage({ name }: { readonly name: string }) {
  const read = useQuery<PersonReport>(`/people/${encodeURIComponent(name)}`, 'once');
  const [notice, setNotice] = useState('');
  if (read.is !== 'ready') return <Pending of={read} />;
  const person = read.data;
  const offered: readonly Action[] = person.removed ? ['readmit'] : ['sign-out', 'remove'];
  const others = person.users.filter((user) => user !== person.name);
  return (
    <>
      <PageHeader title={person.name} parents={PARENTS} status={person.removed && <span class="danger">Removed</span>}>
        <AuditLink by={person.users[0] ?? person.name} />
        {offered.map((one) => (
          <DialogButton key={one} needs="admin" dialog={<Confirm person={person} action={one} onDone={setNotice} />}>
            {ACTIONS[one].verb}…
          </DialogButton>
        ))}
      </PageHeader>
      <div role="status">{notice && <p class="message notice">{notice}</p>}</div>
      {!person.known && <p class="note">Nothing belongs to this name, and no console has seen it recently.</p>}
      {others.length > 0 && <p>This name covers: {others.join(', ')}</p>}
      <Section title="API keys" note="end with this person's access">
        <KeyTable keys={person.keys}>
          <Empty title="No API keys" />
        </KeyTable>
      </Section>
      {person.otherKeys.length > 0 && (
        <Section title="Other API keys that they created" note="keep working">
          <KeyTable keys={person.otherKeys} />
        </Section>
      )}
      <Creations person={person} />
    </>
  );
}

interface Creation {
  readonly kind: 'Schedule' | 'Schedule of an unknown author' | 'Problem webhook' | 'Fleet';
  readonly name: string;
  readonly webhook?: string | undefined;
}

const COLUMNS: readonly Column<Creation>[] = [
  {
    head: 'Name',
    is: 'name',
    cell: ({ kind, name }) => {
      if (kind === 'Fleet') return <FleetLink name={name} />;
      return kind === 'Problem webhook' ? name : <ScheduleLink name={name} />;
    },
  },
  { head: 'Kind', cell: ({ kind }) => kind },
  { head: 'Posts to', cell: ({ webhook }) => webhook ?? '–' },
];

function Creations({ person }: { readonly person: PersonReport }) {
  const rows: readonly Creation[] = [
    ...person.schedules.map((one) => ({ ...one, kind: 'Schedule' as const })),
    ...person.webhooks.map((one) => ({ ...one, kind: 'Problem webhook' as const })),
    ...person.fleets.map((name) => ({ name, kind: 'Fleet' as const })),
    ...person.unattributed.map((one) => ({ ...one, kind: 'Schedule of an unknown author' as const })),
  ];
  return (
    <Section title="Schedules, webhooks and fleets" note="keep running">
      <Rows columns={COLUMNS} rows={rows} keyOf={({ kind, name }) => `${kind} ${name}`}>
        <Empty title="None" />
      </Rows>
    </Section>
  );
}

interface ConfirmProps {
  readonly person: PersonReport;
  readonly action: Action;
  readonly onDone: (notice: string) => void;
}

function Confirm({ person: { name, keys }, action, onDone }: ConfirmProps) {
  const [owner, setOwner] = useState('');
  const handOverTo = owner.trim() || undefined;
  const { verb, text, done } = ACTIONS[action];
  const finish = (report: PersonReport | Removal) => {
    const changed = action === 'readmit' ? [] : report.keys.map((key) => key.name);
    const fate = handOverTo === undefined ? 'Revoked' : `Handed over to ${handOverTo}`;
    const details = changed.length === 0 ? '' : ` ${fate}: ${changed.join(', ')}.`;
    const isPartial = 'done' in report && report.done === 'partly removed';
    onDone(isPartial ? `Partly removed.${details} ${SHARED_ACCESS}` : `${done}${details}`);
  };
  return (
    <ActionDialog
      title={`${verb} ${name}?`}
      verb={verb}
      change={() => changeAccess(name, action, { handOverTo })}
      onDone={finish}
    >
      <p>{text}</p>
      {action !== 'readmit' && keys.length > 0 && (
        <>
          <p>
            This revokes {countText(keys.length, 'API key')}, unless you name a new owner:{' '}
            {keys.map((key) => key.name).join(', ')}.
          </p>
          <Field label="New owner (optional)" placeholder="grace@example.com" onText={setOwner} />
        </>
      )}
      {action === 'remove' && (
        <p class="detail">
          This covers one namespace. For all namespaces and for roles, run <code>reeve access remove</code>.
        </p>
      )}
    </ActionDialog>
  );
}
