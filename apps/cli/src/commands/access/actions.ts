import type { AccessRecord, Closing, RoleHolders } from '@reeve/access';
import { isRole, maskIdentity, ROLE_MEANINGS, ROLES, type Role } from '@reeve/access/roles';
import type { NamespaceAccess } from '@reeve/command/access/each-namespace';
import { withAccess } from '@reeve/command/access/with-access';
import { quote, usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { readPayload } from '@reeve/command/input/json-input';
import { parseRoleHolder } from '@reeve/command/input/role-holder';
import { count } from '@reeve/command/output/format';
import { barStream, showProgress } from '@reeve/command/output/progress';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';

/** Maximum number of znodes that `access check` inspects. */
export const INSPECTED_ZNODES_MAX = 20_000;

interface Holder {
  readonly namespace: string;
  readonly role: Role;
  readonly identity: string;
}

/** `reeve access grant` and `revoke`. */
export async function changeAccess(
  context: Context,
  how: 'grant' | 'revoke',
  { role, identities }: { readonly role: Role; readonly identities: readonly string[] },
): Promise<ExitCode> {
  const { isVisited, requireNoneSkipped, visitOtherNamespaces } = await import('@reeve/command/access/each-namespace');
  const { endFormerOperators, requireNoneRemoved } = await import('./people-actions.ts');
  return withAccess(context, async (own, signal, client) => {
    const granted = { [role]: identities };
    if (how === 'grant') await requireNoneRemoved(context, client, { own: granted, others: granted });
    const change = async ({ store, ...place }: NamespaceAccess) => {
      const record = await store[how](role, identities, { signal });
      if (record.state === 'in effect') warnAboutSkipped(context, await applyRoles(context, store, signal));
      if (how === 'revoke' && role === 'operator' && record.state === 'in effect')
        await endFormerOperators(context, { ...place, client }, { former: identities, roles: record.roles });
      return { identities: record.roles[role] ?? [], state: record.state };
    };
    const { root, place } = context.settings;
    const first = { namespace: place.namespace, ...(await change({ store: own, root, namespace: place.namespace })) };
    const others = await visitOtherNamespaces(context, client, async (access) => {
      const result = await change(access);
      context.onChange?.({ root: access.root });
      return result;
    });
    const changed = [first, ...others.filter(isVisited)];
    await context.output.show({ role, ...first, others }, () =>
      changed.map((one) => `${role} in namespace ${one.namespace}: ${one.identities.join(', ') || 'none'}`).join('\n'),
    );
    warnIfNotEnforced(context, changed);
    requireNoneSkipped(others);
    return EXIT_CODES.ok;
  });
}

export async function listAccess(context: Context): Promise<ExitCode> {
  const { isVisited, listSkipped, visitOtherNamespaces } = await import('@reeve/command/access/each-namespace');
  return withAccess(context, async (own, signal, client) => {
    const { output, settings } = context;
    const first = { namespace: settings.place.namespace, ...(await own.read({ signal })) };
    const others = await visitOtherNamespaces(context, client, ({ store }) => store.read({ signal }));
    const records = [first, ...others.filter(isVisited)];
    const holders = records.flatMap(({ namespace, roles }) =>
      ROLES.flatMap((role) => (roles[role] ?? []).map((identity) => ({ namespace, role, identity }))),
    );
    await showTable(output, COLUMNS, holders);
    warnIfNotEnforced(context, records);
    noteUnreadable(context, listSkipped(others));
    return EXIT_CODES.ok;
  });
}

export async function checkAccess(context: Context, identity: string): Promise<ExitCode> {
  const { isVisited, listSkipped, visitOtherNamespaces } = await import('@reeve/command/access/each-namespace');
  return withAccess(context, async (own, signal, client) => {
    const { root, place } = context.settings;
    const exists = (await client.exists(root, { signal })) !== undefined;
    const first = { namespace: place.namespace, ...(await inspect(own, identity, signal)) };
    const others = await visitOtherNamespaces(context, client, ({ store }) => inspect(store, identity, signal));
    const report = { identity, ...first, others };
    // The coordinators may refuse to create the root open, so its absence gives no one access.
    if (!exists) {
      await context.output.show(report, () => `Nothing to check: ${root} does not exist yet`);
      context.output.note('To create a cluster with its roles, run "reeve access apply --roles FILE".');
      return EXIT_CODES.ok;
    }
    const checked = [first, ...others.filter(isVisited)];
    await context.output.show(report, () => checked.map((one) => formatInspection(identity, one)).join('\n\n'));
    warnIfNotEnforced(context, checked);
    noteUnreadable(context, listSkipped(others));
    return EXIT_CODES.ok;
  });
}

async function inspect(store: Store, identity: string, signal: AbortSignal) {
  const record = await store.read({ signal });
  // A viewer sees no hashes, and can compare only the user name.
  const everybody = ['world:anyone', identity, maskIdentity(identity)];
  const roles = ROLES.filter((role) => record.roles[role]?.some((holder) => everybody.includes(holder)));
  return { state: record.state, roles, ...(await store.openness(INSPECTED_ZNODES_MAX, { signal })) };
}

function formatInspection(identity: string, found: NamespaceState & Awaited<ReturnType<typeof inspect>>): string {
  const { namespace, state, roles, looked, open, isSample, unreadable } = found;
  return [
    `In namespace ${namespace}, ${open} of ${isSample ? `a sample of ${looked}` : looked} znodes are writable by everyone`,
    ...(state === 'planned' ? [`${identity} has full access: access control is not enabled`] : []),
    ...roles.map((role) => `${role}: ${ROLE_MEANINGS[role]}`),
    ...(roles.length === 0 ? [`${identity} has no role`] : []),
    ...(unreadable ? [`Not checked: ${count(unreadable, 'znode')} that you may not read, and any descendants`] : []),
  ].join('\n');
}

export interface RawApply {
  readonly roles?: string;
}

export async function applyAccess(context: Context, { roles }: RawApply): Promise<ExitCode> {
  const wanted = roles === undefined ? undefined : await readRolesFile(roles);
  const { isVisited, requireNoneSkipped, visitOtherNamespaces } = await import('@reeve/command/access/each-namespace');
  const { endFormerOperators, requireNoneRemoved } = await import('./people-actions.ts');
  if (wanted !== undefined) await createCluster(context, wanted);
  return withAccess(context, async (own, signal, client) => {
    const before = await own.read({ signal });
    if (wanted !== undefined) {
      const inherited = followRoles({}, { before: {}, after: wanted });
      await requireNoneRemoved(context, client, { own: wanted, others: inherited });
    }
    const after = wanted === undefined ? before : await own.assign(wanted, { signal });
    const { root, place } = context.settings;
    const former = before.state === 'in effect' ? (before.roles.operator ?? []) : [];
    const endKeys = async ({ store, ...where }: NamespaceAccess) =>
      endFormerOperators(
        context,
        { ...where, client },
        {
          former: former.filter((one) => !after.roles.operator?.includes(one)),
          roles: (await store.read({ signal })).roles,
        },
      );
    // The records come first, because a repeated run cannot tell any more whom the file has dropped.
    await visitOtherNamespaces(context, client, async ({ store }) => {
      const record = await store.read({ signal });
      if (wanted === undefined && record.state === 'in effect') return record;
      return store.assign(followRoles(record.roles, { before: before.roles, after: after.roles }), { signal });
    });
    const first = { namespace: context.settings.place.namespace, ...(await applyRoles(context, own, signal)) };
    await endKeys({ store: own, root, namespace: place.namespace });
    const others = await visitOtherNamespaces(context, client, async (access) => {
      const closing = await applyRoles(context, access.store, signal);
      await endKeys(access);
      context.onChange?.({ root: access.root });
      return closing;
    });
    const applied = [first, ...others.filter(isVisited)];
    await context.output.show({ ...first, others }, () =>
      applied
        .map(({ namespace, changed }) => `Updated the ACLs of ${changed} znodes in namespace ${namespace}`)
        .join('\n'),
    );
    for (const result of applied) warnAboutSkipped(context, result);
    requireNoneSkipped(others);
    return EXIT_CODES.ok;
  });
}

/** Another namespace loses the grants that the default one has lost. Like a new one, it gains its operators and masters. */
function followRoles(own: RoleHolders, { before, after }: Record<'before' | 'after', RoleHolders>): RoleHolders {
  const follow = (role: Role) => {
    const revoked = new Set(before[role]).difference(new Set(after[role]));
    const inherited = new Set(role === 'operator' || role === 'master' ? after[role] : []);
    return [...new Set(own[role]).difference(revoked).union(inherited)].toSorted();
  };
  return Object.fromEntries(ROLES.map((role) => [role, follow(role)]));
}

/** Creates a cluster that does not exist yet with its roles in effect. A namespace has its own command. */
async function createCluster(context: Context, roles: RoleHolders): Promise<void> {
  const { root, place } = context.settings;
  if (root !== place.root) return;
  const { createRootWithRoles } = await import('@reeve/command/access/create-root');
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
    return [role, identities.map(parseRoleHolder)] as const;
  });
  return Object.fromEntries(roles);
}

