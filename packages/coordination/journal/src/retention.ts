import { join } from 'node:path';
import type { JournalLocation } from './journal-location.ts';
import { listSegments } from './segment.ts';
import { listSnapshots } from './snapshots.ts';

/** Deletes all but the newest `keep` snapshots, and the segments that those do not need. */
export async function purge(location: JournalLocation, keep: number): Promise<void> {
  const { disk, dataDirectory, logDirectory, logger } = location;
  const snapshots = listSnapshots(await disk.list(dataDirectory));
  const oldestKept = snapshots[keep - 1];
  if (oldestKept === undefined) return;
  const obsolete = snapshots.slice(keep).map(({ name }) => join(dataDirectory, name));
  const segments = listSegments(await disk.list(logDirectory));
  for (const [index, { name }] of segments.entries()) {
    const next = segments[index + 1];
    if (next !== undefined && next.firstZxid <= oldestKept.zxid + 1) obsolete.push(join(logDirectory, name));
  }
  for (const path of obsolete) await disk.remove(path);
  if (obsolete.length > 0) logger.debug({ files: obsolete.length }, 'deleted old snapshots and logs');
}
