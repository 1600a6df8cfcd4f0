import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import { readBatchedTasks } from '@reeve/task-store';
import { decodePrimary, isNotificationWorker, type Layout, type PrimaryRecord, type WorkerRecord } from '@reeve/tasks';
import { bulkRead, namesOf } from '../connection/bulk-read.ts';
import { decodeWorkerAnnouncement } from '../watch/worker-change.ts';

/** A worker that lives. */
export interface WorkerSummary {
  readonly workerId: string;
  /** What it says of itself; missing when that cannot be read, `problem` then says why. */
  readonly record?: WorkerRecord;
  /** How many tasks are assigned to it: those that run, and those that are about to. */
  readonly assigned: number;
  readonly problem?: string;
  /** Present while its host is drained: it takes nothing new, and its `phase` says so. */
  readonly drain?: {
    readonly since: number;
    readonly until?: number;
    readonly by?: string;
    readonly reason?: string;
  };
}

/** A master that lives: it decides, or stands by. */
export interface MasterSummary {
  readonly masterId: string;
  readonly role: 'primary' | 'backup';
  readonly host: string;
  readonly pid: number;
  /** When it came, milliseconds since the epoch by the coordinator's clock. */
  readonly since: number;
}

/** The master that decides now. */
export interface PrimarySummary extends PrimaryRecord {
  /** The version that fences all it writes. */
  readonly epoch: number;
}

/** How many records of the fleet are read by one request. */
const RECORDS_PER_READ = 100;

/** Reads who is there. */
export class MembershipReader {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #request: RequestOptions;

  constructor(client: Coordination, layout: Layout, request: RequestOptions) {
    this.#client = client;
    this.#layout = layout;
    this.#request = request;
  }

  /** The workers that live, by their ids. */
  async workers(): Promise<readonly WorkerSummary[]> {
    const workerIds = (await this.#names(this.#layout.workers)).toSorted();
    const results = await this.#read(
      workerIds.flatMap((workerId) => [
        { op: 'getData', path: this.#layout.worker(workerId) } as const,
        { op: 'getChildren', path: this.#layout.assignmentsOf(workerId) } as const,
      ]),
    );
    const batched = [...(await readBatchedTasks(this.#client, this.#layout, this.#request)).values()];
    const drainsOf = await this.#drains();
    return workerIds.flatMap((workerId, at): readonly WorkerSummary[] => {
      const record = results[2 * at];
      if (record === undefined || !('data' in record)) return [];
      const inBatches = batched.filter((owner) => owner === workerId).length;
      const assigned = namesOf(results[2 * at + 1]).length + inBatches;
      return [drainsOf({ workerId, assigned, ...decodeWorkerAnnouncement(record.data) })];
    });
  }

  /** Says of workers whether their hosts are drained. */
  async #drains(): Promise<(worker: WorkerSummary) => WorkerSummary> {
    // The library is loaded where there are any.
    if ((await this.#names(`${this.#layout.root}/hosts`)).length === 0) return (worker) => worker;
    const { drainOf, readDrainedHosts } = await import('@reeve/fleets');
    const drained = await readDrainedHosts(this.#client, this.#layout.root, this.#request);
    return (worker) => {
      const { workerId, record } = worker;
      if (record === undefined || isNotificationWorker(record)) return worker;
      const drain = drainOf(drained, { workerId, host: record.host }, Date.now());
      return drain === undefined ? worker : { ...worker, record: { ...record, phase: 'draining' }, drain };
    };
  }

  /** The masters that live, who came first first. */
  async masters(): Promise<readonly MasterSummary[]> {
    const names = await this.#names(this.#layout.masters);
    const [primary, candidates] = await Promise.all([
      this.#primaryRecord(),
      this.#read(names.map((name) => ({ op: 'getData', path: `${this.#layout.masters}/${name}` }) as const)),
    ]);
    // Their names begin with something that chance has made.
    const arrivals = candidates
      .filter((candidate) => 'data' in candidate)
      .toSorted((a, b) => a.stat.czxid - b.stat.czxid);
    return arrivals.flatMap((candidate) => summaryOf(candidate, primary));
  }

  /** The master that decides now; none while nobody does. */
  async primary(): Promise<PrimarySummary | undefined> {
    const masters = await this.masters();
    const record = await this.#primaryRecord();
    return masters.some((master) => master.masterId === record?.masterId) ? record : undefined;
  }

  /** Who was the last to take over; it may be gone. */
  async #primaryRecord(): Promise<PrimarySummary | undefined> {
    const [znode] = await this.#read([{ op: 'getData', path: this.#layout.primary }]);
    if (znode === undefined || !('data' in znode) || znode.data === null) return undefined;
    return { ...decodePrimary(znode.data), epoch: znode.stat.version };
  }

  async #names(path: string): Promise<readonly string[]> {
    const [folder] = await this.#read([{ op: 'getChildren', path }]);
    return namesOf(folder);
  }

  #read(parts: Parameters<Coordination['multiRead']>[0]): Promise<readonly ReadResult[]> {
    return bulkRead(this.#client, { parts, perRequest: RECORDS_PER_READ, request: this.#request });
  }
}

function summaryOf(candidate: ReadResult, primary: PrimarySummary | undefined): readonly MasterSummary[] {
  if (!('data' in candidate) || candidate.data === null) return [];
  const { masterId, host, pid } = decodePrimary(candidate.data);
  const role = masterId === primary?.masterId ? 'primary' : 'backup';
  return [{ masterId, role, host, pid, since: candidate.stat.ctime }];
}
