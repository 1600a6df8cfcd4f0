import type { ReplayPosition } from '../records/task.ts';

/** Consecutive entries of one attempt, stream and step. */
export interface StreamSegment {
  /** The fencing token of the attempt. */
  readonly fence: number;
  readonly stream: string;
  readonly step?: string | undefined;
  /** One for each chunk. A reset has the single value `null`. */
  readonly values: unknown[];
  /** Marks a reset, which voids the earlier chunks of this stream and step. It is the position of the first. */
  readonly voids?: number;
}

/** The last entry that a reader has passed. Two logs that have it in common are equal up to it. */
export interface StreamCursor {
  readonly fence: number;
  readonly position: number;
}

/** A part of the log that holds all streams of a task. */
export interface StreamPage {
  readonly page: number;
  readonly segments: StreamSegment[];
  /** In a head, the last entry of the previous page. A reader that has passed it needs no sealed page. */
  readonly follows?: StreamCursor | undefined;
  /** Whether it is stored with each distinct header once. */
  readonly isPacked?: true | undefined;
}

/** The last page of a log, which is the only one that changes. */
export interface StreamHead extends StreamPage {
  /** Tells the task from a deleted one with the same id. */
  readonly submittedAt: number;
  /** The fencing token of the last writer. */
  readonly fence: number;
  readonly firstPage: number;
  /** The size of all pages. */
  readonly bytes: number;
  /** The number of transactions that have erased void chunks from sealed pages. */
  readonly erasures?: number | undefined;
  readonly owner?: string | undefined;
  /** The number of the task's restarts before the owner's run. */
  readonly restarts?: number | undefined;
  /** The first page of that run, if pages of earlier runs precede it. */
  readonly runPage?: number | undefined;
  /** The last `serial` that the owner has written. */
  readonly serial?: number | undefined;
  /** The size of the published state, if there is one. */
  readonly stateBytes?: number | undefined;
  /** The last state that a durable handler has published outside its steps. */
  readonly replay?:
    | (ReplayPosition & { readonly run: number; readonly hash: number; readonly isKept?: boolean })
    | undefined;
}

/** The position of an entry is its page number times this, plus its index in the page. */
export const POSITIONS_PER_PAGE = 2 ** 16;

export function encodeStreamPage(page: StreamPage): Buffer {
  return Buffer.from(JSON.stringify(page.isPacked ? { ...pack(page), v: 2 } : { v: 1, ...page }));
}

/** Each run is the index of a header, followed by the values of a segment. */
interface PackedPage extends Omit<StreamPage, 'segments'> {
  readonly headers: readonly Omit<StreamSegment, 'values'>[];
  readonly runs: readonly (readonly [number, ...unknown[]])[];
}

/** Equal for the segments that share a header in a packed page. */
export function toHeaderKey({ fence, stream, step = '', voids = -1 }: Omit<StreamSegment, 'values'>): string {
  return `${fence} ${voids} ${stream} ${step}`;
}

function pack({ segments, isPacked: _, ...page }: StreamPage): PackedPage {
  const headers: Omit<StreamSegment, 'values'>[] = [];
  const indexes = new Map<string, number>();
  const runs = segments.map(({ values, ...header }) => {
    const key = toHeaderKey(header);
    const index = indexes.get(key) ?? headers.push(header) - 1;
    indexes.set(key, index);
    return [index, ...values] as const;
  });
  return { ...page, headers, runs };
}

function unpack({ headers, runs, ...page }: PackedPage): StreamPage {
  const segments = runs.map(([index, ...values]) => ({ ...headers[index], values }) as StreamSegment);
  return { ...page, segments, isPacked: true };
}

/** Returns undefined for data of another format. Readers decode a head for each chunk, so this uses no schema. */
export function decodeStreamPage<Page extends StreamPage>(data: Buffer | null): Page | undefined {
  try {
    const { v, ...stored } = JSON.parse(String(data)) as StreamPage & PackedPage & { readonly v: unknown };
    const page = (v === 2 ? unpack(stored) : stored) as Page;
    const isValid =
      (v === 1 || v === 2) && page.page >= 0 && page.segments.every(({ values }) => Array.isArray(values));
    return isValid ? page : undefined;
  } catch {
    return undefined;
  }
}

/** Lists the segments of pages, each with the position of its first entry. */
export function locateSegments(pages: readonly StreamPage[]): { segment: StreamSegment; start: number }[] {
  const located = [];
  for (const { page, segments } of pages) {
    let start = page * POSITIONS_PER_PAGE;
    for (const segment of segments) {
      located.push({ segment, start });
      start += segment.values.length;
    }
  }
  return located;
}
