import type { Session, SignInMethods } from '@reeve/console/answers';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';
import { address } from '../../data/address.ts';
import { request } from '../../data/api.ts';
import { type SignedOut, signIn } from '../../data/session.ts';
import { shellWord } from '../../data/shell-word.ts';
import { useStore } from '../../data/store.ts';
import { toSubmitHandler } from '../controls.tsx';
import { Copyable } from '../text/text.tsx';
import { SignOutButton, SsoLink, UserFacts } from './account.tsx';

const RETRY_MS = 2_000;

/** Takes the place of the requested page, so the address stays. It never redirects by itself, and so cannot loop. */
export function SignIn({ notice, errorText }: SignedOut) {
  const methods = useSignInMethods();
  useStore(address);
  return (
    <main class="sign-in">
      <h1>Reeve</h1>
      {notice && <p role="status">{notice}</p>}
      {methods === 'unreachable' && <p class="error-text">Cannot reach the console server. Reconnecting…</p>}
      {typeof methods === 'object' && methods.proxy && (
        <p>
          <button type="button" class="primary" onClick={() => void signIn()}>
            Sign in as {methods.proxy.user}
          </button>
        </p>
      )}
      {typeof methods === 'object' &&
        (methods.oidc === undefined ? (
          <KeyForm hasLinks={methods.links} isFocused={methods.proxy === undefined} />
        ) : (
          <>
            <p>
              <SsoLink>Sign in with SSO</SsoLink> <span class="detail">through {methods.oidc.provider}</span>
            </p>
            <details open={errorText !== undefined}>
              <summary>Use {methods.links && 'a console link or '}an API key</summary>
              <KeyForm hasLinks={methods.links} isFocused={false} />
            </details>
          </>
        ))}
      {errorText && (
        <p class="error-text" role="alert">
          {errorText}
        </p>
      )}
    </main>
  );
}

function useSignInMethods(): SignInMethods | 'unreachable' | undefined {
  const [methods, setMethods] = useState<SignInMethods | 'unreachable'>();
  const [failures, setFailures] = useState(0);
  useEffect(() => {
    request<SignInMethods>('/session/methods').then(setMethods, () => {
      setMethods('unreachable');
      setTimeout(() => setFailures(failures + 1), RETRY_MS);
    });
  }, [failures]);
  return methods;
}

function KeyForm({ hasLinks, isFocused }: { readonly hasLinks: boolean; readonly isFocused: boolean }) {
  const [key, setKey] = useState('');
  const field = useRef<HTMLInputElement>(null);
  // Focus the field so that a link can be pasted straight away.
  useLayoutEffect(() => void (isFocused && field.current?.focus()), []);
  return (
    <form onSubmit={toSubmitHandler(() => void signIn(key))}>
      {hasLinks && (
        <>
          <p>Sign in with a console link or an API key. To get a link, run:</p>
          <p>
            <Copyable text="reeve console link" />
          </p>
        </>
      )}
      <label class="field">
        {hasLinks ? 'Console link or API key' : 'API key'}
        <input
          ref={field}
          type="password"
          autocomplete="off"
          value={key}
          onInput={({ currentTarget }) => setKey(currentTarget.value)}
        />
      </label>
      <button type="submit" class={isFocused ? 'primary' : 'secondary'}>
        Sign in
      </button>
    </form>
  );
}

/** For a user or an API key without the "read" right, which every page needs. */
export function NoAccess({ session }: { readonly session: Session }) {
  const { name, user } = session;
  return (
    <main class="sign-in">
      <h1>No access</h1>
      <p>
        You are signed in as <strong>{name}</strong>, but{' '}
        {user === undefined ? 'this API key lacks' : 'no grant gives you'} the "read" right in this console.
      </p>
      {user && (
        <>
          <UserFacts user={user} />
          <p>Ask an administrator to add you to a group that has access, or to start the console with:</p>
          <p>
            <Copyable text={`--grant ${shellWord(`${user.grantee}=read`)}`} />
          </p>
        </>
      )}
      <div class="bar">
        {user?.via === 'oidc' && <SsoLink>Sign in again</SsoLink>}
        <SignOutButton />
      </div>
    </main>
  );
}
