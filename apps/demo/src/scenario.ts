import { sleep } from '@reeve/base/timers';
import { CliError } from '@reeve/command/cli-error';
import type { Child } from '@reeve/command/processes/child';
import { connect, type Reeve, type TaskHandle, type TaskId, type TaskStatus } from '@reeve/sdk';
import { UNSECURED } from '@reeve/sdk-core/connecting';
import type { Cluster, Member } from './cluster.ts';
import { measureText } from './handlers.ts';
import { Timeline } from './timeline.ts';

export type DemoEvent =
  | { readonly kind: 'starting'; readonly processes: number }
  | { readonly kind: 'serving'; readonly primary: string; readonly connect: string }
  | { readonly kind: 'submitted'; readonly tasks: number; readonly ms: number }
  | { readonly kind: 'progress'; readonly finished: number; readonly tasks: number }
  | { readonly kind: 'killed'; readonly what: string; readonly pid: number | undefined }
  | { readonly kind: 'recovered'; readonly what: string; readonly ms: number };

export interface ScenarioOptions {
  readonly cluster: Cluster;
  readonly coordinators: number;
  /** One task is submitted per file. */
  readonly files: readonly string[];
  /** The number of bytes that each task hashes, which sets its duration. */
  readonly hashedBytes: number;
  readonly ledger: string;
  readonly signal: AbortSignal;
  readonly onEvent: (event: DemoEvent) => void;
}

export interface Recovery {
  /** From killing the primary to the first assignment by its successor. */
  readonly failoverMs: number;
  /** From killing a worker until its last task is reassigned. */
  readonly reassignmentMs: number;
  readonly reassigned: number;
  /** From killing the coordinator to the first successful request. */
  readonly outageMs: number;
}

export interface ScenarioResult {
  readonly taskIds: readonly TaskId[];
  /** The final status of each task, in the order of the files. */
  readonly statuses: readonly TaskStatus[];
  readonly recovery: Recovery;
  /** Tasks whose final status was written more than once. */
  readonly finishedTwice: number;
}

const MASTERS = 3;
const WORKERS = 4;
/** The fraction of finished tasks at which each process is killed. */
const killAt = { primary: 0.12, worker: 0.4, coordinator: 0.7 };
/** Small batches give tasks different submit times, so that requeued tasks, being older, run first. */
const BATCH = 20;
/** Polling limits for finding a busy worker. */
const POLLS_MAX = 200;
const POLL_MS = 20;
/** Timeout per step. A small machine needs a tenth of it. */
const STEP_TIMEOUT_MS = 60_000;

/** The demo scenario: submits tasks and kills a master, a worker and a coordinator. */
export class Scenario {
  readonly #options: ScenarioOptions;
  readonly #workers: Member[] = [];
  readonly #masters: Member[] = [];
  readonly #reeve: Reeve;
  readonly #timeline: Timeline;
  #finished = 0;

  private constructor(options: ScenarioOptions, parts: { readonly reeve: Reeve; readonly timeline: Timeline }) {
    this.#options = options;
    this.#reeve = parts.reeve;
    this.#timeline = parts.timeline;
  }

  /** Starts the cluster and runs the scenario. */
  static async run(options: ScenarioOptions): Promise<ScenarioResult> {
    const { cluster } = options;
    options.onEvent({ kind: 'starting', processes: options.coordinators + MASTERS + WORKERS });
    await cluster.coordinators.start();
    const masters = await Promise.all(
      Array.from({ length: MASTERS }, (_, at) => cluster.startMaster(`master-${at + 1}`)),
    );
    const workers = await Promise.all(Array.from({ length: WORKERS }, () => cluster.startWorker()));
    const reeve = await connect({ connect: cluster.connect, ...UNSECURED });
    const timeline = await Timeline.open(cluster.connect);
    const scenario = new Scenario(options, { reeve, timeline });
    scenario.#masters.push(...masters);
    scenario.#workers.push(...workers);
    try {
      return await scenario.#run();
    } finally {
      await Promise.all([reeve.close(), timeline.close()]);
    }
  }

