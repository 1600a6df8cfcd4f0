import { chunk, chunkBySize } from '@reeve/base';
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
import { readAll, selectExisting, toNames, toZnode } from '../reads/read-records.ts';

/** The limits of one transaction. */
const TRANSACTION = { measure: ({ spec }: NewTask) => encodeSpec(spec).length, bytesMax: 512 * 1024, countMax: 500 };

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
    return (await this.#client.multiRead(parts, this.#request)).flatMap(toNames).toSorted();
  }

  /** Reads schedules with their progress; undefined for an unknown name. */
  async read(names: readonly string[]): Promise<readonly (StoredSchedule | undefined)[]> {
    const paths = names.flatMap((name) => [this.#paths.schedule(name), this.#paths.ticks(name)]);
    return chunk(await readAll(this.#client, paths, this.#request), 2).map(toStoredSchedule);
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
    const toPath = ({ taskId }: NewTask) => this.#layout.task(taskId);
    const existing = await selectExisting(this.#client, { items: tasks, toPath }, this.#request);
    const missing = tasks.filter((task) => !existing.has(task));
    for (const some of chunkBySize(missing, TRANSACTION)) {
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

  /** The operations that submit a task and claim its unique key, if it has one. */
  async #planFirst({ taskId, spec }: NewTask): Promise<readonly TransactionPart[] | { readonly takenBy: TaskId }> {
    const { unique, submittedAt } = spec;
    if (unique === undefined) return newTaskParts(this.#layout, { taskId, spec });
    const wanted = { layout: this.#layout, hashes: [unique.hash], now: submittedAt };
    const found = (await readKeys(this.#client, wanted, this.#request)).get(unique.hash);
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

/** Decodes the znodes of a schedule's definition and progress. Throws if one is damaged. */
export function toStoredSchedule(found: readonly (ReadResult | undefined)[]): StoredSchedule | undefined {
  const [definition, progress] = found.map(toZnode);
  if (definition === undefined) return undefined;
  const { czxid, version, ctime, mtime } = definition.stat;
  const schedule = decodeSchedule(definition.data);
  const ticks = progress && { ticks: { record: decodeTicks(progress.data), version: progress.stat.version } };
  return { schedule, czxid, version, ctime, mtime, ...ticks };
}
