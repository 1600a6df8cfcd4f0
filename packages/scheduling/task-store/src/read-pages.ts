import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import { dropValues } from '@reeve/tasks';
import { readAll } from './read-records.ts';

/** About the most bytes of records that a scan holds in memory. Thousands of small records are one page. */
export const PAGE_BYTES = 4 * 1024 * 1024;
/** A record up to this size is its own outline. */
const WHOLE_BYTES_MAX = 2_048;

/** Consecutive results of a read. */
export interface Page {
  /** The index of the first result among the paths. */
  readonly start: number;
  readonly results: readonly ReadResult[];
}

/** Like `readAll`, but reads each page only once the caller has processed the previous one. */
export async function* readPages(
  client: Coordination,
  paths: readonly string[],
  options?: RequestOptions,
): AsyncGenerator<Page> {
  for (let start = 0; start < paths.length; ) {
    const results = await readAll(client, paths.slice(start), { ...options, bytesMax: PAGE_BYTES });
    yield { start, results };
    start += results.length;
  }
}

/**
 * Like `readAll`, but large specs lose their payloads and large statuses their results, as they arrive. Use it to inspect
 * many tasks, and never write its data back.
 */
export async function readOutlines(
  client: Coordination,
  paths: readonly string[],
  options?: RequestOptions,
): Promise<readonly ReadResult[]> {
  const outlines: ReadResult[] = [];
  for await (const { results } of readPages(client, paths, options))
    for (const outline of results.some(isLarge) ? results.map(toOutline) : results) outlines.push(outline);
  return outlines;
}

function isLarge(result: ReadResult): boolean {
  return 'data' in result && (result.data?.length ?? 0) > WHOLE_BYTES_MAX;
}

/** Copies a small record too, because its data is a view that would keep the whole reply in memory. */
function toOutline(result: ReadResult): ReadResult {
  if (!('data' in result) || result.data === null) return result;
  return { ...result, data: (isLarge(result) ? dropValues(result.data) : undefined) ?? Buffer.from(result.data) };
}
