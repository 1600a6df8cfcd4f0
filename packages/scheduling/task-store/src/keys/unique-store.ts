import { codeOf } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import {
  buildClaimedSpec,
  buildClaimParts,
  type Claim,
  decideClaim,
  type FoundKey,
  hasSerialKey,
  isHolding,
  isReplacing,
  isSuperseded,
  type Layout,
  type LinkedTask,
  newTaskParts,
  type Refusal,
  type Subscription,
  type TaskId,
  type TaskSpec,
  toPagePart,
  type UniqueKey,
} from '@reeve/tasks';
import { toFenceParts } from '../families/record-pages.ts';
import { type MultiWrite, type Refusals, writeMulti } from '../multi-write.ts';
import { planSubscriptions } from '../primary/owed-notices.ts';
import { readStatusOutlines } from '../reads/read-pages.ts';
import { existAll, readSmall, selectExisting, toRecordResult } from '../reads/read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { type Receipt, readReceipts, toReceiptParts } from '../tasks/receipts.ts';
import { isRepeatOf, type RepeatingTask } from '../tasks/repeated-throttles.ts';
import { specBytes } from '../tasks/spec-bytes.ts';
import { readKeys } from './key-holders.ts';

/** A task with a deduplication key, before it is submitted. */
export interface UniqueTask extends RepeatingTask, Pick<LinkedTask, 'page'> {
  readonly spec: TaskSpec & { readonly unique: UniqueKey };
  /** Whether a later submit with the same id has to get the same task, even if this one joins another. */
  readonly needsReceipt?: boolean;
}

/**
 * The result of one submit attempt. `taken`: another task holds the key. `open`: a replacement lost a race, or the key
 * was being cleaned up, so try again.
 */
export type UniqueOutcome =
  /** `isUnlinked`: the task existed already, so its page was not written. */
  | { readonly kind: 'submitted'; readonly isUnlinked?: true }
  /** `receipt`: pass it to `join`. */
  | { readonly kind: 'taken'; readonly by: TaskId; readonly receipt?: Receipt }
  /** An earlier submit with this id has joined that task. */
  | { readonly kind: 'joined'; readonly by: TaskId }
  | { readonly kind: 'open' };

/** What a submit stores when it joins the holder of its key. */
export interface KeyJoin {
  readonly holder: TaskId;
  readonly receipt?: Receipt | undefined;
  readonly subscription?: Subscription | undefined;
}

/** `conflict`: another submit has written the receipt meanwhile. `deleted`: the holder is gone, so nothing was stored. */
type JoinOutcome = 'stored' | 'conflict' | 'deleted';

/** A claim with its index among the submitted tasks, and its encoded spec. */
interface EncodedClaim extends Claim, Pick<LinkedTask, 'page'> {
  readonly at: number;
  readonly data: Buffer;
  readonly receipt: Receipt | undefined;
}

/** `writeMulti` with its client. */
type WriteTasks = <T>(batch: MultiWrite<T>) => Promise<Refusals>;

/** Submits deduplicated tasks: at most one unfinished task per key, besides those that are being cancelled. */
export class UniqueStore {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #writeTasks: WriteTasks | undefined;

  /** @param writeTasks replaces the write that creates tasks, so that the caller can order it among its other writes */
  constructor(client: Coordination, layout: Layout, writeTasks?: WriteTasks) {
    this.#client = client;
    this.#layout = layout;
    this.#writeTasks = writeTasks;
  }

