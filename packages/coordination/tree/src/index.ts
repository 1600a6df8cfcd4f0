/** The znode tree: prepare, apply, read, watch, snapshot. */
export { type AccessRules, aclBypass, permits, userName } from './access/access.ts';
export { type AccessList, openList } from './access/access-list.ts';
export { type ApplyObserver, apply, type ChangeType, type NumberedOrigin, replayObserver } from './apply.ts';
export { Pending } from './pending.ts';
export {
  type Preparation,
  prepare,
  prepareClose,
  type Requester,
  type WriteOp,
  type WriteRules,
} from './prepare.ts';
export { Pressure, type Resources } from './pressure/pressure.ts';
export type { ClassifyWrite, GrowingWrite, MeasureSubtree } from './pressure/write-class.ts';
export { QuotaGuard } from './quotas/quota-guard.ts';
export type { QuotaExcess } from './quotas/quota-limits.ts';
export {
  type ReadContext,
  type ReadOp,
  read,
  writeFailedResult,
  writeResultHead,
  writeResultsEnd,
} from './read.ts';
export { type MissedSink, rearm } from './rearm.ts';
export { buildRestoreMarker, prepareRestoreFinish, RESTORE_MARKER_TIME_MS } from './restore-marker.ts';
export { estimateSnapshotBytes, type Snapshot, takeSnapshot } from './snapshot.ts';
export { SnapshotError, type SnapshotFacts } from './snapshot-format.ts';
export { SnapshotLoader } from './snapshot-loader.ts';
export { keyNameHashes, type Lifetime } from './store/znode-store.ts';
export { TRANSFER_PATHS, TreeReceiver, TreeSender } from './transfer.ts';
export { reservedPaths, Tree } from './tree.ts';
export { decodeTxn, encodeTxn, type LoggedTxn, SESSION_OVER, type Txn, type TxnOrigin, type TxnPart } from './txn.ts';
export { type WatcherId, Watches, type WatchKind, type WatchSink } from './watches.ts';
export { writeStat, Znode } from './znode.ts';
