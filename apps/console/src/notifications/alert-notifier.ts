import { type Backoff, codeOf, type Logger, messageOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { setInterval, sleep } from '@reeve/base/timers';
import { newTaskId, type Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { buildNoticeTask, type NoticeEvent, newTaskParts } from '@reeve/tasks';
import type { Overview, Problem } from '../api/schemas/responses.ts';
import type { WithStore } from '../bind-store.ts';
import { bindStore } from '../bind-store.ts';
import type { CachedValue } from '../cache/cached-value.ts';
import { deliver, type Message, type Sender } from './deliver.ts';
import { NotifyStore, type NotifyTarget } from './notify-store.ts';
import { buildNotification, buildProblemEvent } from './problem-notification.ts';

const POLL_MS = 5_000;
const READ_MS_MAX = 3_000;
/** Shorter outages, such as a coordinator restart, are not reported. */
const OUTAGE_MS_MIN = 30_000;
const ATTEMPTS_MAX = 5;
const backoff: Backoff = { baseMs: 2_000, factor: 2, ceilingMs: 30_000, jitter: 0.5 };

export interface AlertNotifierOptions {
  readonly reeve: Reeve;
  readonly overview: CachedValue<Overview>;
  readonly sender: Sender;
  readonly logger: Logger;
}

/**
 * Notifies the webhook targets of the overview's problems. Each notification is a task, created in the same transaction
 * that records what was reported. So only one console sends it, and a crash neither loses nor repeats it.
 */
export class AlertNotifier {
  readonly #options: AlertNotifierOptions;
  readonly #withStore: WithStore<NotifyStore>;
  readonly #stopping = new AbortController();
  readonly #timer: NodeJS.Timeout;
  #isBusy = false;
  /** The targets as last read from the coordinator. */
  #targets: readonly NotifyTarget[] = [];
  /** The problems reported for the current coordinator outage. */
  #outage: readonly Problem[] | undefined;
  /** The last error logged, to avoid repeating it. */
  #lastError = '';

  constructor(options: AlertNotifierOptions) {
    this.#options = options;
    this.#withStore = bindStore(options.reeve, NotifyStore, { timeoutMs: READ_MS_MAX });
    this.#timer = setInterval(() => void this.#check(), POLL_MS);
  }

  stop(): void {
    clearInterval(this.#timer);
    this.#stopping.abort();
  }

  async #check(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      await this.#readTargets();
      this.#lastError = '';
      if (this.#targets.length === 0) return;
      // Cache the keys now: the notification about a coordinator outage must be signed too.
      await this.#options.sender.keys();
      await this.#compare();
    } catch (error) {
      const reason = messageOf(error);
      if (reason !== this.#lastError) this.#logFailure({ reason });
      this.#lastError = reason;
    } finally {
      this.#isBusy = false;
    }
  }

  async #readTargets(): Promise<void> {
    const known = this.#targets;
    this.#targets = await this.#withStore((store) => store.targets()).catch((error: unknown) => {
      // Keep the known targets, so that they can be notified of a coordinator outage.
      if (known.length > 0) return known;
      throw error;
    });
  }

  async #compare(): Promise<void> {
    const { away, reading, problems } = (await this.#options.overview.get()).value;
    if (away !== undefined) {
      const began = problems.filter(({ code }) => code === 'no_coordinator');
      return this.#reportOutage(away.since, began);
    }
    this.#reportRecovery();
    // While the index is loading, problems of unread tasks would appear resolved.
    if (reading !== undefined) return;
    const { layout } = getSession(this.#options.reeve);
    await this.#withStore(async (store) => {
      const { value: before, version } = await store.reported();
      const now = Date.now();
      const news = buildNotification(problems, before, now);
      if (news === undefined) return;
      const tasks = this.#targets.map(({ url }) =>
        buildNoticeTask({ to: url, event: news.event }, { taskId: newTaskId(), now }),
      );
      await store.recordReported(
        news.reported,
        version,
        tasks.flatMap((task) => newTaskParts(layout, task)),
      );
    });
  }

  /** No task can be stored during an outage, so each console delivers this notification directly. */
  #reportOutage(since: number, began: readonly Problem[]): void {
    if (this.#outage !== undefined || Date.now() - since < OUTAGE_MS_MIN) return;
    this.#outage = began;
    this.#sendDirectly(buildProblemEvent({ began, ended: [], open: began.length }, Date.now()));
  }

  #reportRecovery(): void {
    const ended = this.#outage;
    if (ended === undefined) return;
    this.#outage = undefined;
    this.#sendDirectly(buildProblemEvent({ began: [], ended, open: 0 }, Date.now()));
  }

  #sendDirectly(event: NoticeEvent): void {
    for (const { url, name } of this.#targets) {
      this.#deliverWithRetry({ to: url, event, id: `msg_${newTaskId()}`, signal: this.#stopping.signal }).catch(
        (error: unknown) => {
          this.#logFailure({ target: name, reason: messageOf(error) });
        },
      );
    }
  }

  async #deliverWithRetry(message: Message): Promise<void> {
    const { sender } = this.#options;
    const { to, signal } = message;
    const attempt = async () => {
      await sleep(sender.throttles.remainingMs(to, Date.now()), { signal });
      await deliver(sender, message);
    };
    await retry(attempt, {
      backoff,
      signal,
      onError: (error, { failures }) => {
        if (failures === ATTEMPTS_MAX || codeOf(error) === 'do_not_retry') throw error;
      },
    });
  }

  #logFailure(facts: object): void {
    if (this.#stopping.signal.aborted) return;
    this.#options.logger.warn({ event: 'problems_not_told', ...facts }, 'cannot send a problem notification');
  }
}
