import { type Clock, chunk, type Logger, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Coordination } from '@reeve/client';
import { readBlobRecord, readBlobReferences, type StoredBlobRecord, updateBlobRecord } from '@reeve/task-store';
import { Layout, namespaceRoot, type TaskId } from '@reeve/tasks';
import type { BlobBackend } from './blob-backend.ts';
import type { BlobCatalog } from './blob-catalog.ts';
import { listLiveBlobs, type NeededBlob, toBlobKey } from './needed-blobs.ts';
import type { StoreGuard } from './store-guard.ts';

const POLL_MS = 1_000;
/** The pause after an audit is a multiple of its duration, which bounds its share of the coordinators and the store. */
const PAUSES = {
  routine: { factor: 50, msMin: 10_000, msMax: 86_400_000 },
  urgent: { factor: 3, msMin: 1_000, msMax: 600_000 },
} as const;
/** The blobs that are compared with one listing, and so held in memory. */
const COMPARED_MAX = 200_000;
const CONFIRMED_PER_STEP = 200;
const COUNTED_TASKS_MAX = 1_000_000;
const NAMED_TASKS_MAX = 20;

export interface AuditorContext {
  readonly client: Coordination;
  /** The cluster root. */
  readonly root: string;
  readonly backend: BlobBackend;
  readonly catalog: BlobCatalog;
  readonly guard: Pick<StoreGuard, 'verify'>;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly listNamespaces: () => Iterable<string>;
}

/** One namespace's part of an audit. */
interface Findings extends StoredBlobRecord {
  readonly taskIds: Set<TaskId>;
}

/**
 * Compares the blobs that tasks and archived runs need with a listing of the store, and publishes the tasks that have
 * lost one. It reads the tree, because a restored database has lost the blob's catalog entry too.
 */
export class BlobAuditor {
  readonly #context: AuditorContext;
  readonly #stopping = new AbortController();
  /** The namespaces in which a download has missed a blob. */
  readonly #missed = new Set<string>();
  #last: ReadonlyMap<string, Findings> = new Map();
  #isUrgent = false;

  constructor(context: AuditorContext) {
    this.#context = context;
    void this.#run();
  }

  /** Brings the next audit forward, after an event that may have lost data. */
  wake(): void {
    this.#isUrgent = true;
  }

  noteMissing(namespace: string, taskId: TaskId): void {
    this.#missed.add(namespace);
    if (this.#last.get(namespace)?.taskIds.has(taskId) !== true) this.wake();
  }

  /** Does not wait for the store. */
  stop(): void {
    this.#stopping.abort();
  }

  async #run(): Promise<void> {
    const { signal } = this.#stopping;
    let [endedAt, tookMs, hasFailed] = [Number.NEGATIVE_INFINITY, 0, false];
    const isDue = ({ factor, msMin, msMax }: (typeof PAUSES)[keyof typeof PAUSES]) =>
      performance.now() - endedAt >= Math.min(msMax, Math.max(msMin, factor * tookMs));
    for (; !signal.aborted; await sleep(POLL_MS, { signal }).catch(() => undefined)) {
      if (!isDue(PAUSES.urgent)) continue;
      if (!(isDue(PAUSES.routine) || this.#isUrgent || (!hasFailed && (await this.#isAccepted())))) continue;
      const startedAt = performance.now();
      this.#isUrgent = false;
      hasFailed = await this.#audit().then(
        () => false,
        (error: unknown) => {
          this.#context.logger.debug({ reason: messageOf(error) }, 'cannot audit the blob store; retrying');
          return true;
        },
      );
      endedAt = performance.now();
      // Ignore the duration of a failed audit, which is mostly a timeout and would make the next pause too long.
      if (!hasFailed) tookMs = endedAt - startedAt;
    }
  }

  /** Whether an operator has given up the lost blobs. The root's record is the last that the command writes. */
  async #isAccepted(): Promise<boolean> {
    const { client, root } = this.#context;
    return (await readBlobRecord(client, new Layout(root)).catch(() => undefined))?.record.accepted !== undefined;
  }