  async #run(): Promise<ScenarioResult> {
    const { cluster, onEvent } = this.#options;
    onEvent({ kind: 'serving', primary: await this.#primary(), connect: cluster.connect });
    const tasks = await this.#submit();
    const finishing = Promise.all(tasks.map((task) => this.#finish(task, tasks.length)));
    // If a step fails, the pending waits reject too. Ignore those rejections.
    finishing.catch(() => {});
    await this.#untilShare(killAt.primary, tasks.length);
    const failoverMs = await this.#killPrimary();
    await this.#untilShare(killAt.worker, tasks.length);
    const moved = await this.#killWorker();
    await this.#untilShare(killAt.coordinator, tasks.length);
    const outageMs = await this.#killCoordinator();
    const statuses = await finishing;
    const taskIds = tasks.map(({ taskId }) => taskId);
    const finishedTwice = this.#timeline.finishedTwice + (await this.#timeline.overwritten(taskIds));
    return { taskIds, statuses, recovery: { failoverMs, ...moved, outageMs }, finishedTwice };
  }

  async #submit(): Promise<readonly TaskHandle[]> {
    const { files, hashedBytes, ledger, signal, onEvent } = this.#options;
    const startedAt = Date.now();
    const requests = files.map((file) => ({ handler: measureText.name, payload: { file, hashedBytes, ledger } }));
    const tasks = await this.#reeve.submitAll(requests, { signal, batchMax: BATCH });
    onEvent({ kind: 'submitted', tasks: tasks.length, ms: Date.now() - startedAt });
    return tasks;
  }

  async #finish(task: TaskHandle, tasks: number): Promise<TaskStatus> {
    const status = await task.finished({ signal: this.#options.signal });
    this.#finished += 1;
    this.#options.onEvent({ kind: 'progress', finished: this.#finished, tasks });
    return status;
  }

  /** Kills the primary and waits until another master assigns tasks. */
  async #killPrimary(): Promise<number> {
    const primary = await this.#primary();
    const { terms } = this.#timeline;
    const killedAt = this.#kill(`${primary}, the primary`, this.#masters.find(({ id }) => id === primary)?.child);
    // Events arrive in write order and a deposed primary cannot write, so later terms belong to the successor.
    const first = () => this.#timeline.firstAssigned(({ term }) => term > terms);
    await this.#until(() => first() !== undefined, 'another master to assign tasks');
    const failoverMs = (first()?.at ?? killedAt) - killedAt;
    this.#options.onEvent({ kind: 'recovered', what: `${await this.#primary()} is primary`, ms: failoverMs });
    return failoverMs;
  }

  /** Kills the busiest worker, starts a replacement, and waits until its tasks are reassigned. */
  async #killWorker(): Promise<{ readonly reassignmentMs: number; readonly reassigned: number }> {
    const timeline = this.#timeline;
    const { victim, count } = await this.#busiestWorker();
    const killedAt = this.#kill(`${victim.id}, running ${count} tasks`, victim.child);
    const taskIds = await timeline.assignmentsOf(victim.id);
    this.#workers.push(await this.#options.cluster.startWorker());
    const movedAt = (taskId: TaskId) =>
      timeline.firstAssigned((one) => one.taskId === taskId && one.workerId !== victim.id && one.at >= killedAt)?.at;
    // A result from the killed worker may still be in flight. That task finishes instead of being reassigned.
    const isSettled = (taskId: TaskId) => movedAt(taskId) !== undefined || timeline.hasFinished(taskId);
    await this.#until(() => taskIds.every(isSettled), 'the tasks of the killed worker to be reassigned');
    const moved = taskIds.map(movedAt).filter((at) => at !== undefined);
    const reassignmentMs = Math.max(0, ...moved.map((at) => at - killedAt));
    this.#options.onEvent({ kind: 'recovered', what: `${moved.length} tasks reassigned`, ms: reassignmentMs });
    return { reassignmentMs, reassigned: moved.length };
  }

  /**
   * Kills the only coordinator or the leader, and restarts it. An ensemble recovers without waiting for the restart.
   */
  async #killCoordinator(): Promise<number> {
    const { cluster, coordinators, onEvent, signal } = this.#options;
    const { what, child } = await cluster.coordinators.leader();
    const killedAt = this.#kill(what, child);
    if (coordinators === 1) await cluster.coordinators.restart(child);
    await this.#reeve.masters({ signal });
    await this.#timeline.reachQuorum();
    const outageMs = Date.now() - killedAt;
    const how = coordinators === 1 ? 'the coordinator restarted from its log' : 'the other coordinators took over';
    onEvent({ kind: 'recovered', what: how, ms: outageMs });
    if (coordinators > 1) await cluster.coordinators.restart(child);
    return outageMs;
  }

  #kill(what: string, child: Child | undefined): number {
    const killedAt = Date.now();
    child?.kill();
    this.#options.onEvent({ kind: 'killed', what, pid: child?.pid });
    return killedAt;
  }

  /** Waits until a worker has tasks, and returns the one with the most. */
  async #busiestWorker(): Promise<{ readonly victim: Member; readonly count: number }> {
    for (let polls = 0; polls < POLLS_MAX; polls += 1) {
      const busy = new Map((await this.#reeve.workers()).map(({ workerId, assigned }) => [workerId, assigned]));
      const [victim] = this.#workers.toSorted((a, b) => (busy.get(b.id) ?? 0) - (busy.get(a.id) ?? 0));
      const count = victim === undefined ? 0 : (busy.get(victim.id) ?? 0);
      if (victim !== undefined && count > 0) return { victim, count };
      await sleep(POLL_MS);
    }
    throw new CliError(
      { code: 'different' },
      'No worker has a task to interrupt: the files were processed too quickly',
    );
  }

  async #primary(): Promise<string> {
    const { primary } = await this.#reeve.status({ signal: this.#options.signal });
    if (primary !== undefined) return primary.masterId;
    const { terms } = this.#timeline;
    await this.#until(() => this.#timeline.terms > terms, 'a master to become primary');
    return this.#primary();
  }

  #untilShare(share: number, tasks: number): Promise<void> {
    return this.#until(() => this.#finished >= share * tasks, `${share * 100}% of the tasks to finish`);
  }

  #until(condition: () => boolean, what: string): Promise<void> {
    return this.#timeline.until(condition, { what, timeoutMs: STEP_TIMEOUT_MS, signal: this.#options.signal });
  }
}
