import { chunk } from '@reeve/base';
import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import { completeFirstLine, dropValues, type TaskId } from '@reeve/tasks';
import type { Target } from '../target.ts';
import { type FoundZnode, readAll, SMALL_READS_PER_REQUEST, toRecordResult, toSpecResult } from './read-records.ts';

/** About the most bytes of records that a scan holds in memory. Thousands of small records are one page. */
export const PAGE_BYTES = 4 * 1024 * 1024;
/** A record up to this size is its own outline. */
const WHOLE_BYTES_MAX = 2_048;
/** A sample takes records of any size until it has read this many bytes, and then only small ones. */
const SAMPLE_BYTES = 2 * PAGE_BYTES;
/** So few records are not worth the risk of downloading large ones for their sizes. */
const STATS_MAX = 8;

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
  for (let start = 0; start < paths.length;) {
    const results = await readAll(client, paths.slice(start), { ...options, bytesMax: PAGE_BYTES });
    yield { start, results };
    start += results.length;
  }
}

/**
 * Like `readAll`, but large specs lose their payloads and large statuses their results. Use it to inspect many tasks, and never
 * write its data back.
 */
export async function readOutlines(
  client: Coordination,
  paths: readonly string[],
  options?: RequestOptions,
): Promise<readonly ReadResult[]> {
  const outlines: ReadResult[] = [];
  while (outlines.length < paths.length) {
    const page = await readFirstOutlines(client, paths.slice(outlines.length), { ...options, bytesMax: PAGE_BYTES });
    for (const outline of page) outlines.push(outline);
  }
  return outlines;
}

/** Reads the outlines of the specs of tasks. */
export async function readSpecOutlines(
  { client, layout }: Target,
  taskIds: readonly TaskId[],
  options?: RequestOptions,
) {
  return (await readOutlines(client, taskIds.map(layout.task), options)).map(toSpecResult);
}

/** Reads the outlines of the statuses of tasks. */
export async function readStatusOutlines(
  { client, layout }: Target,
  taskIds: readonly TaskId[],
  options?: RequestOptions,
) {
  const results = await readOutlines(client, taskIds.map(layout.status), options);
  return results.map((result) => toRecordResult('status', result));
}

/**
 * Like `readOutlines`, but stops once about `bytesMax` have arrived. A Reeve coordinator sends only the first line of a record.
 * From other servers, and for records that have only one line, the values arrive too and are dropped here.
 */
export async function readFirstOutlines(
  client: Coordination,
  paths: readonly string[],
  options: RequestOptions & { readonly bytesMax: number },
): Promise<readonly ReadResult[]> {
  const lines = await readAll(client, paths, { ...options, firstLines: true });
  if (!lines.some(isLarge) && !lines.some(isCut)) return lines;
  const outlines = lines.map((line) => (isCut(line) ? fromFirstLine(line) : toOutline(line)));
  // A znode that was written by hand may have line breaks anywhere. Its neighbours are read again too, to stay atomic with it.
  return outlines.every((outline) => outline !== undefined)
    ? outlines
    : (await readAll(client, paths, options)).map(toOutline);
}

/**
 * Returns the size of each record, or 0 if it is missing. A server spends more on a request than on a small record, so
 * records are read in bulk for as long as they are small on average. The others get a request for their stat.
 */
export async function readDataLengths(
  client: Coordination,
  paths: readonly string[],
  options?: RequestOptions,
): Promise<readonly number[]> {
  const bytesMax = Math.min(PAGE_BYTES, paths.length * WHOLE_BYTES_MAX);
  const bulk = paths.length > STATS_MAX ? paths : [];
  const first = await readAll(client, bulk, { ...options, firstLines: true, bytesMax });
  const lengths = first.map((result) => ('stat' in result ? result.stat.dataLength : 0));
  return [...lengths, ...(await readStatLengths(client, paths.slice(first.length), options))];
}

async function readStatLengths(client: Coordination, paths: readonly string[], options?: RequestOptions) {
  const lengths: number[] = [];
  for (const some of chunk(paths, SMALL_READS_PER_REQUEST)) {
    const stats = await Promise.all(some.map((path) => client.exists(path, options)));
    lengths.push(...stats.map((stat) => stat?.dataLength ?? 0));
  }
  return lengths;
}

/** A record of a sample. */
export interface SampledOutline {
  /** Its index among the paths. */
  readonly at: number;
  readonly result: ReadResult;
  /** The number of records that it stands for. */
  readonly weight: number;
}

/**
 * Like `readOutlines`, for statistics. If large records have to be downloaded whole, only the first of them are read, and
 * stand for the others. Every small record is read. Pass the paths in random order.
 */
export async function sampleOutlines(
  client: Coordination,
  paths: readonly string[],
  options?: RequestOptions,
): Promise<readonly SampledOutline[]> {
  const first = await readFirstOutlines(client, paths, { ...options, bytesMax: SAMPLE_BYTES });
  const rest = [...paths.keys()].slice(first.length);
  const lengths = await readStatLengths(client, paths.slice(first.length), options);
  const small = rest.filter((_, index) => (lengths[index] as number) <= WHOLE_BYTES_MAX);
  const largeWeight = 1 + (rest.length - small.length) / first.filter(isLarge).length;
  const smallPaths = small.map((at) => paths[at] as string);
  const later = await readOutlines(client, smallPaths, options);
  return [
    ...first.map((result, at) => ({ at, result, weight: isLarge(result) ? largeWeight : 1 })),
    ...small.map((at, index) => ({ at, result: later[index] as ReadResult, weight: 1 })),
  ];
}

function isLarge(result: ReadResult): boolean {
  return 'data' in result && result.stat.dataLength > WHOLE_BYTES_MAX;
}

type FirstLine = FoundZnode & { readonly data: Buffer };

function isCut(result: ReadResult): result is FirstLine {
  return 'data' in result && result.data !== null && result.data.length < result.stat.dataLength;
}

function fromFirstLine(line: FirstLine): ReadResult | undefined {
  const completed = completeFirstLine(line.data);
  const data = completed && dropValues(completed);
  return data && { ...line, data };
}

/** Copies a small record too, because its data is a view that would keep the whole reply in memory. */
function toOutline(result: ReadResult): ReadResult {
  if (!('data' in result) || result.data === null) return result;
  return { ...result, data: (isLarge(result) ? dropValues(result.data) : undefined) ?? Buffer.from(result.data) };
}
