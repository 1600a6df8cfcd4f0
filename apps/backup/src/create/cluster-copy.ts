import { DownloadedBackup } from '@reeve/archive';
import { messageOf } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { type Context, withClient } from '@reeve/command/context';
import { readArchivePosition } from '@reeve/history/backup';
import type { HistoryCalls } from '@reeve/task-index';
import { HistoryStore, NamespaceStore, readBlobRecord } from '@reeve/task-store';
import { FleetStore } from '@reeve/task-store/fleets';
import { findPayloadBlob, Layout, namespaceRoot } from '@reeve/tasks';
import { AUDIT_CATEGORIES, AUDIT_LIMIT_MAX, type AuditPosition } from '@reeve/tasks/audit';
import { NAMESPACE_DEFAULT } from '@reeve/tasks/namespace-name';
import { BackupError } from '../backup-error.ts';
import type { Manifest, StoredFile } from '../repository/manifest.ts';
import { FileWriter, type ObjectWriter } from '../repository/stored-files.ts';
import type { StageProgress } from '../stage-progress.ts';
import { BlobCopier } from './blob-copier.ts';
import { listSnapshotBlobs } from './list-snapshot-blobs.ts';
import { type NamespaceSource, withNamespaceSource } from './namespace-source.ts';
import { listReleases, ReleaseCopier } from './release-copier.ts';
import { toSnapshotClient } from './snapshot-client.ts';

/**
 * The archive is cut into parts at ids that end in this, one in 4,096. The cuts thus stay in place when runs are added
 * or deleted, and the next backup can reuse the unchanged parts.
 */
const PART_END = '000';
/** Likewise for the audit log, by the time of an entry. */
const AUDIT_ENTRIES_PER_PART = 4_093;

type HistoryPart = NonNullable<Manifest['history']>;

export interface CopyOptions {
  /** Of the default namespace. */
  readonly context: Context;
  readonly objects: ObjectWriter;
  /** The releases that the repository has, by digest. */
  readonly storedReleases: Map<string, StoredFile>;
  readonly progress: StageProgress;
}

/** One snapshot of the coordinators, and the copy of everything that it refers to. */
export class ClusterCopy {
  readonly at: number;
  /** Reads the snapshot. */
  readonly client: Coordination;
  readonly #options: CopyOptions;
  readonly #snapshot: DownloadedBackup;
  readonly #root: string;
  readonly #blobs: BlobCopier;
  readonly #releases: ReleaseCopier;
  readonly #problems: string[] = [];
  readonly #fleetNamespaces = new Set<string>();

  private constructor(options: CopyOptions, snapshot: DownloadedBackup, at: number) {
    const { context, objects, storedReleases } = options;
    this.at = at;
    this.client = toSnapshotClient(snapshot);
    this.#options = options;
    this.#snapshot = snapshot;
    this.#root = context.settings.place.root;
    this.#blobs = new BlobCopier(objects, context.signal);
    this.#releases = new ReleaseCopier(objects, storedReleases, context);
  }

  static async begin(options: CopyOptions): Promise<ClusterCopy> {
    const { context, progress } = options;
    progress.begin("MiB of the coordinators' data read");
    const at = Date.now();
    const snapshot = await withClient(context, (client) => {
      const getData: Coordination['getData'] = async (path, request) => {
        const chunk = await client.getData(path, request);
        progress.advance(Math.round((chunk.data?.length ?? 0) / 2 ** 19) / 2);
        return chunk;
      };
      return DownloadedBackup.download({
        session: { sync: client.sync.bind(client), getData },
        signal: context.signal,
      });
    });
    return new ClusterCopy(options, snapshot, at);
  }

  get zxid(): number {
    return this.#snapshot.zxid;
  }

