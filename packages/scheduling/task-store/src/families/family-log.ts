/* Reads a task and its descendants as the logs that `@reeve/run-log` plans with. Writes nothing. */

import { eachLimited } from '@reeve/base';
import type { RequestOptions } from '@reeve/client';
import { applyCuts, type Call, type ChildFacts, type Family, isInPlace, parseRunKey, readCalls } from '@reeve/run-log';
import {
  type ChildLink,
  decideStop,
  findCanceller,
  isSettledChild,
  type JournalEntry,
  NOTICE_QUEUE,
  RecordError,
  type Retried,
  type TaskId,
} from '@reeve/tasks';
import { toChildEntryName, toChildLabel } from '@reeve/tasks/journal';
import type { StepTaskFacts, Workflow } from '@reeve/workflows';
import { readJournal } from '../journals/read-journal.ts';
import type { Target } from '../target.ts';
import { type FamilyTask, readFamilyOutlines, readFamilyTask } from './family-task.ts';
import type { IdScan } from './id-scan.ts';
import { readPlainChildren, selectPlainParents } from './plain-children.ts';
import { readFamily, type StoredFamily } from './stored-family.ts';

/** A stored journal has up to 10 MiB, and each level of a family reads this many at once. */
const TASKS_IN_FLIGHT = 8;

/** The log of a task, and what it was read from. */
export interface TaskLog extends Family {
  readonly stored: FamilyTask;
  readonly calls: readonly (Call & { readonly task?: TaskLog | undefined })[];
  readonly family?: StoredFamily;
  readonly workflow?: Workflow;
  /** For a durable function: its stored entries, its children, and the cuts that no worker has applied yet. */
  readonly journal?: {
    readonly entries: readonly JournalEntry[];
    readonly children: readonly ChildFacts[];
    readonly cuts: NonNullable<Retried['cuts']>;
  };
  /** The names of the signals for which it has waited, oldest first. */
  readonly signals?: readonly string[];
  /** The steps of a durable function that have exceeded their timeout in some try. */
  readonly timedOut?: ReadonlySet<string>;
}

interface FamilyLogOptions extends RequestOptions {
  /** Also reads the logs of descendants that have succeeded, which matter only to a retry that repeats work. */
  readonly isDeep?: boolean | undefined;
}

type Facts = StepTaskFacts & Omit<ChildFacts, 'key'>;

let loading: Promise<typeof import('@reeve/workflows')> | undefined;

/** Most processes never read a workflow. */
export function loadWorkflows(): Promise<typeof import('@reeve/workflows')> {
  loading ??= import('@reeve/workflows');
  return loading;
}

export class FamilyLog {
  readonly #target: Target & { readonly scan?: IdScan };
  readonly #request: RequestOptions;
  readonly #isDeep: boolean;

  /** Without `scan`, a plain task seems to have no children. */
  constructor(target: Target & { readonly scan?: IdScan }, { isDeep = false, ...request }: FamilyLogOptions = {}) {
    this.#target = target;
    this.#request = request;
    this.#isDeep = isDeep;
  }

