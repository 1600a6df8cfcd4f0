import { chunk } from '@reeve/base';
import { readAll, readJournal, TaskStore, TaskStoreError, toSpecResult } from '@reeve/task-store';
import {
  decodeRetried,
  findValue,
  type HandlerCall,
  hasUndoSteps,
  isSettledChild,
  isWorkflow,
  type Layout,
  type RecordResult,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
} from '@reeve/tasks';
import { findCleanUpSteps, findRunEnd } from '@reeve/tasks/journal';
import type { SubmittedStep } from '@reeve/workflows';
import { childId } from '../children/child-id.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { listTaskIds } from '../query/task-records.ts';
import type { CleanUpStep } from '../results/task-handle.ts';
import { ChildListings } from './child-listings.ts';
import { ignoreChanged, ignoreUnreadable } from './failed-children.ts';

const CLEAN_UPS_MAX = 100;
const NAMED_MAX = 10;
const READ_MAX = 1_000;

interface FinishedTask {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
  readonly status: TaskStatus | undefined;
  readonly freshRun: number | undefined;
  readonly journalZxid: number | undefined;
}

interface Child extends SubmittedStep, Pick<TaskSpec, 'parent' | 'attached'> {}

interface Findings {
  readonly steps: readonly string[];
  readonly resumed: readonly TaskId[];
}

const NOTHING: Findings = { steps: [], resumed: [] };

/**
 * Finds the hand-written clean-up steps that a retry would pass: those of a durable task or workflow, and those of the
 * descendants that its retry resumes. Children are cached, so use one instance per operation.
 */
export class CleanUpFinder {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #listings = new ChildListings();
  /** Parents that were submitted in the same millisecond have the same candidates for their children. */
  readonly #children = new Map<TaskId, Child | undefined>();

  constructor({ connection, layout }: { readonly connection: ReconnectingClient; readonly layout: Layout }) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /** Returns none for a task that is not in the tree. @throws ReeveError `task_not_finished` */
  async find(root: TaskId, options: CallOptions, limit = CLEAN_UPS_MAX): Promise<readonly CleanUpStep[]> {
    const found: CleanUpStep[] = [];
    const reached = new Set([root]);
    for (const taskId of reached) {
      const reading = this.#readTask(taskId, options);
      const task = await (taskId === root ? reading : reading.catch(ignoreChanged));
      const { steps, resumed } = task === undefined ? NOTHING : await this.#inspect(task, options);
      found.push(...steps.slice(0, limit - found.length).map((step) => ({ taskId, step })));
      if (taskId === root && task !== undefined && found.length < limit)
        found.push(...(await this.#findUndo(task, options)));
      if (found.length === limit) break;
      for (const child of resumed) reached.add(child);
    }
    return found;
  }

  async #inspect(task: FinishedTask, options: CallOptions): Promise<Findings> {
    if (isWorkflow(task.spec)) return this.#inspectWorkflow(task, options);
    const { taskId, journalZxid } = task;
    if (journalZxid === undefined) return NOTHING;
    const journal = await this.#connection.run(
      (client, request) => readJournal(client, { layout: this.#layout, taskId }, request).catch(ignoreUnreadable),
      options,
    );
    // An older child belongs to a journal that a fresh retry has discarded.
    const resumed = (await this.#listChildren(taskId, task, options)).filter(
      ({ attached, order, status }) => attached && order > journalZxid && status && !isSettledChild(status),
    );
    const entries = journal?.entries ?? [];
    const settled = new Set(findRunEnd(entries)?.settledChildren);
    const retried = resumed.map((child) => child.taskId).filter((child) => !settled.has(child));
    return { steps: findCleanUpSteps(entries), resumed: retried };
  }

  async #inspectWorkflow(task: FinishedTask, options: CallOptions): Promise<Findings> {
    const { taskId, spec, freshRun = 0 } = task;
    const { findPassedCleanUps, readStoredRun } = await import('@reeve/workflows');
    const run = readStoredRun(spec.work);
    if (run === undefined) return NOTHING;
    const predecessors = freshRun > 0 || spec.parent === undefined ? [] : (run.resumes ?? []);
    const parents = new Set([...predecessors.map((one) => one.taskId), taskId]);
    const children = await Promise.all([...parents].map((parent) => this.#listChildren(parent, task, options)));
    const discarded = Array.from({ length: freshRun }, (_, redriven) => ({ taskId, redriven }));
    return findPassedCleanUps(run.workflow, children.flat(), (child, key) =>
      discarded.some((id) => childId(id, { key }) === child),
    );
  }

  /** The retry of a workflow starts an undone step over. Retried by its own id, the step would keep the reversed work. */
  async #findUndo({ taskId, spec, journalZxid }: FinishedTask, options: CallOptions): Promise<readonly CleanUpStep[]> {
    if (spec.parent === undefined || (journalZxid === undefined && !isWorkflow(spec))) return [];
    const parent = await this.#readTask(spec.parent, options).catch(ignoreChanged);
    if (parent === undefined || !hasUndoSteps(parent.spec.work as HandlerCall)) return [];
    const { findUndoOfTask, readStoredRun } = await import('@reeve/workflows');
    const run = readStoredRun(parent.spec.work);
    const step = run && findUndoOfTask(run.workflow, await this.#listChildren(parent.taskId, parent, options), taskId);
    return step === undefined ? [] : [{ taskId: parent.taskId, step }];
  }

  #readTask(taskId: TaskId, options: CallOptions): Promise<FinishedTask | undefined> {
    const layout = this.#layout;
    return this.#connection.run(async (client, request) => {
      // The status comes first: a task that is deleted between the reads must not look unfinished.
      const [, [status], [record, journal]] = await Promise.all([
        client.sync(layout.root, request),
        new TaskStore(client, layout).readStatuses([taskId], request),
        readAll(client, [layout.task(taskId), layout.stepsOf(taskId)], request),
      ]);
      const spec = toSpecResult(record);
      if (spec.kind !== 'found' || record === undefined || !('data' in record)) return undefined;
      if (status?.kind === 'missing') throw new TaskStoreError({ code: 'task_not_finished', taskId });
      const journalZxid = journal !== undefined && 'stat' in journal ? journal.stat.czxid : undefined;
      const { freshRun } = decodeRetried(record.data) ?? {};
      return { taskId, spec: spec.value, status: findValue(status), freshRun, journalZxid };
    }, options);
  }

