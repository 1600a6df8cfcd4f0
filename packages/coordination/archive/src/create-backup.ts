import { randomBytes } from 'node:crypto';
import { resolve } from 'node:path';
import { type Tree, takeSnapshot } from '@reeve/tree';
import {
  BACKUP_HEAD_BYTES,
  type BackupFacts,
  backupHead,
  SECTION_HEAD_BYTES,
  type SectionKind,
  sectionHead,
} from './backup-format.ts';
import { type BackupSink, type BackupStream, streamSink, writeToFile } from './backup-sink.ts';
import { type DataDirectories, loadState } from './data-directory.ts';
import { downloadTree, type RemoteSource } from './download-tree.ts';

const SECRET_BYTES = 32;

/** The result of `createBackup`. */
export interface CreatedBackup {
  readonly facts: BackupFacts;
  readonly bytes: number;
}

/**
 * Backs up a data directory as of the last complete log batch, or a coordinator over the network. The coordinator can
 * keep running. An output file is written atomically.
 *
 * @param out a path, or a stream such as standard output
 * @throws ArchiveError or StorageError
 * @example
 * await createBackup({ dataDirectory: './data', logDirectory: './data', logger: silent }, 'monday.backup');
 */
export async function createBackup(
  source: DataDirectories | RemoteSource,
  out: string | BackupStream,
): Promise<CreatedBackup> {
  const tree = 'session' in source ? await downloadTree(source) : (await loadState(source)).tree;
  const write = (sink: BackupSink) => writeBackup(sink, tree);
  return typeof out === 'string' ? writeToFile(resolve(out), write) : write(streamSink(out));
}

export async function writeBackup(sink: BackupSink, tree: Tree): Promise<CreatedBackup> {
  const facts = describeTree(tree);
  const written = { sections: 0, bytes: BACKUP_HEAD_BYTES };
  const add = (kind: SectionKind, body: Buffer) => {
    written.sections += 1;
    written.bytes += SECTION_HEAD_BYTES + body.length;
    return sink.write(Buffer.concat([sectionHead(kind, body), body]));
  };
  await sink.write(backupHead());
  await add('facts', Buffer.from(JSON.stringify(facts)));
  // The restored members derive their session secret from this. The running cluster's own is never copied.
  await add('secret', randomBytes(SECRET_BYTES));
  for (const slice of takeSnapshot(tree).slices) await add('slice', slice);
  const end = Buffer.alloc(4);
  end.writeUInt32BE(written.sections);
  await add('end', end);
  return { facts, bytes: written.bytes };
}

function describeTree(tree: Tree): BackupFacts {
  const { lastZxid: zxid, size: znodes, sessions } = tree;
  const ephemerals = [...sessions.keys()].reduce((sum, session) => sum + [...tree.ephemeralsOf(session)].length, 0);
  return { zxid, znodes, sessions: sessions.size, ephemerals, madeMs: Date.now() };
}
