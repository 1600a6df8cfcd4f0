import { isRecord, tryParseJson } from '@reeve/base';
import type { Stat, Znode } from '@reeve/client';

/**
 * Returns when a task's znode was created and last written. A migration stores both in the field `copied`, because the
 * times of the copy would restart the task's delay and deadlines.
 */
export function readOriginalTimes({ data, stat }: Znode): Pick<Stat, 'ctime' | 'mtime'> {
  const raw = data?.includes('"copied":') ? tryParseJson(data) : undefined;
  if (!isRecord(raw) || !isRecord(raw.copied)) return stat;
  const { ctime, mtime, version } = raw.copied;
  if (typeof ctime !== 'number' || typeof mtime !== 'number') return stat;
  return { ctime, mtime: version === stat.version ? mtime : stat.mtime };
}
