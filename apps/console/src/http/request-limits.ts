import { BrowserBudget } from '../browsers/browser-budget.ts';
import { ConcurrencyLimiter, KeyedLimiter } from './concurrency-limiter.ts';

/** Per API key. */
const REQUESTS_AT_ONCE = 64;
const TRANSFERS_AT_ONCE = 32;
/** Long polls have their own, higher limit, because each costs only a connection. */
const WAITING_AT_ONCE = 800;
/** An application that relays streams holds one per browser, which must not crowd out the polls of workers. */
export const STREAMS_AT_ONCE = 2_000;

/** The limits of one console, which its ports share. */
export class RequestLimits {
  readonly working = new KeyedLimiter('requests for one API key', REQUESTS_AT_ONCE);
  readonly transferring = new KeyedLimiter('uploads and downloads for one API key', TRANSFERS_AT_ONCE);
  readonly waiting = new ConcurrencyLimiter('long polls', WAITING_AT_ONCE);
  readonly streaming = new ConcurrencyLimiter('streams of tasks', STREAMS_AT_ONCE);
  readonly browsers = new BrowserBudget();
}
