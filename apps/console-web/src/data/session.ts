import type { Session } from '@reeve/console/answers';
import type { Right } from '@reeve/console/rights';
import { post, RequestError, request } from './api.ts';
import { Store } from './store.ts';

export type { Right };

/** The user's authentication state. */
export type AuthState =
  | { readonly is: 'checking' }
  | { readonly is: 'signed-in'; readonly may: Session['may'] }
  | SignedOut;

interface SignedOut {
  readonly is: 'signed-out';
  /** Why the key was rejected, if one was given. */
  readonly errorText?: string;
}

export const authState = new Store<AuthState>({ is: 'checking' });

const KEY = /^#key=(.+)$/;

/**
 * Signs in with the key in the URL fragment, including when a link is pasted over an open page, which does not reload
 * it.
 */
export function startSession(): void {
  addEventListener('hashchange', () => {
    if (KEY.test(location.hash)) void signInFromUrl();
  });
  void signInFromUrl();
}

/** Exchanges the key in the URL for a session cookie, and removes it from the URL. */
async function signInFromUrl(): Promise<void> {
  const [, key] = KEY.exec(location.hash) ?? [];
  if (key !== undefined) history.replaceState(null, '', location.pathname + location.search);
  await (key === undefined ? loadSession() : signIn(decodeURIComponent(key)));
}

export async function signIn(key: string): Promise<void> {
  try {
    const { may } = await post<Session>('/session', { key: key.replace(/^.*#key=/, '').trim() });
    authState.set({ is: 'signed-in', may });
  } catch (error) {
    const errorText = (error as Error).message;
    // A link works only once, but this browser may still have the session from its first use.
    const known = await request<Session>('/session').catch(() => undefined);
    authState.set(known === undefined ? { is: 'signed-out', errorText } : { is: 'signed-in', may: known.may });
  }
}

async function loadSession(): Promise<void> {
  try {
    authState.set({ is: 'signed-in', may: (await request<Session>('/session')).may });
  } catch (error) {
    if (isUnauthenticated(error)) authState.set({ is: 'signed-out' });
    else setTimeout(() => void loadSession(), 1_000);
  }
}

/** Signs the user out when the session is invalid, for example after the console restarted with new keys. */
export async function checkKey(): Promise<void> {
  await request<Session>('/session').catch((error: unknown) => {
    if (isUnauthenticated(error))
      authState.set({ is: 'signed-out', errorText: 'Your session has expired. Sign in again.' });
  });
}

function isUnauthenticated(error: unknown): boolean {
  return error instanceof RequestError && error.problem.status === 401;
}

/** Returns the reason why the user lacks a right, or `undefined` when the user has it. */
export function missingRight(current: AuthState, right: Right): string | undefined {
  if (current.is === 'signed-in' && current.may.includes(right)) return undefined;
  return `Requires the "${right}" right`;
}
