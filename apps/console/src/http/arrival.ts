import type { IncomingMessage } from 'node:http';
import { setTimeout } from '@reeve/base/timers';

const ARRIVAL_MS_MAX = 60_000;

/** Closes a request whose body arrives too slowly. A stream of JSON lines only has an idle timeout. */
export function limitArrival(request: IncomingMessage, msMax = ARRIVAL_MS_MAX): void {
  if (request.complete) return;
  if (request.headers['content-type']?.startsWith('application/x-ndjson') === true) {
    request.setTimeout(msMax);
    return;
  }
  const timer = setTimeout(() => request.complete || request.destroy(), msMax);
  timer.unref();
  request.once('close', () => clearTimeout(timer));
}
