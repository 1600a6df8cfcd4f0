import { type Backoff, backoffMs, codeOf, type Logger, messageOf } from '@reeve/base';
import { setInterval, sleep } from '@reeve/base/timers';
import { newTaskId, type Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { buildNoticeTask, type NoticeEvent, newTaskParts } from '@reeve/tasks';
import type { Overview, Problem } from '../api/answers.ts';
import type { KeptValue } from '../following/kept-value.ts';
import { deliver, type Message, type Sender } from './deliver.ts';
import { NotifyStore, type NotifyTarget } from './notify-store.ts';
import { eventOf, newsOf } from './problem-news.ts';

const LOOK_MS = 5_000;
const READ_MS_MAX = 3_000;
/** A coordinator that is restarted is nobody's business. */
const AWAY_MS = 30_000;
const TRIES = 5;
const backoff: Backoff = { baseMs: 2_000, factor: 2, ceilingMs: 30_000, jitter: 0.5 };

/** What tells of problems. */
export interface TellerParts {
  readonly reeve: Reeve;
  readonly overview: KeptValue<Overview>;
  readonly sender: Sender;
  readonly logger: Logger;
}

/**
 * Tells those who want it of the problems of the front page. The message is a task like any other, made in the write that
 * notes what was told: of several consoles one tells, and a crash neither loses nor repeats it.
 */
export class ProblemTeller {
  readonly #parts: TellerParts;
  readonly #stopping = new AbortController();
  readonly #looking: NodeJS.Timeout;
  #isBusy = false;
  /** As they were when a coordinator answered last. */
  #targets: readonly NotifyTarget[] = [];
  /** The problems that were told when no coordinator answered any more. */
  #away: readonly Problem[] | undefined;
  /** Why problems cannot be told, as it was reported last. */
  #obstacle = '';

  constructor(parts: TellerParts) {
    this.#parts = parts;
    this.#looking = setInterval(() => void this.#look(), LOOK_MS);
  }

  stop(): void {
    clearInterval(this.#looking);
    this.#stopping.abort();
  }

  async #look(): Promise<void> {
    if (this.#isBusy) return;
    this.#isBusy = true;
    try {
      await this.#readTargets();
      this.#obstacle = '';
      if (this.#targets.length === 0) return;
      // Read while a coordinator answers: that none does is told by a signed message, too.
      await this.#parts.sender.secrets();
      await this.#compare();
    } catch (error) {
      const reason = messageOf(error);
      if (reason !== this.#obstacle) this.#report({ reason });
      this.#obstacle = reason;
    } finally {
      this.#isBusy = false;
    }
  }

  async #readTargets(): Promise<void> {
    const known = this.#targets;
    this.#targets = await this.#do((store) => store.targets()).catch((error: unknown) => {
      // Otherwise nobody could be told that no coordinator answers.
      if (known.length > 0) return known;
      throw error;
    });
  }

  async #compare(): Promise<void> {
    const { away, reading, problems } = (await this.#parts.overview.get()).value;
    if (away !== undefined) {
      const began = problems.filter(({ code }) => code === 'no_coordinator');
      return this.#coordinatorsAway(away.since, began);
    }
    this.#coordinatorsBack();
    // What is not read yet would count as over.
    if (reading !== undefined) return;
    const { layout } = getSession(this.#parts.reeve);
    await this.#do(async (store) => {
      const { value: before, version } = await store.told();
      const now = Date.now();
      const news = newsOf(problems, before, now);
      if (news === undefined) return;
      const tasks = this.#targets.map(({ url }) =>
        buildNoticeTask({ to: url, event: news.event }, { taskId: newTaskId(), now }),
      );
      await store.tell(
        news.told,
        version,
        tasks.flatMap((task) => newTaskParts(layout, task)),
      );
    });
  }

  /** There is nobody who could keep a task: each console tries by itself. */
  #coordinatorsAway(since: number, began: readonly Problem[]): void {
    if (this.#away !== undefined || Date.now() - since < AWAY_MS) return;
    this.#away = began;
    this.#tellAtOnce(eventOf({ began, ended: [], open: began.length }, Date.now()));
  }

  #coordinatorsBack(): void {
    const ended = this.#away;
    if (ended === undefined) return;
    this.#away = undefined;
    this.#tellAtOnce(eventOf({ began: [], ended, open: 0 }, Date.now()));
  }

  #tellAtOnce(event: NoticeEvent): void {
    for (const { url, name } of this.#targets) {
      this.#try({ to: url, event, id: `msg_${newTaskId()}`, signal: this.#stopping.signal }).catch((error: unknown) => {
        this.#report({ target: name, reason: messageOf(error) });
      });
    }
  }

  async #try(message: Message): Promise<void> {
    for (let failures = 1; ; failures += 1) {
      try {
        await deliver(this.#parts.sender, message);
        return;
      } catch (error) {
        if (failures === TRIES || codeOf(error) === 'do_not_retry') throw error;
        await sleep(backoffMs(backoff, failures, Math.random), { signal: message.signal });
      }
    }
  }

  #report(facts: object): void {
    if (this.#stopping.signal.aborted) return;
    this.#parts.logger.warn({ event: 'problems_not_told', ...facts }, 'cannot tell somebody of problems');
  }

  #do<T>(work: (store: NotifyStore) => Promise<T>): Promise<T> {
    const { link, layout } = getSession(this.#parts.reeve);
    return link.run((client) => work(new NotifyStore(client, layout.root)), { timeoutMs: READ_MS_MAX });
  }
}
