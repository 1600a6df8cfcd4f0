import { chunk, eachLimited } from '@reeve/base';
import { findBlocked, listRewinds, planRewind, type Rewind, readFamilyOutlines, readKeys } from '@reeve/task-store';
import { isDebounced, isHolding, RecordError, type TaskId } from '@reeve/tasks';
import type { RetryStart } from '@reeve/tasks/journal';
import type { ReeveSession } from '../connection/session-access.ts';
import { shareScan } from '../families/family-session.ts';
import type { Risks } from '../families/retry-inspector.ts';
import { listStartNames, unknownStartError } from '../families/retry-start.ts';
import type { AwaitedSignal } from '../results/task-handle.ts';
import { NameTally } from './name-tally.ts';

const TASKS_PER_READ = 1_000;
/** A stored journal has up to 10 MiB, and none is kept after its search. */
const JOURNALS_IN_FLIGHT = 8;
/** The error about an unknown step lists the steps of this many tasks. */
const EXAMPLES_MAX = 100;
const NAMED_MAX = 10;

interface KeyedTask {
  readonly taskId: TaskId;
  readonly zxid: number;
}

/** Finds the selected tasks that a retry from a step or a release applies to, and what to warn about. */
export class RewindSearch {
  /** By selected task: a descendant that a client has cancelled, and that a retry from a release would run again. */
  readonly revived = new Map<TaskId, TaskId>();
  readonly #session: ReeveSession;
  readonly #start: RetryStart;
  readonly #matched = new Set<TaskId>();
  /** The first tasks that have steps. */
  readonly #examples: TaskId[] = [];
  /** The completed steps that run again in the family of a selected task. */
  readonly #completed = new NameTally();
  /** The handlers of the children that are submitted again in the family of a selected task. */
  readonly #resubmitted = new NameTally();
  /** For a selected task, an unfinished descendant that would have to run again. */
  readonly #unfinished = new Map<TaskId, TaskId>();
  /** For a selected task, the first signal in its family that the retry keeps or delivers again. */
  readonly #signals = new Map<TaskId, string>();
  /** For a selected task, the first clean-up step in its family. */
  readonly #cleanUps = new Map<TaskId, string>();
  /** The first step of each task whose undo has failed or never ran. */
  readonly #notUndone = new Map<TaskId, string>();
  /** By the hash of their deduplication key. */
  readonly #keyed = new Map<string, KeyedTask[]>();
  /** The workflows that have had a step on the release, which the retry does not start over. */
  #workflows: readonly string[] = [];

  constructor(session: ReeveSession, start: RetryStart) {
    this.#session = session;
    this.#start = start;
  }