  async read(task: FamilyTask): Promise<TaskLog> {
    return (await this.#selectParents([task])).size > 0 ? this.#readParent(task, []) : toLeaf(task);
  }

  /** Reads several tasks, and keeps only a few of their logs in memory. */
  async visit(tasks: readonly FamilyTask[], visit: (log: TaskLog) => Promise<void>): Promise<void> {
    const parents = await this.#selectParents(tasks);
    await eachLimited(tasks, TASKS_IN_FLIGHT, async (task) =>
      visit(parents.has(task) ? await this.#readParent(task, []) : toLeaf(task)),
    );
  }

  async #selectParents(tasks: readonly FamilyTask[]): Promise<ReadonlySet<FamilyTask>> {
    const plain = this.#target.scan ? await selectPlainParents(this.#target, tasks, this.#request) : undefined;
    return new Set(tasks.filter((task) => task.kind !== 'plain' || plain?.has(task)));
  }

  /** @param above its ancestors, because deleting and resubmitting ids can form a cycle */
  async #readParent(task: FamilyTask, above: readonly TaskId[]): Promise<TaskLog> {
    if (above.includes(task.taskId)) return toLeaf(task);
    const line = [...above, task.taskId];
    try {
      if (task.kind === 'plain') return await this.#readPlain(task, line);
      return await (task.kind === 'durable' ? this.#readDurable(task, line) : this.#readWorkflow(task, line));
    } catch (error) {
      // The worker reports a journal that cannot be read, and a fresh retry is the remedy.
      if (error instanceof RecordError) return toUnreadable(task);
      throw error;
    }
  }

  /** A plain handler records neither what it has received nor why it has failed, so doubt decides both. */
  async #readPlain(task: FamilyTask, line: readonly TaskId[]): Promise<TaskLog> {
    const target = { ...this.#target, scan: this.#target.scan as IdScan };
    const children = await readPlainChildren(target, task, this.#request);
    const facts = await this.#readFacts(task, [...children.keys()], line);
    const calls = [...children].map(([{ taskId, znode, run, finishedZxid, status }, name]) => {
      const settled = status !== undefined && findCanceller(status) === 'replacement';
      // A child that has run again may be the reaction to a failure in a later run of its parent.
      const numbers = { after: task.run > 0 && run > 0 ? znode.stat.mzxid : znode.stat.czxid, order: finishedZxid };
      const own = facts.get(taskId) as Facts;
      const thrown = own.state === 'failed' && !settled;
      return { ...own, ...numbers, name: toChildLabel(name), kind: 'child', settled, thrown } as const;
    });
    return { ...toLeaf(task), calls: calls as TaskLog['calls'] };
  }

  async #readDurable(task: FamilyTask, line: readonly TaskId[]): Promise<TaskLog> {
    const { client, layout } = this.#target;
    const [journal, family] = await Promise.all([
      readJournal(client, { layout, taskId: task.taskId }, this.#request),
      readFamily(this.#target, task, this.#request),
    ]);
    const { record } = family;
    const stored = journal?.record.submittedAt === task.spec.submittedAt ? journal : undefined;
    const cuts = (task.retried?.cuts ?? []).filter(({ run }) => run > (stored?.record.run ?? run));
    const entries = applyCuts(stored?.entries ?? [], cuts) ?? stored?.entries ?? [];
    const links = [...record.keys].flatMap((key) => record.listTasks(key)[0] ?? []).filter(({ run }) => run >= 0);
    const taskIds = new Set(links.map(({ taskId }) => taskId));
    const children = await readFamilyOutlines(this.#target, [...taskIds], this.#request);
    const facts = await this.#readFacts(task, children, line);
    const detached = new Set(children.flatMap(({ taskId, spec }) => (spec.attached === true ? [] : taskId)));
    const names = new Set(entries.map(({ name }) => name));
    const known = links.map(({ key, taskId }): ChildFacts => {
      const own = facts.get(taskId) ?? { state: 'failed', began: true };
      if (!detached.has(taskId) || names.has(toChildEntryName(parseRunKey(key).key))) return { ...own, key };
      // A detached child is independent, also of the repair of its parent.
      return { ...own, key, settled: true, releases: [], ...(own.state === 'succeeded' && { task: undefined }) };
    });
    const calls = placeInferred(readCalls(entries, known), { entries, links, children }) as TaskLog['calls'];
    const timedOut = new Set(entries.flatMap((entry) => (hasTimedOut(entry) ? entry.name : [])));
    return {
      ...toLeaf(task),
      calls,
      family,
      timedOut,
      signals: listSignals(stored?.entries),
      journal: { entries: stored?.entries ?? [], children: known, cuts },
    };
  }

  async #readWorkflow(outline: FamilyTask, line: readonly TaskId[]): Promise<TaskLog> {
    const { client, layout } = this.#target;
    const { taskId } = outline;
    const [{ readStepCalls, readStoredRun }, whole, journal, family] = await Promise.all([
      loadWorkflows(),
      // An outline lacks the definition of a large workflow.
      readFamilyTask(this.#target, taskId, this.#request),
      readJournal(client, { layout, taskId }, this.#request),
      readFamily(this.#target, outline, this.#request),
    ]);
    const workflow = whole && readStoredRun(whole.spec.work)?.workflow;
    if (workflow === undefined) return { ...toLeaf(outline), family };
    const { record } = family;
    const taskIds = new Set([...record.keys].flatMap((key) => record.listTasks(key)[0]?.taskId ?? []));
    const children = await readFamilyOutlines(this.#target, [...taskIds], this.#request);
    const tasks = await this.#readFacts(outline, children, line);
    const calls = readStepCalls({
      workflow,
      record,
      entries: journal?.entries ?? [],
      tasks,
      hasAllDependencies: this.#isDeep,
    }) as TaskLog['calls'];
    return { ...toLeaf(outline), calls, family, workflow, signals: listSignals(journal?.entries) };
  }

  async #readFacts(
    parent: FamilyTask,
    children: readonly FamilyTask[],
    line: readonly TaskId[],
  ): Promise<ReadonlyMap<TaskId, Facts>> {
    const wanted = children.filter(({ status }) => this.#isDeep || status?.outcome !== 'succeeded');
    const logs = new Map<FamilyTask, TaskLog>();
    await eachLimited(await this.#selectParents(wanted), TASKS_IN_FLIGHT, async (child) => {
      logs.set(child, await this.#readParent(child, line));
    });
    return new Map(children.map((child) => [child.taskId, toFacts(logs.get(child) ?? toLeaf(child), parent)]));
  }
}

function toLeaf(stored: FamilyTask): TaskLog {
  return { taskId: stored.taskId, kind: stored.kind, calls: [], stored };
}

/** As a plain task, it is in place once it has begun. */
function toUnreadable(stored: FamilyTask): TaskLog {
  return { ...toLeaf(stored), kind: 'plain' };
}

function listSignals(entries: readonly JournalEntry[] = []): readonly string[] {
  return entries.flatMap(({ signals = [] }) => signals);
}

function hasTimedOut({ error, failedTries = [] }: JournalEntry): boolean {
  return error?.code === 'timed_out' || failedTries.some((one) => one.error.code === 'timed_out');
}

function toFacts(task: TaskLog, parent: FamilyTask): Facts {
  const { status, znode } = task.stored;
  const state = readState(task.stored, parent);
  const settled = state === 'failed' && status !== undefined && isSettledChild(status);
  return {
    state,
    began: hasBegun(task.stored),
    settled,
    releases: settled ? [] : listOwnReleases(task.stored),
    task,
    submittedAt: znode.stat.ctime,
    finishedAt: status?.finishedAt,
    hasLeftNothing:
      state !== 'succeeded' && status !== undefined && task.kind !== 'plain' && !task.calls.some(isInPlace),
  };
}

/** A manual retry resets the count of attempts, so a retried task always counts. */
export function hasBegun({ status, run }: Pick<FamilyTask, 'status' | 'run'>): boolean {
  return status === undefined || status.attempts > 0 || run > 0;
}

function readState({ status, spec }: FamilyTask, parent: FamilyTask): Call['state'] {
  if (status?.outcome === 'succeeded') return 'succeeded';
  if (status !== undefined) return findCanceller(status) === 'parent' ? 'interrupted' : 'failed';
  const { cancellation } = decideStop(parent) ?? {};
  return cancellation !== undefined && (spec.attached ?? cancellation.cascade) === true ? 'interrupted' : 'open';
}

/** The release that has produced the task's outcome, and the one that is to produce it. A cancellation is not its outcome. */
export function listOwnReleases({ kind, status, spec }: FamilyTask): readonly string[] {
  if (kind === 'workflow' || spec.queue === NOTICE_QUEUE) return [];
  // The release in a cancelled durable task's status may only have run its undos. For a plain task, it ran the work.
  const release = kind === 'durable' && status?.outcome === 'cancelled' ? undefined : status?.release;
  return [release, spec.pinnedTo].filter((name) => name !== undefined);
}

interface InferredFacts {
  readonly entries: readonly JournalEntry[];
  readonly links: readonly ChildLink[];
  readonly children: readonly FamilyTask[];
}

/** The journal has no mark for a child that the migration has found, so only the time of its submit says what it follows. */
function placeInferred(calls: readonly Call[], { entries, links, children }: InferredFacts): readonly Call[] {
  const names = new Map(links.flatMap(({ taskId, key, inferred }) => (inferred ? [[taskId, toChildLabel(key)]] : [])));
  if (names.size === 0) return calls;
  const submits = new Map(children.map(({ taskId, spec }) => [names.get(taskId), spec.submittedAt]));
  return calls.map((call) => {
    const submittedAt = submits.get(call.name);
    if (submittedAt === undefined) return call;
    const earlier = entries.filter(({ startedAt, finishedAt = startedAt }) => finishedAt <= submittedAt);
    return { ...call, after: earlier.reduce((last, { order = 0 }) => Math.max(last, order), 0) };
  });
}
