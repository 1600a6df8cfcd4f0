import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';

/** A reading is not used for longer, because the clocks drift and the leader may change. */
const READING_MS_MAX = 10_000;

/** A time on the coordinators' clock, which lies between two times on this process's monotonic clock. */
interface Reading {
  readonly theirMs: number;
  readonly sentMs: number;
  readonly answeredMs: number;
}

const readings = new WeakMap<Coordination, Reading>();

/**
 * Whether the coordinators' clock has reached a time. Reading that clock takes a write, so a recent reading is reused
 * unless the time lies within its margin of error.
 *
 * @param parent a deduplication key, below which the client may write. The answer is true if that key is gone.
 */
export async function hasPassed(
  client: Coordination,
  { time, parent }: { readonly time: number; readonly parent: string },
  options?: RequestOptions,
): Promise<boolean> {
  const known = readings.get(client);
  const sentMs = performance.now();
  if (known !== undefined && sentMs - known.sentMs < READING_MS_MAX) {
    if (time <= known.theirMs + sentMs - known.answeredMs) return true;
    if (time > known.theirMs + sentMs - known.sentMs + 1) return false;
  }
  const theirMs = await readTime(client, parent, options);
  if (theirMs === undefined) return true;
  readings.set(client, { theirMs, sentMs, answeredMs: performance.now() });
  return time <= theirMs;
}

/** Creates and deletes a child of `parent` in one transaction. A container, because only that create returns its stat. */
async function readTime(client: Coordination, parent: string, options?: RequestOptions): Promise<number | undefined> {
  const path = `${parent}/clock`;
  const parts = [
    { op: 'create', path, mode: 'container' },
    { op: 'delete', path },
  ] as const;
  // The key may have been cleaned up since it was read.
  return client.multi(parts, options).then(([created]) => created?.stat?.ctime ?? 0, ignoreCodes('no_node'));
}
