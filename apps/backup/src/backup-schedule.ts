import { hostname } from 'node:os';
import { type Backoff, backoffMs, type Logger, messageOf } from '@reeve/base';
import { retry } from '@reeve/base/async';
import { sleep } from '@reeve/base/timers';
import { type Context, withClient } from '@reeve/command/context';
import { Child } from '@reeve/command/processes/child';
import { toReport } from '@reeve/command/report-error';
import { identityEnvironment } from '@reeve/command/settings';
import { type BackupRecord, listCurrentFailures } from '@reeve/tasks';
import { readClusterId } from './create/cluster-id.ts';
import { recordSuccess, toFailure, updateRecord } from './record-outcome.ts';
import { findLock, RepositoryLock } from './repository/locks.ts';
import { listManifests, type Manifest } from './repository/manifest.ts';
import type { Repository } from './repository/repository.ts';

/** Spreads the servers that share a schedule, so that one of them sees the backup of another. */
const JITTER_MS_MAX = 30_000;
const RETRY_MS_MIN = 60_000;
/** A backup whose lock is older has probably crashed. Starting another one beside it is safe. */
const RUNNING_MS_MAX = 120_000;
const REACH_BACKOFF: Backoff = { baseMs: 500, factor: 2, ceilingMs: 10_000, jitter: 0.2 };
const STOP_GRACE_MS = 5_000;

export interface ScheduleOptions {
  readonly repository: Repository;
  readonly everyMs: number;
  /** The arguments of the `reeve` command that takes one backup. */
  readonly args: readonly string[];
  readonly logger: Logger;
}

/**
 * Returns how long the newest complete backup remains fresh. One that is dated more than a period ahead counts as
 * stale.
 */
export function findFreshMs(newest: Pick<Manifest, 'at'> | undefined, everyMs: number, now: number): number {
  const ageMs = now - (newest?.at ?? Number.NEGATIVE_INFINITY);
  return ageMs < -everyMs ? 0 : Math.max(0, Math.min(everyMs, everyMs - ageMs));
}

/** Takes a due backup, unless another one is starting or running. The lock also covers the start of the backup's process. */
export async function backUpAlone(
  repository: Repository,
  isDue: () => Promise<boolean>,
  takeBackup: () => Promise<void>,
): Promise<'fresh' | 'busy'> {
  if (!(await isDue())) return 'fresh';
  return RepositoryLock.hold(repository, { kind: 'schedule' }, async (lock) => {
    const since = Date.now() - RUNNING_MS_MAX;
    // Check the locks before `isDue`: a backup writes its manifest before it releases its lock, so one of the checks
    // sees it.
    if ((await lock.hasRival(since)) || (await findLock(repository, 'backup', since)) !== undefined) return 'busy';
    if (await isDue()) await takeBackup();
    return 'fresh';
  });
}

/**
 * Takes a backup whenever the destination has no recent one. Servers need no election for that: if they share the
 * destination, one backup satisfies all, and if each has its own disk, each keeps a full set.
 */
export class BackupSchedule {
  readonly #context: Context;
  readonly #options: ScheduleOptions;
  readonly #stopping = new AbortController();
  readonly #running: Promise<void>;
  #child: Child | undefined;
  #failures = 0;
  #problem: string | undefined;

  /** @param context of the default namespace */
  constructor(context: Context, options: ScheduleOptions) {
    this.#context = { ...context, stop: this.#stopping.signal, signal: this.#stopping.signal };
    this.#options = options;
    this.#running = this.#run();
  }

  /** Why the cluster cannot report on this schedule. */
  get problem(): string | undefined {
    return this.#problem;
  }

