import {
  locateSegments,
  POSITIONS_PER_PAGE,
  type StreamCursor,
  type StreamPage,
  type StreamSegment,
} from './stream-records.ts';

/** A value that a handler has written to a stream. */
export interface ChunkEvent<Value = unknown> {
  readonly type: 'chunk';
  /** Pass it as `after` to resume behind this event. */
  readonly id: string;
  readonly stream: string;
  /** The step of a durable handler that wrote it. */
  readonly step?: string;
  readonly value: Value;
}

/** Earlier chunks are void, because their code runs again: those with this `stream` and `step`, or all if it has neither. */
export interface ResetEvent {
  readonly type: 'reset';
  readonly id: string;
  readonly stream?: string;
  readonly step?: string;
}

export const STREAM_START: StreamCursor = { fence: 0, position: -1 };

/** Ends the id of a task's last event. */
export const LAST_EVENT_SUFFIX = '-end';

export function toEventId({ fence, position }: StreamCursor): string {
  return position < 0 ? '0' : `${fence}-${position}`;
}

/** Returns undefined if the text is not an event id. */
export function parseEventId(text: string): StreamCursor | undefined {
  const id = text.endsWith(LAST_EVENT_SUFFIX) ? text.slice(0, -LAST_EVENT_SUFFIX.length) : text;
  if (id === '0') return STREAM_START;
  const [, fence, position] = /^(\d{1,16})-(\d{1,15})$/.exec(id) ?? [];
  return fence === undefined ? undefined : { fence: Number(fence), position: Number(position) };
}

/** The first page that `listStreamEvents` needs. */
export function toCursorPage(cursor: StreamCursor, head: StreamPage): number {
  return isNext(head, cursor) ? head.page : Math.floor(cursor.position / POSITIONS_PER_PAGE);
}

function isNext(page: StreamPage | undefined, { fence, position }: StreamCursor): boolean {
  return page?.follows?.fence === fence && page.follows.position === position;
}

/**
 * Lists the events behind a cursor, without void chunks and without the resets of chunks that the reader never got.
 * Returns undefined if the log does not have the cursor's entry, so that all chunks of the reader are void.
 *
 * @param pages from the cursor's page to the head
 */
export function listStreamEvents(
  pages: readonly StreamPage[],
  after: StreamCursor,
): { readonly events: readonly (ChunkEvent | ResetEvent)[]; readonly cursor: StreamCursor } | undefined {
  const located = locateSegments(pages);
  const resets = new Map<string, number>();
  for (const { segment, start } of located) if (segment.voids !== undefined) resets.set(toSourceKey(segment), start);
  const events: (ChunkEvent | ResetEvent)[] = [];
  let hasCursor = after.position < 0 || isNext(pages[0], after);
  let cursor = after;
  for (const { segment, start } of located) {
    const { fence, stream, step, values, voids } = segment;
    cursor = { fence, position: start + values.length - 1 };
    hasCursor ||= fence === after.fence && start <= after.position && after.position <= cursor.position;
    const isHidden = voids === undefined ? (resets.get(toSourceKey(segment)) ?? -1) > start : voids > after.position;
    if (isHidden) continue;
    for (let position = Math.max(start, after.position + 1); position <= cursor.position; position += 1) {
      const event = { id: toEventId({ fence, position }), stream, ...(step !== undefined && { step }) };
      events.push(
        voids === undefined
          ? { type: 'chunk', ...event, value: values[position - start] }
          : { type: 'reset', ...event },
      );
    }
  }
  return hasCursor ? { events, cursor } : undefined;
}

function toSourceKey({ stream, step = '' }: StreamSegment): string {
  return `${stream} ${step}`;
}
