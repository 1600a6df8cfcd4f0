import type { IncomingMessage } from 'node:http';
import { setTimeout } from '@reeve/base/timers';

const ARRIVAL_MS_MAX = 60_000;

/** Closes a request whose body arrives too slowly. A stream of JSON lines only has an idle timeout. */
export function limitRequestTime(request: IncomingMessage, msMax = ARRIVAL_MS_MAX): void {
  if (request.complete) return;
  if (hasJsonLines(request)) {
    request.setTimeout(msMax);
    return;
  }
  const timer = setTimeout(() => request.complete || request.destroy(), msMax);
  timer.unref();
  request.once('close', () => clearTimeout(timer));
}

/** Whether the body of a request is a stream of JSON lines. Media types are case-insensitive. */
export function hasJsonLines({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return /^application\/x-ndjson/i.test(headers['content-type'] ?? '');
}
