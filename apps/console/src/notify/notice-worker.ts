import { hostname } from 'node:os';
import { type Logger, messageOf } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { RunningWorker } from '@reeve/execution/in-process-options';
import type { ConnectOptions } from '@reeve/sdk';
import type { TaskIndex } from '@reeve/task-index';
import { NOTICE_HANDLER, NOTICE_QUEUE } from '@reeve/tasks';
import { deliver, messageIn, type Sender } from './deliver.ts';

const POLL_MS = 500;
/** Delay before another attempt to register the worker. */
const RETRY_MS = 10_000;
const CONCURRENCY = 20;
const NAME_MAX = 50;

export interface NoticeWorkerParts {
  readonly index: TaskIndex;
  readonly sender: Sender;
  readonly connection: Pick<ConnectOptions, 'connect' | 'root' | 'namespace' | 'auth' | 'tls'>;
  readonly logger: Logger;
}

/**
 * Runs the webhook delivery tasks. It registers as a worker only once such a task exists, so clusters without webhooks
 * show no extra worker.
 */
export class NoticeWorker {
  readonly #options: NoticeWorkerParts;
  readonly #timer: NodeJS.Timeout;
  #checkedVersion = -1;
  #notBefore = 0;
  #starting: Promise<RunningWorker | undefined> | undefined;

  constructor(options: NoticeWorkerParts) {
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
    const { connection, sender, logger } = this.#options;
    // Loaded lazily: most consoles never need it.
    const { runInProcess } = await import('@reeve/execution/in-process');
    const handler = (payload: unknown, { taskId, signal }: { readonly taskId: string; readonly signal: AbortSignal }) =>
      deliver(sender, { ...messageIn(payload), id: `msg_${taskId}`, signal });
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
