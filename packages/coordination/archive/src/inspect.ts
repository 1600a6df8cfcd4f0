import { createReadStream } from 'node:fs';
import { basename, dirname, join } from 'node:path';
import { buffer } from 'node:stream/consumers';
import { CodedError, messageOf } from '@reeve/base';
import {
  EPOCHS_FILE,
  type Epochs,
  findInstall,
  nodeDisk,
  type Recovered,
  readEpochs,
  type SegmentEnd,
  SegmentReader,
  SnapshotReader,
  StorageError,
  selectContents,
} from '@reeve/storage';
import { decodeTxn, SnapshotLoader, Tree } from '@reeve/tree';
import { Reader, type SessionId } from '@reeve/wire';
import { ArchiveError, isSystemError } from './archive-error.ts';
import { BACKUP_HEAD_BYTES, readBackupHead } from './backup-format.ts';
import { readBackup } from './backup-reader.ts';
import {
  type DataDirectories,
  listDirectory,
  loadState,
  requireDataDirectory,
  verifyRecovery,
} from './data-directory.ts';
import { type ZnodeFacts, znodeFacts } from './tree-facts.ts';
import { type DataDisplay, type TxnFacts, touches, txnFacts } from './txn-facts.ts';

/** Filters and display options of an inspection. */
export interface InspectFilter {
  /** Only transactions and znodes at or under this path. */
  readonly path: string;
  readonly fromZxid: number;
  readonly untilZxid: number;
  readonly session: SessionId | undefined;
  readonly display: DataDisplay;
}

/** One result of an inspection. Results come in file order. */
export type InspectItem =
  /**
   * A file, emitted before its contents. An `install` is a complete snapshot from the leader that will replace all
   * other files at the next start.
   */
  | {
      readonly kind: 'file';
      readonly type: 'log' | 'snapshot' | 'install' | 'backup';
      readonly file: string;
      readonly bytes: number;
      readonly zxid?: number;
      readonly lastZxidSeen?: number;
      readonly fromZxid?: number;
      readonly untilZxid?: number;
      readonly txns?: number;
      readonly znodes?: number;
      readonly sessions?: number;
      readonly madeMs?: number;
      /** The size of an incomplete write at the end of the file. */
      readonly tornBytes?: number;
    }
  /** The accepted and current epochs of an ensemble member. */
  | ({ readonly kind: 'epochs'; readonly file: string } & Epochs)
  | ({ readonly kind: 'txn' } & { readonly txn: TxnFacts })
  | ({ readonly kind: 'znode' } & { readonly znode: ZnodeFacts })
  | { readonly kind: 'session'; readonly session: SessionId; readonly timeoutMs: number }
  /** Corruption that a crash cannot explain. */
  | { readonly kind: 'damage'; readonly file: string; readonly offset?: number; readonly what: string }
  /** Whether a coordinator would start from this directory. */
  | ({ readonly kind: 'start'; readonly verdict: 'serves' } & Recovered)
  | { readonly kind: 'start'; readonly verdict: 'refuses'; readonly code: string; readonly message: string };

/**
 * Lists the files and transactions of a data directory, and whether a coordinator would start from it. Safe while the
 * coordinator is running. Corruption is reported as an item instead of thrown.
 *
 * @throws ArchiveError
 */
export async function* inspectDirectory(
  directories: DataDirectories,
  filter: InspectFilter,
): AsyncGenerator<InspectItem> {
  await requireDataDirectory(directories);
  const names = await listDirectory(directories.dataDirectory);
  const { snapshots, segments } = selectContents(names, await listDirectory(directories.logDirectory));
  yield* inspectEpochs(directories.dataDirectory);
  const type = findInstall(names) === undefined ? 'snapshot' : 'install';
  for (const { name } of snapshots.toReversed()) yield* inspectSnapshot(join(directories.dataDirectory, name), type);
  for (const { name } of segments) yield* inspectLog(join(directories.logDirectory, name), filter);
  yield await checkStartup(directories);
}

/**
 * Inspects one log file, snapshot or backup.
 *
 * @throws ArchiveError `file_unrecognised` or `file_unreadable`
 */
export async function* inspectFile(file: string, filter: InspectFilter): AsyncGenerator<InspectItem> {
  const type = detectFileType(file, await firstBytes(file));
  if (type === 'snapshot') yield* inspectSnapshot(file, type);
  else if (type === 'log') yield* inspectLog(file, filter);
  else yield* inspectBackup(file);
}

/** Detects a file's type from its magic bytes. A log with a damaged header is recognized by its name. */
function detectFileType(file: string, head: Buffer): 'snapshot' | 'log' | 'backup' {
  const magic = head.toString('latin1', 0, 8);
  if (magic === 'ReeveSnp') return 'snapshot';
  if (magic === 'ReeveLog' || /^log\.[0-9a-f]+$/.test(basename(file))) return 'log';
  if (readBackupHead(head) !== 'no_backup') return 'backup';
  throw new ArchiveError({ code: 'file_unrecognised', file });
}

/**
 * Lists the sessions and znodes of a data directory as of a zxid.
 *
 * @throws ArchiveError or StorageError
 */
export async function* inspectTree(directories: DataDirectories, filter: InspectFilter): AsyncGenerator<InspectItem> {
  const { tree } = await loadState(directories, filter.untilZxid);
  yield* listState(tree, filter);
}

