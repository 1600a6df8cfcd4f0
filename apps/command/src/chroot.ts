import { codeOf } from '@reeve/base';
import { CliError } from './cli-error.ts';
import { type Context, withClient, withoutNamespace } from './context.ts';
import { toReport } from './report-error.ts';

/** Splits a connect string into its servers and its chroot, which is empty if there is none. */
export function splitChroot(connect: string): { readonly servers: string; readonly chroot: string } {
  const slash = connect.indexOf('/');
  if (slash < 0) return { servers: connect, chroot: '' };
  return { servers: connect.slice(0, slash), chroot: connect.slice(slash).replace(/\/$/, '') };
}

/** Creates the chroot of `--connect` if it is missing. A session inside a chroot cannot create its ancestors. */
export async function ensureChroot(context: Context): Promise<void> {
  if (!(await isChrootMissing(context))) return;
  const { servers, chroot } = splitChroot(context.settings.connect);
  const { ensurePath } = await import('@reeve/recipes');
  const outside = withoutNamespace({ ...context, settings: { ...context.settings, connect: servers } });
  await withClient(outside, (client) => ensurePath(client, chroot));
}

/** Errors that a missing chroot causes. */
const SYMPTOMS = ['no_node', 'no_auth', 'not_initialised', 'not_initialisable', 'namespace_unknown', 'refused'];

/** Names a missing chroot as the cause of an error, keeping its code and exit code. Returns other errors unchanged. */
export async function addChrootHint(error: unknown, context: Context): Promise<unknown> {
  if (!SYMPTOMS.includes(codeOf(error) ?? '')) return error;
  if (!(await isChrootMissing(context).catch(() => false))) return error;
  const { servers, chroot } = splitChroot(context.settings.connect);
  const { code, exitCode } = toReport(error);
  const advice = `Check --connect, or create it with "reeve znode create --parents ${chroot} --connect ${servers}".`;
  const facts = { code: code as CliError['code'], exitCode, advice };
  return new CliError(facts, `The chroot ${chroot} does not exist on ${servers}`, { cause: error });
}

async function isChrootMissing(context: Context): Promise<boolean> {
  if (splitChroot(context.settings.connect).chroot === '') return false;
  return withClient(withoutNamespace(context), async (client) => (await client.exists('/')) === undefined);
}
