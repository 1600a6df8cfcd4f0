import { BrowserBudget } from '../browsers/browser-budget.ts';
import { Quota } from './quota.ts';

/** Per API key. */
const REQUESTS_AT_ONCE = 64;
const TRANSFERS_AT_ONCE = 32;
/** Long polls have their own, higher limit, because each costs only a connection. */
const WAITING_AT_ONCE = 800;
/** An application that relays streams holds one per browser, which must not crowd out the polls of workers. */
export const STREAMS_AT_ONCE = 2_000;

/** The limits of one console, which its ports share. */
export class RequestLimits {
  readonly working = new Quota('concurrent requests', { each: REQUESTS_AT_ONCE });
  readonly transferring = new Quota('concurrent uploads and downloads', { each: TRANSFERS_AT_ONCE });
  readonly waiting = new Quota('concurrent long polls', { total: WAITING_AT_ONCE });
  readonly streaming = new Quota('concurrent streams of tasks', { total: STREAMS_AT_ONCE });
  readonly browsers = new BrowserBudget();
}

/** The quotas of a route's requests while they work and while they wait. */
export type RouteQuotas = Readonly<Record<'working' | 'waiting', Quota>>;

/** The slot of one request. The request gives it up while it waits, for example during a long poll. */
export class RequestSlot {
  readonly #quotas: RouteQuotas;
  readonly #callerId: string;
  #release: () => void;
  #isEnded = false;

  /** @throws ApiError `too_many_requests` */
  constructor(quotas: RouteQuotas, callerId: string) {
    this.#quotas = quotas;
    this.#callerId = callerId;
    this.#release = quotas.working.take(callerId);
  }

  /** @throws ApiError `too_many_requests` */
  async whileWaiting<T>(wait: () => Promise<T>): Promise<T> {
    const endWait = this.#quotas.waiting.take(this.#callerId);
    this.#release();
    try {
      return await wait();
    } finally {
      endWait();
      if (!this.#isEnded) this.#release = this.#quotas.working.takeAnyway(this.#callerId);
    }
  }

  end(): void {
    this.#isEnded = true;
    this.#release();
  }
}
