/* The steps of a plan that submit generated tasks, and that act on them as an operator would. */
import { randomUUID } from 'node:crypto';
import { deferred } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Reeve, TaskHandle, TaskId } from '@reeve/sdk';
import { toPauseKey } from '@reeve/tasks';
import { actionsOn } from '../action.ts';
import { RIVAL_PREFIX } from '../checkers/task.ts';
import type { Cluster } from '../cluster.ts';
import type { Recorder } from '../recorder.ts';
import { requireProcess } from '../runtime/process.ts';
import { TUNED } from '../settings.ts';
import { DEFAULT_SETUP, type Setup } from '../setup.ts';
import type { Client } from '../workloads/client.ts';
import type { Job, LimitChange } from './observations.ts';
import { buildOptions, dropConflicts, OPTION_CHOICES, QUEUES, toHandlerName } from './options.ts';
import type { Program } from './program.ts';
import { isTaskOver } from './signal-sender.ts';
import { recordSubmission } from './submissions.ts';

export interface OperatorContext {
  readonly client: Client;
  readonly operator: Operator;
  readonly program: Program;
}

const action = actionsOn<OperatorContext, Promise<unknown>>();

const FLAG = [0, 1];
const TASK = [0];
const SUBMIT_CHOICES = Object.fromEntries(Object.entries(OPTION_CHOICES).map(([name, own]) => [name, [0, ...own]]));

