import type { Coordination, ReadPart } from '@reeve/client';
import { buckets } from '@reeve/tasks';

/** Counts the znodes in a directory's buckets with a single request, so that polling adds almost no load. */
export async function countIn(session: Coordination, folder: string): Promise<number> {
  const parts = buckets.map((bucket): ReadPart => ({ op: 'getData', path: `${folder}/${bucket}` }));
  const results = await session.multiRead(parts);
  return results.reduce((sum, result) => sum + ('stat' in result ? result.stat.numChildren : 0), 0);
}
