import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import {
  type FoundKey,
  isHolding,
  isUndone,
  type KeyHolder,
  type Layout,
  resolveThrottle,
  type TaskId,
  type TaskSpec,
  toDeadlineTimes,
  type UniqueRecord,
} from '@reeve/tasks';
import { hasPassed } from '../cluster/coordinator-time.ts';
import type { MultiWrite } from '../multi-write.ts';
import { readOutlines, readSpecOutlines } from '../reads/read-pages.ts';
import {
  existAll,
  findRecord,
  readParts,
  readSmall,
  requireReadable,
  selectExisting,
  toNames,
  toZnode,
} from '../reads/read-records.ts';

interface KeysToRead {
  readonly layout: Layout;
  readonly hashes: readonly string[];
  /** The time on a submitter's clock. Only with it are deadlines and throttles checked on the coordinators' clock. */
  readonly now?: number;
}

/** Reads the current holder of each key and the state of its task. A key without an entry is free. */
export async function readKeys(
  client: Coordination,
  { layout, hashes, now }: KeysToRead,
  options?: RequestOptions,
): Promise<ReadonlyMap<string, FoundKey>> {
  const names = [...new Set(hashes)];
  // A lagging server could show a task as unfinished although its result is known. It answers the reads after the sync.
  const [, results] = await Promise.all([
    client.sync(layout.root, options),
    readSmall(client, names.map(layout.unique), options),
  ]);
  const held: Held[] = [];
  const marked: string[] = [];
  for (const [at, hash] of names.entries()) {
    const result = results[at];
    if (toZnode(result)?.stat.numChildren) marked.push(hash);
    else held.push(...heldBy(hash, result, undefined));
  }
  const found = [...held, ...(await readMarkedKeys(client, { layout, hashes: marked }, options))];
  const states = await readStates(client, { layout, keys: found }, options);
  const keys = found.map((key, at) => ({ ...key, state: states[at] as HolderState }));
  const overdue = now === undefined ? undefined : await findOverdue(client, { layout, keys, now }, options);
  const throttles = now === undefined ? undefined : await checkThrottles(client, { layout, keys }, options);
  return new Map(
    keys.map(({ hash, record, version, marks, state }) => [
      hash,
      { version, marks, ...state, ...(overdue?.has(hash) && { isOverdue: true }), ...throttles?.get(hash), ...record },
    ]),
  );
}

interface DeadlineCheck {
  readonly layout: Layout;
  readonly keys: readonly (Held & { readonly state: HolderState })[];
  readonly now: number;
}

/**
 * Returns the hashes of the keys whose holders have missed a deadline. The submitter's clock only tells when to ask the
 * coordinators for theirs: if it is ahead, it would take keys from tasks that are still going to run.
 */
async function findOverdue(
  client: Coordination,
  { layout, keys, now }: DeadlineCheck,
  options?: RequestOptions,
): Promise<ReadonlySet<string>> {
  const timed = keys.filter(
    ({ record, state }) =>
      record.hasDeadline && !state.isCancelled && (state.task === 'waiting' || state.task === 'started'),
  );
  const taskIds = timed.map(({ record }) => record.taskId);
  const specs = await readSpecOutlines({ client, layout }, taskIds, options);
  const suspects = timed.flatMap(({ hash, state }, at) => {
    const spec = specs[at];
    if (spec?.kind !== 'found') return [];
    const { startBy, finishBy } = toDeadlineTimes(spec.value);
    const endsAt = state.task === 'waiting' ? Math.min(startBy, finishBy) : finishBy;
    return endsAt <= now ? [{ hash, endsAt }] : [];
  });
  const overdue = new Set<string>();
  for (const { hash, endsAt } of suspects)
    if (await hasPassed(client, { time: endsAt, parent: layout.unique(hash) }, options)) overdue.add(hash);
  return overdue;
}

/** Returns, by hash, whether each throttle that decides a submit is still running. */
async function checkThrottles(
  client: Coordination,
  { layout, keys }: Omit<DeadlineCheck, 'now'>,
  options?: RequestOptions,
): Promise<ReadonlyMap<string, Pick<KeyHolder, 'isThrottled'>>> {
  const throttles = new Map<string, Pick<KeyHolder, 'isThrottled'>>();
  for (const { hash, record, state } of keys) {
    if (record.storedUntil === undefined || isHolding({ ...record, ...state })) continue;
    const isOver = await hasPassed(client, { time: record.storedUntil, parent: layout.unique(hash) }, options);
    throttles.set(hash, { isThrottled: !isOver });
  }
  return throttles;
}

type HolderState = Omit<KeyHolder, keyof UniqueRecord>;

