import type { Session } from '@reeve/console/answers';
import type { Right, Rights } from '@reeve/console/rights';
import { RequestError, refusals, request, sendWrite } from './api.ts';
import { allows, findPageNeed, type Queues } from './page-access.ts';
import { Store } from './store.ts';

export type { Queues, Right };

/** The user's authentication state. */
export type AuthState =
  | { readonly is: 'checking'; readonly errorText?: string }
  | { readonly is: 'signed-in'; readonly session: Session }
  | SignedOut;

export interface SignedOut {
  readonly is: 'signed-out';
  /** Why the previous session ended. */
  readonly notice?: string;
  /** Why a key was rejected. */
  readonly errorText?: string;
}

/** The whole page is rendered again when this changes, so components call `may` without subscribing. */
export const authState = new Store<AuthState>({ is: 'checking' });

const RETRY_MS = 1_000;
/** Notices the end of a session, or other rights, on a page that requests nothing. */
const CHECK_MS = 60_000;

let checking: Promise<void> | undefined;

/** Whether the user holds a right. The server decides in the end; the pages use this to offer only what will work. */
export function may(right: Right, queues: Queues = 'all'): boolean {
  return allows(getRights(), [right, queues]);
}

export function mayOpen(href: string): boolean {
  return may(...findPageNeed(href));
}

/** Returns the queues to which a right of the user is limited, if it is. */
export function findLimit(right: Right): readonly string[] | undefined {
  const scope = getRights()[right];
  return scope === 'all' ? undefined : scope;
}

export function getRights(): Rights {
  return authState.value.is === 'signed-in' ? authState.value.session.rights : {};
}

/** Loads the session, and keeps it current. */
export function startSession(): void {
  // Pasting a link over an open page does not reload it.
  addEventListener('hashchange', () => {
    if (findUrlKey() !== undefined) void signInFromUrl();
  });
  // The user may have signed in or out in another tab.
  document.addEventListener('visibilitychange', () => {
    if (!document.hidden && authState.value.is !== 'checking') void checkSession();
  });
  const recheck = () => {
    if (authState.value.is === 'signed-in') void checkSession();
  };
  refusals.follow(recheck);
  setInterval(recheck, CHECK_MS);
  void signInFromUrl();
}

function findUrlKey(): string | undefined {
  return new URLSearchParams(location.hash.slice(1)).get('key') || undefined;
}

/** Exchanges the key in the URL for a session cookie, and removes it from the URL. */
async function signInFromUrl(): Promise<void> {
  const key = findUrlKey();
  if (key !== undefined) history.replaceState(null, '', location.pathname + location.search);
  await (key === undefined ? checkSession() : signIn(key));
}

/** @param key absent for the user of a proxy */
export async function signIn(key?: string): Promise<void> {
  try {
    setSession(
      await sendWrite<Session>({
        method: 'POST',
        path: '/session',
        body: { key: key?.replace(/^.*#key=/, '').trim() },
      }),
    );
  } catch (error) {
    // A link works only once, but this browser may still have the session from its first use.
    await request<Session>('/session').then(setSession, () =>
      authState.set({ is: 'signed-out', errorText: (error as Error).message }),
    );
  }
}

/** @throws RequestError */
export async function signOut(): Promise<void> {
  const errorText = await sendWrite({ method: 'DELETE', path: '/session' }).then(
    () => undefined,
    (error: RequestError) => {
      const { status, code, advice } = error.problem;
      if (code === 'sign_out_unstored') return `${error.message} ${advice}`;
      if (status !== 401) throw error;
      return undefined;
    },
  );
  authState.set({ is: 'signed-out', ...(errorText ? { errorText } : { notice: 'You have signed out.' }) });
}

/** Reads the session again, because it may have ended or have other rights. */
export function checkSession(): Promise<void> {
  checking ??= readSession().finally(() => {
    checking = undefined;
  });
  return checking;
}

async function readSession(): Promise<void> {
  const before = authState.value;
  const answer = await request<Session>('/session').catch((error: Error) => error);
  // A sign-in or a sign-out has overtaken this request.
  if (authState.value !== before) return;
  if (!(answer instanceof Error)) return setSession(answer);
  const status = answer instanceof RequestError ? answer.problem.status : undefined;
  if (status === 403) authState.set({ is: 'signed-out', errorText: answer.message });
  else if (status === 401 && before.is === 'signed-in')
    authState.set({ is: 'signed-out', notice: 'Your session has ended. Sign in again to return to this page.' });
  else if (status === 401 && before.is === 'checking') authState.set({ is: 'signed-out' });
  else if (before.is === 'checking') {
    authState.set({ is: 'checking', errorText: answer.message });
    setTimeout(() => void checkSession(), RETRY_MS);
  }
}

function setSession(answer: Session): void {
  const next = { is: 'signed-in', session: answer } as const;
  if (JSON.stringify(next) !== JSON.stringify(authState.value)) authState.set(next);
}
