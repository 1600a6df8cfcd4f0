import { messageOf } from '@reeve/base';
import { type Coordination, type ReadResult, type RequestOptions, readMany } from '@reeve/client';
import { readBatchedTasks, toRecordResult } from '@reeve/task-store';
import {
  type Bundle,
  decodeWorker,
  findValue,
  isNotificationWorker,
  type Layout,
  type PrimaryRecord,
  type WorkerRecord,
} from '@reeve/tasks';
import { toChildNames } from './task-scan.ts';

/** A connected worker. */
export interface WorkerSummary extends WorkerAnnouncement {
  readonly workerId: string;
  /** The number of assigned tasks, both running and about to start. */
  readonly assigned: number;
  /**
   * Like `assigned`, but a batch counts once, as it does towards slots. Present if the worker has a batch handler.
   * Estimated if such workers have more than 5,000 tasks in all.
   */
  readonly calls?: number;
  /** Present while the worker's host is drained. Its `phase` is then `draining`. */
  readonly drain?: {
    readonly since: number;
    readonly until?: number;
    readonly by?: string;
    readonly reason?: string;
  };
}

/** A connected master, either primary or standby (`backup`). */
export interface MasterSummary {
  readonly masterId: string;
  readonly role: 'primary' | 'backup';
  readonly host: string;
  readonly pid: number;
  /** When the master joined, in epoch milliseconds by the coordinator's clock. */
  readonly since: number;
}

/** The current primary master. */
export interface PrimarySummary extends PrimaryRecord {
  /** The epoch that fences all its writes. */
  readonly epoch: number;
}

const RECORDS_PER_READ = 100;
const ASSIGNMENTS_READ_MAX = 5_000;

/** A worker, with the names of its single assignments and the bundle of each of its other tasks. */
interface AssignedWorker {
  readonly worker: WorkerSummary;
  readonly names: readonly string[];
  readonly batched: readonly { readonly bundle?: Bundle }[];
}

/** Reads the connected workers and masters. */
export class MembershipReader {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #request: RequestOptions;

  constructor(client: Coordination, layout: Layout, request: RequestOptions) {
    this.#client = client;
    this.#layout = layout;
    this.#request = request;
  }

