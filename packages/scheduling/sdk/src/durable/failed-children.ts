import { isDeepStrictEqual } from 'node:util';
import { type Backoff, backoffMs, eachLimited, ignoreCodes } from '@reeve/base';
import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import {
  existAll,
  isRetriedSince,
  readJournal,
  readJournalZnodes,
  readOutlines,
  runNumber,
  TaskStore,
  TaskStoreError,
  toSpecResult,
} from '@reeve/task-store';
import {
  classifyWork,
  decodeRetried,
  findRunEnd,
  hasSerialKey,
  isSettledChild,
  isWorkflow,
  type Layout,
  RecordError,
  type RecordResult,
  type Retried,
  type TaskId,
  type TaskSpec,
} from '@reeve/tasks';
import { listUndoneSteps } from '@reeve/tasks/journal';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { listTaskIds } from '../query/task-records.ts';
import { ReeveError } from '../reeve-error.ts';
import { ChildListings } from './child-listings.ts';

const POLLING: Backoff = { baseMs: 20, factor: 2, ceilingMs: 1_000, jitter: 0.5 };
const READS_IN_FLIGHT = 16;

/** Ignores that another client has retried or deleted a child. */
export const ignoreChanged = ignoreCodes('task_not_finished', 'task_unknown');

export interface FinishedParent {
  readonly taskId: TaskId;
  readonly run: number;
  /** Undefined for a workflow. */
  readonly journalZxid: number | undefined;
  /** The czxid of its status, if it was cancelled. */
  readonly cancelledZxid: number | undefined;
}

export interface FailedChild {
  readonly taskId: TaskId;
  readonly run: number;
  /** The next run of its parent. */
  readonly resumedBy: NonNullable<Retried['resumedBy']>;
  /** Whether a concurrent or interrupted call has already retried it for that run. */
  readonly isResumed: boolean;
  readonly submission: { readonly zxid: number; readonly position: number };
  readonly isSerial: boolean;
  /** The hash of its deduplication key. */
  readonly keyHash: string | undefined;
}

/** Finds the children that the retry of a durable task runs again. Listings are cached. */
export class FailedChildren {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #listings = new ChildListings();

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /**
   * Returns undefined unless the task is a durable handler, or a workflow that `force` has ended before its steps.
   *
   * @throws ReeveError `task_not_finished`, because a task that finishes just now would be retried without its children
   */
  readParent(taskId: TaskId, options: CallOptions): Promise<FinishedParent | undefined> {
    return this.#connection.run((client, request) => this.#readParent(client, taskId, request), options);
  }

  /** Waits for those that are being cancelled with the parent. Returns none for a workflow, which retries its steps itself. */
  async find(parent: FinishedParent, options: CallOptions): Promise<readonly FailedChild[]> {
    if (parent.journalZxid !== undefined)
      return this.#dropSettled(parent, await this.#findStopped(parent, options), options);
    await this.#awaitDescendants(parent, options);
    return [];
  }

