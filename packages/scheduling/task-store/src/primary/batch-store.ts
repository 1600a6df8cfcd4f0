import { eachLimited } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import type { Decision, GivenBatch } from '@reeve/scheduler';
import {
  type Assignment,
  encodeAssignment,
  encodeRecord,
  FIRST_ATTEMPT,
  type Layout,
  type TaskId,
  toBatchAssignment,
} from '@reeve/tasks';
import { countFitting, ITEM_BYTES_MAX, measureParts, REQUESTS_IN_FLIGHT } from '../multi-write.ts';
import {
  existAll,
  findRecord,
  listSmall,
  readAll,
  readZnode,
  selectExisting,
  toRecordResult,
} from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import type { PrimaryStore, PrimaryTarget } from './primary-store.ts';

/** The minimum size of a batch, unless its plan is large. */
const BATCH_TASKS_MIN = 16;
/** A plan of this many decisions shows that the whole cluster is busy, even if each worker gets only a few. */
const LARGE_PLAN = { decisionsMin: 64, batchTasksMin: 3 } as const;

/** A stored batch. `since` is on the coordinators' clock. */
export interface FoundBatch extends GivenBatch {
  /** The fencing token of its attempts. */
  readonly fence: number;
}

/** Decisions grouped by how they are written. */
export interface SortedDecisions {
  readonly single: readonly Decision[];
  /** One group per worker, and one per bundle. */
  readonly together: readonly (readonly Decision[])[];
}

/**
 * `too_large` happens to a batch created before the ACLs grew. It fits again once enough of its tasks have finished.
 */
export type DissolveResult = 'dissolved' | 'refused' | 'too_large';

/** The primary's fenced writes of batches. */
export class BatchStore {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #primary: PrimaryStore;
  #given = 0;

  constructor({ client, layout, store }: PrimaryTarget) {
    this.#client = client;
    this.#layout = layout;
    this.#primary = store;
  }

