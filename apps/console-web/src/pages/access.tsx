import type { TokenSummary } from '@reeve/console/answers';
import { useState } from 'preact/hooks';
import { GuardedButton } from '../components/buttons/guarded-button.tsx';
import { FormDialog } from '../components/dialogs/form-dialog.tsx';
import { NewToken } from '../components/dialogs/new-token.tsx';
import { type Column, Rows } from '../components/tables/rows.tsx';
import { StatusIcon } from '../components/text/status.tsx';
import { Copyable, Empty, Loading, Time } from '../components/text/text.tsx';
import { remove } from '../data/api.ts';
import { useQuery } from '../data/use-query.ts';

/** API keys. */
export function AccessPage() {
  return (
    <>
      <h1>Access</h1>
      <Tokens />
    </>
  );
}

function Tokens() {
  const { data, loadError, reload } = useQuery<{ readonly tokens: readonly TokenSummary[] }>('/tokens');
  const [isCreating, setCreating] = useState(false);
  const [revoking, setRevoking] = useState<TokenSummary>();
  if (data === undefined) return loadError ? <p class="error-text">{loadError.message}</p> : <Loading />;
  return (
    <section aria-labelledby="tokens">
      <h2 id="tokens">API keys</h2>
      <div class="bar">
        <GuardedButton needs="admin" look="primary" onClick={() => setCreating(true)}>
          Create API key…
        </GuardedButton>
      </div>
      {data.tokens.length === 0 ? (
        <Empty title="No API keys yet">
          <Copyable text="reeve token create ci --may read,submit" />
        </Empty>
      ) : (
        <Rows columns={tokenColumns(setRevoking)} rows={data.tokens} keyOf={({ name }) => name} />
      )}
      {isCreating && <NewToken onClose={() => setCreating(false)} onCreated={reload} />}
      {revoking && <Revoke token={revoking} onClose={() => setRevoking(undefined)} onDone={reload} />}
    </section>
  );
}

function tokenColumns(onRevoke: (token: TokenSummary) => void): readonly Column<TokenSummary>[] {
  return [
    { head: 'Name', is: 'name', cell: ({ name }) => name },
    { head: 'Rights', cell: ({ may }) => may.join(', ') },
    { head: 'Queues', cell: ({ queues }) => queues?.join(', ') ?? 'all' },
    { head: 'Expires', cell: renderExpiry },
    { head: 'Last used', cell: ({ usedAt }) => (usedAt === undefined ? 'never' : <Time at={usedAt} />) },
    { head: 'Created by', cell: ({ createdBy }) => createdBy },
    {
      head: 'Actions',
      is: 'actions',
      cell: (token) => (
        <GuardedButton needs="admin" label={`Revoke ${token.name}`} onClick={() => onRevoke(token)}>
          Revoke…
        </GuardedButton>
      ),
    },
  ];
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

interface RevokeProps {
  readonly token: TokenSummary;
  readonly onClose: () => void;
  readonly onDone: () => void;
}

function Revoke({ token: { name }, onClose, onDone }: RevokeProps) {
  const revoke = async () => {
    await remove(`/tokens/${encodeURIComponent(name)}`);
    onDone();
    onClose();
  };
  const command = `reeve token revoke ${name}`;
  return (
    <FormDialog title={`Revoke ${name}?`} verb="Revoke" command={command} onSubmit={revoke} onClose={onClose}>
      <p>Requests that use this API key will be rejected. This cannot be undone.</p>
    </FormDialog>
  );
}
