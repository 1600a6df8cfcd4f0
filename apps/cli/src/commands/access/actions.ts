import type { AccessRecord, Closing, RoleHolders } from '@reeve/access';
import { isRole, maskIdentity, ROLE_MEANINGS, ROLES, type Role } from '@reeve/access/roles';
import { codeOf } from '@reeve/base';
import type { Client } from '@reeve/client';
import { quote, usageError } from '../../cli-error.ts';
import { type Context, withClient } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { readPayload } from '../../input/json-input.ts';
import { parseIdentity } from '../../input/role-holder.ts';
import { count } from '../../output/format.ts';
import { barStream, showProgress } from '../../output/progress.ts';
import { renderTable } from '../../output/table.ts';

/** Maximum number of znodes that `access check` inspects. */
export const INSPECTED_ZNODES_MAX = 20_000;

interface Holder {
  readonly role: Role;
  readonly identity: string;
}

/** `reeve access grant` and `revoke`. */
export async function changeAccess(
  context: Context,
  how: 'grant' | 'revoke',
  { role, identities }: { readonly role: Role; readonly identities: readonly string[] },
): Promise<ExitCode> {
  return withAccess(context, async (store, signal) => {
    const record = await store[how](role, identities, { signal });
    if (record.state === 'in effect') warnAboutSkipped(context, await applyRoles(context, store, signal));
    await context.output.show({ role, identities: record.roles[role] ?? [], state: record.state }, () => {
      const holders = (record.roles[role] ?? []).join(', ') || 'none';
      return `${role}: ${holders}`;
    });
    warnIfNotEnforced(context, record);
    return EXIT_CODES.ok;
  });
}

export async function listAccess(context: Context): Promise<ExitCode> {
  return withAccess(context, async (store, signal) => {
    const { output } = context;
    const record = await store.read({ signal });
    const holders = listHolders(record);
    if (output.format === 'json') for (const holder of holders) await output.json(holder);
    else if (holders.length > 0) await output.line(renderTable(COLUMNS, holders, output));
    warnIfNotEnforced(context, record);
    return EXIT_CODES.ok;
  });
}

export async function checkAccess(context: Context, identity: string): Promise<ExitCode> {
  return withAccess(context, async (store, signal, client) => {
    const { root } = context.settings;
    const exists = (await client.exists(root, { signal })) !== undefined;
    const record = await store.read({ signal });
    const openness = await store.openness(INSPECTED_ZNODES_MAX, { signal });
    const { looked, open, isSample, unreadable } = openness;
    const checked = isSample ? `a sample of ${looked}` : looked;
    // A viewer sees no hashes, and can compare only the user name.
    const everybody = ['world:anyone', identity, maskIdentity(identity)];
    const roles = listHolders(record).flatMap((holder) => (everybody.includes(holder.identity) ? [holder.role] : []));
    const report = { identity, state: record.state, roles, ...openness };
    // The coordinators may refuse to create the root open, so its absence gives no one access.
    if (!exists) {
      await context.output.show(report, () => `Nothing to check: ${root} does not exist yet`);
      context.output.note('To create a cluster with its roles, run "reeve access apply --roles FILE".');
      return EXIT_CODES.ok;
    }
    await context.output.show(report, () =>
      [
        ...(record.state === 'planned' ? [`${identity} has full access: access control is not enabled`] : []),
        ...roles.map((role) => `${role}: ${ROLE_MEANINGS[role]}`),
        ...(roles.length === 0 ? [`${identity} has no role`] : []),
        `In namespace ${context.settings.place.namespace}, ${open} of ${checked} znodes are writable by everyone`,
        ...(unreadable
          ? [`Not checked: ${count(unreadable, 'znode')} that you may not read, and any descendants`]
          : []),
        'Each other namespace has its own roles. Check it with --namespace.',
      ].join('\n'),
    );
    warnIfNotEnforced(context, record);
    return EXIT_CODES.ok;
  });
}

export interface RawApply {
  readonly roles?: string;
  readonly allNamespaces?: boolean;
}

