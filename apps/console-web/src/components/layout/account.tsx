import type { Session } from '@reeve/console/answers';
import { listRights } from '@reeve/console/rights';
import { useState } from 'preact/hooks';
import { signOut } from '../../data/session.ts';
import { Button } from '../controls.tsx';
import { Dialog, openDialog } from '../dialogs/dialog.tsx';
import { Time } from '../text/text.tsx';

interface Props {
  readonly session: Session;
}

/** Shows who is signed in, and opens their rights. */
export function Account({ session }: Props) {
  const { kind, name, rights, expiresAt, user } = session;
  const who = kind === 'link' ? 'Console link' : name;
  const dialog = (
    <Dialog title={kind === 'key' ? `API key ${name}` : who}>
      {user && <UserFacts user={user} />}
      <h3>Rights</h3>
      <ul class="plain-list">
        {listRights(rights).map((right) => (
          <li key={right}>
            <strong>{right}</strong> in {rights[right] === 'all' ? 'all queues' : rights[right]?.join(', ')}
          </li>
        ))}
      </ul>
      {expiresAt !== undefined && (
        <p class="detail">
          Session ends: <Time at={expiresAt} />
        </p>
      )}
      {user?.renew && <p>The grants have changed since you signed in. Signing in again may give you more rights.</p>}
      <form method="dialog" class="actions">
        <button type="submit" class="secondary">
          Close
        </button>
        {user?.renew && <SsoLink>Sign in again</SsoLink>}
        <SignOutButton />
      </form>
    </Dialog>
  );
  return (
    <Button class="quiet account" aria-label={`Account: ${who}`} onClick={() => openDialog(dialog)}>
      {who}
    </Button>
  );
}

/** What the provider or the proxy has reported about the user. */
export function UserFacts({ user: { groups, notes } }: { readonly user: NonNullable<Session['user']> }) {
  return (
    <>
      <p>Groups: {groups.join(', ') || 'none'}</p>
      {notes.map((note) => (
        <p key={note} class="note">
          {note}
        </p>
      ))}
    </>
  );
}

/** Leaves for the provider, which returns to the current page. With a `target`, the browser follows the link itself. */
export function SsoLink({ children }: { readonly children: string }) {
  const query = new URLSearchParams({ return: location.pathname + location.search });
  return (
    <a class="button primary" target="_self" href={`/api/v1/oidc/start?${query}`}>
      {children}
    </a>
  );
}

export function SignOutButton() {
  const [errorText, setErrorText] = useState('');
  return (
    <>
      <Button onClick={() => signOut().catch((error: Error) => setErrorText(error.message))}>Sign out</Button>
      {errorText && (
        <span class="error-text" role="alert">
          {errorText}
        </span>
      )}
    </>
  );
}
