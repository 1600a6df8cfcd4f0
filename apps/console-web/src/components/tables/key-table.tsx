import type { TokenSummary } from '@reeve/console/answers';
import type { ComponentChildren } from 'preact';
import { handOverToken, revokeToken } from '../../data/changes.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { DialogButton } from '../buttons/guarded-button.tsx';
import { Field } from '../controls.tsx';
import { PersonLink } from '../text/name-links.tsx';
import { StatusIcon } from '../text/status.tsx';
import { Time } from '../text/text.tsx';
import { type Column, Rows } from './rows.tsx';

interface Props {
  readonly keys: readonly TokenSummary[];
  /** Shown in place of an empty table. */
  readonly children?: ComponentChildren;
}

/** API keys, which can be handed over and revoked. */
export function KeyTable({ keys, children }: Props) {
  return (
    <Rows columns={COLUMNS} rows={keys} keyOf={({ name }) => name}>
      {children}
    </Rows>
  );
}

const COLUMNS: readonly Column<TokenSummary>[] = [
  { head: 'Name', is: 'name', cell: ({ name }) => name },
  { head: 'Rights', cell: ({ may }) => may.join(', ') },
  { head: 'Queues', cell: ({ queues }) => queues?.join(', ') ?? 'all' },
  { head: 'Expires', cell: renderExpiry },
  { head: 'Last used', cell: ({ usedAt }) => (usedAt === undefined ? 'never' : <Time at={usedAt} />) },
  { head: 'Owner', cell: renderOwner },
  {
    head: 'Actions',
    is: 'actions',
    cell: ({ name }) => (
      <>
        <DialogButton needs="admin" label={`Hand over ${name}`} dialog={<HandOver name={name} />}>
          Hand over…
        </DialogButton>
        <DialogButton needs="admin" label={`Revoke ${name}`} dialog={<Revoke name={name} />}>
          Revoke…
        </DialogButton>
      </>
    ),
  },
];

function renderOwner({ owner, createdBy }: TokenSummary) {
  return (
    <div class="owner">
      {owner === undefined ? 'nobody' : <PersonLink name={owner} />}
      {createdBy !== undefined && createdBy !== owner && <div class="detail">created by {createdBy}</div>}
    </div>
  );
}

function renderExpiry({ expiresAt }: TokenSummary) {
  if (expiresAt === undefined) return 'never';
  if (expiresAt > Date.now()) return <Time at={expiresAt} />;
  return (
    <span class="danger">
      <StatusIcon is="expired" /> expired <Time at={expiresAt} />
    </span>
  );
}

function Revoke({ name }: Pick<TokenSummary, 'name'>) {
  return (
    <ActionDialog title={`Revoke ${name}?`} verb="Revoke" change={() => revokeToken(name)}>
      <p>Requests that use this API key will be rejected. This cannot be undone.</p>
    </ActionDialog>
  );
}

function HandOver({ name }: Pick<TokenSummary, 'name'>) {
  return (
    <ActionDialog
      title={`Hand over ${name}`}
      verb="Hand over"
      change={({ text }) => handOverToken(name, text('owner'))}
    >
      <p>The key will end with the access of its new owner. Its secret stays the same, so replace it soon.</p>
      <Field label="New owner" name="owner" required placeholder="grace@example.com" />
    </ActionDialog>
  );
}
