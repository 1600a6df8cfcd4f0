import { AccessStore, inNamespace, type RoleHolders } from '@reeve/access';
import { ROLES, type Role } from '@reeve/access/roles';
import { messageOf, nearest } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Client } from '@reeve/client';
import { dropRemoved } from '@reeve/command/access/removed-people';
import { type CliError, notFound, quote, refusal, usageError } from '@reeve/command/cli-error';
import { type Context, withClient, withoutNamespace } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { hasName, isAccessShared, People, type PersonReport, SIGN_OUT_MS } from '@reeve/console/people';
import { toPersonName } from '@reeve/console/person-name';
import { listNamespaceRoots, listOtherRoots } from '@reeve/operations/namespaces/namespace-roots';

const IDENTITY = /^(sasl|digest|x509|ip):/;
const SHARED_ACCESS = [
  "The person may still have full access: the cluster has no roles, or your own access rests on the owner's shared credential.",
  'If they may hold the line of owner.auth, delete that file from the data directory and restart the coordinator.',
  'In an ensemble, replace its secret instead. Also withdraw any password or certificate of theirs, and --allow-anonymous.',
  'Then run this command again, to revoke the API keys that they have created meanwhile.',
  'It exits with 5 until roles are in effect and you run it with an identity of your own. See "reeve access apply --help".',
].join('\n');

/** Parsed options of `reeve console sign-out` and `reeve access remove`. */
export interface RawEnding {
  readonly handOverTo?: string;
  readonly dryRun?: true;
}

interface Scope {
  readonly scope: 'cluster' | 'namespace';
}

interface Ending extends RawEnding {
  readonly how: 'sign-out' | 'remove';
  /** The person may keep access through a credential that no removal ends. */
  readonly isPartial?: boolean;
}

interface Place {
  readonly client: Client;
  readonly namespace: string;
  readonly root: string;
}

/** What one name has in one namespace. */
interface Finding extends PersonReport {
  readonly namespace: string;
  readonly roles: readonly Role[];
}

/** `reeve console sign-out` and `reeve access remove`. */
export async function endAccess(context: Context, names: readonly string[], ending: Ending & Scope): Promise<ExitCode> {
  const { how, handOverTo, dryRun } = ending;
  if (how === 'remove' && hasName(names, [handOverTo ?? '']))
    throw usageError('API keys cannot be handed over to the person who leaves');
  const everybody: string[] = [];
  let isPartial = false;
  const { results, failure } = await visitNamespaces(context, ending, async (place) => {
    everybody.push(...(await new People(place.client, place.root).list()).map(({ name }) => name));
    isPartial ||= how === 'remove' && (await isAccessShared(place.client, place.root, { signal: context.signal }));
    const findings: Finding[] = [];
    for (const name of names) findings.push(await endIn(context, place, { ...ending, name }));
    return findings;
  });
  // Once this command returns, every console refuses the next request.
  if (!dryRun) await sleep(SIGN_OUT_MS);
  const found = results.flat().filter(({ known }) => known);
  const done = dryRun ? 'nothing' : formatEnding({ how, isPartial });
  const namespaces = [...new Set(results.flat().map(({ namespace }) => namespace))];
  if (found.length > 0)
    await context.output.show({ names, done, namespaces, found }, () =>
      found.flatMap((finding) => formatFinding(finding, { ...ending, isPartial })).join('\n'),
    );
  if (isPartial) context.output.note(SHARED_ACCESS);
  if (failure !== undefined) throw failure;
  const unknown = names.find((name) => !found.some((finding) => finding.name === name));
  if (unknown !== undefined) throw toUnknownError(unknown, everybody, ending);
  if (done === 'signed out') context.output.note('To prevent a new sign-in, run "reeve access remove".');
  return isPartial && !dryRun ? EXIT_CODES.refused : EXIT_CODES.ok;
}

/** `reeve access readmit`. */
export async function readmit(context: Context, name: string, scope: Scope): Promise<void> {
  const { results, failure } = await visitNamespaces(context, scope, async ({ client, root, namespace }) => {
    if (!(await new People(client, root).readmit(name))) return [];
    context.onChange?.({ root });
    return [namespace];
  });
  if (failure !== undefined) throw failure;
  const namespaces = results.flat();
  if (namespaces.length === 0) throw notFound(`No removed person is named ${quote(name)}`);
  await context.output.show(
    { name, done: 'readmitted', namespaces },
    () => `${name}  readmitted in: ${namespaces.join(', ')}`,
  );
}

/**
 * Checks the grants of a command before it changes any namespace.
 *
 * @throws CliError `refused` if a removed person would get a role
 */
export async function requireNoneRemoved(
  { settings, signal }: Context,
  client: Client,
  { own, others }: Record<'own' | 'others', RoleHolders>,
): Promise<void> {
  const { root, place, isNamespaceNamed } = settings;
  const otherRoots = isNamespaceNamed ? [] : (await listOtherRoots(client, root, { signal })).map((one) => one.root);
  const checks = [dropRemoved(client, [place.root, root], own), dropRemoved(client, otherRoots, others)];
  const [name] = (await Promise.all(checks)).flatMap(({ removed }) => removed);
  if (name === undefined) return;
  const advice = `Leave that identity out, or first run: reeve access readmit ${quote(name)}`;
  throw refusal(`Cannot grant a role to ${quote(name)}: that person was removed. Nothing was changed.`, advice);
}

