import type { Backoff } from '@reeve/base';
import { retry } from '@reeve/base/async';
import type { Suspender } from '@reeve/durable/engine/suspender';
import { type ChildAnswer, type ChildRequest, ReeveError } from '@reeve/sdk-core/in-handler';

/** Performs one request about a child task. Never rejects. */
export type SendRequest = (request: ChildRequest) => Promise<ChildAnswer>;

/** Decides, before each try of a submit, whether to ignore the namespace's quota, wait for room or give up. */
export type QuotaPolicy = () => 'ignore' | 'wait' | 'give_up';

const BACKOFF: Backoff = { baseMs: 200, factor: 2, ceilingMs: 30_000, jitter: 0.5 };

/** The coordinator is unavailable, or the namespace is full. */
const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  'aborted',
  'closed',
  'deadline_exceeded',
  'namespace_full',
  'not_initialised',
  'unreachable',
]);

/** A full coordinator throttles submits until they time out. */
const NO_ROOM_CODES: ReadonlySet<string> = new Set(['namespace_full', 'deadline_exceeded']);

const FAILURES_BEFORE_REPORT = 2;

export interface RetryingRequesterOptions {
  readonly send: SendRequest;
  readonly signal: AbortSignal;
  /** Gets a line for each error code with which a request keeps failing. */
  readonly log: (line: string) => void;
  /**
   * Tracks the requests in flight, so that it knows when the attempt only waits. Without it, the attempt is never
   * suspended.
   */
  readonly suspender?: Suspender | undefined;
}

/** Retries idempotent requests until they succeed or fail permanently. */
export class RetryingRequester {
  readonly #options: RetryingRequesterOptions;
  readonly #reportedCodes = new Set<string>();

  constructor(options: RetryingRequesterOptions) {
    this.#options = options;
  }

  /** @throws ReeveError, or the reason of the abort signal */
  request<T>(request: ChildRequest, quota?: QuotaPolicy): Promise<T> {
    const { suspender } = this.#options;
    const send = () => this.#sendWithRetries<T>(request, quota);
    if (suspender === undefined) return send();
    if (request.do === 'finished') return suspender.wait({ taskId: request.taskId }, send());
    return suspender.work(send);
  }

  #sendWithRetries<T>(request: ChildRequest, quota: QuotaPolicy | undefined): Promise<T> {
    const { send, signal, log } = this.#options;
    let refusal: ReeveError | undefined;
    const sendOnce = async () => {
      signal.throwIfAborted();
      if (refusal !== undefined && quota?.() === 'give_up') throw refusal;
      const ignoresQuota = request.do === 'submit_step' && quota?.() === 'ignore';
      const answer = await send(ignoresQuota ? { ignoresQuota, ...request } : request);
      signal.throwIfAborted();
      if (answer.kind === 'done') return answer.value as T;
      throw new ReeveError(answer.facts, answer.message);
    };
    return retry(sendOnce, {
      backoff: BACKOFF,
      signal,
      onError: (error, { failures }) => {
        if (!(error instanceof ReeveError && TRANSIENT_CODES.has(error.code))) throw error;
        refusal = NO_ROOM_CODES.has(error.code) ? error : undefined;
        if (refusal !== undefined && quota?.() === 'give_up') throw error;
        if (failures !== FAILURES_BEFORE_REPORT || this.#reportedCodes.has(error.code)) return;
        this.#reportedCodes.add(error.code);
        log(`waiting: ${error.message}`);
      },
    });
  }
}
