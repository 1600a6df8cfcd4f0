import { existsSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { formatZxid, type Logger, messageOf } from '@reeve/base';
import type { DataOrigin, Difference } from '@reeve/replica';
import { COPIED_FILE, DIVERGED_FILE, nodeEpochDisk } from '@reeve/storage';

/** Whether this member's data is a leader's snapshot that no comparison has confirmed. */
export function readIsCopy(dataDirectory: string): boolean {
  return existsSync(join(dataDirectory, COPIED_FILE));
}

/** Stores where this member's data comes from. A copy is marked durably, before its snapshot is installed. */
export function writeOrigin(dataDirectory: string, origin: DataOrigin): void {
  const file = join(dataDirectory, COPIED_FILE);
  if (origin === 'confirmed') return rmSync(file, { force: true });
  nodeEpochDisk.write(file, '');
  nodeEpochDisk.syncDirectory(dataDirectory);
}

/** Returns the zxid at which this member's data was found to differ, if it was. A torn file counts too. */
export function readDivergence(dataDirectory: string): number | undefined {
  const text = nodeEpochDisk.read(join(dataDirectory, DIVERGED_FILE));
  return text === undefined ? undefined : Number(/^zxid=(\d{1,16})$/m.exec(text)?.[1] ?? 0);
}

/** Logs a difference between the replicas, and stores it if this member is the one that differs. */
export function reportDifference(difference: Difference, dataDirectory: string, logger: Logger): void {
  if (difference.kind === 'diverged') return recordDivergence(dataDirectory, difference.zxid, logger);
  const { zxid, members } = difference.result;
  const digests = Object.fromEntries(members.map(({ id, digest }) => [id, digest]));
  logger.error(
    { event: 'replicas_disagree', zxid: formatZxid(zxid), digests },
    'the data of the members differs, and no majority shows which is right; all of them keep serving',
  );
}

/** The file keeps a restart from bringing this member's data back into the ensemble. */
function recordDivergence(dataDirectory: string, zxid: number, logger: Logger): void {
  const file = join(dataDirectory, DIVERGED_FILE);
  logger.error(
    { event: 'replica_diverged', zxid: formatZxid(zxid), dataDirectory },
    "this member's data differs from that of the majority; it has stopped serving and keeps its files",
  );
  try {
    nodeEpochDisk.write(file, `reeve diverged 1\nzxid=${zxid}\n`);
    nodeEpochDisk.syncDirectory(dataDirectory);
  } catch (error) {
    logger.error(
      { event: 'divergence_unwritten', file, reason: messageOf(error) },
      'cannot record that the data differs; after a restart, this member serves it until the next comparison',
    );
  }
}
