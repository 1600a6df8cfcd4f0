import { setMaxListeners } from 'node:events';
import type { Client, ClientOptions, Coordination } from '@reeve/client';
import type { Reeve } from '@reeve/sdk';
import type { AuditEvent } from '@reeve/tasks/audit';
import { NAMESPACE_DEFAULT } from '@reeve/tasks/namespace-name';
import { clientTls } from './input/tls-files.ts';
import { colorsFor } from './output/colors.ts';
import { Output } from './output/output.ts';
import { interruptible } from './processes/interruptible.ts';
import { type ConnectTarget, withConnectionDiagnosis } from './processes/wait-for-coordinator.ts';
import { type RawSettings, resolveSettings, type Settings } from './settings.ts';

/** The settings, output and abort signals of a running command. */
export interface Context {
  readonly settings: Settings;
  readonly output: Output;
  /** Aborted on Ctrl-C and SIGTERM. */
  readonly stop: AbortSignal;
  /** Aborted with `stop`, and when the reader closes standard output. */
  readonly signal: AbortSignal;
  /** The arguments after "--", for a command that runs a user command. */
  readonly line?: readonly string[] | undefined;
  /** Present for a command that is audited. */
  readonly onChange?: (change: ReportedChange) => void;
}

/** A part of a command, for the audit log: the change of one of several objects, or the start of a bulk change. */
export interface ReportedChange {
  readonly name?: string;
  readonly error?: unknown;
  /** The number of selected tasks. */
  readonly tasks?: number;
  /** The root of another namespace that the command has changed. Its log gets the entry too. */
  readonly root?: string;
  /** A consequence of the command, which gets an entry of its own in the log of `root`. */
  readonly effect?: Pick<AuditEvent, 'action' | 'object' | 'about'>;
}

export function createContext(raw: RawSettings, stop: AbortSignal): Context {
  const { stdout, stderr, env } = process;
  const settings = resolveSettings(raw, env);
  const isTTY = stdout.isTTY === true;
  const output = new Output({
    stdout,
    stderr,
    format: settings.format,
    colors: colorsFor({ isTTY, env }),
    columns: isTTY ? stdout.columns : undefined,
  });
  const signal = AbortSignal.any([stop, output.gone]);
  // Some commands have hundreds of in-flight requests that listen to this signal.
  setMaxListeners(0, signal);
  return { settings, output, stop, signal };
}

/** How long a command waits for a connection. */
export interface ConnectWait extends Pick<ConnectTarget, 'election'> {
  readonly connectTimeoutMs?: number;
}

/** Runs `work` with an SDK connection and closes it afterwards. */
export async function withReeve<T>(
  { settings, stop }: Context,
  work: (reeve: Reeve) => Promise<T>,
  { connectTimeoutMs, ...wait }: ConnectWait = {},
): Promise<T> {
  const { connect, withoutAudit, withStoredForms } = await import('@reeve/sdk/reeve');
  const { connect: servers, place, auth, tls } = settings;
  const options = { connect: servers, ...place, auth, connectTimeoutMs, ...clientTls(tls) };
  const reeve = await interruptible(
    withConnectionDiagnosis({ ...settings, ...wait }, () => connect(options)),
    stop,
  );
  try {
    return await work(withStoredForms(withoutAudit(reeve)));
  } finally {
    await reeve.close();
  }
}

/** Opens a session. The caller must close it. */
export async function openClient({ settings, stop }: Context, options: SessionOptions = {}): Promise<Client> {
  const [{ connect }, { openAt }] = await Promise.all([import('@reeve/client'), import('@reeve/access')]);
  const { connect: servers, root, auth, tls } = settings;
  const secured = clientTls(tls);
  const open = () => openAt(root, (aclOf) => connect({ ...options, servers, auth, ...secured, aclOf }));
  const connecting = withConnectionDiagnosis(settings, open);
  const client = await interruptible(connecting, stop);
  try {
    await requireNamespace(client, settings);
    return client;
  } catch (error) {
    await client.close();
    throw error;
  }
}

/** Fails for an unknown namespace, so that a typo creates no znodes. The error code is `namespace_unknown`. */
export async function requireNamespace(client: Coordination, { place }: Settings): Promise<void> {
  if (place.namespace === NAMESPACE_DEFAULT) return;
  const { assertNamespaceExists } = await import('@reeve/operations/namespaces/namespace-roots');
  await assertNamespaceExists(client, place);
}

/** Like `requireNamespace`, for a server process that opens its own session. */
export async function checkNamespace(context: Context): Promise<void> {
  if (context.settings.place.namespace !== NAMESPACE_DEFAULT) await withClient(context, async () => {});
}

/** Returns a context for cluster-wide operations, which ignore the selected namespace. */
export function withoutNamespace(context: Context): Context {
  const { root } = context.settings.place;
  return { ...context, settings: { ...context.settings, root, place: { root, namespace: NAMESPACE_DEFAULT } } };
}

/** Session options that a command can set. */
export type SessionOptions = Omit<ClientOptions, 'servers' | 'auth' | 'tls'>;

/** Runs `work` in a new session and closes it afterwards. */
export async function withClient<T>(
  context: Context,
  work: (client: Client) => Promise<T>,
  options: SessionOptions = {},
): Promise<T> {
  const client = await openClient(context, options);
  try {
    return await work(client);
  } finally {
    await client.close();
  }
}
