import { inNamespace } from '@reeve/access';
import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { erasuresFullError } from '@reeve/sdk-core/history/history-client';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { countUnfinished } from '@reeve/sdk-core/waiting/bucket-sample';
import { listFolders } from '@reeve/sdk-core/waiting/task-scan';
import {
  addPlainFolders,
  HistoryStore,
  IN_USE,
  listRequiredFolders,
  NamespaceStore,
  removeQuota,
  type StoredNamespace,
  writeMulti,
} from '@reeve/task-store';
import { buckets, Layout, type NamespaceLocation, namespaceRoot } from '@reeve/tasks';
import { namesIn, removed, removeTree } from './remove-tree.ts';

/**
 * Deletes a namespace. Each task bucket is deleted first, and only once all its tasks are finished, so that no
 * acknowledged task is lost. Every step is idempotent, and an interrupted deletion can be resumed.
 */
export class NamespaceRemoval {
  readonly #client: Coordination;
  readonly #request: RequestOptions;
  readonly #store: NamespaceStore;
  readonly #layout: Layout;
  readonly #defaultRoot: string;
  readonly #name: string;

  constructor(client: Coordination, place: NamespaceLocation, request: RequestOptions) {
    this.#client = client;
    this.#request = request;
    this.#store = new NamespaceStore(client, place.root, request);
    this.#layout = new Layout(namespaceRoot(place));
    this.#defaultRoot = place.root;
    this.#name = place.namespace;
  }

  /** Deletes the namespace, or resumes an interrupted deletion. @throws ReeveError `namespace_busy` */
  async run(): Promise<void> {
    const found = await this.#store.read(this.#name);
    // An earlier attempt, whose reply was lost, already deleted it.
    if (found === undefined) return;
    if (found.record.phase !== 'deleting') await this.#close(found);
    for (const bucket of buckets) {
      const unfinished = await this.#removeTasks(bucket);
      if (unfinished > 0) return this.#reopen(unfinished);
    }
    // Not earlier, because a concurrent submit can still cancel the deletion.
    const client = await inNamespace(this.#client, this.#defaultRoot, this.#request);
    const history = new HistoryStore(client, this.#defaultRoot);
    const erasure = await history.requestErasure({ namespace: this.#name }, this.#request);
    if (erasure.kind === 'full') throw erasuresFullError();
    await this.#removeRest();
  }

  /** Marks the namespace as being deleted, which makes masters leave it. */
  async #close(found: StoredNamespace): Promise<void> {
    const unfinished = await countUnfinished(this.#client, { layout: this.#layout, request: this.#request });
    if (unfinished > 0) throw this.#hasTasksError(unfinished);
    const workers = (await namesIn(this.#client, this.#layout.workers, this.#request)) ?? [];
    if (workers.length > 0) throw this.#hasWorkersError(workers);
    // A conflicting write comes from a concurrent deletion, so it needs no handling.
    await this.#store.write(found, { ...found.record, phase: 'deleting' });
  }

  /** Deletes a bucket and its tasks if all are finished. Otherwise returns the number of unfinished ones. */
  async #removeTasks(bucket: string): Promise<number> {
    const folder = `${this.#layout.tasks}/${bucket}`;
    for (;;) {
      const folders = [folder, `${this.#layout.statuses}/${bucket}`];
      const [asked = [], statuses = []] = await listFolders(this.#client, folders, this.#request);
      const finished = new Set(statuses);
      const unfinished = asked.filter((taskId) => !finished.has(taskId));
      if (unfinished.length > 0) return unfinished.length;
      // The check fails for a task that is being retried concurrently, because its status is gone.
      const toParts = (taskId: (typeof asked)[number]) => [
        { op: 'check' as const, path: this.#layout.status(taskId) },
        { op: 'delete' as const, path: this.#layout.task(taskId) },
      ];
      await writeMulti(this.#client, { items: asked, toParts }, this.#request);
      if (await removed(this.#client, folder, this.#request)) return 0;
    }
  }

  /** Cancels the deletion because a task was submitted concurrently. */
  async #reopen(unfinished: number): Promise<never> {
    const inside = await inNamespace(this.#client, this.#layout.root, this.#request);
    await addPlainFolders(inside, listRequiredFolders(this.#layout));
    const found = await this.#store.read(this.#name);
    if (found !== undefined) await this.#store.write(found, { ...found.record, ...IN_USE });
    throw this.#hasTasksError(unfinished);
  }

  /**
   * Deletes the `primary` znode last, with the root, because it tells other processes that the namespace is complete.
   */
  async #removeRest(): Promise<void> {
    const { root, primary } = this.#layout;
    await removeQuota(this.#client, root);
    for (;;) {
      const names = await namesIn(this.#client, root, this.#request);
      if (names === undefined) return;
      const others = names.map((name) => `${root}/${name}`).filter((path) => path !== primary);
      for (const path of others) await removeTree(this.#client, path, this.#request);
      const last = names.length > others.length ? [primary, root] : [root];
      const parts = last.map((path) => ({ op: 'delete', path }) as const);
      if (await this.#client.multi(parts, this.#request).catch(ignoreCodes('not_empty', 'no_node'))) return;
    }
  }

  /** Workers would wait forever for tasks in a deleted namespace. */
  #hasWorkersError(workers: readonly string[]): ReeveError {
    const who = workers.length === 1 ? 'a worker' : `${workers.length} workers`;
    const advice = `Stop the workers first. List them with "reeve --namespace ${this.#name} workers".`;
    return new ReeveError({ code: 'namespace_busy', advice }, `Namespace "${this.#name}" still has ${who}.`);
  }

  #hasTasksError(unfinished: number): ReeveError {
    const tasks = unfinished === 1 ? '1 unfinished task' : `${unfinished} unfinished tasks`;
    const advice = `Wait for them or cancel them. List them with "reeve --namespace ${this.#name} tasks list".`;
    return new ReeveError({ code: 'namespace_busy', advice }, `Namespace "${this.#name}" still has ${tasks}.`);
  }
}
