import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { formatZxid, type Logger, messageOf } from '@reeve/base';
import type { Difference, Standing } from '@reeve/replica';
import { DIVERGED_FILE, nodeEpochDisk, UNCONFIRMED_FILE } from '@reeve/storage';

/** Reads the stored standing. A torn file counts as `copied`, whose digest does not vote. */
export function readStanding(dataDirectory: string): Standing {
  const text = nodeEpochDisk.read(join(dataDirectory, UNCONFIRMED_FILE));
  if (text === undefined) return 'trusted';
  return text.trim() === 'disputed' ? 'disputed' : 'copied';
}

/** Stores the standing. That of a copy is durable before its snapshot is installed. */
export function writeStanding(dataDirectory: string, standing: Standing): void {
  const file = join(dataDirectory, UNCONFIRMED_FILE);
  if (standing === 'trusted') return rmSync(file, { force: true });
  nodeEpochDisk.write(file, `${standing}\n`);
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
  if (difference.kind === 'reloads') return difference.hasDamagedMemory ? reportDamagedMemory(logger) : undefined;
  const { zxid, members } = difference.result;
  const digests = Object.fromEntries(members.map(({ id, digest }) => [id, digest]));
  logger.error(
    { event: 'replicas_disagree', zxid: formatZxid(zxid), digests },
    'the data of the members differs, and no majority shows which is right; each loads its files again',
  );
}

function reportDamagedMemory(logger: Logger): void {
  logger.error({ event: 'memory_damaged' }, "this member's data has changed in memory without a write");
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