/** Lists the sessions and znodes of a backup or snapshot. @throws ArchiveError or StorageError */
export async function* inspectFileTree(file: string, filter: InspectFilter): AsyncGenerator<InspectItem> {
  const type = detectFileType(file, await firstBytes(file));
  if (type === 'log') throw new ArchiveError({ code: 'no_state', file });
  const tree = type === 'backup' ? (await readBackup(file)).tree : await snapshotTree(file);
  yield* listState(tree, filter);
}

async function snapshotTree(file: string): Promise<Tree> {
  const tree = new Tree();
  const loader = new SnapshotLoader(tree);
  for await (const slice of new SnapshotReader(nodeDisk, file).slices()) loader.take(slice);
  loader.finish();
  return tree;
}

function* listState(tree: Tree, { path, display }: InspectFilter): Generator<InspectItem> {
  for (const [session, timeoutMs] of tree.sessions) yield { kind: 'session', session, timeoutMs };
  for (const znode of znodeFacts(tree, path, display)) yield { kind: 'znode', znode };
}

function* inspectEpochs(directory: string): Generator<InspectItem> {
  const file = join(directory, EPOCHS_FILE);
  try {
    const epochs = readEpochs(directory);
    if (epochs !== undefined) yield { kind: 'epochs', file, ...epochs };
  } catch (error) {
    yield toDamageItem(file, error);
  }
}

async function* inspectSnapshot(file: string, type: 'snapshot' | 'install'): AsyncGenerator<InspectItem> {
  try {
    yield { kind: 'file', type, file, ...(await new SnapshotReader(nodeDisk, file).check()) };
  } catch (error) {
    yield toDamageItem(file, error);
  }
}

async function* inspectBackup(file: string): AsyncGenerator<InspectItem> {
  try {
    const { facts, bytes } = await readBackup(file);
    yield { kind: 'file', type: 'backup', file, bytes, ...facts };
  } catch (error) {
    yield toDamageItem(file, error);
  }
}

async function* inspectLog(file: string, filter: InspectFilter): AsyncGenerator<InspectItem> {
  const segment = await SegmentReader.open(nodeDisk, dirname(file), basename(file)).catch((error) =>
    toDamageItem(file, error),
  );
  if (!(segment instanceof SegmentReader)) return yield segment;
  const { item, damage } = summarizeLog(file, segment);
  yield item;
  try {
    yield* listTransactions(segment, filter);
  } catch (error) {
    // The damage is reported below, after the valid transactions.
    if (damage === undefined) throw error;
  }
  if (damage !== undefined) yield damage;
}

/** Summarizes a log file in a first pass. */
function summarizeLog(file: string, segment: SegmentReader): { item: InspectItem; damage?: InspectItem } {
  let fromZxid: number | undefined;
  let untilZxid: number | undefined;
  let txns = 0;
  let bytes = 0;
  const toFileItem = (end: Partial<SegmentEnd>) => {
    const range = fromZxid === undefined || untilZxid === undefined ? {} : { fromZxid, untilZxid };
    const torn = end.tornBytes ? { tornBytes: end.tornBytes } : {};
    return { kind: 'file', type: 'log', file, bytes: end.goodBytes ?? bytes, ...range, txns, ...torn } as const;
  };
  try {
    const batches = segment.batches();
    for (let next = batches.next(); ; next = batches.next()) {
      if (next.done === true) return { item: toFileItem(next.value) };
      fromZxid ??= next.value.entries[0]?.zxid;
      untilZxid = next.value.entries.at(-1)?.zxid;
      txns += next.value.entries.length;
      bytes = next.value.offset;
    }
  } catch (error) {
    return { item: toFileItem({}), damage: toDamageItem(file, error) };
  }
}

function* listTransactions(segment: SegmentReader, filter: InspectFilter): Generator<InspectItem> {
  const reader = new Reader();
  for (const { entries } of segment.batches()) {
    for (const { zxid, payload } of entries) {
      if (zxid < filter.fromZxid || zxid > filter.untilZxid) continue;
      const txn = txnFacts(zxid, decodeTxn(reader.reset(payload)), filter.display);
      if (filter.session !== undefined && txn.session !== filter.session) continue;
      if (filter.path === '/' || touches(txn, filter.path)) yield { kind: 'txn', txn };
    }
  }
}

function toDamageItem(file: string, error: unknown): InspectItem {
  if (!(error instanceof CodedError) && !isSystemError(error)) throw error;
  if (error instanceof StorageError && error.facts.code === 'log_corrupt') {
    return { kind: 'damage', file, offset: error.facts.offset, what: error.facts.what };
  }
  if (error instanceof StorageError && 'what' in error.facts) return { kind: 'damage', file, what: error.facts.what };
  return { kind: 'damage', file, what: messageOf(error) };
}

async function checkStartup(directories: DataDirectories): Promise<InspectItem> {
  try {
    readEpochs(directories.dataDirectory);
    return { kind: 'start', verdict: 'serves', ...(await verifyRecovery(directories)) };
  } catch (error) {
    if (!(error instanceof CodedError)) throw error;
    return { kind: 'start', verdict: 'refuses', code: error.code, message: error.message };
  }
}

async function firstBytes(path: string): Promise<Buffer> {
  try {
    return await buffer(createReadStream(path, { start: 0, end: BACKUP_HEAD_BYTES - 1 }));
  } catch (error) {
    throw new ArchiveError({ code: 'file_unreadable', file: path, reason: messageOf(error) }, { cause: error });
  }
}
