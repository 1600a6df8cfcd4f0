import { codeOf } from '@reeve/base';
import type { Coordination, ReadPart, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import type { Layout, NewTask, TaskId, TaskSpec } from '@reeve/tasks';
import {
  buildClaimedSpec,
  buildClaimParts,
  type Claim,
  decideClaim,
  decodeUnique,
  type FoundKey,
  hasSerialKey,
  newTaskParts,
  type Refusal,
  type UniqueKey,
  type UniqueRecord,
} from '@reeve/tasks';
import { writeMulti } from './multi-write.ts';
import { existAll, readParts, SMALL_READS_PER_REQUEST, toRecordResult } from './read-records.ts';
import { specBytes } from './spec-bytes.ts';
import { TaskStoreError } from './task-store-error.ts';

/** A task with a unique key, before it is submitted. */
export interface UniqueTask extends NewTask {
  readonly spec: TaskSpec & { readonly unique: UniqueKey };
}

/**
 * What came of one try to submit a task: it is submitted; its key is taken by another task; or neither, as somebody else
 * was faster while it was to replace others, or its key was being tidied up: then try again.
 */
export type UniqueOutcome =
  | { readonly kind: 'submitted' }
  | { readonly kind: 'taken'; readonly by: TaskId }
  | { readonly kind: 'open' };

/** Submits tasks of which at most one with the same key may be unfinished. */
export class UniqueStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /**
   * Tries once to submit tasks. Idempotent: a task whose id is there already counts as submitted, so after an unknown
   * outcome call again with the same ids. Tasks that are `open` are to be tried again, until none is.
   */
  async submit(tasks: readonly UniqueTask[], options?: RequestOptions): Promise<readonly UniqueOutcome[]> {
    // All of them can be stored, or nothing is written.
    for (const { taskId, spec } of tasks) specBytes(taskId, spec);
    const keys = await readKeys(this.#client, { layout: this.#layout, hashes: tasks.map(hashOf) }, options);
    const claims = new Map<string, Claim & { readonly at: number }>();
    const holders = tasks.map((task, at): TaskId | undefined => {
      const hash = hashOf(task);
      const found = keys.get(hash);
      if (decideClaim(task.spec.unique, found, task.spec.submittedAt) === 'taken') return found?.taskId;
      if (!claims.has(hash)) claims.set(hash, { ...task, at, found });
      return undefined;
    });
    const there = await this.#write([...claims.values()], options);
    const isLate = (at: number) => holders[at] === undefined && !there.has(at);
    const late = tasks.filter(({ spec }, at) => isLate(at) && spec.unique.ifTaken === undefined);
    const winners = await this.#winners(late, keys, options);
    for (const [at, task] of tasks.entries()) if (isLate(at)) holders[at] = winners.get(task.taskId);
    for (const at of await this.#submittedBefore(tasks, holders, options)) there.add(at);
    return holders.map((by, at) => {
      if (there.has(at)) return { kind: 'submitted' };
      return by === undefined ? { kind: 'open' } : { kind: 'taken', by };
    });
  }

  /**
   * Who was faster than these tasks. Whoever took a key since it was read has seen all that they have, so they join that
   * task, whatever has become of it since: nobody tries for ever where many want the same.
   */
  async #winners(
    late: readonly UniqueTask[],
    before: ReadonlyMap<string, FoundKey>,
    options?: RequestOptions,
  ): Promise<ReadonlyMap<TaskId, TaskId>> {
    const parts = late.map((task): ReadPart => ({ op: 'getData', path: this.#layout.unique(hashOf(task)) }));
    const results = await readParts(this.#client, { parts, perRequest: SMALL_READS_PER_REQUEST }, options);
    const winners = new Map<TaskId, TaskId>();
    for (const [i, task] of late.entries()) {
      const after = toRecordResult('unique', results[i], decodeUnique);
      const known = before.get(hashOf(task));
      if (after.kind !== 'found') continue;
      const isNew = after.value.taskId !== known?.taskId || after.version !== known.version;
      if (isNew) winners.set(task.taskId, after.value.taskId);
    }
    return winners;
  }

  /** Of the tasks that found their keys taken, those that an earlier try had submitted. */
  async #submittedBefore(
    tasks: readonly UniqueTask[],
    holders: readonly (TaskId | undefined)[],
    options?: RequestOptions,
  ): Promise<readonly number[]> {
    const late = [...tasks.keys()].filter((at) => holders[at] !== undefined);
    const paths = late.map((at) => this.#layout.task((tasks[at] as UniqueTask).taskId));
    const there = await existAll(this.#client, paths, options);
    return late.filter((_, i) => there[i]);
  }

  /** Writes tasks together with their keys; gives the positions of those that are there. */
  async #write(claims: readonly (Claim & { readonly at: number })[], options?: RequestOptions): Promise<Set<number>> {
    const write = (ends?: 'primary') => {
      const partsOf = (claim: Claim) => claimParts(this.#layout, { ...claim, ends });
      return writeMulti(
        this.#client,
        { items: claims, partsOf, ordered: claims.some(({ spec }) => hasSerialKey(spec)) },
        options,
      );
    };
    const refusals = await write().catch((error: unknown) => {
      const isReplacing = claims.some(({ found }) => found?.task === 'waiting');
      if (codeOf(error) !== 'no_auth' || !isReplacing) throw error;
      // Where roles are in effect, submitters write no status. What was written already is recognised.
      return write('primary');
    });
    const written = new Set<number>();
    for (const [i, claim] of claims.entries()) {
      if (isThere(refusals[i], claim, this.#layout)) written.add(claim.at);
    }
    return written;
  }
}

/** A task and its key: both or neither. The task comes after its key, so that nobody ever sees two of a key unfinished. */
function claimParts(layout: Layout, claim: Claim): readonly TransactionPart[] {
  const spec = buildClaimedSpec(claim);
  return [
    ...buildClaimParts(layout, claim),
    ...newTaskParts(layout, { ...claim, spec }, specBytes(claim.taskId, spec)),
  ];
}

/** Whether a task is submitted, if not by this write then by an earlier one. Throws where a folder is missing. */
function isThere(refusal: Refusal | undefined, claim: Claim, layout: Layout): boolean {
  if (refusal === undefined) return true;
  const isOfTask = refusal.part === buildClaimParts(layout, claim).length;
  if (refusal.part > buildClaimParts(layout, claim).length)
    throw new TaskStoreError({ code: 'notices_missing', root: layout.root });
  if (isOfTask && refusal.code === 'node_exists') return true;
  if (isOfTask) throw new TaskStoreError({ code: 'not_initialised', root: layout.root });
  // A new znode needs nothing but its folder.
  if (refusal.code === 'no_node' && claim.found === undefined)
    throw new TaskStoreError({ code: 'uniques_missing', root: layout.root });
  return false;
}

/**
 * What gives a finished task its key back, so that it can be run again: refused when another has taken it meanwhile.
 *
 * @throws TaskStoreError `key_taken`
 */
export async function reclaimParts(
  client: Coordination,
  { layout, taskId, spec }: { readonly layout: Layout; readonly taskId: TaskId; readonly spec: TaskSpec },
  options?: RequestOptions,
): Promise<readonly TransactionPart[]> {
  const { unique } = spec;
  if (unique === undefined) return [];
  const found = (await readKeys(client, { layout, hashes: [unique.hash] }, options)).get(unique.hash);
  // A person decides: no time for which the key is to be kept is in the way, and nobody is replaced.
  if (found !== undefined && decideClaim({}, found, Number.POSITIVE_INFINITY) === 'taken')
    throw new TaskStoreError({ code: 'key_taken', taskId: found.taskId, key: unique.key });
  return buildClaimParts(layout, { taskId, spec, found });
}

/**
 * Who holds each of these keys, and where their tasks stand, as of now at the earliest. A key without an entry was never
 * taken, or is tidied up.
 */
export async function readKeys(
  client: Coordination,
  { layout, hashes }: { readonly layout: Layout; readonly hashes: readonly string[] },
  options?: RequestOptions,
): Promise<ReadonlyMap<string, FoundKey>> {
  // A server that lags behind would still show tasks as unfinished whose results are known.
  await client.sync(layout.root, options);
  const names = [...new Set(hashes)];
  const parts = names.flatMap((hash): ReadPart[] => {
    const path = layout.unique(hash);
    return [
      { op: 'getData', path },
      { op: 'getChildren', path },
    ];
  });
  const results = await readParts(client, { parts, perRequest: SMALL_READS_PER_REQUEST }, options);
  const found = names.flatMap((hash, i) => heldBy(hash, results[2 * i], results[2 * i + 1]));
  // The status is read first: a task without one that is there afterwards was not finished.
  const paths = found.flatMap(({ taskId }) => [layout.status(taskId), layout.task(taskId)]);
  const there = await existAll(client, paths, options);
  return new Map(found.map(({ hash, ...held }, i) => [hash, { ...held, task: stageOf(held, there.slice(2 * i)) }]));
}

type Held = UniqueRecord & Pick<FoundKey, 'version' | 'marks'>;

function stageOf({ taskId, marks }: Held, [isFinished, isAsked]: readonly boolean[]): FoundKey['task'] {
  if (isFinished === true) return 'finished';
  if (isAsked !== true) return 'gone';
  return marks.includes(taskId) ? 'waiting' : 'started';
}

function heldBy(
  hash: string,
  record: ReadResult | undefined,
  marks: ReadResult | undefined,
): readonly (Held & { readonly hash: string })[] {
  const found = toRecordResult('unique', record, decodeUnique);
  if (found.kind === 'unreadable') throw found.error;
  if (found.kind === 'missing') return [];
  const children = marks !== undefined && 'children' in marks ? marks.children : [];
  return [{ ...found.value, hash, version: found.version, marks: children as readonly TaskId[] }];
}

function hashOf({ spec }: UniqueTask): string {
  return spec.unique.hash;
}
