import { createReadStream } from 'node:fs';
import { type FileHandle, open, rename, rm } from 'node:fs/promises';
import { addAbortSignal } from 'node:stream';
import { AccessRules } from '@reeve/access';
import { formatNames, messageOf, TextError } from '@reeve/base';
import { PRIVATE_FILE } from '@reeve/base/private-files';
import type { Client } from '@reeve/client';
import { CliError, interrupted, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { count } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { ensurePath } from '@reeve/recipes';
import { NO_SESSION, OPEN_ACL, parentPath } from '@reeve/wire';
import { textLines } from '../../input/text-lines.ts';
import { aclText } from '../../output/znode.ts';
import { printRoleHint } from '../../role-hint.ts';
import type { ConflictChoice } from '../../znodes/conflict-choice.ts';
import { type Export, endLine, headLine, readExport, znodeLine } from '../../znodes/export-format.ts';
import {
  executeImport,
  type ImportAction,
  type ImportOptions,
  type ImportReport,
  type Planned,
  planImport,
} from '../../znodes/importing.ts';
import { type Visited, walk } from '../../znodes/walk.ts';
import { about, ZnodeError } from '../../znodes/znode-error.ts';
import { znodePath } from '../../znodes/znode-path.ts';
import { withZnodeClient } from './read.ts';

/** The server's own subtree, which is not exported. */
const SYSTEM_ZNODES: ReadonlySet<string> = new Set(['zookeeper']);

/** Parsed options of `reeve znode export`. */
export interface RawExport {
  readonly out?: string;
}

interface Counts {
  written: number;
  ephemerals: number;
  hidden: number;
}

export async function exportZnodes(context: Context, text: string, { out }: RawExport): Promise<ExitCode | undefined> {
  const root = znodePath(text);
  const { output } = context;
  const counts = await withZnodeClient(context, async (client) => {
    if (out === undefined) return exportTo(context, { client, root, line: (line) => output.line(line) });
    return writeAtomically(out, (file) =>
      exportTo(context, { client, root, line: async (line) => void (await file.write(`${line}\n`)) }),
    );
  });
  const left = [];
  if (counts.ephemerals > 0) left.push(`${count(counts.ephemerals, 'ephemeral znode')} skipped`);
  if (counts.hidden > 0) left.push(`${count(counts.hidden, 'znode')} not readable`);
  const summary = [`${count(counts.written, 'znode')} exported`, ...left].join(', ');
  output.note(counts.hidden > 0 ? output.colors.red(summary) : summary);
  return counts.hidden > 0 ? EXIT_CODES.refused : undefined;
}

interface ExportTarget {
  readonly client: Client;
  readonly root: string;
  readonly line: (text: string) => Promise<void>;
}

async function exportTo({ signal, output }: Context, { client, root, line }: ExportTarget): Promise<Counts> {
  const counts: Counts = { written: 0, ephemerals: 0, hidden: 0 };
  const without = root === '/' ? SYSTEM_ZNODES : new Set<string>();
  let met = 0;
  for await (const visited of walk(client, { root, read: 'everything', without })) {
    // The reader closed the pipe.
    if (output.gone.aborted) return counts;
    if (signal.aborted) throw interrupted();
    if (met === 0) await line(headLine({ path: root, exportedAt: new Date().toISOString() }));
    met += 1;
    if (visited.stat !== undefined && visited.stat.ephemeralOwner !== NO_SESSION) counts.ephemerals += 1;
    else if (visited.znode === undefined || visited.below === 'hidden') counts.hidden += 1;
    else {
      await line(toExportLine(visited, root));
      counts.written += 1;
    }
  }
  if (met === 0) throw new ZnodeError({ code: 'no_node', path: root }, `Znode ${root} not found`);
  await line(endLine(counts.written));
  return counts;
}

function toExportLine({ path, znode, acl }: Visited, root: string): string {
  const below = root === '/' ? (path === '/' ? '' : path) : path.slice(root.length);
  const own = acl === undefined || aclText(acl) === aclText(OPEN_ACL) ? undefined : acl;
  return znodeLine({ path: below, data: znode?.data ?? null, acl: own });
}

async function writeAtomically<T>(name: string, work: (file: FileHandle) => Promise<T>): Promise<T> {
  const part = `${name}.part`;
  const file = await open(part, 'w', PRIVATE_FILE.mode).catch((error) => {
    throw usageError(`Cannot write ${name}: ${messageOf(error)}`);
  });
  try {
    const made = await work(file);
    await file.sync();
    await file.close();
    await rename(part, name);
    return made;
  } catch (error) {
    await file.close().catch(() => undefined);
    await rm(part, { force: true });
    throw error;
  }
}

/** Parsed options of `reeve znode import`. */
export interface RawImport {
  readonly into?: string;
  readonly conflicts: ConflictChoice;
  readonly dryRun?: true;
}

export async function importZnodes(context: Context, file: string, raw: RawImport): Promise<ExitCode | undefined> {
  const { output, signal } = context;
  const into = raw.into === undefined ? undefined : znodePath(raw.into);
  const exported = await readExportFile(file, signal);
  const root = into ?? znodePath(exported.path);
  return withZnodeClient(context, async (client) => {
    const access = new AccessRules();
    await access.follow(client, context.settings.root);
    const options: ImportOptions = { client, root, conflicts: raw.conflicts, signal, aclOf: access.aclOf };
    const plan = await buildPlan(options, exported, root);
    if (raw.dryRun) return showPlan(output, plan);
    refuseConflicts(plan, raw.conflicts);
    if (root !== '/' && parentPath(root) !== '/') await about(root, ensurePath(client, parentPath(root)));
    const report = await executeImport(options, plan);
    await output.show({ path: root, ...report }, () => `${root}  ${reportText(report)}`);
    for (const { path, code } of report.failed) output.note(output.colors.red(`Failed to import ${path}: ${code}`));
    await printRoleHint(
      context,
      report.failed.map((failed) => ({ ...failed, op: 'create' })),
    );
    if (signal.aborted) throw interrupted();
    return report.failed.length > 0 ? EXIT_CODES.refused : undefined;
  });
}

async function readExportFile(file: string, signal: AbortSignal): Promise<Export> {
  const source = file === '-' ? 'standard input' : file;
  try {
    const input = file === '-' ? process.stdin : createReadStream(file);
    return await readExport(textLines(addAbortSignal(signal, input), source), source);
  } catch (error) {
    // An interrupted read looks like a truncated file.
    if (signal.aborted) throw interrupted();
    if (error instanceof CliError || error instanceof TextError) throw error;
    throw usageError(`Cannot read ${source}: ${messageOf(error)}`);
  }
}

async function buildPlan(options: ImportOptions, { znodes }: Export, root: string): Promise<readonly Planned[]> {
  const plan: Planned[] = [];
  try {
    for await (const planned of planImport(options, znodes)) plan.push(planned);
  } catch (error) {
    throw options.signal.aborted ? interrupted() : await about(root, Promise.reject(error)).catch((mapped) => mapped);
  }
  return plan;
}

function refuseConflicts(plan: readonly Planned[], conflicts: ConflictChoice): void {
  const met = plan.filter(({ action }) => action === 'conflict').map(({ path }) => path);
  if (conflicts !== 'refuse' || met.length === 0) return;
  const advice =
    'Nothing was written. Pass --conflicts overwrite or --conflicts skip, or choose another path with --into.';
  const facts = { code: 'different', exitCode: EXIT_CODES.refused, advice } as const;
  throw new CliError(facts, `Existing znodes differ from the export: ${formatNames(met)}`);
}

async function showPlan(output: Output, plan: readonly Planned[]): Promise<undefined> {
  for (const { path, action } of plan) {
    if (output.format === 'json') await output.json({ path, action });
    else if (action !== 'unchanged') await output.line(`${action.padEnd(9)}  ${path}`);
  }
  const of = (action: ImportAction) => plan.filter((planned) => planned.action === action).length;
  const parts = [`${of('create')} to create`, `${of('overwrite')} to overwrite`, `${of('unchanged')} unchanged`];
  output.note(`${[...parts, count(of('conflict'), 'conflict')].join(', ')}; nothing was written`);
}

function reportText({ created, overwritten, unchanged, skipped, failed }: ImportReport): string {
  const parts = [`${created} created`, `${overwritten} overwritten`, `${unchanged} unchanged`];
  if (skipped > 0) parts.push(`${skipped} skipped`);
  if (failed.length > 0) parts.push(`${failed.length} failed`);
  return parts.join(', ');
}
