import type { Coordination, RequestOptions } from '@reeve/client';
import { toZnode } from '../reads/read-records.ts';

/** Only Reeve's coordinators have it. Each line is a feature. */
export const FEATURES_PATH = '/zookeeper/features';

/** Always false on Apache ZooKeeper. */
export async function hasServerFeature(
  client: Coordination,
  feature: 'ordered-children' | 'known-children',
  options?: RequestOptions,
): Promise<boolean> {
  const [found] = await client.multiRead([{ op: 'getData', path: FEATURES_PATH }], { ...options, ignoreChroot: true });
  return String(toZnode(found)?.data).split('\n').includes(feature);
}
