import { chunk, fallBackOn, ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart, Znode } from '@reeve/client';
import {
  decodeRecord,
  encodeRecord,
  Layout,
  NAMESPACE_DEFAULT,
  type NamespaceBounds,
  type NamespaceRecord,
  namespaceRoot,
  namespacesFolder,
} from '@reeve/tasks';
import { DATA_VERSION, encodeDataRecord } from '../migration/data-version.ts';
import { failedMultiPart } from '../multi-write.ts';
import { readAll, toZnode } from '../reads/read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { startCounting } from './capacity.ts';
import { addPlainFolders, initialise, listRequiredFolders } from './initialise.ts';
import { addQuotas, removeQuota } from './znode-quotas.ts';

export interface StoredNamespace {
  readonly name: string;
  readonly record: NamespaceRecord;
  /** The creation time on the coordinators' clock. Undefined for the default namespace. */
  readonly createdAt?: number;
  readonly version: number;
}

/** A partial update of a namespace's bounds. `null` removes a bound. */
export type BoundsChange = { readonly [Bound in keyof NamespaceBounds]: number | null | undefined };

export const IN_USE: NamespaceRecord = { phase: 'in_use' };

/** Stores namespaces. Each is its own root znode, whose data holds its record. */
export class NamespaceStore {
  readonly #client: Coordination;
  readonly #root: string;
  readonly #options: RequestOptions | undefined;

  constructor(client: Coordination, root: string, options?: RequestOptions) {
    this.#client = client;
    this.#root = root;
    this.#options = options;
  }

  /** Returns all names, the default namespace first. */
  async names(): Promise<readonly string[]> {
    const children = await this.candidates();
    const found = await this.#readSome(children);
    return [NAMESPACE_DEFAULT, ...children.filter((_, at) => found[at] !== undefined)];
  }

