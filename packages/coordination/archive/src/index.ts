/** Backup, restore and inspection of data directories. Reading is safe while a coordinator is running. */

export { ArchiveError, type ArchiveFacts } from './archive-error.ts';
export type { BackupFacts } from './backup-format.ts';
export { type BackupSource, type LoadedBackup, readBackup } from './backup-reader.ts';
export type { BackupStream } from './backup-sink.ts';
export { type CreatedBackup, createBackup } from './create-backup.ts';
export { type DataDirectories, type LoadedState, loadState } from './data-directory.ts';
export type { BackupSession, RemoteSource } from './download-tree.ts';
export { DownloadedBackup } from './downloaded-backup.ts';
export {
  type InspectFilter,
  type InspectItem,
  inspectDirectory,
  inspectFile,
  inspectFileTree,
  inspectTree,
} from './inspect.ts';
export { PendingRestore } from './pending-restore.ts';
export { type RestoredBackup, type RestoreTarget, restoreBackup } from './restore-backup.ts';
export type { VersionFences } from './restored-tree.ts';
export type { ZnodeFacts } from './tree-facts.ts';
export type { DataDisplay, PartFacts, TxnFacts } from './txn-facts.ts';
export { readOrigins } from './znode-origins.ts';
export type { ZnodeOrigins, ZooKeeperDirectories } from './zookeeper/data-files.ts';
export type { ZnodeOrigin } from './zookeeper/lifetimes.ts';
