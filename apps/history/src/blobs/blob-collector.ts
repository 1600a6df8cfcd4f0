import { eachLimited, type Logger, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { readBlobRecord, readBlobReferences, updateBlobRecord } from '@reeve/task-store';
import { Layout, namespaceRoot } from '@reeve/tasks';
import { parseBlobId } from './blob-backend.ts';
import { type BlobEntry, type BlobFate, type BlobUse, decideFate } from './blob-fate.ts';
import type { BlobContext } from './blob-service.ts';

const IDLE_MS = 1_000;
const BUSY_MS = 20;
const RETRY_MS = 5_000;
const DELETES_IN_FLIGHT = 8;

interface CollectorContext extends BlobContext {
  readonly logger: Logger;
  readonly listNamespaces: () => Iterable<string>;
}

/** Deletes the blobs that neither the tree nor history refers to, and publishes the size of the others for quotas. */
export class BlobCollector {
  readonly #context: CollectorContext;
  readonly #stopping = new AbortController();
  readonly #listedAt = new Map<string, number>();
  readonly #published = new Map<string, number>();

  constructor(context: CollectorContext) {
    this.#context = context;
    // Separate, so that a long listing or a failing store delays neither erasures nor quotas.
    for (const step of [() => this.#collect(), () => this.#adopt(), () => this.#publish()]) void this.#repeat(step);
  }

  /** Does not wait for the store. Any step may be cut off, as by a crash. */
  stop(): void {
    this.#stopping.abort();
  }

  async #repeat(step: () => Promise<'more' | undefined>): Promise<void> {
    const { client, logger } = this.#context;
    const { signal } = this.#stopping;
    for (let waitMs = 0; !signal.aborted; ) {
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
    for (const namespace of new Set(due.map((entry) => entry.namespace))) {
      const fates = await this.#decide(
        namespace,
        due.filter((entry) => entry.namespace === namespace),
      );
      // Another database lacks the runs that refer to a blob, and a deletion from another bucket would leave the blob behind.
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
    // The tree first, because a reference moves from there into history.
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
    const { backend, catalog, guard, clock, times, listNamespaces } = this.#context;
    for (const namespace of [...listNamespaces()]) {
      if (clock.now() < (this.#listedAt.get(namespace) ?? 0) + times.graceMs) continue;
      await guard.verify();
      const { record } = await this.#readNamespace(namespace);
      for await (const page of record === undefined ? [] : backend.list(`${namespace}/${record.tree}`)) {
        this.#stopping.signal.throwIfAborted();
        const state = { uploadedAt: clock.now(), checkAt: clock.now() + times.checkMsMin, releasedAt: null, erased: 0 };
        const entries = page.flatMap(({ key, bytes }) => {
          const id = key.slice(namespace.length + 1);
          const taskId = parseBlobId(id)?.taskId;
          return taskId === undefined ? [] : [{ namespace, taskId, id, bytes, ...state }];
        });
        if (entries.length > 0) await catalog.add(entries);
      }
      this.#listedAt.set(namespace, clock.now());
    }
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