  /** Names what the snapshot refers to and the copy lacks. A later snapshot may no longer refer to it. */
  get gaps(): readonly string[] {
    return [...this.#blobs.deletedLive, ...this.#blobs.problems, ...this.#releases.problems, ...this.#problems];
  }

  /** Copies the blobs of live tasks first, because some are deleted a minute after their task has finished. */
  async copyReferences(): Promise<void> {
    const { progress } = this.#options;
    progress.begin('large values and releases');
    for (const namespace of await this.#listNamespaces()) {
      const layout = this.#toLayout(namespace);
      await this.#withSource(namespace, 'large values and releases', async (source) => {
        for await (const page of listSnapshotBlobs(this.client, layout)) {
          await this.#blobs.copy(page, { namespace, use: 'live', source });
          progress.advance(page.length);
        }
        for (const release of listReleases(await new FleetStore(this.client, layout.root).fleets())) {
          await this.#releases.copy(release, { namespace, source });
          if (release.isRequired && namespace !== NAMESPACE_DEFAULT) this.#fleetNamespaces.add(namespace);
          progress.advance(1);
        }
      });
    }
  }

  /** Writes the snapshot, and then history, which must not be older. */
  async finish(options: { readonly history: boolean }) {
    const tree = new FileWriter(this.#options.objects);
    this.#options.progress.begin("bytes of the coordinators' data written");
    await this.#snapshot.write({
      write: (data) => {
        this.#options.context.signal.throwIfAborted();
        this.#options.progress.advance(data.length);
        return tree.write(data);
      },
    });
    const coordinator = await tree.finish();
    const history = await this.#copyHistory(options);
    const problems = [...this.#blobs.problems, ...this.#releases.problems, ...this.#problems];
    const fleets = this.#fleetNamespaces.size > 0 && { fleetNamespaces: [...this.#fleetNamespaces] };
    return {
      problems,
      coordinator,
      blobs: await this.#blobs.finish(),
      releases: this.#releases.releases,
      ...fleets,
      history,
    };
  }

  async #copyHistory({ history }: { readonly history: boolean }): Promise<Manifest['history']> {
    const namespaces: HistoryPart['namespaces'] = [];
    this.#options.progress.begin('archived runs');
    for (const name of await this.#listNamespaces()) {
      const { cursor, ...position } = await readArchivePosition(this.client, this.#toLayout(name).root);
      const isWanted = history && cursor !== undefined;
      const runs = isWanted
        ? await this.#withSource(name, 'history', (source) => this.#copyRuns(name, source))
        : undefined;
      const audit = runs && (await this.#withSource(name, 'audit log', (source) => this.#copyAudit(source)));
      namespaces.push({ name, ...position, ...(runs && { cursor, runs }), ...(audit && { audit }) });
    }
    const databaseId = await this.#findDatabaseId();
    if (databaseId !== undefined) return { databaseId, namespaces };
    if (namespaces.some(({ runs }) => runs)) this.#problems.push('It lacks history, which was starting');
    return undefined;
  }

  async #copyRuns(namespace: string, source: NamespaceSource): Promise<HistoryPart['namespaces'][number]['runs']> {
    const writer = new FileWriter(this.#options.objects);
    let count = 0;
    let after: HistoryCalls['export']['request']['after'];
    const readPage = async () => {
      const page = await source.exportRuns({ after });
      if (page === undefined) throw new BackupError({ code: 'backup_incomplete', advice: '' }, 'history was disabled');
      const blobs = page.runs.flatMap(({ spec, status }) => [
        findPayloadBlob(spec.work) ?? [],
        status.resultBlob ?? [],
      ]);
      return { ...page, blobs: blobs.flat() };
    };
    do {
      const page = await this.#blobs.copyPage(readPage, { namespace, use: 'archived', source });
      for (const run of page.runs) {
        await writer.writeLine(run);
        if (run.taskId.endsWith(PART_END)) await writer.cut();
      }
      this.#options.progress.advance(page.runs.length);
      count += page.runs.length;
      after = page.next;
    } while (after !== undefined);
    return { ...(await writer.finish()), count };
  }

  async #copyAudit(source: NamespaceSource): Promise<HistoryPart['namespaces'][number]['audit']> {
    const writer = new FileWriter(this.#options.objects);
    let count = 0;
    for (const category of AUDIT_CATEGORIES) {
      let before: AuditPosition | undefined;
      do {
        const page = await source.listAudit({ category: [category], limit: AUDIT_LIMIT_MAX, before });
        for (const entry of page?.entries ?? []) {
          await writer.writeLine(entry);
          if (entry.firstAt % AUDIT_ENTRIES_PER_PART === 0) await writer.cut();
          count += 1;
        }
        before = page?.next;
      } while (before !== undefined);
    }
    return count === 0 ? undefined : { ...(await writer.finish()), count };
  }

  /** Until the first upload, only the registrations of the history processes name the database. */
  async #findDatabaseId(): Promise<string | undefined> {
    const bound = (await readBlobRecord(this.client, new Layout(this.#root)))?.record.store?.databaseId;
    return bound ?? (await new HistoryStore(this.client, this.#root).read())?.servers[0]?.databaseId;
  }

  /**
   * Runs `work` against a namespace's processes. If the cluster fails, the backup continues as incomplete. If the
   * destination fails, it is aborted.
   */
  async #withSource<T>(namespace: string, what: string, work: (source: NamespaceSource) => Promise<T>) {
    const { context } = this.#options;
    try {
      return await withNamespaceSource(context, namespace, work);
    } catch (error) {
      context.signal.throwIfAborted();
      if (error instanceof BackupError && error.code === 'backup_destination_failed') throw error;
      this.#problems.push(`It lacks the ${what} of namespace ${namespace}: ${messageOf(error)}`);
      return undefined;
    }
  }

  /** A namespace that is being deleted needs nothing but its znodes. */
  async #listNamespaces(): Promise<readonly string[]> {
    const store = new NamespaceStore(this.client, this.#root);
    const found = await Promise.all((await store.names()).map((name) => store.read(name)));
    return found.flatMap((namespace) => (namespace?.record.phase === 'in_use' ? [namespace.name] : []));
  }

  #toLayout(namespace: string): Layout {
    return new Layout(namespaceRoot({ root: this.#root, namespace }));
  }
}
