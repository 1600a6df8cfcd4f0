import { existsSync } from 'node:fs';
import { mkdir, rename } from 'node:fs/promises';
import { join } from 'node:path';
import { ReleaseStore } from '@reeve/agent';
import { type BackupSource, PendingRestore, type RestoreTarget, readBackup } from '@reeve/archive';
import { refusal } from '@reeve/command/cli-error';
import { HistoryRestore, type HistoryTarget } from '@reeve/history/backup';
import { BackupError } from '../backup-error.ts';
import { createBackupId } from '../repository/manifest.ts';
import { readFile } from '../repository/stored-files.ts';
import { requireObjects, verifyBackup } from '../repository/verify.ts';
import { type RestoredHistory, type RestoreSource, restoreHistory } from './restore-history.ts';

const FORCE_ADVICE = 'Pass --force to replace it. The old files are moved aside, not deleted.';

interface AgentTarget {
  readonly directory: string;
  readonly namespace: string;
}

/** What one machine runs. */
export interface HostTarget {
  readonly coordinator?: RestoreTarget | undefined;
  readonly history?: HistoryTarget | undefined;
  readonly agent?: AgentTarget | undefined;
  /** Whether existing data may be replaced. */
  readonly force: boolean;
}

export interface RestoredHost {
  readonly coordinator?: { readonly dataDirectory: string; readonly zxid: number; readonly fenceAbove: number };
  readonly history?: RestoredHistory;
  readonly releases?: number;
  /** The directories that hold the replaced data. */
  readonly replaced: readonly string[];
}

/**
 * Restores the parts of a backup that belong on one machine. It refuses before it changes anything, and finishes the
 * coordinator last, so that nothing runs on a half-restored machine.
 */
export async function restoreHost(target: HostTarget, source: RestoreSource): Promise<RestoredHost> {
  const { repository, manifest } = source;
  await requireObjects(repository, manifest);
  const { history: place } = target;
  const databaseId = manifest.history?.databaseId;
  const openHistory = async () =>
    place && databaseId !== undefined ? HistoryRestore.open(place, databaseId) : undefined;
  const pending = await lockCoordinator(target);
  let database: HistoryRestore | undefined;
  try {
    const aside = nameAside();
    const replaced = await listReplaced(pending, target, aside);
    database = await openHistory();
    const foreign =
      place && (await database?.readState()) === 'foreign' ? requireReplaceable(place, target) : undefined;
    if (replaced.length > 0 || foreign !== undefined) await requireIntact(source);
    await pending?.begin(aside);
    if (foreign !== undefined) {
      await database?.close();
      database = undefined;
      replaced.push(await moveDatabase(foreign, aside));
      database = await openHistory();
    }
    const history = database && (await restoreHistory(database, source));
    const releases = target.agent && (await restoreReleases(target.agent, source));
    source.progress.begin("bytes of the coordinators' data", manifest.coordinator.bytes);
    const chunks = withProgress(readFile(repository, manifest.coordinator), source);
    const coordinator = await finishCoordinator(pending, target, { name: `backup ${manifest.id}`, chunks });
    return { ...coordinator, ...(history && { history }), ...(releases !== undefined && { releases }), replaced };
  } finally {
    await database?.close();
    await pending?.release();
  }
}

/** Restores a file of `reeve coordinator backup`, which has only the data of the coordinators. */
export async function restoreFile(target: HostTarget, file: string): Promise<RestoredHost> {
  const pending = await lockCoordinator(target);
  try {
    const aside = nameAside();
    const replaced = await listReplaced(pending, target, aside);
    // Validate the file before anything changes, unless it is standard input, which can be read only once.
    if (file !== '-') await readBackup(file);
    await pending?.begin(aside);
    return { ...(await finishCoordinator(pending, target, file)), replaced };
  } finally {
    await pending?.release();
  }
}

function nameAside(): string {
  return `replaced-${createBackupId(Date.now())}`;
}

async function lockCoordinator({ coordinator }: HostTarget): Promise<PendingRestore | undefined> {
  return coordinator && PendingRestore.lock(coordinator);
}

async function listReplaced(pending: PendingRestore | undefined, target: HostTarget, aside: string): Promise<string[]> {
  if (target.coordinator === undefined || (await pending?.hasData()) !== true) return [];
  const { dataDirectory, logDirectory } = target.coordinator;
  if (!target.force) throw refusal(`${dataDirectory} holds the data of a coordinator`, FORCE_ADVICE);
  return [...new Set([dataDirectory, logDirectory])].map((directory) => join(directory, aside));
}

async function finishCoordinator(
  pending: PendingRestore | undefined,
  { coordinator }: HostTarget,
  source: BackupSource,
) {
  if (pending === undefined || coordinator === undefined) return {};
  const { facts, zxidFloor } = await pending.finish(source);
  return { coordinator: { dataDirectory: coordinator.dataDirectory, zxid: facts.zxid, fenceAbove: zxidFloor } };
}

/** Returns the directory of a database that may be moved aside. */
function requireReplaceable({ database }: HistoryTarget, { force }: HostTarget): string {
  if (database.kind === 'postgres')
    throw refusal('The PostgreSQL database holds the history of another cluster', 'Use an empty database.');
  if (!force) throw refusal(`${database.directory} holds the history of another cluster`, FORCE_ADVICE);
  return database.directory;
}

/** Verifies the whole backup before existing data is moved aside for it. */
async function requireIntact(source: RestoreSource): Promise<void> {
  const [damage] = (await verifyBackup(source.repository, source.manifest, source)).damage;
  if (damage !== undefined)
    throw new BackupError({ code: 'backup_damaged', advice: 'Nothing was changed. Use another backup.' }, damage);
}

/** The database file moves last, so that a repeated restore still finds it foreign. Closing it has removed its log. */
async function moveDatabase(directory: string, aside: string): Promise<string> {
  await mkdir(join(directory, aside), { recursive: true, mode: 0o700 });
  for (const name of ['blobs', 'history.db-wal', 'history.db'])
    if (existsSync(join(directory, name))) await rename(join(directory, name), join(directory, aside, name));
  return join(directory, aside);
}

/** Tasks can read their agent's directory, so it gets only the releases of its namespace. Other agents fetch them from it. */
async function restoreReleases({ directory, namespace }: AgentTarget, source: RestoreSource): Promise<number> {
  const releases = source.manifest.releases.filter(({ namespaces }) => namespaces?.includes(namespace) ?? true);
  const store = new ReleaseStore(join(directory, 'releases'));
  const bytes = releases.reduce((sum, { archive }) => sum + archive.bytes, 0);
  source.progress.begin('bytes of releases', bytes);
  for (const { digest, archive } of releases)
    await store.store(digest, withProgress(readFile(source.repository, archive), source));
  return releases.length;
}

async function* withProgress(
  chunks: AsyncIterable<Buffer>,
  { progress, signal }: RestoreSource,
): AsyncIterable<Buffer> {
  for await (const chunk of chunks) {
    signal.throwIfAborted();
    yield chunk;
    progress.advance(chunk.length);
  }
}