/** `task` is the number that a `submit` step has given to its first task. An action on a missing task does nothing. */
export const OPERATOR_ACTIONS = {
  submit: action(
    { task: TASK, count: [1], gapMs: [0], durable: FLAG, ...SUBMIT_CHOICES },
    async ({ client, operator, program }, { task, count, gapMs, ...args }) => {
      const job = { args: dropConflicts(args, ''), program, lineage: '' };
      const submits = [];
      for (let index = 0; index < count; index += 1) {
        submits.push(operator.submit(client, { ...job, name: index === 0 ? `${task}` : `${task}+${index}` }));
        if (gapMs > 0) await Promise.all([submits.at(-1), sleep(gapMs)]);
      }
      await Promise.all(submits);
    },
  ),

  /** Cancels the task, or its newest unfinished child. `again` then submits the same job at once. */
  'cancel-task': action(
    { task: TASK, force: [0, 0, 0, 1], child: [0, 0, 0, 1], again: [0, 0, 1], cascade: [0] },
    ({ client, operator }, { task, force, child, again, cascade }) =>
      operator.withTask(client, task, async (handle, job) => {
        const target = child === 1 ? operator.findChild(client, handle) : handle;
        if (target !== undefined) await client.call('cancel', target, { force: force === 1, cascade: cascade === 1 });
        if (again === 1) await operator.submit(client, { ...job, name: `${job.name}+again` });
      }),
  ),

  /**
   * Retries the task `waitMs` after it has finished, and cancels the new run after `cancelMs`, unless that is 0. `rival`
   * sends another retry (1) or a deletion (2) at the same time. `byFilter` selects it by a tag that its children have too.
   */
  'retry-task': action(
    {
      task: TASK,
      fresh: [0, 0, 1],
      waitMs: [0, 30, 2_500],
      cancelMs: [0, 0, 0, 1, 200],
      rival: [0, 0, 0, 1, 2],
      byFilter: [0, 0, 0, 1],
    },
    ({ client, operator }, { task, fresh, waitMs, cancelMs, rival, byFilter }) =>
      operator.afterFinish(client, task, async (handle) => {
        if (waitMs > 0) await sleep(waitMs);
        const options = { fresh: fresh === 1 };
        const retry = () => client.retryAnyway(handle, options);
        if (rival > 0) await Promise.all([retry(), rival === 1 ? retry() : client.change('delete', handle)]);
        else if (
          byFilter === 0 ||
          !operator.isKept(handle) ||
          (await client.changeFamily('retry', handle, options)).error
        )
          await retry();
        if (cancelMs > 0) await sleep(cancelMs).then(() => client.call('cancel', handle));
      }),
  ),

  /** Retries a durable task with `repeatCaught` when it has finished. */
  'repeat-caught': action({ task: TASK }, ({ client, operator }, { task }) =>
    operator.afterFinish(client, task, (handle) => client.call('retry', handle, { repeatCaught: true })),
  ),

  /**
   * Deletes the task when it has finished, with two calls at once if `twice`. With `child`, it tries at once to delete the
   * first task that it has submitted or joined.
   */
  'delete-task': action({ task: TASK, child: [0], twice: [0, 0, 1] }, ({ client, operator }, { task, child, twice }) =>
    child === 1
      ? operator.withTask(client, task, (handle) => operator.deleteFirstChild(client, handle))
      : operator.afterFinish(client, task, (handle) =>
          Promise.all(Array.from({ length: 1 + twice }, () => client.change('delete', handle))),
        ),
  ),

  /**
   * Retries (0) or deletes (1) the task `waitMs` after its run has finished, whatever other actions are doing with it. The
   * actions above wait for each other, so that each concerns its own run.
   */
  'race-task': action(
    { task: TASK, deletes: FLAG, fresh: FLAG, waitMs: [0] },
    ({ client, operator }, { task, deletes, fresh, waitMs }) =>
      operator.withTask(client, task, async (handle) => {
        await client.finished(handle);
        await sleep(waitMs);
        if (deletes === 1) return client.change('delete', handle);
        return client.retryAnyway(handle, { fresh: fresh === 1, by: RIVAL_PREFIX + client.recorder.now().position });
      }),
  ),

  /** Deletes the task and its descendants by their tag, from a client that is killed after the `writes`th write. */
  'delete-and-crash': action({ task: TASK, writes: [1, 2, 3, 5] }, ({ client, operator }, { task, writes }) =>
    operator.afterFinish(client, task, () => operator.deleteAndCrash(task, writes)),
  ),

  'move-task': action({ task: TASK, to: [1, 0, 2, 3] }, ({ client, operator }, { task, to }) =>
    operator.withTask(client, task, (handle) => client.change('move', handle, QUEUES[to])),
  ),

  'start-task': action({ task: TASK }, ({ client, operator }, { task }) =>
    operator.withTask(client, task, (handle) => client.call('start', handle)),
  ),

  /** Sends a signal that no wait accepts. Its name sorts before the awaited ones (0), or begins with one of them (1). */
  'stray-signal': action({ task: TASK, name: FLAG }, ({ client, operator }, { task, name }) =>
    operator.withTask(client, task, (handle) =>
      client.reeve
        .task(handle.taskId)
        .sendSignal(name === 0 ? 'afar' : 'gone', 0, { id: randomUUID() })
        .catch((error: unknown) => {
          if (!isTaskOver(error)) throw error;
        }),
    ),
  ),

  /** Pauses the queue `default` (0) or `other` (3), or the plain (1) or durable (2) handler. */
  'pause-tasks': action({ what: [0, 0, 1, 2], ms: [300, 1_500, 4_000] }, async ({ operator }, { what, ms }) => {
    const queue = { 0: 'default', 3: 'other' }[what];
    const name = queue ?? toHandlerName({ durable: what - 1 });
    const setting = { subject: `pause ${name}`, key: queue ? `pauses/${name}` : toPauseKey(name) };
    await operator.changeLimit({ ...setting, limit: 0, value: { since: Date.now(), by: 'simulator' } });
    await sleep(ms);
    await operator.changeLimit({ ...setting, limit: Number.POSITIVE_INFINITY, value: undefined });
  }),

  'release-holds': action({}, ({ operator }) => operator.releaseHolds()),

  /** Sets the concurrency limit of the queue or the key family `tuned`; 0 removes it. */
  'set-limit': action({ ofKey: FLAG, limit: [1, 1, 2, 0] }, ({ operator }, { ofKey, limit }) =>
    operator.changeLimit({
      subject: `${ofKey === 1 ? 'key' : 'queue'} ${TUNED}`,
      key: ofKey === 1 ? `limits/${TUNED}/atOnce` : `queues/${TUNED}/limit`,
      limit: limit || Number.POSITIVE_INFINITY,
      value: limit || undefined,
    }),
  ),
} as const;

export type OperatorActionName = keyof typeof OPERATOR_ACTIONS;

interface LimitRequest extends Pick<LimitChange, 'subject' | 'limit'> {
  readonly key: string;
  /** Undefined removes the key. */
  readonly value: Parameters<Cluster['publish']>[1];
}

