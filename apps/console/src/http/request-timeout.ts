import type { IncomingMessage } from 'node:http';
import { setInterval } from '@reeve/base/timers';

const ARRIVAL_MS_MAX = 60_000;
/** A large value on a slow link gets more time, as long as this much of it arrives in each period. */
const ARRIVAL_BYTES_MIN = 1024 * 1024;

/** Closes a request whose body arrives too slowly. A stream of JSON lines only has an idle timeout. */
export function limitRequestTime(request: IncomingMessage, msMax = ARRIVAL_MS_MAX): void {
  if (request.complete) return;
  if (hasJsonLines(request)) {
    request.setTimeout(msMax);
    return;
  }
  let arrived = request.socket.bytesRead;
  const timer = setInterval(() => {
    const { bytesRead } = request.socket;
    if (request.complete) clearInterval(timer);
    else if (bytesRead - arrived < ARRIVAL_BYTES_MIN) request.destroy();
    arrived = bytesRead;
  }, msMax);
  timer.unref();
  request.once('close', () => clearInterval(timer));
}

/** Whether the body of a request is a stream of JSON lines. Media types are case-insensitive. */
export function hasJsonLines({ headers }: Pick<IncomingMessage, 'headers'>): boolean {
  return /^application\/x-ndjson/i.test(headers['content-type'] ?? '');
}