  /** Lists the workers, sorted by id. */
  async workers(): Promise<readonly WorkerSummary[]> {
    const workerIds = (await this.#names(this.#layout.workers)).toSorted();
    const results = await this.#read(
      workerIds.flatMap((workerId) => [
        { op: 'getData', path: this.#layout.worker(workerId) } as const,
        { op: 'getChildren', path: this.#layout.assignmentsOf(workerId) } as const,
      ]),
    );
    const batches = (await readBatchedTasks(this.#client, this.#layout, this.#request)).values();
    const byWorker = Map.groupBy(batches, ({ workerId }) => workerId);
    const withDrain = await this.#drains();
    const found = workerIds.flatMap((workerId, at): readonly AssignedWorker[] => {
      const record = results[2 * at];
      if (record === undefined || !('data' in record)) return [];
      const [names, batched] = [toChildNames(results[2 * at + 1]), byWorker.get(workerId) ?? []];
      const assigned = names.length + batched.length;
      return [{ worker: withDrain({ workerId, assigned, ...decodeWorkerAnnouncement(record.data) }), names, batched }];
    });
    return this.#addCalls(found);
  }

  /** Only an assignment names its bundle, so this reads those of the workers with batch handlers, or a sample. */
  async #addCalls(found: readonly AssignedWorker[]): Promise<readonly WorkerSummary[]> {
    const batching = found.filter(({ worker }) =>
      Object.values(worker.record?.declared ?? {}).some((one) => one.batch),
    );
    const stride = Math.ceil(batching.reduce((sum, { names }) => sum + names.length, 0) / ASSIGNMENTS_READ_MAX);
    const sample = batching.flatMap(({ worker: { workerId }, names }) =>
      names.filter((_, at) => at % stride === 0).map((name) => ({ workerId, name })),
    );
    const results = await this.#read(
      sample.map(({ workerId, name }) => ({ op: 'getData', path: `${this.#layout.assignmentsOf(workerId)}/${name}` })),
    );
    const read = Map.groupBy(results, (_, at) => sample[at]?.workerId);
    const calls = new Map(
      batching.map(({ worker, batched }) => {
        const own = read.get(worker.workerId) ?? [];
        const single = own.flatMap((one) => findValue(toRecordResult('assignment', one)) ?? []);
        return [worker, countCalls(batched, 1) + countCalls(single, stride)];
      }),
    );
    return found.map(({ worker }) => (calls.has(worker) ? { ...worker, calls: calls.get(worker) as number } : worker));
  }

  /** Returns a function that marks workers on drained hosts, and retired fleet workers. */
  async #drains(): Promise<(worker: WorkerSummary) => WorkerSummary> {
    const { root } = this.#layout;
    // Load the fleets package only if a host is drained or has a plan.
    const folders = await this.#read(
      ['hosts', 'host-plans'].map((folder) => ({ op: 'getChildren', path: `${root}/${folder}` }) as const),
    );
    if (folders.flatMap(toChildNames).length === 0) return (worker) => worker;
    const [{ findDrain, workerName }, { readWorkerRestrictions }] = await Promise.all([
      import('@reeve/fleets'),
      import('@reeve/task-store/fleets'),
    ]);
    const { drained, retired } = await readWorkerRestrictions(this.#client, root, this.#request);
    const retiredNames = new Set([...retired.values()].flat());
    return (worker) => {
      const { record } = worker;
      if (record === undefined || isNotificationWorker(record)) return worker;
      const drain = findDrain(drained, record, Date.now());
      if (drain === undefined && !retiredNames.has(workerName(worker))) return worker;
      return { ...worker, record: { ...record, phase: 'draining' }, ...(drain && { drain }) };
    };
  }

  /** Lists the masters in the order in which they joined. */
  async masters(): Promise<readonly MasterSummary[]> {
    const names = await this.#names(this.#layout.masters);
    const [primary, candidates] = await Promise.all([
      this.#primaryRecord(),
      this.#read(names.map((name) => ({ op: 'getData', path: `${this.#layout.masters}/${name}` }) as const)),
    ]);
    // The znode names start with a random prefix, so sort by creation.
    const arrivals = candidates
      .filter((candidate) => 'data' in candidate)
      .toSorted((a, b) => a.stat.czxid - b.stat.czxid);
    return arrivals.flatMap((candidate) => toMasterSummary(candidate, primary));
  }

  /** Returns the primary, or undefined if there is none. */
  async primary(): Promise<PrimarySummary | undefined> {
    const masters = await this.masters();
    const record = await this.#primaryRecord();
    return masters.some((master) => master.masterId === record?.masterId) ? record : undefined;
  }

  /** Reads the last master that became primary, which may no longer be connected. */
  async #primaryRecord(): Promise<PrimarySummary | undefined> {
    const [znode] = await this.#read([{ op: 'getData', path: this.#layout.primary }]);
    if (znode === undefined || !('data' in znode) || znode.data === null) return undefined;
    const record = findValue(toRecordResult('primary', znode));
    return record && { ...record, epoch: znode.stat.version };
  }

  async #names(path: string): Promise<readonly string[]> {
    const [folder] = await this.#read([{ op: 'getChildren', path }]);
    return toChildNames(folder);
  }

  #read(parts: Parameters<Coordination['multiRead']>[0]): Promise<readonly ReadResult[]> {
    return readMany(this.#client, parts, { ...this.#request, partsMax: RECORDS_PER_READ });
  }
}

/** Counts the calls among tasks of which each stands for `stride` tasks. */
function countCalls(tasks: readonly { readonly bundle?: Bundle }[], stride: number): number {
  const sizes = new Map(tasks.map(({ bundle }, at) => [bundle?.id ?? at, bundle?.size ?? 1]));
  return Math.round(sizes.values().reduce((sum, size) => sum + Math.max(1, stride / size), 0));
}

function toMasterSummary(candidate: ReadResult, primary: PrimarySummary | undefined): readonly MasterSummary[] {
  const record = findValue(toRecordResult('primary', candidate));
  // A master with another protocol number is no part of the cluster. The other masters log it.
  if (!('data' in candidate) || record === undefined) return [];
  const { masterId, host, pid } = record;
  const role = masterId === primary?.masterId ? 'primary' : 'backup';
  return [{ masterId, role, host, pid, since: candidate.stat.ctime }];
}

/** A worker's registration. If it cannot be decoded, `record` is absent and `problem` has the reason. */
export interface WorkerAnnouncement {
  readonly record?: WorkerRecord;
  readonly problem?: string;
}

/** A worker that joined, changed or left, as printed by `reeve workers --watch`. */
export interface WorkerChange extends WorkerAnnouncement {
  readonly kind: 'joined' | 'changed' | 'left';
  readonly workerId: string;
  /** Milliseconds since the epoch. */
  readonly at: number;
}

/** Decodes the znode of a worker. Never throws. */
export function decodeWorkerAnnouncement(data: Buffer | null): WorkerAnnouncement {
  try {
    return { record: decodeWorker(data) };
  } catch (error) {
    return { problem: messageOf(error) };
  }
}
