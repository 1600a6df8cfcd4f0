import { codeOf } from '@reeve/base';
import { type Acl, type Client, type CreateMode, isFinal } from '@reeve/client';
import { CliError, usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count } from '@reeve/command/output/format';
import { untilAborted } from '@reeve/command/processes/interruptible';
import { ensurePath, retrying } from '@reeve/recipes';
import { parentPath } from '@reeve/wire';
import { readBytes } from '../../input/bytes-input.ts';
import { runGated } from '../../processes/gated-command.ts';
import { printRoleHint } from '../../role-hint.ts';
import { inOrder } from '../../znodes/in-order.ts';
import { walk } from '../../znodes/walk.ts';
import { about, ZnodeError } from '../../znodes/znode-error.ts';
import { groupByDepth, znodePath } from '../../znodes/znode-path.ts';
import { withZnodeClient } from './read.ts';

/** Grace period for the user command after its ephemeral znode is lost. */
const GRACE_MS = 5_000;
/** Maximum number of passes when other clients add znodes during a recursive delete. */
const PASSES_MAX = 10;

/** Parsed options of `reeve znode set`. */
export interface RawSet {
  readonly version?: number;
  readonly create?: true;
}

export async function setZnode(context: Context, [text, argument]: [string, string], raw: RawSet): Promise<void> {
  const path = znodePath(text);
  if (raw.create && raw.version !== undefined) throw usageError('--create cannot be combined with --version');
  const { output, signal } = context;
  const data = await readBytes(argument, process.stdin, signal);
  const version = raw.version === undefined ? {} : { version: raw.version };
  await withZnodeClient(context, async (client) => {
    if (raw.create) await createIfMissing(client, path, signal);
    const stat = await about(path, client.setData(path, data, { signal, ...version }));
    await output.show({ path, stat }, () => `${path}  version ${stat.version}`);
  });
}

async function createIfMissing(client: Client, path: string, signal: AbortSignal): Promise<void> {
  if ((await about(path, client.exists(path, { signal }))) === undefined) await about(path, ensurePath(client, path));
}

/** Parsed options of `reeve znode create`. */
export interface RawCreate {
  readonly sequential?: true;
  readonly container?: true;
  readonly ephemeral?: true;
  readonly hold?: true;
  readonly ttl?: number;
  readonly parents?: true;
  readonly sessionTimeout?: number;
  readonly acl?: readonly Acl[];
}

/** The arguments of `reeve znode create`. */
export interface Creation {
  readonly path: string;
  /** The unparsed data argument. */
  readonly argument: string | undefined;
  readonly raw: RawCreate;
  /** The user command after "--". */
  readonly line: readonly string[] | undefined;
}

export async function createZnode(context: Context, creation: Creation): Promise<ExitCode | undefined> {
  const { raw, argument, line } = creation;
  const mode = chooseMode(creation);
  const path = znodePath(creation.path, raw.sequential ? 'numbered' : 'whole');
  const { output, signal } = context;
  const data = argument === undefined ? null : await readBytes(argument, process.stdin, signal);
  const more = { ...(raw.ttl !== undefined && { ttlMs: raw.ttl }), ...(raw.acl !== undefined && { acl: raw.acl }) };
  const work = async (client: Client) => {
    if (raw.parents) await about(path, ensureParent(client, path));
    const create = client.create(path, data, { mode, signal, ...more });
    const created = await about(path, create).catch((error) => Promise.reject(parentMissing(error, path)));
    if (line === undefined) await output.show({ path: created }, () => created);
    return raw.ephemeral ? holdEphemeral(context, { client, path: created, line }) : undefined;
  };
  return withClient(context, work, raw.sessionTimeout === undefined ? {} : { sessionTimeoutMs: raw.sessionTimeout });
}

