import { eachLimited, type Logger, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { readBlobRecord, readBlobReferences, updateBlobRecord } from '@reeve/task-store';
import { HistoryLayout, Layout, namespaceRoot } from '@reeve/tasks';
import { listErasedTasks } from '../archiver/receipts.ts';
import { parseBlobId } from './blob-backend.ts';
import { type BlobEntry, type BlobFate, type BlobUse, decideFate } from './blob-fate.ts';
import type { BlobContext } from './blob-service.ts';

const IDLE_MS = 1_000;
const BUSY_MS = 20;
const RETRY_MS = 5_000;
const DELETES_IN_FLIGHT = 8;
/** The shortest pause after a listing, as a multiple of its duration. */
const LISTING_PAUSE_FACTOR = 3;

/** The last listing of a namespace. The next one is at `nextAt`, or at `earliestAt` if there are new doubts. */
interface Listing {
  readonly doubts: number;
  readonly nextAt: number;
  readonly earliestAt: number;
}

interface CollectorContext extends BlobContext {
  readonly logger: Logger;
  readonly listNamespaces: () => Iterable<string>;
}

/** Deletes the blobs that neither the tree nor history refers to, and publishes the size of the others for quotas. */
export class BlobCollector {
  readonly #context: CollectorContext;
  readonly #stopping = new AbortController();
  readonly #listings = new Map<string, Listing>();
  readonly #published = new Map<string, number>();
  /** Counts the events, such as a database failover, after which the catalog may lack entries. */
  #doubts = 0;

  constructor(context: CollectorContext) {
    this.#context = context;
    // Separate, so that a long listing or a failing store delays neither erasures nor quotas.
    for (const step of [() => this.#collect(), () => this.#adopt(), () => this.#publish()]) void this.#repeat(step);
  }

  /** Brings the next listing forward, after an event that may have lost commits of the database. */
  wake(): void {
    this.#doubts += 1;
  }

  /** Does not wait for the store. Any step may be cut off, as by a crash. */
  stop(): void {
    this.#stopping.abort();
  }

  async #repeat(step: () => Promise<'more' | undefined>): Promise<void> {
    const { client, logger } = this.#context;
    const { signal } = this.#stopping;
    for (let waitMs = 0; !signal.aborted;) {
      try {
        waitMs = (await step()) === 'more' ? BUSY_MS : IDLE_MS;
      } catch (error) {
        if (waitMs !== RETRY_MS && !signal.aborted && client.state === 'connected')
          logger.warn(
            { event: 'blobs_not_collected', reason: messageOf(error) },
            'cannot collect unused blobs; retrying',
          );
        waitMs = RETRY_MS;
      }
      await sleep(waitMs, { signal }).catch(() => undefined);
    }
  }

  async #collect(): Promise<'more' | undefined> {
    const { catalog, backend, guard, clock } = this.#context;
    const due = await catalog.listDue(clock.now());
    for (const [namespace, entries] of Map.groupBy(due, (entry) => entry.namespace)) {
      const fates = await this.#decide(namespace, entries);
      // Verify the store before deleting. A wrong database lacks the runs that still refer to a blob, and a wrong
      // bucket would leave the real blob behind.
      await guard.verify();
      await eachLimited(fates, DELETES_IN_FLIGHT, async ([{ id }, fate]) => {
        if (fate === 'delete') await backend.delete(`${namespace}/${id}`);
      });
      await catalog.settle(fates);
    }
    return due.length > 0 ? 'more' : undefined;
  }

  async #decide(namespace: string, entries: readonly BlobEntry[]): Promise<ReadonlyMap<BlobEntry, BlobFate>> {
    const { client, catalog, clock, times } = this.#context;
    const now = clock.now();
    const taskIds = [...new Set(entries.map(({ taskId }) => taskId))];
    const { layout, record } = await this.#readNamespace(namespace);
    // Read the tree before history, because archiving moves a reference in that direction and it must not be missed.
    const references = await readBlobReferences(client, layout, taskIds);
    const archived = await catalog.listArchived(namespace, taskIds);
    const locate = ({ id, taskId }: BlobEntry): BlobUse['inTree'] => {
      const own = references.get(taskId);
      if (own === 'unreadable' || own?.some((blob) => blob.id === id)) return 'referenced';
      if (parseBlobId(id)?.tree !== record?.tree) return 'foreign';
      return own === undefined ? 'no_task' : 'unreferenced';
    };
    return new Map(
      entries.map((entry) => [
        entry,
        decideFate(entry, { inTree: locate(entry), isArchived: archived.has(entry.id) }, { ...times, now }),
      ]),
    );
  }

  /** Adds the blobs that the catalog lacks after a crash during an upload, or a restore of the database. */
  async #adopt(): Promise<undefined> {
    const { clock, times, listNamespaces } = this.#context;
    for (const namespace of [...listNamespaces()]) {
      const [startedAt, doubts, last] = [clock.now(), this.#doubts, this.#listings.get(namespace)];
      if (last !== undefined && startedAt < (last.doubts === doubts ? last.nextAt : last.earliestAt)) continue;
      await this.#adoptFrom(namespace);
      const now = clock.now();
      const earliestAt = now + LISTING_PAUSE_FACTOR * (now - startedAt);
      this.#listings.set(namespace, { doubts, nextAt: now + times.graceMs, earliestAt });
    }
  }

  async #adoptFrom(namespace: string): Promise<void> {
    const { client, backend, catalog, guard, clock, times } = this.#context;
    await guard.verify();
    const { layout, record } = await this.#readNamespace(namespace);
    if (record === undefined) return;
    const uploadedAt = clock.now();
    // Not checked at once, because the listing may show an upload whose task is about to be created.
    const createState = () => ({ namespace, uploadedAt, checkAt: clock.now() + times.checkMsMin });
    for await (const page of backend.list(`${namespace}/${record.tree}`)) {
      this.#stopping.signal.throwIfAborted();
      const entries = page.flatMap(({ key, bytes }) => {
        const id = key.slice(namespace.length + 1);
        const taskId = parseBlobId(id)?.taskId;
        return taskId === undefined ? [] : [{ ...createState(), taskId, id, bytes, releasedAt: null, erased: 0 }];
      });
      if (entries.length > 0) await catalog.add(entries);
    }
    // Apply the recorded erasures to the new entries, because an erasure marks only those that exist when it runs.
    for await (const taskIds of listErasedTasks(client, new HistoryLayout(layout.root)))
      await catalog.markErased(taskIds, createState());
  }

  async #publish(): Promise<undefined> {
    const { client, catalog, guard, root, listNamespaces } = this.#context;
    const totals = new Map((await catalog.readTotals()).map(({ namespace, liveBytes }) => [namespace, liveBytes]));
    for (const namespace of [...listNamespaces()]) {
      const bytes = totals.get(namespace) ?? 0;
      if (this.#published.get(namespace) === bytes) continue;
      await guard.verifyDatabase();
      await updateBlobRecord(client, new Layout(namespaceRoot({ root, namespace })), () => ({ bytes }));
      this.#published.set(namespace, bytes);
    }
  }

  async #readNamespace(namespace: string) {
    const { client, root } = this.#context;
    const layout = new Layout(namespaceRoot({ root, namespace }));
    return { layout, record: (await readBlobRecord(client, layout))?.record };
  }
}