async function readStates(
  client: Coordination,
  { layout, keys }: { readonly layout: Layout; readonly keys: readonly Held[] },
  options?: RequestOptions,
): Promise<readonly HolderState[]> {
  const toStatusPath = ({ record }: Held) => layout.status(record.taskId);
  // A key outlives its task, so a holder that has started has usually finished, and one read shows that.
  const started = keys.filter(({ marks, record }) => !marks.includes(record.taskId));
  const finished = new Set(await selectExisting(client, { items: started, toPath: toStatusPath }, options));
  const open = keys.filter((key) => !finished.has(key));
  // In the order of a task's life: a request is deleted with the write of the status, and the spec after that.
  const exists = await existAll(
    client,
    open.flatMap(({ record: { taskId } }) => [layout.cancel(taskId), layout.status(taskId), layout.task(taskId)]),
    options,
  );
  for (const [at, key] of open.entries()) if (exists[3 * at + 1]) finished.add(key);
  const cancelled = new Set(open.filter((_, at) => exists[3 * at]));
  const withSpec = new Set(open.filter((key, at) => exists[3 * at + 2] && !finished.has(key)));
  const throttled = [...finished].filter(({ record }) => record.storedUntil !== undefined);
  const statuses = byKey(throttled, await readOutlines(client, throttled.map(toStatusPath), options));
  // The marker is written before the task is deleted, so it is read last.
  const deleted = keys.filter(
    (key) => key.record.storedUntil !== undefined && !withSpec.has(key) && statuses.get(key)?.ok !== true,
  );
  const markers = deleted.map(({ hash, version }) => layout.undone(hash, version));
  const wasUndone = byKey(deleted, await existAll(client, markers, options));
  return keys.map((key): HolderState => {
    const isUnstarted = key.marks.includes(key.record.taskId);
    const undone = (wasUndone.get(key) ?? hasUndoneStatus(statuses.get(key))) && { isCancelled: true };
    if (finished.has(key)) return { task: 'finished', ...undone };
    if (!withSpec.has(key)) return { task: 'gone', ...undone };
    const task = isUnstarted ? 'waiting' : 'started';
    return cancelled.has(key) ? { task, isCancelled: true } : { task };
  });
}

function byKey<T>(keys: readonly Held[], values: readonly T[]): ReadonlyMap<Held, T | undefined> {
  return new Map(keys.map((key, at) => [key, values[at]]));
}

function hasUndoneStatus(result: ReadResult | undefined): boolean {
  const status = result && findRecord('status', result);
  return status !== undefined && isUndone(status);
}

interface Deletion {
  readonly layout: Layout;
  readonly specs: readonly (TaskSpec | undefined)[];
}

/** Plans the markers that keep a throttle ended once the status of its task is gone. Write them before deleting the tasks. */
export async function planUndoneMarkers(
  client: Coordination,
  { layout, specs }: Deletion,
  options?: RequestOptions,
): Promise<MultiWrite<readonly [string, FoundKey]>> {
  const hashes = specs.flatMap((spec) => spec?.unique?.hash ?? []);
  const keys = hashes.length === 0 ? [] : [...(await readKeys(client, { layout, hashes }, options))];
  return {
    items: keys.filter(([, { task, isCancelled }]) => task === 'finished' && isCancelled),
    toParts: ([hash, { version }]) => [
      { op: 'check', path: layout.unique(hash), version },
      { op: 'create', path: layout.undone(hash, version), data: null },
    ],
  };
}

interface Held extends Pick<FoundKey, 'version' | 'marks'> {
  readonly hash: string;
  readonly record: UniqueRecord;
}

/** Reads each key again in the same request as its markers, so that both belong to the same holder. */
async function readMarkedKeys(
  client: Coordination,
  { layout, hashes }: KeysToRead,
  options?: RequestOptions,
): Promise<readonly Held[]> {
  const paths = hashes.map(layout.unique);
  const results = await readParts(client, { op: ['getData', 'getChildren'], paths }, options);
  return hashes.flatMap((hash, i) => heldBy(hash, results[2 * i], results[2 * i + 1]));
}

function heldBy(hash: string, record: ReadResult | undefined, marks: ReadResult | undefined): readonly Held[] {
  const found = requireReadable('unique', record);
  if (found === undefined || record === undefined || !('stat' in record)) return [];
  const { mtime } = record.stat;
  const stored = resolveThrottle(found.value, mtime);
  const value = stored.storedSince === 0 ? { ...stored, storedSince: mtime } : stored;
  return [{ hash, record: value, version: found.version, marks: toNames(marks) as readonly TaskId[] }];
}