  async #listChildren(parent: TaskId, { status }: FinishedTask, options: CallOptions): Promise<readonly Child[]> {
    const layout = this.#layout;
    // A clean-up step can outlive a workflow that was lost or cancelled by force.
    const folder = status?.outcome === 'lost' || status?.outcome === 'cancelled' ? 'tasks' : 'statuses';
    const candidates = await this.#listings.find(parent, folder, (name) =>
      this.#connection.run((client, request) => listTaskIds(client, { layout, request }, layout[name]), options),
    );
    const unread = candidates.filter((taskId) => !this.#children.has(taskId));
    for (const taskIds of chunk(unread, READ_MAX)) await this.#readChildren(taskIds, options);
    const children = candidates.flatMap((taskId) => this.#children.get(taskId) ?? []);
    return children.filter((child) => child.parent === parent);
  }

  async #readChildren(taskIds: readonly TaskId[], options: CallOptions): Promise<void> {
    const [specs, statuses] = await this.#connection.run((client, request) => {
      const store = new TaskStore(client, this.#layout);
      return Promise.all([store.readSpecOutlines(taskIds, request), store.readStatusOutlines(taskIds, request)]);
    }, options);
    for (const [at, taskId] of taskIds.entries())
      this.#children.set(taskId, toChild(taskId, specs[at], findValue(statuses[at])));
  }
}

/** Drops the payload and the result, to bound memory. */
function toChild(
  taskId: TaskId,
  spec: RecordResult<TaskSpec> | undefined,
  full: TaskStatus | undefined,
): Child | undefined {
  if (spec?.kind !== 'found' || spec.value.parent === undefined) return undefined;
  const { parent, attached = false, tags } = spec.value;
  return { taskId, parent, attached, tags, order: spec.czxid, status: full && { ...full, result: undefined } };
}

/** Explains the clean-up steps that the retry of a task has passed. */
export function describeCleanUps(root: TaskId, cleanUps: readonly CleanUpStep[]): string {
  const names = cleanUps.slice(0, NAMED_MAX).map(({ taskId, step }) => {
    const name = JSON.stringify(step.slice(0, 200));
    return taskId === root ? name : `${name} of task ${taskId}`;
  });
  const list = `${names.join(', ')}${cleanUps.length > NAMED_MAX ? ' and more' : ''}`;
  const subject = cleanUps.length === 1 ? `The clean-up step ${list} has` : `The clean-up steps ${list} have`;
  return `${subject} run. This retry keeps the steps that succeeded, even if a clean-up has reversed them. To start over instead, cancel the task and run "reeve tasks retry ${root} --fresh".`;
}