  /** Lists the names that have a root znode, also those that are unreadable or no namespace yet, but not the default. */
  async candidates(): Promise<readonly string[]> {
    const names = await this.#client
      .getChildren(namespacesFolder(this.#root), this.#options)
      .catch(fallBackOn('no_node', []));
    return names.filter((name) => name !== NAMESPACE_DEFAULT).toSorted();
  }

  /** Reads a namespace. Returns undefined if it does not exist. */
  async read(name: string): Promise<StoredNamespace | undefined> {
    if (name === NAMESPACE_DEFAULT) return { name, record: IN_USE, version: 0 };
    const [found] = await this.#readSome([name]);
    if (found === undefined) return undefined;
    const record = found.data === null ? IN_USE : decodeRecord('namespace', found.data);
    return { name, record, createdAt: found.stat.ctime, version: found.stat.version };
  }

  /** Reads a namespace. @throws TaskStoreError `namespace_unknown` */
  async known(name: string): Promise<StoredNamespace> {
    const found = await this.read(name);
    if (found !== undefined) return found;
    // An inaccessible namespace looks like a missing one, but this read then throws `no_auth`.
    await this.#client.getData(this.#namespacePath(name), this.#options).catch(ignoreCodes('no_node'));
    throw new TaskStoreError({ code: 'namespace_unknown', namespace: name, known: await this.names() });
  }

  /** Reads a usable namespace. @throws TaskStoreError `namespace_unknown`, `namespace_deleting` */
  async existing(name: string): Promise<StoredNamespace> {
    const found = await this.known(name);
    if (found.record.phase === 'deleting') throw new TaskStoreError({ code: 'namespace_deleting', namespace: name });
    return found;
  }

  /**
   * Creates a namespace, which exists only from the last write on. Returns `exists`, changing nothing, if it already
   * exists. `furnish` runs once the root znode is there, and runs again if an interrupted creation is repeated.
   */
  async create(name: string, furnish?: () => Promise<void>): Promise<'created' | 'exists'> {
    if ((await this.read(name)) !== undefined) return 'exists';
    await initialise(this.#client, new Layout(this.#root), this.#options);
    await this.#client.create(namespacesFolder(this.#root), null, this.#options).catch(ignoreCodes('node_exists'));
    const layout = new Layout(this.#namespacePath(name));
    const { root, primary } = layout;
    const isFirst = await this.#createUnlessExists(root, []);
    if (!isFirst && (await this.read(name)) !== undefined) return 'exists';
    await furnish?.();
    const folders = listRequiredFolders(layout).filter((folder) => folder !== primary);
    await addPlainFolders(this.#client, folders);
    await startCounting(this.#client, root, this.#options);
    const isCreated = await this.#createUnlessExists(primary, [
      { op: 'create', path: layout.dataVersion, data: encodeDataRecord({ version: DATA_VERSION }) },
      { op: 'setData', path: root, data: encodeRecord('namespace', IN_USE) },
      // Masters and history watch this folder for new namespaces.
      { op: 'setData', path: namespacesFolder(this.#root), data: null },
    ]);
    return isCreated ? 'created' : 'exists';
  }

  /** Replaces a namespace's record if it is unchanged since it was read. */
  async write({ name, version }: StoredNamespace, record: NamespaceRecord): Promise<'written' | 'changed_meanwhile'> {
    const data = encodeRecord('namespace', record);
    const written = this.#client.setData(this.#namespacePath(name), data, { ...this.#options, version });
    return (await written.catch(ignoreCodes('bad_version', 'no_node'))) === undefined ? 'changed_meanwhile' : 'written';
  }

  /** Records that a namespace has inherited its roles. */
  async rolesInherited(name: string): Promise<void> {
    for (;;) {
      const stored = await this.existing(name);
      const { roles, ...record } = stored.record;
      if (roles === undefined || (await this.write(stored, record)) === 'written') return;
    }
  }

  /** Updates a namespace's bounds. `null` removes a bound. @throws like `existing` */
  async limit(name: string, change: BoundsChange): Promise<void> {
    const given = Object.fromEntries(Object.entries(change).filter(([, max]) => max !== undefined));
    for (;;) {
      const stored = await this.existing(name);
      const bounds = Object.fromEntries(
        Object.entries({ ...stored.record.bounds, ...given }).filter(([, max]) => max !== null),
      );
      const root = this.#namespacePath(name);
      // Start counting before the bound takes effect.
      if (bounds.bytes !== undefined) await addQuotas(this.#client, [root]);
      const { bounds: _, ...record } = stored.record;
      const next = Object.keys(bounds).length === 0 ? record : { ...record, bounds };
      if ((await this.write(stored, next)) === 'changed_meanwhile') continue;
      if (bounds.bytes === undefined && stored.record.bounds?.bytes !== undefined) {
        await removeQuota(this.#client, root);
        await startCounting(this.#client, root, this.#options);
      }
      return;
    }
  }

  /** Creates a folder, in one transaction with `others`. Returns false, changing nothing, if it exists. */
  async #createUnlessExists(path: string, others: readonly TransactionPart[]): Promise<boolean> {
    try {
      await this.#client.multi([{ op: 'create', path, data: null }, ...others], this.#options);
      return true;
    } catch (error) {
      const facts = failedMultiPart(error);
      if (facts === undefined) throw error;
      if (facts.code === 'node_exists') return false;
      throw new TaskStoreError({ code: 'not_initialisable', path, reason: facts.code });
    }
  }

  /**
   * Returns the root znode of each namespace that has a record, or the folder that is created last and deleted last. Other
   * folders make no namespace. An interrupted creation leaves some, and so may a lock held during a deletion.
   */
  async #readSome(names: readonly string[]): Promise<readonly (Znode | undefined)[]> {
    const paths = names.flatMap((name) => [this.#namespacePath(name), new Layout(this.#namespacePath(name)).primary]);
    const znodes = (await readAll(this.#client, paths, this.#options)).map(toZnode);
    return chunk(znodes, 2).map(([own, primary]) => (primary !== undefined || own?.data !== null ? own : undefined));
  }

  #namespacePath(name: string): string {
    return namespaceRoot({ root: this.#root, namespace: name });
  }
}
