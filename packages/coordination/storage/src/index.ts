/** The transaction log and snapshots on disk: opaque entries in zxid order, with group commit. */
export type { Entry } from './batch.ts';
export { type DirectoryLock, lockDirectory } from './directory-lock.ts';
export { type Disk, type DiskFile, nodeDisk, type OpenMode, unsyncedDisk } from './disk.ts';
export { type EpochDisk, type Epochs, nodeEpochDisk, readEpochs, writeEpochs } from './epochs.ts';
export {
  DIVERGED_FILE,
  EPOCHS_FILE,
  isCoordinatorEntry,
  isCoordinatorFile,
  LINEAGE_FILE,
  SESSION_SECRET_FILE,
  UNCONFIRMED_FILE,
  UNFINISHED_RESTORE_FILE,
  ZXID_FLOOR_FILE,
} from './file-names.ts';
export type { IncomingSnapshot } from './incoming-snapshot.ts';
export { type Contents, findInstall, selectContents } from './install-files.ts';
export type { LogFault, LogListener } from './log.ts';
export {
  type Recovered,
  type RecoverySink,
  readStorage,
  type StorageContents,
} from './read-storage.ts';
export { type LocatedBatch, listSegments, type SegmentEnd, type SegmentName, SegmentReader } from './segment.ts';
export { type SnapshotChunk, type SnapshotPace, type SnapshotSource, snapshotChunks } from './snapshot-chunks.ts';
export { type SnapshotFacts, SnapshotReader } from './snapshot-reader.ts';
export { listSnapshots, type SnapshotLocation, type SnapshotName, writeSnapshot } from './snapshots.ts';
export { type OpenedStorage, openStorage, STORAGE_DEFAULTS, type Storage, type StorageSettings } from './storage.ts';
export { StorageError, type StorageFacts } from './storage-error.ts';
export type { StorageLocation } from './storage-location.ts';
export type { StorageObserver } from './storage-observer.ts';
export { formatZxidFloor, readZxidFloor } from './zxid-floor.ts';
