import { hostname } from 'node:os';
import { type Logger, messageOf } from '@reeve/base';
import { setInterval } from '@reeve/base/timers';
import type { RunningWorker } from '@reeve/execution/in-process-options';
import type { ConnectOptions } from '@reeve/sdk';
import type { TaskIndex } from '@reeve/task-index';
import { NOTICE_HANDLER, NOTICE_QUEUE } from '@reeve/tasks';
import { deliver, messageIn, type Sender } from './deliver.ts';

const LOOK_MS = 500;
/** After a failure to register it is tried again so much later, milliseconds. */
const AGAIN_MS = 10_000;
const AT_ONCE = 20;
const NAME_MAX = 50;

/** What a worker for notices is made of. */
export interface NoticeWorkerParts {
  readonly index: TaskIndex;
  readonly sender: Sender;
  readonly place: Pick<ConnectOptions, 'connect' | 'root' | 'namespace' | 'auth' | 'tls'>;
  readonly logger: Logger;
}

/**
 * Runs the tasks that tell others of something. It is a worker from when there is such a task: where nobody is to be told of
 * anything, nobody sees one.
 */
export class NoticeWorker {
  readonly #parts: NoticeWorkerParts;
  readonly #looking: NodeJS.Timeout;
  #seen = -1;
  #notBefore = 0;
  #starting: Promise<RunningWorker | undefined> | undefined;

  constructor(parts: NoticeWorkerParts) {
    this.#parts = parts;
    this.#looking = setInterval(() => this.#look(), LOOK_MS);
  }

  async stop(): Promise<void> {
    clearInterval(this.#looking);
    await (await this.#starting)?.stop();
  }

  #look(): void {
    const { index } = this.#parts;
    if (this.#starting !== undefined || index.version === this.#seen || Date.now() < this.#notBefore) return;
    this.#seen = index.version;
    if (!index.rows.kinds.fitting(({ queue }) => queue === NOTICE_QUEUE).includes(1)) return;
    this.#starting = this.#start().catch((error: unknown) => {
      this.#starting = undefined;
      this.#seen = -1;
      this.#notBefore = Date.now() + AGAIN_MS;
      this.#parts.logger.warn(
        { event: 'notices_not_delivered', reason: messageOf(error) },
        'cannot take the tasks that tell others of something; trying again',
      );
      return undefined;
    });
  }

  async #start(): Promise<RunningWorker> {
    const { place, sender, logger } = this.#parts;
    // Most consoles never need it.
    const { runInProcess } = await import('@reeve/execution/in-process');
    const tell = (payload: unknown, { taskId, signal }: { readonly taskId: string; readonly signal: AbortSignal }) =>
      deliver(sender, { ...messageIn(payload), id: `msg_${taskId}`, signal });
    return runInProcess({
      ...place,
      logger,
      name: `console-${hostname()}`.slice(0, NAME_MAX),
      handlers: { [NOTICE_HANDLER]: tell },
      queues: [NOTICE_QUEUE],
      concurrency: AT_ONCE,
      signals: [],
    });
  }
}