/** The state that the operator's steps of one run share. */
export class Operator {
  readonly #cluster: Cluster;
  readonly #recorder: Recorder;
  readonly #retainMax: number;
  readonly #tasks = new Map<string, { readonly taskId: TaskId; readonly job: Job }>();
  /** The last action in line, by subject. Each waits for the run that the one before it has begun. */
  readonly #lines = new Map<string, Promise<void>>();

  constructor(cluster: Cluster, recorder: Recorder, { retainMax }: Setup) {
    this.#retainMax = retainMax;
    this.#cluster = cluster;
    this.#recorder = recorder;
  }

  async submit(client: Client, job: Job): Promise<void> {
    const start = this.#recorder.now();
    const options = buildOptions(job.args, job.lineage);
    const tags = { ...options.tags, family: job.name };
    const task = await recordSubmission(this.#recorder, { job }, () =>
      client.reeve.submit(toHandlerName(job.args), job, { ...options, tags }),
    );
    if (task === undefined || task.joined) return;
    client.recordSubmit(task, start);
    this.#tasks.set(job.name, { taskId: task.taskId, job });
  }

  async withTask(client: Client, task: number, act: (handle: TaskHandle, job: Job) => Promise<unknown>): Promise<void> {
    const found = this.#tasks.get(`${task}`);
    if (found !== undefined) await act(client.reeve.task(found.taskId), found.job);
  }

  afterFinish(client: Client, task: number, act: (handle: TaskHandle) => Promise<unknown>): Promise<void> {
    return this.withTask(client, task, (handle) =>
      this.#inLine(handle.taskId, () => client.finished(handle).then(() => act(handle))),
    );
  }

  /** Whether the task is certain to exist. Without it, a filter would select its children on their own. */
  isKept({ taskId }: TaskHandle): boolean {
    const task = this.#recorder.ledger.tasks.get(taskId);
    return task?.isDeleted === false && task.spec.retainMs === undefined && this.#retainMax === DEFAULT_SETUP.retainMax;
  }

  findChild(client: Client, { taskId }: TaskHandle): TaskHandle | undefined {
    const child = [...this.#recorder.ledger.unfinished].findLast(({ spec }) => spec.parent === taskId);
    return child && client.reeve.task(child.id as TaskId);
  }

  async deleteFirstChild(client: Client, parent: TaskHandle): Promise<void> {
    const { taskId } = this.#recorder.observations.submissions.find(({ pass }) => pass?.taskId === parent.taskId) ?? {};
    if (taskId !== undefined) await client.change('delete', client.reeve.task(taskId));
  }

  deleteAndCrash(task: number, writes: number): Promise<void> {
    // The clocks of the workers may be ahead.
    const remove = (reeve: Reeve) => reeve.tasks.delete({ tags: { family: `${task}` } }, { upTo: Date.now() + 60_000 });
    return this.#inOwnProcess((onDone) => this.#cluster.crashDuring(remove, writes, onDone));
  }

  changeLimit({ subject, limit, key, value }: LimitRequest): Promise<void> {
    return this.#inLine(subject, async () => {
      const change: LimitChange = { subject, limit, start: this.#recorder.now() };
      this.#recorder.observations.limitChanges.push(change);
      await this.#inOwnProcess((onDone) => this.#cluster.publish(key, value, onDone));
      change.end = this.#recorder.now();
    });
  }

  async releaseHolds(): Promise<void> {
    const release = { start: this.#recorder.now() };
    this.#recorder.observations.holdReleases.push(release);
    await this.#inOwnProcess((onDone) => this.#cluster.releaseHolds(onDone));
    Object.assign(release, { end: this.#recorder.now() });
  }

  async #inLine(subject: string, act: () => Promise<unknown>): Promise<void> {
    const earlier = this.#lines.get(subject);
    const done = deferred();
    this.#lines.set(subject, done.promise);
    if (earlier !== undefined) await this.#inOwnProcess((onDone) => void earlier.then(onDone));
    await act().finally(done.resolve);
  }

  /** Waits for an event of another process, and continues in the caller's. */
  #inOwnProcess(begin: (onDone: () => void) => void): Promise<void> {
    const process = requireProcess();
    return new Promise((resolve) => begin(() => process.after(0, resolve)));
  }
}