function chooseMode({ raw, line }: Creation): CreateMode {
  const { sequential, container, ephemeral, ttl, hold } = raw;
  const kinds = [container && '--container', ephemeral && '--ephemeral', ttl !== undefined && '--ttl'].filter(Boolean);
  if (kinds.length > 1) throw usageError(`${kinds.join(' and ')} cannot be combined`);
  if (container && sequential) throw usageError('--container cannot be combined with --sequential');
  const isKept = hold !== undefined || line !== undefined;
  if (ephemeral && !isKept) {
    const advice = 'Add --hold to keep it until Ctrl-C, or keep it while a command runs: --ephemeral -- COMMAND.';
    throw usageError('An ephemeral znode would be deleted as soon as this command exits', advice);
  }
  if (isKept && !ephemeral) throw usageError('--hold and a command after "--" require --ephemeral');
  if (hold && line !== undefined) throw usageError('--hold cannot be combined with a command after "--"');
  if (container) return 'container';
  if (ttl !== undefined) return sequential ? 'persistent_sequential_with_ttl' : 'persistent_with_ttl';
  if (ephemeral) return sequential ? 'ephemeral_sequential' : 'ephemeral';
  return sequential ? 'persistent_sequential' : 'persistent';
}

async function ensureParent(client: Client, path: string): Promise<void> {
  const parent = path === '/' ? '/' : parentPath(path);
  if (parent !== '/') await ensurePath(client, parent);
}

function parentMissing(error: unknown, path: string): unknown {
  if (!(error instanceof ZnodeError) || error.code !== 'no_node') return error;
  const facts = { code: 'no_node', path, advice: 'Pass --parents to create it.' };
  return new ZnodeError(facts, `The parent of ${path} does not exist`, { cause: error });
}

interface EphemeralZnode {
  readonly client: Client;
  readonly path: string;
  readonly line: readonly string[] | undefined;
}

/** Keeps the session and its ephemeral znode alive while the command runs, or until Ctrl-C. */
async function holdEphemeral({ stop, output }: Context, { client, path, line }: EphemeralZnode): Promise<ExitCode> {
  const lost = new AbortController();
  const unsubscribe = client.onSession(({ to }) => {
    if (isFinal(to)) lost.abort();
  });
  try {
    const code =
      line === undefined
        ? await holdUntilStopped(AbortSignal.any([stop, lost.signal]), path, output)
        : await runWithEphemeral(line, { path, stop, lost: lost.signal });
    if (!lost.signal.aborted) return stop.aborted ? EXIT_CODES.interrupted : code;
    throw new CliError(
      { code: 'command_failed', exitCode: EXIT_CODES.lost },
      `The session expired and ${path} was deleted`,
    );
  } finally {
    unsubscribe();
  }
}

async function holdUntilStopped(over: AbortSignal, path: string, output: Context['output']): Promise<ExitCode> {
  output.note(output.colors.dim(`Holding ${path}. Press Ctrl-C to release it.`));
  await untilAborted(over);
  return EXIT_CODES.ok;
}

interface EphemeralCommand {
  readonly path: string;
  readonly stop: AbortSignal;
  readonly lost: AbortSignal;
}

async function runWithEphemeral(line: readonly string[], { path, stop, lost }: EphemeralCommand): Promise<number> {
  const env = { REEVE_ZNODE: path };
  const { exitCode } = await runGated({ line, env, lost, stop, graceMs: GRACE_MS, lostGraceMs: () => GRACE_MS });
  return exitCode;
}

/** Parsed options of `reeve znode delete`. */
export interface RawDelete {
  readonly recursive?: true;
  readonly version?: number;
}