  /** Creates the missing batch folders of these workers. */
  async addFolders(workerIds: readonly string[]): Promise<void> {
    const layout = this.#layout;
    const existing = await selectExisting(this.#client, { items: workerIds, toPath: layout.batchesOf });
    const items = workerIds.filter((workerId) => !existing.has(workerId));
    // Check that the worker is alive: a dead worker's folders may already be cleaned up, and a new one would leak.
    const toParts = (workerId: string) => [
      { op: 'check' as const, path: layout.worker(workerId) },
      { op: 'create' as const, path: layout.batchesOf(workerId), data: null },
    ];
    await this.#primary.write({ items, toParts });
  }

  /**
   * Assigns each group of one worker's decisions as a batch, and deletes the never-assigned markers of its unique tasks, all in
   * one transaction. Rejected if a worker or one of the markers is gone.
   */
  async give(groups: readonly (readonly Decision[])[], since: number): Promise<readonly GivenBatch[] | 'refused'> {
    const parts: TransactionPart[] = [];
    const batches = groups.map((decisions): GivenBatch => {
      this.#given += 1;
      const { workerId, assignment } = decisions[0] as Decision;
      const { bundle } = assignment;
      const record = { taskIds: decisions.map(({ taskId }) => taskId), ...(bundle && { bundle }) };
      const name = `${this.#primary.epoch}-${this.#given}`;
      parts.push({ op: 'create', path: this.#layout.batch(workerId, name), data: encodeRecord('batch', record) });
      for (const { taskId, unstarted } of decisions) {
        if (unstarted !== undefined) parts.push({ op: 'delete', path: this.#layout.unstarted(unstarted, taskId) });
      }
      return { ...record, workerId, since, name };
    });
    const [refusal] = await this.#primary.write({ items: [batches], toParts: () => parts });
    return refusal === undefined ? batches : 'refused';
  }

  /** The maximum batch size: the multi that dissolves it creates an assignment, with its ACL, for each task. */
  tasksMax({ workerId, taskId, assignment }: Pick<Decision, 'workerId' | 'taskId'> & Partial<Decision>): number {
    const name = `${this.#primary.epoch}-${this.#given}`;
    return countFitting(this.#client, this.#assignSingly({ ...assignment, workerId, name }, [taskId]));
  }

  /** Replaces batches with single assignments of their remaining tasks. */
  async dissolve(
    batches: readonly GivenBatch[],
    leftOf: (batch: GivenBatch) => readonly TaskId[],
  ): Promise<ReadonlyMap<GivenBatch, DissolveResult>> {
    const results = new Map<GivenBatch, DissolveResult>();
    const { finished = [], open = [] } = Object.groupBy(batches, (one) => (leftOf(one).length ? 'open' : 'finished'));
    // One multi per open batch: a shared multi is sent again when another item is refused, with an outdated list of tasks.
    await eachLimited(open, REQUESTS_IN_FLIGHT, async (batch) => {
      const parts = [this.#toDelete(batch), ...this.#assignSingly(batch, leftOf(batch))];
      if (measureParts(this.#client, parts) > ITEM_BYTES_MAX) results.set(batch, 'too_large');
      else {
        const [refusal] = await this.#primary.write({ items: [batch], toParts: () => parts });
        results.set(batch, refusal === undefined ? 'dissolved' : 'refused');
      }
    });
    const refusals = await this.#primary.write({ items: finished, toParts: (batch) => [this.#toDelete(batch)] });
    for (const [at, batch] of finished.entries())
      results.set(batch, refusals[at] === undefined ? 'dissolved' : 'refused');
    return results;
  }

  #toDelete({ workerId, name }: GivenBatch): TransactionPart {
    return { op: 'delete', path: this.#layout.batch(workerId, name) };
  }

  #assignSingly(
    batch: Pick<GivenBatch, 'workerId' | 'name' | 'bundle'>,
    taskIds: readonly TaskId[],
  ): readonly TransactionPart[] {
    const { workerId, name } = batch;
    const data = encodeAssignment({ ...toBatchAssignment(batch), batch: name });
    return taskIds.map((taskId) => ({ op: 'create', path: this.#layout.assignment(workerId, taskId), data }));
  }

  /** Deletes batches, which leaves their remaining tasks unassigned. */
  async remove(batches: readonly GivenBatch[]): Promise<void> {
    await this.#primary.write({ items: batches, toParts: (batch) => [this.#toDelete(batch)] });
  }
}

/** Splits decisions into batches and single assignments. */
export function sortDecisions(decisions: readonly Decision[]): SortedDecisions {
  const byWorker = new Map<string, Decision[]>();
  const single: Decision[] = [];
  for (const decision of decisions) {
    if (decision.batch === undefined) single.push(decision);
    // A bundle has one worker.
    else byWorker.getOrInsert(decision.assignment.bundle?.id ?? decision.workerId, []).push(decision);
  }
  const together: (readonly Decision[])[] = [];
  const tasksMin = decisions.length >= LARGE_PLAN.decisionsMin ? LARGE_PLAN.batchTasksMin : BATCH_TASKS_MIN;
  for (const some of byWorker.values()) {
    if (some.length >= tasksMin) together.push(some);
    else single.push(...some);
  }
  return { single, together };
}

/**
 * Reads all batches, newest first for each worker. An unreadable batch is returned as empty: the primary removes it
 * like any other, and its tasks are reassigned.
 */
export async function readBatches(
  client: Coordination,
  layout: Layout,
  options?: RequestOptions,
): Promise<readonly FoundBatch[]> {
  const [workerIds = []] = await listSmall(client, [layout.batches], options);
  const folders = await listSmall(client, workerIds.map(layout.batchesOf), options);
  const found = folders.flatMap((names, at) => {
    const workerId = workerIds[at] as string;
    return names.toSorted(newestFirst).map((name) => ({ workerId, name }));
  });
  const paths = found.map(({ workerId, name }) => layout.batch(workerId, name));
  const results = await readAll(client, paths, options);
  return found.flatMap((batch, at) => {
    const record = toRecordResult('batch', results[at]);
    if (record.kind === 'unreadable') return [{ ...batch, taskIds: [], since: 0, fence: 0 }];
    return record.kind === 'found' ? [{ ...batch, ...record.value, since: record.ctime, fence: record.czxid }] : [];
  });
}

/** Returns the tasks of the batch at `path`, or none if it is gone. */
export async function readBatchAt(
  client: Coordination,
  path: string,
  options?: RequestOptions,
): Promise<readonly TaskId[]> {
  return findRecord('batch', await readZnode(client, path, options))?.taskIds ?? [];
}

/** Finds the batch assignment of a task that is unfinished and has no assignment of its own. */
export async function findBatched(
  { client, layout }: Target,
  { taskId, living }: { readonly taskId: TaskId; readonly living: readonly string[] },
  options?: RequestOptions,
): Promise<(Assignment & Pick<FoundBatch, 'workerId' | 'since' | 'fence'>) | undefined> {
  const batches = await readBatches(client, layout, options);
  const batch = batches.find(({ workerId, taskIds }) => living.includes(workerId) && taskIds.includes(taskId));
  if (batch === undefined || (await dropEnded({ client, layout }, [{ taskId }], options)).length === 0)
    return undefined;
  const { workerId, since, fence } = batch;
  return { ...FIRST_ATTEMPT, workerId, since, fence };
}

/** Maps each task that a live worker holds only through a batch to that batch. */
export async function readBatchedTasks(
  client: Coordination,
  layout: Layout,
  options?: RequestOptions,
): Promise<ReadonlyMap<TaskId, FoundBatch>> {
  const batches = await readBatches(client, layout, options);
  if (batches.length === 0) return new Map();
  const [living = []] = await listSmall(client, [layout.workers], options);
  const owners = batches.filter(({ workerId }) => living.includes(workerId));
  const given = owners.flatMap((batch) => batch.taskIds.map((taskId) => ({ taskId, batch })));
  const open = await dropEnded({ client, layout }, given, options);
  return new Map(open.map(({ taskId, batch }) => [taskId, batch]));
}

/** Leaves out the tasks whose attempt in a batch has ended: those with a status or a retry record. */
export async function dropEnded<Task extends { readonly taskId: TaskId }>(
  { client, layout }: Target,
  tasks: readonly Task[],
  options?: RequestOptions,
): Promise<readonly Task[]> {
  const paths = tasks.flatMap(({ taskId }) => [layout.status(taskId), layout.retry(taskId)]);
  const exists = await existAll(client, paths, options);
  return tasks.filter((_, at) => !exists[2 * at] && !exists[2 * at + 1]);
}

/** A name is the epoch and a sequence number. */
function newestFirst(a: string, b: string): number {
  const [termA = 0, placeA = 0] = a.split('-').map(Number);
  const [termB = 0, placeB = 0] = b.split('-').map(Number);
  return termB - termA || placeB - placeA;
}
