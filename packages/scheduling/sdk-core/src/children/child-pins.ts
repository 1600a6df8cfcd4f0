import { type Coordination, type RequestOptions, readMany } from '@reeve/client';
import { type Layout, type NewTask, offers, type TaskSpec, toRequirements, type WorkerRecord } from '@reeve/tasks';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { decodeWorkerAnnouncement } from '../waiting/membership-reader.ts';
import { listFolders } from '../waiting/task-scan.ts';

/** How long the list of workers is used. */
const LIST_AGE_MS_MAX = 1_000;
/** How long their records are used. A worker keeps its release, but a setting or a reload can change what it serves. */
const RECORD_AGE_MS_MAX = 60_000;
const RECORDS_PER_READ = 100;

/** Keeps the pin that a child has inherited only if a connected worker of that release can run the child. */
export class ChildPins {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  #records = new Map<string, WorkerRecord>();
  #clearedAt = performance.now();
  /** All callers wait for the same read, so their submits stay in order. */
  #listing: Promise<readonly WorkerRecord[]> | undefined;
  #expiresAt = 0;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  async confirm<Task extends NewTask>(tasks: readonly Task[]): Promise<readonly Task[]> {
    const workers = await this.#list();
    return tasks.map((task) => {
      const { pinnedTo, ...unpinned } = task.spec;
      return pinnedTo === undefined || isServed(task.spec, workers) ? task : { ...task, spec: unpinned };
    });
  }

  #list(): Promise<readonly WorkerRecord[]> {
    if (this.#listing !== undefined && performance.now() < this.#expiresAt) return this.#listing;
    this.#expiresAt = Number.POSITIVE_INFINITY;
    this.#listing = this.#connection.run((client, request) => this.#read(client, request));
    this.#listing.then(
      () => {
        this.#expiresAt = performance.now() + LIST_AGE_MS_MAX;
      },
      () => {
        this.#listing = undefined;
      },
    );
    return this.#listing;
  }

  async #read(client: Coordination, request: RequestOptions): Promise<readonly WorkerRecord[]> {
    const layout = this.#layout;
    if (performance.now() - this.#clearedAt > RECORD_AGE_MS_MAX) {
      this.#records = new Map();
      this.#clearedAt = performance.now();
    }
    const [workerIds = []] = await listFolders(client, [layout.workers], request);
    const unread = workerIds.filter((workerId) => !this.#records.has(workerId));
    const parts = unread.map((workerId) => ({ op: 'getData', path: layout.worker(workerId) }) as const);
    const results = await readMany(client, parts, { ...request, partsMax: RECORDS_PER_READ });
    for (const [at, result] of results.entries()) {
      const record = 'data' in result ? decodeWorkerAnnouncement(result.data).record : undefined;
      if (record !== undefined) this.#records.set(unread[at] as string, record);
    }
    return workerIds.flatMap((workerId) => this.#records.get(workerId) ?? []);
  }
}

/** A child that selects another release by its label keeps that choice. */
function isServed(spec: TaskSpec, workers: readonly WorkerRecord[]): boolean {
  const requirements = toRequirements(spec);
  const isOwnRelease = (spec.on?.release ?? spec.pinnedTo) === spec.pinnedTo;
  return isOwnRelease && workers.some((record) => offers(record, requirements));
}