  async findMatched(taskIds: readonly TaskId[], signal: AbortSignal): Promise<ReadonlySet<TaskId>> {
    const { connection, layout } = this.#session;
    const [start, toTarget] = [this.#start, shareScan(this.#session)];
    const examples = this.#examples;
    for (const some of chunk(taskIds, TASKS_PER_READ)) {
      const tasks = await connection.run((client, request) => readFamilyOutlines({ client, layout }, some, request), {
        signal,
      });
      await eachLimited(tasks, JOURNALS_IN_FLIGHT, async (task) => {
        if (task.journalZxid !== undefined && examples.length < EXAMPLES_MAX) examples.push(task.taskId);
        const rewind = await connection.run(
          (client, request) => planRewind(toTarget(client), { task, start }, request).catch(ignoreUnreadable),
          { signal },
        );
        if (rewind !== undefined) this.#add(rewind);
      });
    }
    return this.#matched;
  }

  isRepairable(taskId: TaskId): boolean {
    return this.#matched.has(taskId) && !this.revived.has(taskId);
  }

  addRisks(taskId: TaskId, { cleanUps, kept, notUndone: [open] }: Risks): void {
    const cleanUp = cleanUps.find(({ incomplete }) => !incomplete);
    if (open !== undefined) this.#notUndone.set(taskId, toPlace(open.step, open.taskId));
    const signal = kept.find(({ kind }) => kind === 'signal');
    if (signal !== undefined) this.#signals.set(taskId, toPlace(signal.name, signal.taskId));
    if (cleanUp !== undefined) this.#cleanUps.set(taskId, toPlace(cleanUp.step, cleanUp.taskId));
  }

  /** @param workflows each with its first step on the release */
  addWorkflows(workflows: ReadonlyMap<TaskId, string | undefined>): void {
    this.#workflows = [...workflows].map(([taskId, step]) => (step === undefined ? taskId : toPlace(step, taskId)));
  }

  /** Names the work that runs again, and the tasks that will need an operator. */
  async findWarning(isRetried: (taskId: TaskId) => boolean, signal: AbortSignal): Promise<string | undefined> {
    const blocked = [...this.#unfinished].flatMap(([taskId, child]) =>
      isRetried(taskId) ? `${child} of task ${taskId}` : [],
    );
    const rivals = await this.#listRivals(isRetried, signal);
    const signals = [...this.#signals].flatMap(([taskId, place]) => (isRetried(taskId) ? place : []));
    const cleanUps = [...new Set(this.#cleanUps.values())];
    const notUndone = [...new Set(this.#notUndone.values())];
    const revived = [...this.revived].map(([taskId, child]) => `${taskId} (child ${child})`);
    const workflows = this.#workflows;
    const [completed, resubmitted] = [this.#completed.describe(isRetried), this.#resubmitted.describe(isRetried)];
    const sentences = [
      completed && `These steps have completed, and run again without being undone: ${completed}.`,
      resubmitted &&
        `Children with these handlers are submitted again, which repeats any work of theirs that is in place: ${resubmitted}.`,
      workflows.length > 0 &&
        `This retry does not repair workflows, and ${workflows.length === 1 ? '1 has' : `${workflows.length} have`} had steps on the release, first: ${toList(workflows)}. Repair each with "reeve tasks retry ID --from STEP".`,
      notUndone.length > 0 &&
        `These steps were not undone, so a retry that runs them again repeats their work: ${toList(notUndone)}.`,
      cleanUps.length > 0 &&
        `These clean-up steps have run, and may have reversed steps that the retry keeps: ${toList(cleanUps)}.`,
      revived.length > 0 &&
        `These tasks are left out, because their retry would revive a cancelled child: ${toList(revived)}. Pass an id to retry one anyway.`,
      signals.length > 0 &&
        `These signals count again, although the steps before them may get other results: ${toList(signals)}.`,
      blocked.length > 0 &&
        `A task is skipped while a child that has to run again is unfinished: ${toList(blocked)}. Wait for the child or cancel it, and repeat the command.`,
      rivals.length > 0 &&
        `These tasks cannot run while another one holds their deduplication key: ${toList(rivals)}. Repeat the command once the holder has finished. If it never does, send it their signals, which "reeve tasks get" shows, with "reeve tasks signal", and delete them.`,
    ];
    return sentences.filter(Boolean).join(' ') || undefined;
  }

  #add(rewind: Rewind): void {
    const { taskId, spec, znode } = rewind.task;
    this.#matched.add(taskId);
    const rewinds = listRewinds(rewind);
    this.#completed.add(
      taskId,
      rewinds.flatMap(({ completed }) => completed),
    );
    this.#resubmitted.add(
      taskId,
      rewinds.flatMap(({ childHandlers }) => childHandlers),
    );
    const cancelled = rewinds.find(({ cancelledChild }) => cancelledChild)?.cancelledChild;
    if (cancelled !== undefined && 'release' in this.#start) this.revived.set(taskId, cancelled);
    const obstacle = findBlocked(rewind)?.obstacle;
    if (typeof obstacle === 'object') this.#unfinished.set(taskId, obstacle.unfinished);
    const hash = isDebounced(spec) ? undefined : spec.unique?.hash;
    const keyed = { taskId, zxid: znode.stat.czxid };
    if (hash !== undefined && this.#keyed.get(hash)?.push(keyed) === undefined) this.#keyed.set(hash, [keyed]);
  }

  /** The oldest task of a key is retried first, and takes the key unless an unfinished task has it. */
  async #listRivals(isRetried: (taskId: TaskId) => boolean, signal: AbortSignal): Promise<readonly string[]> {
    const { connection, layout } = this.#session;
    const rivals: string[] = [];
    for (const hashes of chunk([...this.#keyed.keys()], TASKS_PER_READ)) {
      const holders = await connection.run((client, request) => readKeys(client, { layout, hashes }, request), {
        signal,
      });
      for (const hash of hashes) {
        const tasks = (this.#keyed.get(hash) ?? []).filter(({ taskId }) => isRetried(taskId));
        tasks.sort((a, b) => a.zxid - b.zxid);
        const found = holders.get(hash);
        const holder = found !== undefined && isHolding(found) ? found : tasks.shift();
        for (const { taskId } of tasks) rivals.push(`${taskId} (holder ${holder?.taskId})`);
      }
    }
    return rivals;
  }

  /** @throws ReeveError `invalid_argument` if `findMatched` has seen tasks with steps, and none has the one that is named */
  async refuseUnknownStep(signal: AbortSignal): Promise<void> {
    if (!('step' in this.#start) || this.#matched.size > 0) return;
    const { connection, layout } = this.#session;
    const names = new Set<string>();
    await eachLimited(this.#examples, JOURNALS_IN_FLIGHT, async (taskId) => {
      const found = await connection.run(
        (client, request) =>
          listStartNames({ client, layout }, { taskId, start: this.#start }, request).catch(ignoreUnreadable),
        { signal },
      );
      for (const name of found ?? []) names.add(name);
    });
    if (names.size > 0) throw unknownStartError(this.#start, names);
  }
}

/** Counts the tasks of a bulk retry that put a signal at risk. @param first the first such wait of each */
export function describeSignalRisks(first: readonly AwaitedSignal[]): string | undefined {
  if (first.length === 0) return undefined;
  const places = first.slice(0, NAMED_MAX + 1).map(({ step, taskId }) => toPlace(step, taskId));
  return `${first.length === 1 ? '1 task' : `${first.length} tasks`} may wait again for an earlier signal, or reopen a wait that earlier links and buttons will answer: ${toList(places)}. If a signal still holds, send it again with "reeve tasks signal". A new child has a new task id, which "reeve tasks list --parent ID" shows.`;
}

function toPlace(step: string, taskId: TaskId): string {
  return `${JSON.stringify(step.slice(0, 200))} of task ${taskId}`;
}

function toList(names: readonly string[]): string {
  return `${names.slice(0, NAMED_MAX).join(', ')}${names.length > NAMED_MAX ? ' and more' : ''}`;
}

export function ignoreUnreadable(error: unknown): undefined {
  if (error instanceof RecordError) return undefined;
  throw error;
}
