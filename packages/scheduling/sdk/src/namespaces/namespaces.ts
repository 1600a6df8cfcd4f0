import { inheritRoles } from '@reeve/access';
import { codeOf, eachLimited } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import {
  addFolders,
  addPlainFolders,
  type BoundsChange,
  NamespaceStore,
  type StoredNamespace,
} from '@reeve/task-store';
import {
  isNamespaceName,
  Layout,
  NAMESPACE_DEFAULT,
  NAMESPACE_NAME_RULE,
  type NamespaceBounds,
  type NamespaceRecord,
  namespaceRoot,
} from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { readBucketSizes } from '../query/bucket-sizes.ts';
import type { NamespaceLead } from '../query/overview.ts';
import { ReeveError } from '../reeve-error.ts';
import { shown } from '../submit/argument-checks.ts';
import { readLead } from './namespace-primaries.ts';
import { namesIn } from './remove-tree.ts';

/** A namespace, and how it stands with it. */
export interface NamespaceReport extends NamespaceLead {
  /** The znode under which it lives: a root like `/reeve`. */
  readonly root: string;
  /** `deleting`: somebody deletes it, or began to; deleting it again goes on. */
  readonly phase: NamespaceRecord['phase'];
  /** When it was made, milliseconds since the epoch; the default one is as old as the platform. */
  readonly createdAt?: number;
  readonly workers: number;
  /** Tasks that wait or run. */
  readonly unfinished: number;
  /** How much of what it may have; nothing is bounded unless told. */
  readonly bounds?: NamespaceBounds;
}

/** What `create` has done. */
export interface CreatedNamespace extends NamespaceReport {
  /** `unchanged`: it was there before. */
  readonly result: 'created' | 'unchanged';
}

/** How a namespace is to be deleted. */
export interface DeleteNamespaceOptions extends CallOptions {
  /** Its name once more: whoever mixes up two of them loses all that one holds. */
  readonly confirm: string;
}

const READS_IN_FLIGHT = 8;

/** The namespaces of a Reeve: each has tasks, workers, schedules and all else of its own. Every call may be repeated. */
export class Namespaces {
  readonly #link: ReconnectingClient;
  readonly #root: string;

  constructor(link: ReconnectingClient, root: string) {
    this.#link = link;
    this.#root = root;
  }

  /**
   * Makes a namespace. The same again changes nothing, so programs may say it at each start.
   *
   * @example
   * await reeve.namespaces.create('images');
   * const images = await connect({ namespace: 'images' });
   */
  async create(name: string, options?: CallOptions): Promise<CreatedNamespace> {
    checkName(name);
    return this.#link.run(async (client, request) => {
      const store = new NamespaceStore(client, this.#root, request);
      const result = await store.create(name);
      const stored = await store.existing(name);
      await this.#addFolders(client, name);
      if (stored.record.roles === 'to_inherit') {
        await inheritRoles(client, { from: this.#root, to: this.#rootOf(name) }, request);
        await store.rolesInherited(name);
      }
      const report = await this.#reportOf(client, stored, request);
      return { ...report, result: result === 'created' ? 'created' : 'unchanged' };
    }, options);
  }

  /** All namespaces, the default one first. */
  async list(options?: CallOptions): Promise<readonly NamespaceReport[]> {
    return this.#link.run(async (client, request) => {
      const store = new NamespaceStore(client, this.#root, request);
      const names = await store.names();
      const found = new Map<string, NamespaceReport>();
      await eachLimited(names, READS_IN_FLIGHT, async (name) => {
        const stored = await readable(store.read(name));
        if (stored !== undefined) found.set(name, await this.#reportOf(client, stored, request));
      });
      return names.flatMap((name) => found.get(name) ?? []);
    }, options);
  }

  /** One namespace. Rejects with `namespace_unknown`. */
  async get(name: string, options?: CallOptions): Promise<NamespaceReport> {
    checkName(name);
    return this.#link.run(async (client, request) => {
      const store = new NamespaceStore(client, this.#root, request);
      return this.#reportOf(client, await store.known(name), request);
    }, options);
  }

