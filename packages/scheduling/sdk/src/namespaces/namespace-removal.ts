import { codeOf } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import {
  addPlainFolders,
  forgetBytes,
  IN_USE,
  listRequiredFolders,
  NamespaceStore,
  type StoredNamespace,
  writeMulti,
} from '@reeve/task-store';
import { buckets, Layout, type NamespaceLocation, namespaceRoot } from '@reeve/tasks';
import { readBucketSizes } from '../query/bucket-sizes.ts';
import { listFolders } from '../query/task-scan.ts';
import { ReeveError } from '../reeve-error.ts';
import { namesIn, removed, removeTree } from './remove-tree.ts';

/**
 * Deletes a namespace. First the folders into which tasks are submitted, each once all of its tasks are finished: so none is
 * ever deleted that somebody was promised. Then the rest. Each step may be repeated, and goes on after an interruption.
 */
export class NamespaceRemoval {
  readonly #client: Coordination;
  readonly #request: RequestOptions;
  readonly #store: NamespaceStore;
  readonly #layout: Layout;
  readonly #name: string;

  constructor(client: Coordination, place: NamespaceLocation, request: RequestOptions) {
    this.#client = client;
    this.#request = request;
    this.#store = new NamespaceStore(client, place.root, request);
    this.#layout = new Layout(namespaceRoot(place));
    this.#name = place.namespace;
  }

  /** Deletes it, or what an interrupted deletion has left. @throws ReeveError `namespace_busy` */
  async run(): Promise<void> {
    const found = await this.#store.read(this.#name);
    // Gone by an earlier try whose answer was lost.
    if (found === undefined) return;
    if (found.record.phase !== 'deleting') await this.#close(found);
    for (const bucket of buckets) {
      const unfinished = await this.#removeTasks(bucket);
      if (unfinished > 0) return this.#reopen(unfinished);
    }
    await this.#removeRest();
  }

  /** Masters leave it from now on. */
  async #close(found: StoredNamespace): Promise<void> {
    const sizes = await readBucketSizes(this.#client, { layout: this.#layout, request: this.#request });
    const unfinished = sizes.reduce((sum, { asked, finished }) => sum + Math.max(0, asked - finished), 0);
    if (unfinished > 0) throw this.#busy(unfinished);
    const workers = (await namesIn(this.#client, this.#layout.workers, this.#request)) ?? [];
    if (workers.length > 0) throw this.#served(workers);
    // Whoever was faster has done the same, or deleted it: then nothing is left to do.
    await this.#store.write(found, { ...found.record, phase: 'deleting' });
  }

  /** Deletes the finished tasks of a bucket, and the bucket. Says how many are not finished; then it stays. */
  async #removeTasks(bucket: string): Promise<number> {
    const folder = `${this.#layout.tasks}/${bucket}`;
    for (;;) {
      const folders = [folder, `${this.#layout.statuses}/${bucket}`];
      const [asked = [], statuses = []] = await listFolders(this.#client, folders, this.#request);
      const finished = new Set(statuses);
      const unfinished = asked.filter((taskId) => !finished.has(taskId));
      if (unfinished.length > 0) return unfinished.length;
      // One that somebody runs again in this moment has no status any more.
      const partsOf = (taskId: (typeof asked)[number]) => [
        { op: 'check' as const, path: this.#layout.status(taskId) },
        { op: 'delete' as const, path: this.#layout.task(taskId) },
      ];
      await writeMulti(this.#client, { items: asked, partsOf }, this.#request);
      if (await removed(this.#client, folder, this.#request)) return 0;
    }
  }

  /** A task came in the last moment: it is done like any other. */
  async #reopen(unfinished: number): Promise<never> {
    await addPlainFolders(this.#client, listRequiredFolders(this.#layout));
    const found = await this.#store.read(this.#name);
    if (found !== undefined) await this.#store.write(found, { ...found.record, ...IN_USE });
    throw this.#busy(unfinished);
  }

  /** The znode by which processes know that all folders are there goes with the root, as the last. */
  async #removeRest(): Promise<void> {
    const { root, primary } = this.#layout;
    await forgetBytes(this.#client, root);
    for (;;) {
      const names = await namesIn(this.#client, root, this.#request);
      if (names === undefined) return;
      const others = names.map((name) => `${root}/${name}`).filter((path) => path !== primary);
      for (const path of others) await removeTree(this.#client, path, this.#request);
      const last = names.length > others.length ? [primary, root] : [root];
      try {
        await this.#client.multi(
          last.map((path) => ({ op: 'delete', path })),
          this.#request,
        );
        return;
      } catch (error) {
        const code = codeOf(error);
        if (code !== 'not_empty' && code !== 'no_node') throw error;
      }
    }
  }

  /** They would wait for ever for tasks of a namespace that is gone. */
  #served(workers: readonly string[]): ReeveError {
    const who = workers.length === 1 ? 'a worker' : `${workers.length} workers`;
    const advice = `Stop them first: "reeve --namespace ${this.#name} workers" shows them.`;
    return new ReeveError({ code: 'namespace_busy', advice }, `the namespace "${this.#name}" has ${who}`);
  }

  #busy(unfinished: number): ReeveError {
    const tasks = unfinished === 1 ? 'a task that is' : `${unfinished} tasks that are`;
    const advice = `Wait for them, or cancel them: "reeve --namespace ${this.#name} tasks list" shows them.`;
    return new ReeveError(
      { code: 'namespace_busy', advice },
      `the namespace "${this.#name}" has ${tasks} not finished`,
    );
  }
}
