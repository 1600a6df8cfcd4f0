import { Readable } from 'node:stream';
import { type Logger, messageOf } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { FastifyReply, FastifyRequest } from 'fastify';
import { ApiError, toProblemDetails } from '../api/api-error.ts';
import type { TextResponse } from '../api/route.ts';

/** Without it, nginx holds a response back until a buffer is full. */
const UNBUFFERED = { 'x-accel-buffering': 'no' };

const READ_AHEAD_BYTES_MAX = 96 * 1024 * 1024;

/**
 * Returns the JSON lines of a request. A body of known length is read first, because nginx stops forwarding a request
 * once its response has begun, and the batch would never end.
 */
export async function receiveLines({ headers, body }: FastifyRequest): Promise<Readable> {
  const input = body as Readable;
  return Number(headers['content-length']) <= READ_AHEAD_BYTES_MAX ? Readable.from(await input.toArray()) : input;
}

/** Streams JSON lines with backpressure. An error becomes the last line. */
export function sendLines(reply: FastifyReply, values: AsyncIterable<object>, logger: Logger): FastifyReply {
  return reply
    .headers(UNBUFFERED)
    .type('application/x-ndjson')
    .send(Readable.from(serializeLines(values, logger)));
}

/** Streams text. An error aborts the connection, so that the client can tell that the text is incomplete. */
export function sendText(reply: FastifyReply, { headers, parts }: TextResponse): FastifyReply {
  return reply
    .headers({ ...headers, ...UNBUFFERED })
    .type('text/plain; charset=utf-8')
    .send(Readable.from(parts, { objectMode: false }));
}

async function* serializeLines(values: AsyncIterable<object>, logger: Logger): AsyncGenerator<string> {
  try {
    for await (const value of values) yield `${JSON.stringify(value)}\n`;
  } catch (error) {
    const problem = toProblemDetails(error);
    if (problem.status === 500)
      logger.error({ event: 'console_request_failed', reason: messageOf(error) }, 'streaming response failed');
    yield `${JSON.stringify({ problem })}\n`;
  }
}

const RECHECK_MS = 1_000;

/** Closes a long response, such as a followed log or an event stream, when its key expires or is revoked. */
export function closeOnRevocation({ raw }: Pick<FastifyReply, 'raw'>, admit: () => Promise<unknown>): void {
  if (raw.closed) return;
  const recheck = () =>
    admit().catch((error: unknown) => {
      if (error instanceof ApiError) raw.destroy();
    });
  const timer = setInterval(() => void recheck(), RECHECK_MS);
  raw.once('close', () => clearInterval(timer));
}