  /**
   * Bounds how many tasks, bytes and workers a namespace may have. What is not named stays; `null` takes a bound away.
   *
   * @example
   * await reeve.namespaces.limit('images', { tasks: 100_000, workers: 20 });
   */
  async limit(name: string, change: BoundsChange, options?: CallOptions): Promise<NamespaceReport> {
    checkName(name);
    if (name === NAMESPACE_DEFAULT) throw illegal(`the namespace "${name}" is that of the platform, and has no bounds`);
    for (const [bound, max] of Object.entries(change)) {
      if (max === null || max === undefined || (Number.isSafeInteger(max) && max > 0)) continue;
      throw illegal(`"${bound}" is ${shown(max)}, but must be a whole number above 0, or null`);
    }
    await this.#link.run(
      (client, request) => new NamespaceStore(client, this.#root, request).limit(name, change),
      options,
    );
    return this.get(name, options);
  }

  /**
   * Deletes a namespace with all that it holds, in batches; after an interruption, the same again goes on. Rejects with
   * `namespace_busy` while a task of it waits or runs, or a worker serves it.
   *
   * @example
   * await reeve.namespaces.delete('images', { confirm: 'images' });
   */
  async delete(name: string, { confirm, ...options }: DeleteNamespaceOptions): Promise<void> {
    checkName(name);
    if (name === NAMESPACE_DEFAULT) throw illegal(`the namespace "${name}" is the root itself, and stays`);
    if (confirm !== name) {
      throw illegal(`"confirm" is ${shown(confirm)}, but must be the name of what is deleted: ${shown(name)}`);
    }
    const { NamespaceRemoval } = await import('./namespace-removal.ts');
    const call = this.#link.call(options);
    const place = { root: this.#root, namespace: name };
    try {
      await this.#link.repeat(call, (client) => new NamespaceStore(client, this.#root, call.request).known(name));
      await this.#link.repeat(call, (client) => new NamespaceRemoval(client, place, call.request).run());
    } finally {
      call.dispose();
    }
  }

  #rootOf(namespace: string): string {
    return namespaceRoot({ root: this.#root, namespace });
  }

  /** What masters add to a root of their own accord, so that nobody has to wait for one. */
  async #addFolders(client: Coordination, namespace: string): Promise<void> {
    const root = this.#rootOf(namespace);
    const [{ SchedulePaths }, { FleetPlaces }] = await Promise.all([
      import('@reeve/schedules'),
      import('@reeve/fleets'),
    ]);
    await addFolders(client, new SchedulePaths(root).folders);
    await addPlainFolders(client, new FleetPlaces(root).folders);
  }

  async #reportOf(client: Coordination, stored: StoredNamespace, request: RequestOptions): Promise<NamespaceReport> {
    const { name, record, createdAt } = stored;
    const root = namespaceRoot({ root: this.#root, namespace: name });
    const layout = new Layout(root);
    const [lead, workers = [], sizes] = await Promise.all([
      readLead(client, { root: this.#root, namespace: name }, request),
      namesIn(client, layout.workers, request),
      readBucketSizes(client, { layout, request }),
    ]);
    return {
      ...lead,
      root,
      phase: record.phase,
      ...(record.bounds !== undefined && { bounds: record.bounds }),
      ...(createdAt !== undefined && { createdAt }),
      workers: workers.length,
      unfinished: sizes.reduce((sum, { asked, finished }) => sum + Math.max(0, asked - finished), 0),
    };
  }
}

/** Somebody else's namespace is none of ours. */
async function readable<T>(reading: Promise<T>): Promise<T | undefined> {
  try {
    return await reading;
  } catch (error) {
    if (codeOf(error) === 'no_auth') return undefined;
    throw error;
  }
}

/** @throws ReeveError `invalid_argument` unless a namespace can be called so */
function checkName(name: unknown): void {
  if (!isNamespaceName(name)) throw illegal(`${shown(name)} is no name of a namespace: use ${NAMESPACE_NAME_RULE}`);
}

function illegal(message: string): ReeveError {
  return new ReeveError({ code: 'invalid_argument' }, message);
}