  /**
   * Makes one attempt to submit tasks. Idempotent: after an unknown outcome, call it again with the same ids. Repeat
   * for the `open` tasks until none remain.
   */
  async submit(tasks: readonly UniqueTask[], options?: RequestOptions): Promise<readonly UniqueOutcome[]> {
    // Validate all specs before writing any.
    const encoded = tasks.map(({ taskId, spec }) => specBytes(taskId, spec));
    const now = tasks.reduce((latest, { spec }) => Math.max(latest, spec.submittedAt), 0);
    const named = tasks.flatMap((task) => (task.needsReceipt ? { taskId: task.taskId, hash: keyHash(task) } : []));
    const [keys, receipts] = await Promise.all([
      this.#readKeys(tasks, now, options),
      readReceipts({ client: this.#client, layout: this.#layout }, named, options),
    ]);
    const claims = new Map<string, EncodedClaim>();
    const holders = tasks.map((task, at): TaskId | undefined => {
      const receipt = receipts.get(task.taskId);
      if (receipt?.taskId !== undefined) return receipt.taskId;
      const hash = keyHash(task);
      const found = keys.get(hash);
      if (decideClaim(task.spec.unique, found, task.spec.submittedAt) === 'taken') return found?.taskId;
      const { taskId, spec, page } = task;
      claims.getOrInsert(hash, { taskId, spec, page, found, at, data: encoded[at] as Buffer, receipt });
      return undefined;
    });
    const { existing, created } = await this.#write([...claims.values()], options);
    const isLate = (at: number) => holders[at] === undefined && !existing.has(at);
    const late = tasks.filter(({ spec }, at) => isLate(at) && spec.unique.ifTaken === undefined);
    const winners = await this.#winners(late, keys, options);
    for (const [at, task] of tasks.entries()) if (isLate(at)) holders[at] = winners.get(task.taskId);
    // An earlier attempt may have submitted a task that finds its key taken.
    const taken = [...tasks.keys()].filter((at) => holders[at] !== undefined);
    const toPath = (at: number) => this.#layout.task((tasks[at] as UniqueTask).taskId);
    for (const at of await selectExisting(this.#client, { items: taken, toPath }, options)) existing.add(at);
    return tasks.map((task, at) => {
      const [by, found] = [holders[at], keys.get(keyHash(task))];
      // An earlier attempt has taken the key. Its task may have been deleted since the key was read.
      const isOwn = by === task.taskId && !(found?.taskId === by && found.task === 'gone');
      if (existing.has(at) || isOwn)
        return { kind: 'submitted', ...(task.page && !created.has(at) && { isUnlinked: true as const }) };
      if (by === undefined) return { kind: 'open' };
      const receipt = receipts.get(task.taskId);
      return receipt?.taskId === undefined
        ? { kind: 'taken', by, ...(receipt && { receipt }) }
        : { kind: 'joined', by };
    });
  }

  /** Stores the receipt and the webhook of each join in one transaction. After a conflict, call `submit` again. */
  async join(joins: readonly KeyJoin[], options?: RequestOptions): Promise<readonly JoinOutcome[]> {
    const layout = this.#layout;
    const subscribing = joins.filter(
      (join): join is KeyJoin & { subscription: Subscription } => join.subscription !== undefined,
    );
    const planned = await planSubscriptions({ client: this.#client, layout }, subscribing, options);
    const webhooks = new Map<KeyJoin, readonly TransactionPart[] | undefined>(
      subscribing.map((join, at) => [join, planned[at]]),
    );
    const toReceipt = ({ holder, receipt }: KeyJoin): readonly TransactionPart[] => [
      { op: 'check', path: layout.task(holder) },
      ...toReceiptParts(receipt, holder),
    ];
    const toParts = (join: KeyJoin) => [...toReceipt(join), ...(webhooks.get(join) ?? [])];
    const refused = new Map<KeyJoin, JoinOutcome>();
    const write = async (items: readonly KeyJoin[], parts: typeof toReceipt) => {
      const refusals = await writeMulti(this.#client, { items, toParts: parts }, options);
      return items.filter((join, at) => {
        const { part, code } = refusals[at] ?? {};
        if (part === 0) refused.set(join, 'deleted');
        else if (part === 1 && join.receipt !== undefined) refused.set(join, 'conflict');
        else if (code === 'no_node') throw new TaskStoreError({ code: 'notices_missing', root: layout.root });
        return part === 2;
      });
    };
    // Another submit has joined with the same URL, and one webhook serves both.
    const stored = joins.filter(({ receipt, subscription }) => receipt ?? subscription);
    const subscribed = await write(stored, toParts);
    await write(subscribed, toReceipt);
    return joins.map((join) => refused.get(join) ?? 'stored');
  }

  /** Reads the keys of these tasks. The throttle of a task that one of them repeats counts as ended. */
  async #readKeys(
    tasks: readonly UniqueTask[],
    now: number,
    options?: RequestOptions,
  ): Promise<ReadonlyMap<string, FoundKey>> {
    const target = { client: this.#client, layout: this.#layout };
    const keys = new Map(
      await readKeys(this.#client, { layout: this.#layout, hashes: tasks.map(keyHash), now }, options),
    );
    for (const task of tasks.filter(({ spec }) => spec.parent !== undefined)) {
      const found = keys.get(keyHash(task));
      if (found === undefined || isHolding(found) || decideClaim(task.spec.unique, found, now) !== 'taken') continue;
      if (await isRepeatOf(target, { task, holder: found.taskId }, options))
        keys.set(keyHash(task), { ...found, isCancelled: true });
    }
    // A retry after this read changes the version of the key, so the claim fails.
    for (const task of tasks.filter(({ spec }) => spec.unique.expectLatest?.includes('@'))) {
      const found = keys.get(keyHash(task));
      if (found?.task !== 'finished') continue;
      const [status] = await readStatusOutlines(target, [found.taskId], options);
      if (status?.kind === 'found') keys.set(keyHash(task), { ...found, finishedAt: status.value.finishedAt });
    }
    return keys;
  }

  /**
   * Finds the tasks that won the race for these keys. A winner was submitted after the key was read, so the losers join
   * it whatever its state. This bounds the retries under contention.
   */
  async #winners(
    late: readonly UniqueTask[],
    before: ReadonlyMap<string, FoundKey>,
    options?: RequestOptions,
  ): Promise<ReadonlyMap<TaskId, TaskId>> {
    const results = await readSmall(this.#client, late.map(keyHash).map(this.#layout.unique), options);
    const winners = new Map<TaskId, TaskId>();
    for (const [i, task] of late.entries()) {
      const after = toRecordResult('unique', results[i]);
      const known = before.get(keyHash(task));
      if (after.kind !== 'found') continue;
      const isNew = after.value.taskId !== known?.taskId || after.version !== known.version;
      if (isNew) winners.set(task.taskId, after.value.taskId);
    }
    return winners;
  }

  /** Writes tasks with their keys. Returns the indexes of those that now exist, and of those that it has created. */
  async #write(
    claims: readonly EncodedClaim[],
    options?: RequestOptions,
  ): Promise<Record<'existing' | 'created', Set<number>>> {
    const write = (ends?: 'primary') => {
      const toParts = (claim: EncodedClaim) =>
        claimParts(this.#layout, ends === undefined ? claim : { ...claim, ends });
      const ordered = claims.some(({ spec }) => hasSerialKey(spec));
      const batch = { items: claims, toParts, prefix: toFenceParts(claims), ordered };
      if (this.#writeTasks !== undefined && claims.length > 0) return this.#writeTasks(batch);
      return writeMulti(this.#client, batch, options);
    };
    const refusals = await write().catch((error: unknown) => {
      if (codeOf(error) !== 'no_auth' || !claims.some(isReplacing)) throw error;
      // With roles in effect, submitters may not write a status. Items that were already written are recognized.
      return write('primary');
    });
    const [existing, created] = [new Set<number>(), new Set<number>()];
    for (const [i, claim] of claims.entries()) {
      if (wasSubmitted(refusals[i], claim, this.#layout)) existing.add(claim.at);
      if (refusals[i] === undefined) created.add(claim.at);
    }
    return { existing, created };
  }
}

/**
 * Writes a task and its key atomically. The key comes first, so that watchers never see two unfinished tasks for it.
 */
function claimParts(layout: Layout, claim: EncodedClaim): readonly TransactionPart[] {
  const spec = buildClaimedSpec(claim);
  const data = spec === claim.spec ? claim.data : specBytes(claim.taskId, spec);
  return [
    ...toReceiptParts(claim.receipt, claim.taskId),
    ...buildClaimParts(layout, claim),
    ...newTaskParts(layout, claim, data),
    ...(claim.page ? [toPagePart(claim.page)] : []),
  ];
}

/** Whether a task was submitted, by this write or an earlier one. Throws if a folder is missing. */
function wasSubmitted(refusal: Refusal | undefined, claim: EncodedClaim, layout: Layout): boolean {
  if (refusal === undefined) return true;
  const { receipt } = claim;
  // The primary has deleted the receipt of an earlier submit, or another submit has replaced it.
  if (refusal.part === 0 && receipt?.version !== undefined) return false;
  const taskPart = buildClaimParts(layout, claim).length + (receipt ? 1 : 0);
  const isOfTask = refusal.part === taskPart;
  if (refusal.part > taskPart) throw new TaskStoreError({ code: 'notices_missing', root: layout.root });
  if (isOfTask && refusal.code === 'node_exists') return true;
  if (isOfTask) throw new TaskStoreError({ code: 'not_initialised', root: layout.root });
  // Creating a new key can only fail with `no_node` if its folder is missing.
  if (refusal.code === 'no_node' && claim.found === undefined)
    throw new TaskStoreError({ code: 'uniques_missing', root: layout.root });
  return false;
}

/**
 * Builds the operations that return a finished task's key to it for a manual retry.
 *
 * @throws TaskStoreError `key_taken` if another task holds the key, or `task_superseded`
 */
export async function reclaimParts(
  client: Coordination,
  { layout, taskId, spec }: { readonly layout: Layout; readonly taskId: TaskId; readonly spec: TaskSpec },
  options?: RequestOptions,
): Promise<readonly TransactionPart[]> {
  const { unique } = spec;
  if (unique === undefined) return [];
  const found = (await readKeys(client, { layout, hashes: [unique.hash] }, options)).get(unique.hash);
  // The claim expects the version that was read, so a submit in between makes the retry read the key again.
  if (isSuperseded(taskId, unique, found))
    throw new TaskStoreError({ code: 'task_superseded', taskId, key: unique.key, by: found?.taskId });
  const storedAt = unique.forMs === undefined ? undefined : (await client.exists(layout.task(taskId), options))?.ctime;
  const [hasJournal] = await existAll(client, [layout.stepsOf(taskId)], options);
  const claim = { taskId, spec, isRetried: true, hasJournal, storedAt };
  if (found === undefined) return buildClaimParts(layout, { ...claim, found });
  // A manual retry ignores the key's minimum hold time, and replaces no task.
  if (isHolding(found) && found.taskId === taskId) throw new TaskStoreError({ code: 'task_not_finished', taskId });
  if (isHolding(found)) throw new TaskStoreError({ code: 'key_taken', taskId: found.taskId, key: unique.key });
  // Its spec cannot name the task to wait for, so that one must have finished.
  const follows = found.marks.includes(found.taskId) ? found.follows : undefined;
  if (follows !== undefined && follows !== taskId) {
    const [isFinished, exists] = await existAll(client, [layout.status(follows), layout.task(follows)], options);
    if (exists && !isFinished) throw new TaskStoreError({ code: 'key_taken', taskId: follows, key: unique.key });
  }
  const { follows: _, ...holder } = found;
  return buildClaimParts(layout, { ...claim, found: holder });
}

function keyHash({ spec }: UniqueTask): string {
  return spec.unique.hash;
}
