import type { Tree } from '@reeve/tree';
import type { Stat } from '@reeve/wire';
import type { BackupSink } from './backup-sink.ts';
import { type CreatedBackup, writeBackup } from './create-backup.ts';
import { downloadTree, type RemoteSource } from './download-tree.ts';

/** The state of a cluster at one point in time, which a caller can read before it writes the backup. */
export class DownloadedBackup {
  readonly #tree: Tree;

  private constructor(tree: Tree) {
    this.#tree = tree;
  }

  /** @throws ArchiveError `backup_forbidden`, `backup_unsupported` or `backup_interrupted` */
  static async download(source: RemoteSource): Promise<DownloadedBackup> {
    return new DownloadedBackup(await downloadTree(source));
  }

  get zxid(): number {
    return this.#tree.lastZxid;
  }

  read(path: string): { readonly data: Buffer | null; readonly stat: Stat } | undefined {
    const znode = this.#tree.get(path);
    if (znode === undefined) return undefined;
    const { data, czxid, mzxid, pzxid, version, cversion, aversion, dataLength } = znode;
    const others = { ctime: znode.ctimeMs, mtime: znode.mtimeMs, numChildren: znode.childCount };
    return {
      data: data === null ? null : Buffer.from(data, 'latin1'),
      stat: { czxid, mzxid, pzxid, version, cversion, aversion, dataLength, ephemeralOwner: znode.owner, ...others },
    };
  }

  listChildren(path: string): readonly string[] | undefined {
    const znode = this.#tree.get(path);
    return znode && [...znode.childNames()];
  }

  /** Writes the format of `createBackup`. */
  write(sink: BackupSink): Promise<CreatedBackup> {
    return writeBackup(sink, this.#tree);
  }
}