  /**
   * Children are retried before their parent, and keep their payload. One that followed a step would run while that step is
   * still undone, for example to print a ticket for a released seat.
   *
   * @throws ReeveError `task_not_resumable`
   */
  async refuseUndoneWork(taskId: TaskId, children: readonly FailedChild[], options: CallOptions): Promise<void> {
    if (children.length === 0) return;
    const journal = await this.#connection.run(
      (client, request) => readJournalZnodes(client, { layout: this.#layout, taskId }, request).catch(ignoreUnreadable),
      options,
    );
    const znodes = journal?.znodes ?? [];
    const undone = listUndoneSteps(znodes.map(({ entry }) => entry));
    for (const { entry, mzxid } of znodes.filter(
      ({ entry }) => entry.state === 'succeeded' && undone.has(entry.name),
    )) {
      const child = children.find(({ isResumed, submission }) => !isResumed && submission.zxid > mzxid);
      if (child === undefined) continue;
      throw new ReeveError(
        { code: 'task_not_resumable', taskId },
        `Task ${taskId} cannot resume, because its child ${child.taskId} would build on the step ${JSON.stringify(entry.name)}, which was undone. To start over, retry the task with \`fresh\` (--fresh). If the child does not need that step, retry the child first.`,
      );
    }
  }

  /** Leaves out the children whose failure the handler has caught and built on. Its replay keeps that branch. */
  async #dropSettled(
    { taskId }: FinishedParent,
    children: readonly FailedChild[],
    options: CallOptions,
  ): Promise<readonly FailedChild[]> {
    if (children.length === 0) return children;
    const journal = await this.#connection.run(
      (client, request) => readJournal(client, { layout: this.#layout, taskId }, request).catch(ignoreUnreadable),
      options,
    );
    const settled = new Set(findRunEnd(journal?.entries ?? [])?.settledChildren);
    return children.filter((child) => !settled.has(child.taskId));
  }

  async #awaitDescendants(parent: FinishedParent, options: CallOptions): Promise<void> {
    await eachLimited(await this.#findStopped(parent, options), READS_IN_FLIGHT, async ({ taskId }) => {
      const child = await this.readParent(taskId, options).catch(ignoreChanged);
      if (child !== undefined) await this.#awaitDescendants(child, options);
    });
  }

  async #findStopped(parent: FinishedParent, options: CallOptions): Promise<readonly FailedChild[]> {
    const layout = this.#layout;
    const folder = parent.cancelledZxid === undefined ? 'statuses' : 'tasks';
    const candidates = await this.#listings.find(parent.taskId, folder, (name) =>
      this.#connection.run((client, request) => listTaskIds(client, { layout, request }, layout[name]), options),
    );
    await this.#awaitStopped(parent, candidates, options);
    return this.#connection.run(async (client, request) => {
      const statuses = await new TaskStore(client, layout).readStatusOutlines(candidates, request);
      const failed = candidates.filter(
        (_, at) => statuses[at]?.kind === 'found' && !isSettledChild(statuses[at].value),
      );
      const paths = failed.map((taskId) => layout.task(taskId));
      const tasks = await readOutlines(client, paths, request);
      return failed.flatMap((taskId, at) => toFailedChild(parent, taskId, tasks[at]) ?? []);
    }, options);
  }

  /** A cancelled parent may finish before its children. Retried then, it would only receive their cancellations. */
  async #awaitStopped(parent: FinishedParent, candidates: readonly TaskId[], options: CallOptions): Promise<void> {
    const { cancelledZxid } = parent;
    if (cancelledZxid === undefined) return;
    const layout = this.#layout;
    await this.#connection.run(async (client, _request, call) => {
      let stopping = candidates;
      for (let round = 1; ; round += 1) {
        const statuses = [parent.taskId, ...stopping].map((taskId) => layout.status(taskId));
        const [isParentFinished, ...isFinished] = await existAll(client, statuses, call.request);
        const unfinished = stopping.filter((_, at) => !isFinished[at]);
        const tasks = await readOutlines(
          client,
          unfinished.map((taskId) => layout.task(taskId)),
          call.request,
        );
        stopping = unfinished.filter(
          (_, at) => isChildOf(parent, toSpecResult(tasks[at])) && !isRetriedSince(tasks[at], cancelledZxid),
        );
        if (stopping.length === 0 || !isParentFinished) return;
        await call.pause(backoffMs(POLLING, round, Math.random));
        call.check({ what: `child ${stopping[0]} is still being cancelled. Retry later, or force its cancellation.` });
      }
    }, options);
  }

  async #readParent(
    client: Coordination,
    taskId: TaskId,
    request: RequestOptions,
  ): Promise<FinishedParent | undefined> {
    const layout = this.#layout;
    const store = new TaskStore(client, layout);
    const [, [spec], [status], journal] = await Promise.all([
      client.sync(layout.root, request),
      store.readSpecs([taskId], request),
      store.readStatuses([taskId], request),
      client.exists(layout.stepsOf(taskId), request),
    ]);
    if (spec?.kind !== 'found') return undefined;
    if (status?.kind === 'missing') {
      const exists = await client.exists(layout.task(taskId), request);
      throw new TaskStoreError({ code: exists ? 'task_not_finished' : 'task_unknown', taskId });
    }
    const isCancelled = status?.kind === 'found' && status.value.outcome === 'cancelled';
    const isForcedWorkflow = isCancelled && status.value.cancellation?.force === true && isWorkflow(spec.value);
    const journalZxid = classifyWork(spec.value.work).kind === 'handler' ? journal?.czxid : undefined;
    if (journalZxid === undefined && !isForcedWorkflow) return undefined;
    return {
      taskId,
      run: runNumber(spec.version, spec.value),
      journalZxid,
      cancelledZxid: isCancelled ? status.czxid : undefined,
    };
  }
}

/** The worker reports such a journal. */
export function ignoreUnreadable(error: unknown): undefined {
  if (!(error instanceof RecordError)) throw error;
  return undefined;
}

/** An older child belongs to a journal that a fresh retry has discarded. */
function isChildOf({ taskId, journalZxid }: FinishedParent, spec: RecordResult<TaskSpec> | undefined): boolean {
  if (spec?.kind !== 'found' || spec.value.parent !== taskId) return false;
  const { attached = false, cleanUp = false } = spec.value;
  return journalZxid === undefined ? attached || cleanUp : attached && spec.czxid > journalZxid;
}

function toFailedChild(parent: FinishedParent, taskId: TaskId, task: ReadResult | undefined): FailedChild | undefined {
  const spec = toSpecResult(task);
  if (task === undefined || !('data' in task) || spec.kind !== 'found' || !isChildOf(parent, spec)) return undefined;
  const resumedBy = { taskId: parent.taskId, redriven: parent.run + 1 };
  return {
    taskId,
    run: runNumber(spec.version, spec.value),
    resumedBy,
    isResumed: isDeepStrictEqual(decodeRetried(task.data)?.resumedBy, resumedBy),
    submission: { zxid: spec.czxid, position: spec.value.position ?? 0 },
    isSerial: hasSerialKey(spec.value),
    keyHash: spec.value.unique?.hash,
  };
}
