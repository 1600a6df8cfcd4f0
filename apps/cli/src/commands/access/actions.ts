import type { AccessRecord, Closing, RoleHolders } from '@reeve/access';
import { isRole, ROLE_MEANINGS, ROLES, type Role } from '@reeve/access/roles';
import { codeOf } from '@reeve/base';
import type { Client } from '@reeve/client';
import { usageError } from '../../cli-error.ts';
import { type Context, withClient } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { readPayload } from '../../input/json-input.ts';
import { roleHolder } from '../../input/role-holder.ts';
import { renderTable } from '../../output/table.ts';

/** So many znodes are looked at to say what is open. */
const LOOKS_MAX = 20_000;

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
    if (record.state === 'in effect') noteRefused(context, await store.apply({ signal }));
    await context.output.show({ role, identities: record.roles[role] ?? [], state: record.state }, () => {
      const holders = (record.roles[role] ?? []).join(', ') || 'nobody';
      return `${role}: ${holders}`;
    });
    noteThatItIsOpen(context, record);
    return EXIT_CODES.ok;
  });
}

/** `reeve access list`. */
export async function listAccess(context: Context): Promise<ExitCode> {
  return withAccess(context, async (store, signal) => {
    const { output } = context;
    const record = await store.read({ signal });
    const holders = holdersIn(record);
    if (output.format === 'json') for (const holder of holders) await output.json(holder);
    else if (holders.length > 0) await output.line(renderTable(COLUMNS, holders, output));
    noteThatItIsOpen(context, record);
    return EXIT_CODES.ok;
  });
}

/** `reeve access check`. */
export async function checkAccess(context: Context, identity: string): Promise<ExitCode> {
  return withAccess(context, async (store, signal) => {
    const record = await store.read({ signal });
    const { looked, open } = await store.openness(LOOKS_MAX, { signal });
    const everybody = ['world:anyone', identity];
    const roles = holdersIn(record).flatMap((holder) => (everybody.includes(holder.identity) ? [holder.role] : []));
    await context.output.show({ identity, state: record.state, roles, looked, open }, () =>
      [
        ...(record.state === 'planned' ? [`${identity} may do everything, as everybody may`] : []),
        ...roles.map((role) => `${role}: ${ROLE_MEANINGS[role]}`),
        ...(roles.length === 0 ? [`${identity} has no role`] : []),
        open === 0 ? 'nothing is open to everybody' : `everybody may change ${open} of ${looked} znodes`,
      ].join('\n'),
    );
    noteThatItIsOpen(context, record);
    return EXIT_CODES.ok;
  });
}

/** `reeve access apply`. */
export async function applyAccess(context: Context, { roles }: { readonly roles?: string }): Promise<ExitCode> {
  const wanted = roles === undefined ? undefined : await rolesIn(roles);
  return withAccess(context, async (store, signal) => {
    if (wanted !== undefined) await store.assign(wanted, { signal });
    const closing: Closing = await store.apply({ signal });
    const text = `${closing.changed} znodes closed, ${closing.looked} looked at`;
    await context.output.show(closing, () => text);
    noteRefused(context, closing);
    return EXIT_CODES.ok;
  });
}

/** Roles in a file: `{ "submitter": ["sasl:ada"] }`. @throws CliError `usage` */
async function rolesIn(file: string): Promise<RoleHolders> {
  const given = await readPayload(`@${file}`, process.stdin);
  const advice = 'It is like {"operator": ["sasl:root"], "submitter": ["sasl:ada"]}.';
  if (typeof given !== 'object' || given === null || Array.isArray(given)) {
    throw usageError(`${file} does not say who has which role`, advice);
  }
  const roles = Object.entries(given).map(([role, identities]: [string, unknown]) => {
    if (!isRole(role)) throw usageError(`${file} has a role "${role}"`, `Roles are ${ROLES.join(', ')}.`);
    const isList = Array.isArray(identities) && identities.every((one) => typeof one === 'string');
    if (!isList) throw usageError(`${file} has no list of identities for the role ${role}`, advice);
    return [role, identities.map(roleHolder)] as const;
  });
  return Object.fromEntries(roles);
}

const COLUMNS = [
  { head: 'ROLE', text: ({ role }: Holder) => role },
  { head: 'IDENTITY', text: ({ identity }: Holder) => identity },
  { head: 'MAY', text: ({ role }: Holder) => ROLE_MEANINGS[role] },
];

function holdersIn({ roles }: AccessRecord): readonly Holder[] {
  return ROLES.flatMap((role) => (roles[role] ?? []).map((identity) => ({ role, identity })));
}

/** Whoever may make znodes may keep operators from changing them, but not from deleting them. */
function noteRefused({ output }: Context, { refused }: Closing): void {
  if (refused === undefined) return;
  const { znodes, first } = refused;
  const which = znodes === 1 ? `${first} has an access list` : `${first} and ${znodes - 1} more have access lists`;
  output.note(`${which} of its maker's own, and stays as it is: "reeve znode delete" removes it`);
}

function noteThatItIsOpen({ output }: Context, { state }: AccessRecord): void {
  if (state === 'planned') output.note('everything is open to everybody until you type "reeve access apply"');
}

type Store = import('@reeve/access').AccessStore;

async function withAccess<T>(context: Context, work: (store: Store, signal: AbortSignal) => Promise<T>): Promise<T> {
  const { AccessStore } = await import('@reeve/access');
  const { root } = context.settings;
  return withClient(context, async (client: Client) => {
    const store = new AccessStore(client, root);
    try {
      return await work(store, context.signal);
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
      // Roles may be given before the first master has made anything.
      const { ensurePath } = await import('@reeve/recipes');
      await ensurePath(client, root);
      return work(store, context.signal);
    }
  });
}
