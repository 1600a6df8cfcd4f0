import { codeOf } from '@reeve/base';
import type { CensusRound, UncountedTask } from '@reeve/scheduler';
import { countTasksPerRead, estimateTaskBytes, readChangeZxid, STATE_FOLDERS } from '@reeve/task-store';
import { encodeCounts, type PathKind, type TaskId } from '@reeve/tasks';
import {
  BaseController,
  type Controller,
  type EventType,
  isTaskState,
  type TermParts,
  type Work,
} from './controller.ts';

/** A round begins this long after the first change, so that it covers many and delays no assignment. */
const DELAY_MS = 200;
/** With thousands of queues, the delay grows so that the record takes at most this bandwidth. */
const BYTES_PER_MS = 250;
/** A round visits every queue, even if they are too many for the record. */
const QUEUES_PER_MS = 5;
/** While the scheduler has more unread tasks or bytes, a round would only repeat its reads. */
const UNREAD_MAX = 2_000;
const UNREAD_BYTES_MAX = 4 * 1024 * 1024;
const TASKS_PER_READ = 240;
/** A round of several reads waits this much longer, because the scheduler is usually about to read the same records. */
const BURST_DELAY_MS = 800;

export interface CountsControllerOptions
  extends TermParts<'client' | 'layout' | 'store' | 'state' | 'clock' | 'logger'> {
  readonly retainGraceMs: number;
}

/** Runs the rounds of the census, and publishes their counts. Idle while no task changes. */
export class CountsController extends BaseController<CountsControllerOptions> implements Controller {
  readonly followsTasks = true;
  readonly #folders = STATE_FOLDERS.map((folder) => `${this.options.layout[folder]}/`);
  /** The znode that was last created or deleted in those folders, unless a round has covered it. */
  #lastChanged: string | undefined;
  #zxid: number | undefined;
  #beginAt: number | undefined;
  #delayMs = DELAY_MS;
  #postponedMs = 0;
  #hasWarned = false;
  #isStopped = false;

  get dueAt(): number | undefined {
    return this.isBusy ? undefined : (this.#beginAt ?? this.options.state.census.outdatedAt);
  }

  changed(path: string, type: EventType, kind?: PathKind['kind']): void {
    if (type === 'data_changed') return;
    if (isTaskState(kind) || this.#folders.some((folder) => path.startsWith(folder))) this.#lastChanged = path;
  }

  work(): Work | undefined {
    if (this.isBusy) return undefined;
    const { client, layout, state, clock } = this.options;
    const now = clock.now();
    if (this.#lastChanged !== undefined || (state.census.outdatedAt ?? Infinity) <= now)
      this.#beginAt ??= now + this.#delayMs;
    if (this.#beginAt === undefined || now < this.#beginAt) return undefined;
    const isBurst = state.census.uncounted > TASKS_PER_READ && this.#postponedMs < BURST_DELAY_MS;
    const unreadMax = Math.min(UNREAD_MAX, UNREAD_BYTES_MAX / estimateTaskBytes(client, layout.tasks));
    this.isBusy = !isBurst && state.statistics.counts.unread <= unreadMax;
    this.#postponedMs = this.isBusy ? 0 : this.#postponedMs + this.#delayMs;
    this.#beginAt = this.isBusy ? undefined : now + this.#delayMs;
    return this.isBusy ? () => this.#runRound() : undefined;
  }

  /** The next term counts the same task views, so a round in flight must leave them alone. */
  stop(): void {
    this.#isStopped = true;
    this.options.state.census.stop();
  }

  async #runRound(): Promise<void> {
    const { client, layout, state, store, clock } = this.options;
    this.#zxid = await this.#readZxid();
    if (this.#isStopped) return;
    const round = state.census.beginRound(clock.now());
    for (let at = 0; at < round.uncounted.length;) {
      const count = Math.min(TASKS_PER_READ, countTasksPerRead(client, layout.tasks, layout.statuses));
      const tasks = round.uncounted.slice(at, at + count);
      at += count;
      await this.#count(round, tasks);
      if (this.#isStopped) return;
    }
    const pins = state.census.endRound(round);
    const missingChanges = state.census.listMissingChanges();
    const failures = state.outcomes.list(clock.now());
    const counts = { queues: round.tallies, pins, missingChanges, ...(failures.length > 0 && { failures }) };
    const data = encodeCounts({ epoch: store.epoch, zxid: this.#zxid, ...counts });
    await this.#publish(data);
    this.#delayMs = Math.max(DELAY_MS, data.length / BYTES_PER_MS, round.tallies.size / QUEUES_PER_MS);
    this.isBusy = false;
  }

  /** A full coordinator or a wrong ACL can refuse this write, which must not end the term. */
  async #publish(data: Buffer): Promise<void> {
    const { store, layout, logger } = this.options;
    try {
      await store.put(layout.counts, data);
      this.#hasWarned = false;
    } catch (error) {
      const code = codeOf(error);
      if (code !== 'no_auth' && code !== 'quota_exceeded') throw error;
      if (this.#hasWarned) return;
      this.#hasWarned = true;
      logger.warn({ event: 'counts_unpublished', code }, 'cannot publish the task counts; clients estimate them');
    }
  }

  /** Events arrive in order, and before any reply that shows their write. So the census has seen all up to this zxid. */
  async #readZxid(): Promise<number> {
    const { client, layout } = this.options;
    const path = this.#lastChanged;
    this.#lastChanged = undefined;
    if (this.#zxid === undefined) return readChangeZxid(client, layout);
    const folder = path === undefined ? undefined : await client.exists(path.slice(0, path.lastIndexOf('/')));
    return Math.max(this.#zxid, folder?.pzxid ?? 0);
  }

  async #count(round: CensusRound, tasks: readonly UncountedTask[]): Promise<void> {
    const { state, store, clock, retainGraceMs } = this.options;
    const read = async <T>(record: keyof UncountedTask['needs'], readAll: (ids: TaskId[]) => Promise<readonly T[]>) => {
      const some = tasks.filter(({ needs }) => needs[record]);
      const found = await readAll(some.map(({ view }) => view.taskId));
      return new Map(some.map((task, at) => [task, found[at]]));
    };
    const [specs, retries, statuses] = await Promise.all([
      read('spec', (taskIds) => store.readSpecs(taskIds)),
      read('retry', (taskIds) => store.readRetries(taskIds)),
      read('status', (taskIds) => store.readStatuses(taskIds)),
    ]);
    // Counted from now, because after an outage the waiting callers have to reconnect too.
    const keepUntil = clock.now() + retainGraceMs;
    for (const task of tasks) {
      const records = { spec: specs.get(task), retry: retries.get(task), status: statuses.get(task) };
      if (!state.census.learn(round, task, records)) continue;
      state.expiringTasks.learn(task.view, records, keepUntil);
      if (records.spec?.kind === 'found') state.outcomes.learnSpec(task.view, records.spec.value);
      if (records.status?.kind === 'found') state.outcomes.learnStatus(task.view, records.status.value, round.now);
    }
  }
}
