import type { Coordination, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import { existAll, readAll, readKeys, writeMulti } from '@reeve/task-store';
import {
  buildClaimParts,
  decideClaim,
  encodeSpec,
  type Layout,
  type NewTask,
  newTaskParts,
  type TaskId,
} from '@reeve/tasks';
import { decodeSchedule, decodeTicks, encodeSchedule, encodeTicks } from '../../../schedules/src/codec.ts';
import { SchedulePaths } from '../../../schedules/src/schedule-paths.ts';
import type { Schedule } from '../../../schedules/src/schedule.ts';
import type { StoredSchedule } from '../../../schedules/src/schedule-queue.ts';

/** So many tasks, and bytes of them, are submitted in one transaction. */
const PORTION_TASKS_MAX = 500;
const PORTION_BYTES_MAX = 512 * 1024;

/** What came of an attempt to write. `not_initialised`: no master of this release has run below this root. */
export type Written = 'written' | 'changed_meanwhile' | 'not_initialised';

/** Schedules as znodes, for whoever asks for them. Knows no master. */
export class ScheduleStore {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #places: SchedulePaths;
  readonly #request: RequestOptions;

  constructor(client: Coordination, layout: Layout, request: RequestOptions = {}) {
    this.#client = client;
    this.#layout = layout;
    this.#places = new SchedulePaths(layout.root);
    this.#request = request;
  }

  /** The names of all schedules, sorted. */
  async names(): Promise<readonly string[]> {
    const parts = this.#places.buckets('schedules').map((path) => ({ op: 'getChildren', path }) as const);
    const results = await this.#client.multiRead(parts, this.#request);
    return results.flatMap((result) => ('children' in result ? result.children : [])).toSorted();
  }

  /** Reads schedules and how far each has come; undefined where there is none. */
  async read(names: readonly string[]): Promise<readonly (StoredSchedule | undefined)[]> {
    const paths = names.flatMap((name) => [this.#places.schedule(name), this.#places.ticks(name)]);
    const found = await readAll(this.#client, paths, this.#request);
    return names.map((_, at) => storedOf(found[2 * at], found[2 * at + 1]));
  }

  /** Writes a definition over the one that was read, or as a new one. */
  write(schedule: Schedule, before: StoredSchedule | undefined): Promise<Written> {
    const path = this.#places.schedule(schedule.name);
    const data = encodeSchedule(schedule);
    return this.#try([
      before === undefined ? { op: 'create', path, data } : { op: 'setData', path, data, version: before.version },
    ]);
  }

  /** Deletes a definition and how far it has come; its tasks live on. */
  remove({ schedule, version, ticks }: StoredSchedule): Promise<Written> {
    const progress = ticks === undefined ? [] : [{ op: 'delete' as const, path: this.#places.ticks(schedule.name) }];
    return this.#try([{ op: 'delete', path: this.#places.schedule(schedule.name), version }, ...progress]);
  }

  /**
   * Submits tasks beside the ticks of a schedule, the first of them first. Of those that are there, the last `holders`, one
   * of which ends last, count as unfinished at the next tick. What an earlier try has submitted is left out. With a unique
   * key there can be one task only, and none while another one has the key: then it says which.
   */
  async submit(
    { schedule, ticks }: StoredSchedule,
    tasks: readonly NewTask[],
    holders: number,
  ): Promise<Written | { readonly takenBy: TaskId }> {
    if (ticks === undefined) return 'changed_meanwhile';
    let { version } = ticks;
    for (const some of portionsOf(await this.#missing(tasks))) {
      const key = await this.#keyParts(some[0] as NewTask);
      if ('takenBy' in key) return key;
      const last = some.slice(-holders).map(({ taskId }) => taskId);
      const data = encodeTicks({ ...ticks.record, unfinished: [...ticks.record.unfinished, ...last] });
      const written = await this.#try([
        { op: 'setData', path: this.#places.ticks(schedule.name), data, version },
        ...key,
        ...some.flatMap((task) => newTaskParts(this.#layout, task)),
      ]);
      if (written !== 'written') return written;
      version += 1;
    }
    return 'written';
  }

  /** Those that are not there. */
  async #missing(tasks: readonly NewTask[]): Promise<readonly NewTask[]> {
    const paths = tasks.map(({ taskId }) => this.#layout.task(taskId));
    const found = await existAll(this.#client, paths, this.#request);
    return tasks.filter((_, at) => found[at] !== true);
  }

  /** What gives a task its unique key, where it has one. */
  async #keyParts({ taskId, spec }: NewTask): Promise<readonly TransactionPart[] | { readonly takenBy: TaskId }> {
    const { unique, submittedAt } = spec;
    if (unique === undefined) return [];
    const keys = await readKeys(this.#client, { layout: this.#layout, hashes: [unique.hash] }, this.#request);
    const found = keys.get(unique.hash);
    const isTaken = found !== undefined && decideClaim(unique, found, submittedAt) === 'taken';
    return isTaken ? { takenBy: found.taskId } : buildClaimParts(this.#layout, { taskId, spec, found });
  }

  async #try(parts: Parameters<Coordination['multi']>[0]): Promise<Written> {
    const [refusal] = await writeMulti(this.#client, { items: [parts], partsOf: (own) => own }, this.#request);
    if (refusal === undefined) return 'written';
    const isFolderMissing = refusal.code === 'no_node' && parts[refusal.part]?.op === 'create';
    return isFolderMissing ? 'not_initialised' : 'changed_meanwhile';
  }
}

/** Tasks that fit into one transaction each, in their order. */
function* portionsOf(tasks: readonly NewTask[]): Generator<readonly NewTask[]> {
  let some: NewTask[] = [];
  let bytes = 0;
  for (const task of tasks) {
    const { length } = encodeSpec(task.spec);
    if (some.length === PORTION_TASKS_MAX || (some.length > 0 && bytes + length > PORTION_BYTES_MAX)) {
      yield some;
      some = [];
      bytes = 0;
    }
    some.push(task);
    bytes += length;
  }
  if (some.length > 0) yield some;
}

function storedOf(definition: ReadResult | undefined, progress: ReadResult | undefined): StoredSchedule | undefined {
  if (definition === undefined || !('data' in definition)) return undefined;
  const { czxid, version, mtime } = definition.stat;
  const schedule = decodeSchedule(definition.data);
  if (progress === undefined || !('data' in progress)) return { schedule, czxid, version, mtime };
  return {
    schedule,
    czxid,
    version,
    mtime,
    ticks: { record: decodeTicks(progress.data), version: progress.stat.version },
  };
}