  async #audit(): Promise<void> {
    await this.#context.guard.verify();
    const findings = await this.#readRecords([...this.#context.listNamespaces()]);
    const needed = new Map<string, NeededBlob>();
    for await (const page of this.#listNeeded(findings)) {
      this.#stopping.signal.throwIfAborted();
      for (const blob of page) if (!needed.has(toBlobKey(blob))) needed.set(toBlobKey(blob), blob);
      if (needed.size >= COMPARED_MAX) await this.#compare(needed, findings);
    }
    await this.#compare(needed, findings);
    for (const [namespace, found] of findings) await this.#publish(namespace, found);
    this.#last = findings;
  }

  async #readRecords(namespaces: readonly string[]): Promise<ReadonlyMap<string, Findings>> {
    const findings = new Map<string, Findings>();
    for (const namespace of namespaces) {
      const stored = await readBlobRecord(this.#context.client, this.#toLayout(namespace));
      if (stored !== undefined) findings.set(namespace, { ...stored, taskIds: new Set() });
    }
    return findings;
  }

  async *#listNeeded(findings: ReadonlyMap<string, Findings>): AsyncIterable<readonly NeededBlob[]> {
    for (const [namespace, { mayHaveBlobs }] of findings)
      if (mayHaveBlobs || this.#missed.has(namespace)) yield* listLiveBlobs(this.#context, namespace);
    for await (const page of this.#context.catalog.listAll())
      yield page.filter(({ namespace }) => findings.has(namespace));
  }

  /** Empties `needed`. A file that is shorter than its reference, as during a restore, counts as lost. */
  async #compare(needed: Map<string, NeededBlob>, findings: ReadonlyMap<string, Findings>): Promise<void> {
    const { backend, guard } = this.#context;
    for (const folder of new Set([...needed.keys()].map((key) => key.slice(0, key.lastIndexOf('/'))))) {
      for await (const page of backend.list(folder)) {
        this.#stopping.signal.throwIfAborted();
        for (const { key, bytes } of page) if (bytes >= (needed.get(key)?.bytes ?? 0)) needed.delete(key);
        if (needed.size === 0) return;
      }
    }
    if (needed.size === 0) return;
    // Verify the store again, because a mount or endpoint may have changed during the listing, and all blobs would seem
    // lost.
    await guard.verify();
    for (const [namespace, found] of findings) {
      const absent = [...needed.values()].filter((blob) => blob.namespace === namespace);
      for (const some of chunk(absent, CONFIRMED_PER_STEP)) await this.#confirm(namespace, some, found);
    }
    needed.clear();
  }

  /** Records the blobs that are still needed. The collector may have deleted the others during the listing. */
  async #confirm(namespace: string, absent: readonly NeededBlob[], found: Findings): Promise<void> {
    const { client, catalog, clock } = this.#context;
    const taskIds = [...new Set(absent.map(({ taskId }) => taskId))];
    const references = await readBlobReferences(client, this.#toLayout(namespace), taskIds);
    const archived = await catalog.listArchived(namespace, taskIds);
    const givenUp = await catalog.listGivenUp(namespace, taskIds);
    const lost = absent.filter(({ id, taskId }) => {
      const own = references.get(taskId);
      return !givenUp.has(id) && (archived.has(id) || (own !== 'unreadable' && own?.some((blob) => blob.id === id)));
    });
    if (lost.length === 0) return;
    const isAccepted = found.record.accepted !== undefined;
    if (!isAccepted)
      for (const { taskId } of lost) if (found.taskIds.size < COUNTED_TASKS_MAX) found.taskIds.add(taskId);
    // With an entry, later audits still find the loss when only an archived run refers to the blob.
    const state = { uploadedAt: clock.now(), checkAt: clock.now(), releasedAt: null, erased: 0 };
    await catalog.add(lost.map((blob) => ({ ...blob, ...state })));
    if (isAccepted) await catalog.giveUp(lost);
  }

  async #publish(namespace: string, { record, taskIds }: Findings): Promise<void> {
    const { client, logger } = this.#context;
    this.#stopping.signal.throwIfAborted();
    const named = [...taskIds].sort().slice(0, NAMED_TASKS_MAX);
    const lost = taskIds.size === 0 ? undefined : { tasks: taskIds.size, taskIds: named };
    await updateBlobRecord(client, this.#toLayout(namespace), ({ accepted }) => ({
      lost,
      accepted: accepted === 'blobs' && record.accepted !== undefined ? undefined : accepted,
    }));
    if (record.accepted !== undefined)
      logger.info({ event: 'blob_loss_accepted', namespace }, 'gave up the lost blobs; tasks that need them will fail');
    else if (taskIds.size > (record.lost?.tasks ?? 0))
      logger.error({ event: 'blobs_lost', namespace, ...lost }, 'the blob store has lost data; its tasks wait for it');
  }

  #toLayout(namespace: string): Layout {
    return new Layout(namespaceRoot({ root: this.#context.root, namespace }));
  }
}
