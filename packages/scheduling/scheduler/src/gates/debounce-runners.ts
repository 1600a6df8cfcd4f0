import { isTaskId, type RecordResult, type TaskId, type UniqueRecord } from '@reeve/tasks';

/** The tasks that may be running under a debounce key. `any` if its record is unread, or does not name them. */
export type Runners = readonly TaskId[] | 'any';

/**
 * Tells a new primary which of the tasks that it has not read can be running under a debounce key: the holder of the key, and
 * the predecessor that its record names. Any other unfinished task of the key has let a later one pass during a backoff, so
 * its worker ends it as replaced without running it. One read is enough, because the primary knows the tasks that it assigns.
 */
export class DebounceRunners {
  readonly #byHash = new Map<string, Runners>();
  #unread: string[] = [];

  /** Has the key read if this is the first query for it. */
  find(hash: string): Runners {
    const known = this.#byHash.get(hash);
    if (known !== undefined) return known;
    this.#byHash.set(hash, 'any');
    this.#unread.push(hash);
    return 'any';
  }

  takeUnread(countMax: number): readonly string[] {
    return this.#unread.splice(0, countMax);
  }

  learn(hash: string, record: RecordResult<UniqueRecord>): void {
    if (this.#byHash.has(hash)) this.#byHash.set(hash, toRunners(record));
  }

  clear(): void {
    this.#byHash.clear();
    this.#unread = [];
  }
}

function toRunners(record: RecordResult<UniqueRecord>): Runners {
  // A missing key has no runners, because a key is deleted only after its holder and that task's predecessor.
  if (record.kind !== 'found') return record.kind === 'missing' ? [] : 'any';
  const { taskId, after = 'unknown' } = record.value;
  return after === 'unknown' ? 'any' : [taskId, after].filter(isTaskId);
}
