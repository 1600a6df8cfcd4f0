import { hostname } from 'node:os';
import { codeOf, type Logger, messageOf } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { RunningWorker } from '@reeve/execution/in-process-options';
import type { ConnectOptions } from '@reeve/sdk';
import { RetryAfter } from '@reeve/sdk-core/handlers';
import type { TaskIndex } from '@reeve/task-index';
import { NOTICE_HANDLER, NOTICE_QUEUE, NOTICE_RETRY } from '@reeve/tasks';
import { deliver, parseMessage, type Sender } from './deliver.ts';

const POLL_MS = 500;
/** Delay before another attempt to register the worker. */
const RETRY_MS = 10_000;
const CONCURRENCY = 20;
const NAME_MAX = 50;

interface DeliveryContext {
  readonly taskId: string;
  readonly attempt: number;
  readonly signal: AbortSignal;
}

export interface DeliveryWorkerOptions {
  readonly index: TaskIndex;
  readonly sender: Sender;
  /** Masks the sensitive values in the payload of a notification. */
  readonly mask: (notice: unknown, signal: AbortSignal) => Promise<unknown>;
  readonly connection: Pick<ConnectOptions, 'connect' | 'root' | 'namespace' | 'auth' | 'tls'>;
  readonly logger: Logger;
}

/**
 * Runs the webhook delivery tasks. It registers as a worker only once such a task exists, so clusters without webhooks
 * show no extra worker.
 */
export class DeliveryWorker {
  readonly #options: DeliveryWorkerOptions;
  readonly #timer: NodeJS.Timeout;
  #checkedVersion = -1;
  #notBefore = 0;
  #starting: Promise<RunningWorker | undefined> | undefined;

  constructor(options: DeliveryWorkerOptions) {
    this.#options = options;
    this.#timer = setInterval(() => this.#startIfNeeded(), POLL_MS);
  }

  async stop(): Promise<void> {
    clearInterval(this.#timer);
    await (await this.#starting)?.stop();
  }

  #startIfNeeded(): void {
    const { index } = this.#options;
    if (this.#starting !== undefined || index.version === this.#checkedVersion || Date.now() < this.#notBefore) return;
    this.#checkedVersion = index.version;
    if (!index.rows.kinds.fitting(({ queue }) => queue === NOTICE_QUEUE).includes(1)) return;
    this.#starting = this.#start().catch((error: unknown) => {
      this.#starting = undefined;
      this.#checkedVersion = -1;
      this.#notBefore = Date.now() + RETRY_MS;
      this.#options.logger.warn(
        { event: 'notices_not_delivered', reason: messageOf(error) },
        'cannot start the webhook delivery worker; retrying',
      );
      return undefined;
    });
  }

  async #start(): Promise<RunningWorker> {
    const { connection, sender, mask, logger } = this.#options;
    // Loaded lazily: most consoles never need it.
    const { runInProcess } = await import('@reeve/execution/in-process');
    const handler = async (payload: unknown, { taskId, attempt, signal }: DeliveryContext) => {
      const message = { ...parseMessage(await mask(payload, signal)), id: `msg_${taskId}`, signal };
      try {
        return await deliver(sender, message);
      } catch (error) {
        const pauseMs = sender.throttles.remainingMs(message.to, Date.now());
        if (pauseMs === 0 || codeOf(error) === 'do_not_retry') throw error;
        // A short Retry-After must not replace the backoff, or the attempts would be used up within seconds.
        const backoffMs = Math.min(NOTICE_RETRY.backoffMs * 2 ** (attempt - 1), NOTICE_RETRY.backoffMaxMs);
        throw new RetryAfter(Math.max(pauseMs, backoffMs), { useRetry: true, message: messageOf(error) });
      }
    };
    return runInProcess({
      ...connection,
      logger,
      name: `console-${hostname()}`.slice(0, NAME_MAX),
      handlers: { [NOTICE_HANDLER]: handler },
      queues: [NOTICE_QUEUE],
      concurrency: CONCURRENCY,
      signals: [],
    });
  }
}