export async function applyAccess(context: Context, { roles, allNamespaces }: RawApply): Promise<ExitCode> {
  const wanted = roles === undefined ? undefined : await readRolesFile(roles);
  const { renewOtherNamespaces, warnAboutOtherNamespaces } = await import('./other-namespaces.ts');
  if (wanted !== undefined) await createCluster(context, wanted);
  return withAccess(context, async (store, signal, client) => {
    if (wanted !== undefined) await store.assign(wanted, { signal });
    const apply = (target: Store) => applyRoles(context, target, signal);
    const closing = await apply(store);
    const others = allNamespaces ? await renewOtherNamespaces(context, client, apply) : undefined;
    const applied = [{ namespace: context.settings.place.namespace, ...closing }, ...(others ?? [])].filter(
      (result) => 'changed' in result,
    );
    await context.output.show({ ...closing, ...(others && { others }) }, () =>
      applied
        .map(({ namespace, changed }) => `Updated the ACLs of ${changed} znodes in namespace ${namespace}`)
        .join('\n'),
    );
    for (const result of applied) warnAboutSkipped(context, result);
    await warnAboutOtherNamespaces(context, client);
    return EXIT_CODES.ok;
  });
}

/** Creates a cluster that does not exist yet with its roles in effect. A namespace has its own command. */
async function createCluster(context: Context, roles: RoleHolders): Promise<void> {
  const { root, place } = context.settings;
  if (root !== place.root) return;
  const { createRootWithRoles } = await import('../../ensure-root.ts');
  await withClient(context, (client) => createRootWithRoles(client, { root, roles, signal: context.signal }));
}

function applyRoles({ output }: Context, store: Store, signal: AbortSignal): Promise<Closing> {
  const progress = showProgress({ label: 'znodes checked', total: 0, stream: barStream(output) });
  let shown = 0;
  const onProgress = ({ looked }: Closing) => {
    progress.advance(looked - shown);
    shown = looked;
  };
  return store.apply({ signal, onProgress }).finally(() => progress.stop());
}

/** Reads role assignments from a JSON file: `{ "submitter": ["sasl:ada"] }`. @throws CliError `usage` */
async function readRolesFile(file: string): Promise<RoleHolders> {
  const given = await readPayload(`@${file}`, process.stdin);
  const advice = 'Example: {"operator": ["sasl:root"], "submitter": ["sasl:ada"]}.';
  if (typeof given !== 'object' || given === null || Array.isArray(given)) {
    throw usageError(`${file} must contain a JSON object that maps roles to identities`, advice);
  }
  const roles = Object.entries(given).map(([role, identities]: [string, unknown]) => {
    if (!isRole(role)) throw usageError(`Unknown role ${quote(role)} in ${file}`, `Valid roles: ${ROLES.join(', ')}.`);
    const isList = Array.isArray(identities) && identities.every((one) => typeof one === 'string');
    if (!isList) throw usageError(`Role "${role}" in ${file} must be an array of identities`, advice);
    return [role, identities.map(parseIdentity)] as const;
  });
  return Object.fromEntries(roles);
}

const COLUMNS = [
  { head: 'ROLE', text: ({ role }: Holder) => role },
  { head: 'IDENTITY', text: ({ identity }: Holder) => identity },
  { head: 'PERMISSIONS', text: ({ role }: Holder) => ROLE_MEANINGS[role] },
];

function listHolders({ roles }: AccessRecord): readonly Holder[] {
  return ROLES.flatMap((role) => (roles[role] ?? []).map((identity) => ({ role, identity })));
}

/** The creator of a znode can stop operators from changing its ACL, but not from deleting it. */
function warnAboutSkipped({ output }: Context, { refused }: Closing): void {
  if (refused === undefined) return;
  const { znodes, first } = refused;
  const which = znodes === 1 ? `${first}` : `${first} and ${znodes - 1} more`;
  output.note(`Skipped ${which}: a custom ACL prevents the update. Remove with "reeve znode delete".`);
}

function warnIfNotEnforced({ output }: Context, { state }: AccessRecord): void {
  if (state === 'planned') output.note('Access control is not enabled. Run "reeve access apply" to enforce roles.');
}

type Store = import('@reeve/access').AccessStore;

export async function withAccess<T>(
  context: Context,
  work: (store: Store, signal: AbortSignal, client: Client) => Promise<T>,
): Promise<T> {
  const { AccessStore } = await import('@reeve/access');
  const { root } = context.settings;
  return withClient(context, async (client: Client) => {
    const store = new AccessStore(client, root);
    try {
      return await work(store, context.signal, client);
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
      // Roles can be granted before the first master has created the root znode.
      const { ensureRoot } = await import('../../ensure-root.ts');
      await ensureRoot(client, root);
      return work(store, context.signal, client);
    }
  });
}