/** Only an operator can create links and API keys, so they end with that role. A changed password ends nothing. */
export async function endFormerOperators(
  context: Context,
  { client, namespace, root }: Place,
  { former, roles }: { readonly former: readonly string[]; readonly roles: RoleHolders },
): Promise<void> {
  const names = new Set(former.map(toPersonName)).difference(new Set(roles.operator?.map(toPersonName)));
  for (const name of names) {
    const people = new People(await inNamespace(client, root, { signal: context.signal }), root);
    const report = await people.endAccess(name, { how: 'sign-out' });
    auditKeys(context, root, report);
    const lines = formatFinding({ ...report, namespace, roles: [] }, { how: 'sign-out' });
    if (report.known) context.output.note(lines.join('\n'));
  }
}

async function endIn(context: Context, place: Place, ending: Ending & { readonly name: string }): Promise<Finding> {
  const { client, namespace, root } = place;
  const { name, how, handOverTo, dryRun } = ending;
  const { signal } = context;
  const store = new AccessStore(client, root);
  const { roles: holders, state } = await store.read({ signal });
  const findIdentities = (role: Role) => (holders[role] ?? []).filter((one) => toPersonName(one) === name);
  const roles = ROLES.filter((role) => findIdentities(role).length > 0);
  const people = new People(client, root);
  const add = (report: PersonReport) => ({ ...report, namespace, roles, known: report.known || roles.length > 0 });
  if (dryRun) return add(await people.describe(name));
  // The roles go first, because an operator could create another key.
  if (how === 'remove') for (const role of roles) await store.revoke(role, findIdentities(role), { signal });
  // Also without a role, because an interrupted run may have left the identity in some ACLs.
  if (how === 'remove' && state === 'in effect' && IDENTITY.test(name)) await store.apply({ signal });
  const fresh = new People(await inNamespace(client, root, { signal }), root);
  const report = await fresh.endAccess(name, { how, handOverTo });
  context.onChange?.({ root });
  auditKeys(context, root, { ...report, handOverTo });
  return add(report);
}

function auditKeys(
  { onChange }: Context,
  root: string,
  { keys, handOverTo: owner }: PersonReport & { readonly handOverTo?: string | undefined },
): void {
  const action = owner === undefined ? 'key.revoke' : 'key.hand-over';
  for (const { name } of keys) onChange?.({ root, effect: { action, object: `key:${name}`, about: { owner } } });
}

/** Continues after a failure, so that one namespace cannot keep access open in the others. */
async function visitNamespaces<T>(context: Context, { scope }: Scope, work: (place: Place) => Promise<T>) {
  const { place: selected } = context.settings;
  const namespaces =
    scope === 'namespace'
      ? [{ namespace: selected.namespace, root: context.settings.root }]
      : await withClient(withoutNamespace(context), (client) => listNamespaceRoots(client, selected.root));
  const results: T[] = [];
  const failures = new Map<string, unknown>();
  for (const { namespace, root } of namespaces) {
    const place = { root: selected.root, namespace };
    const own = { ...context, settings: { ...context.settings, root, place } };
    try {
      results.push(await withClient(own, (client) => work({ client, namespace, root })));
    } catch (error) {
      failures.set(namespace, error);
    }
  }
  if (results.length === 0) throw [...failures.values()][0];
  const reasons = [...failures].map(([namespace, error]) => `${namespace} (${messageOf(error)})`);
  const advice = 'Repeat the command with --namespace and the credentials of an operator of that namespace.';
  return { results, failure: failures.size > 0 ? refusal(`Failed in ${reasons.join(', ')}`, advice) : undefined };
}

function formatEnding({ how, isPartial }: Ending): string {
  if (how === 'sign-out') return 'signed out';
  return isPartial ? 'partly removed' : 'removed';
}

function formatFinding(finding: Finding, ending: Ending): readonly string[] {
  const { how, handOverTo, dryRun } = ending;
  const { name, namespace, users, roles, keys, otherKeys, schedules, unattributed, webhooks, fleets } = finding;
  const fate = handOverTo === undefined ? 'revoked' : `handed over to ${handOverTo}`;
  const [will, done] = [dryRun ? 'would be ' : '', formatEnding(ending)];
  const posts = (webhook: string | undefined) => (webhook === undefined ? '' : `, posts to ${webhook}`);
  const lines = [
    ...users.filter((user) => user !== name).map((user) => `user ${user}`),
    ...roles.map((role) => `role ${role}: ${how === 'remove' ? `${will}revoked` : 'kept'}`),
    ...keys.map((key) => `API key ${key.name}: ${will}${fate}`),
    ...otherKeys.map((key) => `API key ${key.name}: kept${key.owner ? `, belongs to ${key.owner}` : ''}`),
    ...schedules.map((one) => `schedule ${one.name}: kept${posts(one.webhook)}`),
    ...unattributed.map((one) => `schedule ${one.name} of an unknown author: kept${posts(one.webhook)}`),
    ...webhooks.map((one) => `problem webhook ${one.name}: kept${posts(one.webhook)}`),
    ...fleets.map((fleet) => `fleet ${fleet}: kept`),
  ];
  return [`${name}  ${will}${done} in namespace ${namespace}`, ...lines.map((line) => `  ${line}`)];
}

function toUnknownError(name: string, everybody: readonly string[], { how, dryRun }: Ending): CliError {
  const similar = nearest(name, everybody);
  const hint = similar === undefined ? 'Check the spelling.' : `Did you mean ${quote(similar)}?`;
  const effect =
    how === 'remove'
      ? ' Exactly this name is refused anyway.'
      : ' Any session with exactly this name has ended anyway.';
  return notFound(
    `Nothing belongs to ${quote(name)}, and no console has recently seen that user`,
    `${hint}${dryRun ? '' : effect}`,
  );
}
