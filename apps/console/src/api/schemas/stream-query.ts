import type { IncomingHttpHeaders } from 'node:http';
import type { StreamRequest } from '@reeve/sdk';
import { parseEventId } from '@reeve/tasks';
import * as z from 'zod';

/** OpenAPI description of the header of both stream routes. */
export const LAST_EVENT_HEADER = {
  'Last-Event-ID': 'Replaces `after`. With the id of the last event of a task, the status is 204.',
};

/** The query parameters of both stream routes. */
export const streamFields = {
  after: z
    .string()
    .refine((id) => parseEventId(id) !== undefined, 'expected the id of an earlier event, such as "4294967310-17"')
    .optional()
    .describe('Resume after the event with this id.'),
  lastEventId: z
    .string()
    .optional()
    .describe('Stands in for the header `Last-Event-ID`, which a new `EventSource` cannot set.'),
  pollMs: z.coerce
    .number()
    .int()
    .min(0)
    .max(99_999)
    .optional()
    .describe('End the response this long after the backlog, for a proxy that buffers. Implies `state`.'),
};

interface StreamContext {
  readonly headers: IncomingHttpHeaders;
  readonly query: { readonly lastEventId?: string | undefined; readonly pollMs?: number | undefined };
}

export function toStreamRequest({ headers, query: { lastEventId = '', pollMs } }: StreamContext): StreamRequest {
  return {
    headers,
    url: `?${new URLSearchParams({ lastEventId, ...(pollMs !== undefined && { pollMs: `${pollMs}` }) })}`,
  };
}
