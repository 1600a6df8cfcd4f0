import type { TaskId } from '../records/task-id.ts';
import type { ChildLink, DueChild, FamilyEntry, RunHalt, StepEntry } from './family-entry.ts';

/** The current run of a parent. */
export interface RecordedRun {
  readonly run: number;
  /** The run that the last fresh retry began. The entries of earlier runs do not count. */
  readonly freshRun?: number | undefined;
}

const NONE: readonly never[] = [];

/** What the runs of a workflow or durable task have recorded about its children and steps. */
export class FamilyRecord {
  /** The parent's current run. */
  readonly run: number;
  /** The run that the last fresh retry began, or 0. */
  readonly firstRun: number;
  readonly #entries: FamilyEntry[] = [];
  readonly #byKey = new Map<string, ChildLink[]>();
  readonly #keysByStep = new Map<string, string[]>();
  readonly #byTask = new Map<TaskId, ChildLink[]>();
  /** By kind and step. */
  readonly #byStep = new Map<string, StepEntry[]>();
  readonly #due = new Map<TaskId, DueChild>();
  #halt: RunHalt | undefined;
  #hasEarlierRuns = false;
  #rewoundIn: number | undefined;

  /** @param entries in the order in which they were written */
  constructor({ run, freshRun = Number.NEGATIVE_INFINITY }: RecordedRun, entries: readonly FamilyEntry[] = []) {
    this.run = run;
    this.firstRun = Math.max(0, freshRun);
    // Sort by run, because the write of an aborted attempt can land after those of the next run.
    const current = entries.filter((entry) => entry.run >= freshRun).sort((a, b) => a.run - b.run);
    for (const entry of dropRewound(current)) this.add(entry);
  }

  get entries(): readonly FamilyEntry[] {
    return this.#entries;
  }

  get keys(): Iterable<string> {
    return this.#byKey.keys();
  }

  /** The halt of the current run. */
  get halt(): RunHalt | undefined {
    return this.#halt;
  }

  get hasEarlierRuns(): boolean {
    return this.#hasEarlierRuns;
  }

  add(entry: FamilyEntry): void {
    this.#entries.push(entry);
    this.#hasEarlierRuns ||= entry.run < this.run;
    if (entry.kind === 'child') {
      if (!this.#byKey.has(entry.key)) this.#keysByStep.getOrInsert(entry.key.replace(/\[.*/s, ''), []).push(entry.key);
      this.#byKey.getOrInsert(entry.key, []).push(entry);
      this.#byTask.getOrInsert(entry.taskId, []).push(entry);
    } else if (entry.kind === 'rewind') this.#rewoundIn = entry.run;
    else if (entry.kind === 'due') this.#due.set(entry.taskId, entry);
    else if (entry.kind !== 'halt') this.#byStep.getOrInsert(`${entry.kind} ${entry.step}`, []).push(entry);
    else if (entry.run === this.run) this.#halt = entry;
  }

  /** The run from which the id of a durable task's child derives, if a retry from a step has discarded any children. */
  findRewoundRun(key: string): number | undefined {
    return this.#rewoundIn && (this.#byKey.get(key)?.at(-1)?.run ?? this.#rewoundIn);
  }

  /** The entry stays after the child's retry. It applies only while the child has the status that it names. */
  findDue(taskId: TaskId): DueChild | undefined {
    return this.#due.get(taskId);
  }

  /** Returns the latest link of each task that a key has had since a run, newest first. */
  listTasks(key: string, sinceRun = Number.NEGATIVE_INFINITY): readonly ChildLink[] {
    const links = (this.#byKey.get(key) ?? NONE).filter((link) => readSubmitRun(link) >= sinceRun).reverse();
    return links.filter((link, at) => links.findIndex(({ taskId }) => taskId === link.taskId) === at);
  }

  /** Returns the keys under which a step of a workflow, or its items, have had tasks. */
  listKeys(step: string): readonly string[] {
    return this.#keysByStep.get(step) ?? NONE;
  }

  /** Returns the links of all keys to a task, oldest first. */
  listLinksTo(taskId: TaskId): readonly ChildLink[] {
    return this.#byTask.get(taskId) ?? NONE;
  }

  /** Returns the entries of one kind about a step, oldest first. */
  list<Kind extends StepEntry['kind']>(kind: Kind, step: string): readonly Extract<StepEntry, { kind: Kind }>[] {
    return (this.#byStep.get(`${kind} ${step}`) ?? NONE) as readonly Extract<StepEntry, { kind: Kind }>[];
  }
}

/** The run of the parent that has submitted or joined the task. */
export function readSubmitRun({ submittedIn, run }: ChildLink): number {
  return submittedIn ?? run;
}

/** Lists the tasks that the parent has submitted itself. */
export function listOwnTasks(entries: readonly FamilyEntry[]): readonly TaskId[] {
  return [...new Set(entries.flatMap((entry) => (entry.kind === 'child' && !entry.joined ? entry.taskId : [])))];
}

function dropRewound(entries: readonly FamilyEntry[]): readonly FamilyEntry[] {
  const kept: FamilyEntry[] = [];
  for (const entry of entries) {
    const first =
      entry.kind === 'rewind' ? kept.findIndex((one) => one.kind === 'child' && one.taskId === entry.taskId) : -1;
    if (first !== -1) kept.length = first;
    kept.push(entry);
  }
  return kept;
}
