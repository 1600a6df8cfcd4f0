import type { Coordination, RequestOptions } from '@reeve/client';
import { decodeCounts, type HandlerFailures, type Layout } from '@reeve/tasks';
import { readZnode } from '../reads/read-records.ts';

/** Reads the failures that a primary has published last, whichever term that was. */
export async function readHandlerFailures(
  client: Coordination,
  layout: Layout,
  request?: RequestOptions,
): Promise<readonly HandlerFailures[]> {
  const counts = await readZnode(client, layout.counts, request);
  return (counts && decodeCounts(counts.data)?.failures) ?? [];
}
