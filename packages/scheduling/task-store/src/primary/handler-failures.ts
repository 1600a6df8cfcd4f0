import type { Coordination, RequestOptions } from '@reeve/client';
import { decodeCounts, type HandlerFailures, type Layout } from '@reeve/tasks';
import { readAll } from '../reads/read-records.ts';

/** Reads the failures that a primary has published last, whichever term that was. */
export async function readHandlerFailures(
  client: Coordination,
  layout: Layout,
  request?: RequestOptions,
): Promise<readonly HandlerFailures[]> {
  const [found] = await readAll(client, [layout.counts], request);
  return (found !== undefined && 'data' in found ? decodeCounts(found.data)?.failures : undefined) ?? [];
}