export async function deleteZnode(context: Context, text: string, raw: RawDelete): Promise<ExitCode | undefined> {
  const path = znodePath(text);
  if (path === '/' || path === '/zookeeper' || path.startsWith('/zookeeper/')) {
    throw usageError(`Cannot delete system znode ${path}`);
  }
  const { output, signal } = context;
  return withZnodeClient(context, async (client) => {
    const version = raw.version === undefined ? {} : { version: raw.version };
    if (raw.recursive === undefined) {
      await about(path, client.delete(path, { signal, ...version }));
      if (output.format === 'json') await output.json({ path, deleted: 1 });
      return undefined;
    }
    if (raw.version !== undefined) await expectVersion(client, path, raw.version);
    const deletion = new TreeDeletion(client, path, signal);
    const outcome = await deletion.run(raw.version);
    await output.show({ path, ...outcome }, () => `${path}  ${count(outcome.deleted, 'znode')} deleted`);
    for (const kept of outcome.kept) output.note(output.colors.red(`Failed to delete ${kept.path}: ${kept.code}`));
    await printRoleHint(
      context,
      outcome.kept.map((kept) => ({ ...kept, op: 'delete' })),
    );
    if (outcome.kept.length > 0) return EXIT_CODES.refused;
    return signal.aborted ? EXIT_CODES.interrupted : undefined;
  });
}

/** The result of a recursive delete. */
interface Deleted {
  readonly deleted: number;
  /** Znodes that could not be deleted, with the error code. Their ancestors remain too. */
  readonly kept: readonly { readonly path: string; readonly code: string }[];
}

async function expectVersion(client: Client, path: string, version: number): Promise<void> {
  const { stat } = await about(path, client.getData(path));
  if (stat.version !== version)
    throw new ZnodeError({ code: 'bad_version', path }, `${path} has version ${stat.version}`);
}

/** Deletes a subtree, deepest first. Not atomic: other clients can see a partial tree. */
class TreeDeletion {
  readonly #client: Client;
  readonly #root: string;
  readonly #signal: AbortSignal;
  readonly #kept = new Map<string, string>();
  #deleted = 0;

  constructor(client: Client, root: string, signal: AbortSignal) {
    this.#client = client;
    this.#root = root;
    this.#signal = signal;
  }

  async run(version: number | undefined): Promise<Deleted> {
    for (let pass = 1; pass <= PASSES_MAX && !this.#signal.aborted; pass += 1) {
      this.#kept.clear();
      const paths = await this.#list();
      if (paths.length === 0 && pass === 1) await about(this.#root, this.#client.getData(this.#root));
      for (const level of groupByDepth(paths, (path) => path).toReversed()) await this.#deleteAll(level, version);
      // Another pass only helps if children were added concurrently.
      if (![...this.#kept.values()].includes('not_empty') || this.#isRefused()) break;
    }
    const kept = [...this.#kept].map(([path, code]) => ({ path, code }));
    const reasons = kept.filter(({ code }) => code !== 'not_empty');
    return { deleted: this.#deleted, kept: reasons.length > 0 ? reasons : kept };
  }

  #isRefused(): boolean {
    return [...this.#kept.values()].some((code) => code !== 'not_empty');
  }

  async #list(): Promise<readonly string[]> {
    const paths: string[] = [];
    for await (const { path, below } of walk(this.#client, { root: this.#root, read: 'stat' })) {
      if (this.#signal.aborted) return [];
      paths.push(path);
      if (below === 'hidden') this.#kept.set(path, 'no_auth');
    }
    return paths;
  }

  async #deleteAll(paths: readonly string[], version: number | undefined): Promise<void> {
    const deletions = inOrder(paths, async (path) => {
      const expected = path === this.#root && version !== undefined ? { version } : {};
      if (!this.#signal.aborted) await this.#deleteOne(path, expected);
    });
    for await (const _ of deletions) if (this.#signal.aborted) return;
  }

  async #deleteOne(path: string, expected: { readonly version?: number }): Promise<void> {
    try {
      const retry = { client: this.#client, path, stopped: this.#signal };
      // A delete whose reply was lost may have succeeded, in which case the retry gets no_node.
      await retrying(retry, () => this.#client.delete(path, expected));
      this.#deleted += 1;
    } catch (error) {
      const code = codeOf(error) ?? '';
      if (code === 'no_node' || this.#signal.aborted) return;
      if (!refusals.has(code)) throw error;
      this.#kept.set(path, code);
    }
  }
}

const refusals: ReadonlySet<string> = new Set(['not_empty', 'no_auth', 'bad_version']);
