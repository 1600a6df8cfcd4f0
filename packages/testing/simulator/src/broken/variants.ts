import type { Sabotage } from '../sabotage.ts';
import {
  answersItsOwnPings,
  clockRunsAhead,
  commitsAlone,
  establishesAlone,
  keepsEphemerals,
  keepsItsOwnSecret,
} from './agreement.ts';
import {
  acknowledgesBeforeFsync,
  epochBeforeLog,
  forgetsEpochs,
  keepsSnapshotsInMemory,
  losesSyncedEntries,
  skipsTruncation,
} from './durability.ts';
import {
  blamesPeersForStalls,
  forgetsCommits,
  ignoresClusterId,
  skipsEpochTags,
  trustsEmptyDisks,
  trustsEmptyMajority,
  trustsShortLogs,
  waitsForSilentLeader,
} from './recovery.ts';

/** Deliberately broken members, by name. Each run needs a new instance. The checkers must catch all of them. */
export const variants: ReadonlyMap<string, () => Sabotage> = new Map([
  ['forgets-epochs', forgetsEpochs],
  ['acknowledges-before-fsync', acknowledgesBeforeFsync],
  ['epoch-before-log', epochBeforeLog],
  ['loses-synced-entries', losesSyncedEntries],
  ['skips-truncation', skipsTruncation],
  ['keeps-snapshots-in-memory', keepsSnapshotsInMemory],
  ['commits-alone', commitsAlone],
  ['establishes-alone', establishesAlone],
  ['answers-its-own-pings', answersItsOwnPings],
  ['keeps-ephemerals', keepsEphemerals],
  ['keeps-its-own-secret', keepsItsOwnSecret],
  ['clock-runs-ahead', clockRunsAhead],
  ['trusts-empty-disks', trustsEmptyDisks],
  ['trusts-empty-majority', trustsEmptyMajority],
  ['trusts-short-logs', trustsShortLogs],
  ['ignores-cluster-id', ignoresClusterId],
  ['forgets-commits', forgetsCommits],
  ['skips-epoch-tags', skipsEpochTags],
  ['waits-for-silent-leader', waitsForSilentLeader],
  ['blames-peers-for-stalls', blamesPeersForStalls],
]);
