import type { TokenSummary } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { handOverToken, revokeToken } from '../../data/changes.ts';
import { ActionDialog } from '../actions/action-dialog.tsx';
import { GuardedButton } from '../buttons/guarded-button.tsx';
import { PersonLink } from '../text/name-links.tsx';
import { StatusIcon } from '../text/status.tsx';
import { Time } from '../text/text.tsx';
import { type Column, Rows } from './rows.tsx';

interface Props {
  readonly keys: readonly TokenSummary[];
}

interface Opened {
  readonly dialog: typeof Revoke;
  readonly name: string;
}

/** API keys, which can be handed over and revoked. */
export function KeyTable({ keys }: Props) {
  const [opened, open] = useState<Opened>();
  return (
    <>
      <Rows columns={listColumns(open)} rows={keys} keyOf={({ name }) => name} />
      {opened && <opened.dialog name={opened.name} onClose={() => open(undefined)} />}
    </>
  );
}

function listColumns(open: (opened: Opened) => void): readonly Column<TokenSummary>[] {
  return [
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
          <GuardedButton needs="admin" label={`Hand over ${name}`} onClick={() => open({ dialog: HandOver, name })}>
            Hand over…
          </GuardedButton>
          <GuardedButton needs="admin" label={`Revoke ${name}`} onClick={() => open({ dialog: Revoke, name })}>
            Revoke…
          </GuardedButton>
        </>
      ),
    },
  ];
}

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

interface DialogProps {
  readonly name: string;
  readonly onClose: () => void;
}

function Revoke({ name, onClose }: DialogProps) {
  return (
    <ActionDialog title={`Revoke ${name}?`} verb="Revoke" change={() => revokeToken(name)} onClose={onClose}>
      <p>Requests that use this API key will be rejected. This cannot be undone.</p>
    </ActionDialog>
  );
}

function HandOver({ name, onClose }: DialogProps) {
  return (
    <ActionDialog
      title={`Hand over ${name}`}
      verb="Hand over"
      change={({ text }) => handOverToken(name, text('owner'))}
      onClose={onClose}
    >
      <p>The key will end with the access of its new owner. Its secret stays the same, so replace it soon.</p>
      <label class="field">
        New owner
        <input name="owner" required autocomplete="off" placeholder="grace@example.com" />
      </label>
    </ActionDialog>
  );
}