const COLUMNS: readonly Column<Holder>[] = [
  { head: 'NAMESPACE', text: ({ namespace }) => namespace },
  { head: 'ROLE', text: ({ role }) => role },
  { head: 'IDENTITY', text: ({ identity }) => identity },
  { head: 'PERMISSIONS', text: ({ role }) => ROLE_MEANINGS[role] },
];

/** The creator of a znode can stop operators from changing its ACL, but not from deleting it. */
function warnAboutSkipped({ output }: Context, { refused }: Closing): void {
  if (refused === undefined) return;
  const { znodes, first } = refused;
  const which = znodes === 1 ? `${first}` : `${first} and ${znodes - 1} more`;
  output.note(`Skipped ${which}: a custom ACL prevents the update. Remove with "reeve znode delete".`);
}

type NamespaceState = { readonly namespace: string } & Pick<AccessRecord, 'state'>;

function warnIfNotEnforced({ output }: Context, states: readonly NamespaceState[]): void {
  const open = states.filter(({ state }) => state === 'planned').map(({ namespace }) => namespace);
  if (open.length > 0)
    output.note(`Access control is not enabled in: ${open.join(', ')}. Run "reeve access apply" to enforce roles.`);
}

function noteUnreadable({ output }: Context, namespaces: readonly string[]): void {
  if (namespaces.length > 0) output.note(`Omitted the namespaces in which you have no role: ${namespaces.join(', ')}.`);
}

type Store = import('@reeve/access').AccessStore;
