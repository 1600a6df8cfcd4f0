import { readAncestors, SensitiveStore, TaskStore } from '@reeve/task-store';
import { type Layout, listInheritedPaths, type Tags, type TaskId, type TaskSpec } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';

/** The cache size. A parent that submits one task often submits more. */
const PARENTS_MAX = 100;

/** The options that a child task takes from its parent. */
export interface InheritedOptions {
  readonly tags?: Tags | undefined;
  readonly fairnessKey?: string | undefined;
  readonly retainMs?: TaskSpec['retainMs'] | undefined;
  /** Applies only to the children that this release serves. */
  readonly pinnedTo?: string | undefined;
  readonly encryptionKeyId?: string | undefined;
  readonly sensitive?: readonly string[] | undefined;
  /** See `TaskSpec.ancestors`. */
  readonly ancestors?: readonly TaskId[] | undefined;
}

/** Caches the options of parent tasks that their children inherit. */
export class ParentOptions {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;
  readonly #cache = new Map<TaskId, InheritedOptions>();
  readonly #reads = new Map<TaskId, Promise<InheritedOptions>>();

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /** Returns no options if the parent is missing or unreadable. Calls without limits of their own share one read. */
  async of(parent: TaskId, options: CallOptions): Promise<InheritedOptions> {
    const known = this.#cache.get(parent);
    // While the shared read settles, a later submit must not pass those that wait for it.
    if (known !== undefined && !this.#reads.has(parent)) return known;
    if (options.signal !== undefined || options.timeoutMs !== undefined) return await this.#read(parent, options);
    const shared = this.#reads.get(parent) ?? this.#read(parent, {}).finally(() => this.#reads.delete(parent));
    this.#reads.set(parent, shared);
    return await shared;
  }

  async #read(parent: TaskId, options: CallOptions): Promise<InheritedOptions> {
    const layout = this.#layout;
    const inherited = await this.#connection.run(async (client, request) => {
      // A server that lags would not know the parent, and its child would then be stored without the parent's key.
      const [, [found], declarations] = await Promise.all([
        client.sync(layout.root, request),
        new TaskStore(client, layout).readSpecOutlines([parent], request),
        new SensitiveStore(client, layout).read(request),
      ]);
      if (found?.kind !== 'found') return undefined;
      const spec = found.value;
      const ancestors = await readAncestors({ client, layout }, { taskId: parent, spec }, request);
      return {
        tags: spec.tags,
        fairnessKey: spec.fairnessKey,
        retainMs: spec.retainMs,
        pinnedTo: spec.pinnedTo,
        encryptionKeyId: spec.encryptionKeyId,
        sensitive: listInheritedPaths(spec, declarations),
        ancestors,
      };
    }, options);
    if (inherited === undefined) return {};
    for (const oldest of this.#cache.keys()) {
      if (this.#cache.size < PARENTS_MAX) break;
      this.#cache.delete(oldest);
    }
    this.#cache.set(parent, inherited);
    return inherited;
  }
}
