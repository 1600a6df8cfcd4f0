import { ignoreCodes } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult, RequestOptions } from './coordination.ts';

/** Two reads of a znode that does not exist, so that the reply is small on any server. */
const PROBE: readonly ReadPart[] = [
  { op: 'getData', path: '/reeve-reply-limit-probe' },
  { op: 'getData', path: '/reeve-reply-limit-probe' },
];

/** Whether the server has skipped an operation because the reply had reached its size. */
export function isSkipped(result: ReadResult | undefined): boolean {
  return result?.ok === false && result.code === 'runtime_inconsistency';
}

/** Tests whether the server applies `truncateAfterBytes`. Apache ZooKeeper ignores it. */
export async function probeReplyLimit(
  client: Pick<Coordination, 'multiRead'>,
  options: RequestOptions,
): Promise<boolean> {
  const [, second] = await client.multiRead(PROBE, { ...options, truncateAfterBytes: 1 });
  return isSkipped(second);
}

/** Returns the bytes of data that each operation would read. A listing, or a znode that cannot be read, has none. */
export function readDataSizes(
  client: Pick<Coordination, 'exists'>,
  parts: readonly ReadPart[],
  options: RequestOptions,
): Promise<readonly number[]> {
  return Promise.all(
    parts.map(async ({ op, path }) => {
      const stat = op === 'getData' ? await client.exists(path, options).catch(ignoreCodes('no_auth')) : undefined;
      return stat?.dataLength ?? 0;
    }),
  );
}