  async stop(): Promise<void> {
    this.#stopping.abort();
    await Promise.all([this.#child?.stop(STOP_GRACE_MS), this.#running]);
  }

  async #run(): Promise<void> {
    const { everyMs } = this.#options;
    const { signal } = this.#stopping;
    for (let waitMs = 0; ;) {
      await sleep(waitMs + Math.random() * Math.min(JITTER_MS_MAX, everyMs / 10), { signal }).catch(() => undefined);
      if (signal.aborted) return;
      waitMs = await this.#backUpIfDue().catch((error: unknown) => (signal.aborted ? 0 : this.#fail(error)));
    }
  }

  /** Waits until the cluster runs and has recorded the schedule. Until then, it cannot report a failure either. */
  #reachCluster(): Promise<string> {
    const reach = async () => {
      const cluster = await withClient(this.#context, (client) => readClusterId(client, this.#context.settings.root));
      await this.#record(() => ({}));
      this.#problem = undefined;
      return cluster;
    };
    return retry(reach, {
      backoff: REACH_BACKOFF,
      signal: this.#stopping.signal,
      onError: (error, { waitMs }) => {
        this.#problem = 'cannot record the schedule in the cluster';
        this.#options.logger.warn(
          { event: 'backup_waiting', reason: messageOf(error), waitMs },
          'cannot record the backup schedule in the cluster; retrying',
        );
      },
    });
  }

  /** Returns the time until the next check. */
  async #backUpIfDue(): Promise<number> {
    const { repository, everyMs } = this.#options;
    const cluster = await this.#reachCluster();
    const findNewest = async () =>
      listManifests(await repository.listBackups()).find((one) => one.cluster === cluster && one.problems.length === 0);
    // After a failure, such as a failed prune, back up even if a fresh backup exists, to show that this host works
    // again.
    const isDue = async () => this.#failures > 0 || findFreshMs(await findNewest(), everyMs, Date.now()) === 0;
    if ((await backUpAlone(repository, isDue, () => this.#takeBackup())) === 'busy')
      return Math.min(everyMs / 4, RETRY_MS_MIN);
    const newest = await findNewest();
    this.#failures = 0;
    await this.#record((record) => ({
      ...(newest && recordSuccess(record, newest, repository.name)),
      failing: listOtherFailures(record),
    }));
    return findFreshMs(newest, everyMs, Date.now());
  }

  /** Runs the backup in a child process, because it needs as much memory as a coordinator, and the exit frees that. */
  async #takeBackup(): Promise<void> {
    const { settings, stop } = this.#context;
    const { args, logger } = this.#options;
    stop.throwIfAborted();
    const cluster = { REEVE_CONNECT: settings.connect, REEVE_ROOT: settings.root, REEVE_NAMESPACE: undefined };
    const env = { ...identityEnvironment(settings), ...cluster };
    this.#child = new Child({ name: 'backup', args, env, log: 'inherit', stop });
    const [facts] = await Promise.all([this.#child.ready, this.#child.exited]);
    logger.info({ event: 'backup_finished', ...facts }, 'the scheduled backup has finished');
  }

  /** Returns the time until the next try. */
  async #fail(error: unknown): Promise<number> {
    const { everyMs, logger } = this.#options;
    const backoff: Backoff = { baseMs: Math.min(RETRY_MS_MIN, everyMs), factor: 2, ceilingMs: everyMs, jitter: 0 };
    const waitMs = backoffMs(backoff, ++this.#failures, Math.random);
    const failure = toFailure(messageOf(error).replace(/^backup: /, ''));
    const { advice } = toReport(error);
    logger.error(
      { event: 'backup_failed', reason: failure.message, advice, waitMs },
      'the scheduled backup has failed; retrying',
    );
    await this.#record((record) => ({ lastFailure: failure, failing: [...listOtherFailures(record), failure] })).catch(
      (cause: unknown) => logger.debug({ reason: messageOf(cause) }, 'cannot record the failed backup'),
    );
    return waitMs;
  }

  #record(change: (record: BackupRecord) => BackupRecord): Promise<void> {
    const { everyMs } = this.#options;
    return updateRecord(this.#context, (record) => ({
      schedule: { everyMs, since: record.schedule?.since ?? Date.now() },
      ...change(record),
    }));
  }
}

function listOtherFailures(record: BackupRecord): NonNullable<BackupRecord['failing']> {
  return listCurrentFailures(record, Date.now()).filter(({ host }) => host !== hostname());
}
