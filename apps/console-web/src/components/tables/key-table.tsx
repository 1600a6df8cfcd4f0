import type { TokenSummary } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { patch, remove } from '../../data/api.ts';
import { GuardedButton } from '../buttons/guarded-button.tsx';
import { FormDialog } from '../dialogs/form-dialog.tsx';
import { PersonLink } from '../text/name-links.tsx';
import { StatusIcon } from '../text/status.tsx';
import { Time } from '../text/text.tsx';
import { type Column, Rows } from './rows.tsx';

interface Props {
  readonly keys: readonly TokenSummary[];
  readonly onChanged: () => void;
}

interface Opened {
  readonly dialog: typeof Revoke;
  readonly name: string;
}

/** API keys, which can be handed over and revoked. */
export function KeyTable({ keys, onChanged }: Props) {
  const [opened, open] = useState<Opened>();
  const close = () => open(undefined);
  const finish = () => {
    onChanged();
    close();
  };
  return (
    <>
      <Rows columns={listColumns(open)} rows={keys} keyOf={({ name }) => name} />
      {opened && <opened.dialog name={opened.name} onClose={close} onDone={finish} />}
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
  readonly onDone: () => void;
}

function Revoke({ name, onClose, onDone }: DialogProps) {
  const revoke = () => remove(`/tokens/${encodeURIComponent(name)}`).then(onDone);
  const command = `reeve token revoke ${name}`;
  return (
    <FormDialog title={`Revoke ${name}?`} verb="Revoke" command={command} onSubmit={revoke} onClose={onClose}>
      <p>Requests that use this API key will be rejected. This cannot be undone.</p>
    </FormDialog>
  );
}

function HandOver({ name, onClose, onDone }: DialogProps) {
  const handOver = (form: FormData) =>
    patch(`/tokens/${encodeURIComponent(name)}`, { owner: form.get('owner') }).then(onDone);
  return (
    <FormDialog title={`Hand over ${name}`} verb="Hand over" onSubmit={handOver} onClose={onClose}>
      <p>The key will end with the access of its new owner. Its secret stays the same, so replace it soon.</p>
      <label class="field">
        New owner
        <input name="owner" required autocomplete="off" placeholder="grace@example.com" />
      </label>
    </FormDialog>
  );
}
