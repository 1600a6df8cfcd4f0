import type { Coordination, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import {
  decodeSchedule,
  decodeTicks,
  encodeSchedule,
  encodeTicks,
  type Schedule,
  SchedulePaths,
  type StoredSchedule,
} from '@reeve/schedules';
import {
  buildClaimedSpec,
  buildClaimParts,
  decideClaim,
  encodeSpec,
  type Layout,
  type NewTask,
  newTaskParts,
  type TaskId,
} from '@reeve/tasks';
import { readKeys } from '../keys/key-holders.ts';
import { writeOne } from '../multi-write.ts';
import { existAll, readAll } from '../reads/read-records.ts';

/** The limits of one transaction. */
const TRANSACTION_TASKS_MAX = 500;
const TRANSACTION_BYTES_MAX = 512 * 1024;

/** `not_initialised`: no master that supports schedules has run under this root. */
export type WriteResult = 'written' | 'changed_meanwhile' | 'not_initialised';

/** Reads and writes schedules for clients. The primary has its own fenced writes. */
export class ScheduleStore {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #paths: SchedulePaths;
  readonly #request: RequestOptions;

  constructor(client: Coordination, layout: Layout, request: RequestOptions = {}) {
    this.#client = client;
    this.#layout = layout;
    this.#paths = new SchedulePaths(layout.root);
    this.#request = request;
  }

  /** The names of all schedules, sorted. */
  async names(): Promise<readonly string[]> {
    const parts = this.#paths.buckets('schedules').map((path) => ({ op: 'getChildren', path }) as const);
    const results = await this.#client.multiRead(parts, this.#request);
    return results.flatMap((result) => ('children' in result ? result.children : [])).toSorted();
  }

  /** Reads schedules with their progress; undefined for an unknown name. */
  async read(names: readonly string[]): Promise<readonly (StoredSchedule | undefined)[]> {
    const paths = names.flatMap((name) => [this.#paths.schedule(name), this.#paths.ticks(name)]);
    const found = await readAll(this.#client, paths, this.#request);
    return names.map((_, at) => toStoredSchedule(found[2 * at], found[2 * at + 1]));
  }

  /** Creates a definition, or replaces the version that was read. */
  write(schedule: Schedule, before: StoredSchedule | undefined): Promise<WriteResult> {
    const path = this.#paths.schedule(schedule.name);
    const data = encodeSchedule(schedule);
    return this.#try([
      before === undefined ? { op: 'create', path, data } : { op: 'setData', path, data, version: before.version },
    ]);
  }

  /** Deletes a definition and its progress, but not its tasks. */
  remove({ schedule, version, ticks }: StoredSchedule): Promise<WriteResult> {
    const progress = ticks === undefined ? [] : [{ op: 'delete' as const, path: this.#paths.ticks(schedule.name) }];
    return this.#try([{ op: 'delete', path: this.#paths.schedule(schedule.name), version }, ...progress]);
  }

  /**
   * Submits extra tasks of a schedule in order, skipping those that already exist. The last `lanes` tasks count as unfinished
   * at the next tick, because one of them finishes last. If the unique key is taken, returns the task that holds it.
   */
  async submit(
    { schedule, ticks }: StoredSchedule,
    tasks: readonly NewTask[],
    lanes: number,
  ): Promise<WriteResult | { readonly takenBy: TaskId }> {
    if (ticks === undefined) return 'changed_meanwhile';
    let { version } = ticks;
    let runs = ticks.record.manual?.runs ?? 0;
    for (const some of splitIntoTransactions(await this.#missing(tasks))) {
      const first = await this.#planFirst(some[0] as NewTask);
      if ('takenBy' in first) return first;
      const last = some.slice(-lanes).map(({ taskId }) => taskId);
      runs += some.length;
      const manual = { runs, taskId: (some.at(-1) as NewTask).taskId };
      const data = encodeTicks({ ...ticks.record, manual, unfinished: [...ticks.record.unfinished, ...last] });
      const written = await this.#try([
        { op: 'setData', path: this.#paths.ticks(schedule.name), data, version },
        ...first,
        ...some.slice(1).flatMap((task) => newTaskParts(this.#layout, task)),
      ]);
      if (written !== 'written') return written;
      version += 1;
    }
    return 'written';
  }

  async #missing(tasks: readonly NewTask[]): Promise<readonly NewTask[]> {
    const paths = tasks.map(({ taskId }) => this.#layout.task(taskId));
    const found = await existAll(this.#client, paths, this.#request);
    return tasks.filter((_, at) => found[at] !== true);
  }

  /** The operations that submit a task and claim its unique key, if it has one. */
  async #planFirst({ taskId, spec }: NewTask): Promise<readonly TransactionPart[] | { readonly takenBy: TaskId }> {
    const { unique, submittedAt } = spec;
    if (unique === undefined) return newTaskParts(this.#layout, { taskId, spec });
    const keys = await readKeys(
      this.#client,
      { layout: this.#layout, hashes: [unique.hash], now: submittedAt },
      this.#request,
    );
    const found = keys.get(unique.hash);
    const isTaken = found !== undefined && decideClaim(unique, found, submittedAt) === 'taken';
    if (isTaken) return { takenBy: found.taskId };
    const claimed = { taskId, spec: buildClaimedSpec({ spec, found }) };
    return [...buildClaimParts(this.#layout, { ...claimed, found }), ...newTaskParts(this.#layout, claimed)];
  }

  async #try(parts: Parameters<Coordination['multi']>[0]): Promise<WriteResult> {
    const refusal = await writeOne(this.#client, parts, this.#request);
    if (refusal === undefined) return 'written';
    const isFolderMissing = refusal.code === 'no_node' && parts[refusal.part]?.op === 'create';
    return isFolderMissing ? 'not_initialised' : 'changed_meanwhile';
  }
}

/** Splits tasks into groups that each fit into one transaction. */
function* splitIntoTransactions(tasks: readonly NewTask[]): Generator<readonly NewTask[]> {
  let some: NewTask[] = [];
  let bytes = 0;
  for (const task of tasks) {
    const { length } = encodeSpec(task.spec);
    if (some.length === TRANSACTION_TASKS_MAX || (some.length > 0 && bytes + length > TRANSACTION_BYTES_MAX)) {
      yield some;
      some = [];
      bytes = 0;
    }
    some.push(task);
    bytes += length;
  }
  if (some.length > 0) yield some;
}

function toStoredSchedule(
  definition: ReadResult | undefined,
  progress: ReadResult | undefined,
): StoredSchedule | undefined {
  if (definition === undefined || !('data' in definition)) return undefined;
  const { czxid, version, ctime, mtime } = definition.stat;
  const schedule = decodeSchedule(definition.data);
  if (progress === undefined || !('data' in progress)) return { schedule, czxid, version, ctime, mtime };
  return {
    schedule,
    czxid,
    version,
    ctime,
    mtime,
    ticks: { record: decodeTicks(progress.data), version: progress.stat.version },
  };
}
