import { messageOf, nearest } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { TokenStore } from '@reeve/console/tokens';
import { foldName, type SeenUser, SIGN_OUT_MS, UserStore } from '@reeve/console/users';
import { NamespaceStore } from '@reeve/task-store';
import { namespaceRoot } from '@reeve/tasks/namespace-name';
import { CliError, quote, usageError } from '../../cli-error.ts';
import { type Context, withClient, withoutNamespace } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';

/** What a sign-out found in one namespace. */
interface Outcome {
  readonly namespace: string;
  readonly seen: readonly SeenUser[];
  readonly matched: readonly SeenUser[];
  /** The names of the API keys that the user has created. */
  readonly keys: readonly string[];
}

/** `reeve console sign-out`. */
export async function signOut(context: Context, given: string, scope: 'cluster' | 'namespace'): Promise<ExitCode> {
  const user = given.trim().replace(/^(email|user):/i, '');
  if (user === '' || /^(group:|\*)/i.test(user))
    throw usageError(`Cannot sign out ${quote(given)}`, 'Name one user, such as ada@example.com.');
  const { place } = context.settings;
  const namespaces =
    scope === 'namespace'
      ? [place.namespace]
      : await withClient(withoutNamespace(context), (client) => new NamespaceStore(client, place.root).names());
  const outcomes: Outcome[] = [];
  const failures = new Map<string, unknown>();
  for (const namespace of namespaces) {
    try {
      outcomes.push(await signOutIn(context, namespace, user));
    } catch (error) {
      failures.set(namespace, error);
    }
  }
  if (outcomes.length === 0) throw [...failures.values()][0];
  // Wait until all consoles know of the sign-out, so that they refuse the user's next request once this command
  // returns.
  await sleep(SIGN_OUT_MS);
  if (failures.size > 0) throw toPartialError(user, outcomes, failures);
  return report(context, user, outcomes);
}

function signOutIn(context: Context, namespace: string, user: string): Promise<Outcome> {
  const place = { root: context.settings.place.root, namespace };
  const root = namespaceRoot(place);
  // Each namespace has its own roles, from which a session derives the ACL of a new znode.
  return withClient({ ...context, settings: { ...context.settings, root, place } }, async (client) => {
    const store = new UserStore(client, root);
    // A console may have failed to record the sign-in, so an unknown name is signed out too.
    await store.signOut(user, Date.now());
    const seen = await store.listSeen();
    const matched = seen.filter(({ aliases }) => aliases.some((alias) => foldName(alias) === foldName(user)));
    const names = new Set([user, ...matched.map(({ name }) => name)].map(foldName));
    const tokens = await new TokenStore(client, root).list();
    const keys = tokens.filter(({ createdBy = '' }) => names.has(foldName(createdBy))).map(({ name }) => name);
    return { namespace, seen, matched, keys };
  });
}

async function report({ output }: Context, user: string, outcomes: readonly Outcome[]): Promise<ExitCode> {
  const matched = outcomes.flatMap((outcome) => outcome.matched);
  const keys = outcomes.flatMap(({ namespace, keys: names }) => names.map((name) => ({ namespace, name })));
  if (keys.length > 0) {
    const commands = keys.map(({ namespace, name }) => `\n  reeve token revoke ${name} --namespace ${namespace}`);
    output.note(`The API keys that this user created still work. To revoke them:${commands.join('')}`);
  }
  if (matched.length === 0) throw toUnknownError(user, outcomes);
  const namespaces = outcomes.map(({ namespace }) => namespace);
  const users = [...new Set(matched.map(({ name }) => name))];
  const isProxied = matched.some(({ via }) => via === 'proxy');
  const done = matched.every(({ via }) => via === 'proxy') ? 'streams closed' : 'signed out';
  await output.show({ user, done, users, namespaces, keys }, () => `${user}  ${done} in: ${namespaces.join(', ')}`);
  output.note(
    isProxied
      ? "Through a proxy, this user keeps access until you end the proxy's session or remove the grant."
      : 'To prevent a new sign-in, disable the user at the identity provider, or remove the grant.',
  );
  return EXIT_CODES.ok;
}

function toUnknownError(user: string, outcomes: readonly Outcome[]): CliError {
  const similar = nearest(
    user,
    outcomes.flatMap(({ seen }) => seen.flatMap(({ aliases }) => aliases)),
  );
  const hint = similar === undefined ? 'Check the spelling.' : `Did you mean ${quote(similar)}?`;
  const advice = `${hint} Any session with exactly this name has ended anyway.`;
  const facts = { code: 'not_found', exitCode: EXIT_CODES.notFound, advice } as const;
  return new CliError(facts, `No console has recently seen a user ${quote(user)}`);
}

function toPartialError(user: string, done: readonly Outcome[], failures: ReadonlyMap<string, unknown>): CliError {
  const reasons = [...failures].map(([namespace, error]) => `${namespace} (${messageOf(error)})`);
  const advice = 'Repeat the command with --namespace and the credentials of an operator of that namespace.';
  return new CliError(
    { code: 'refused', exitCode: EXIT_CODES.refused, advice },
    `Signed out ${quote(user)} in ${done.map(({ namespace }) => namespace).join(', ')}, but not in ${reasons.join(', ')}`,
  );
}
