import { codeOf } from '@reeve/base';
import type { Coordination, ReadResult, RequestOptions } from '@reeve/client';
import type { NamespaceBounds, NamespaceRecord } from '@reeve/tasks';
import {
  decodeNamespace,
  encodeNamespace,
  Layout,
  NAMESPACE_DEFAULT,
  namespaceRoot,
  namespacesFolder,
} from '@reeve/tasks';
import { addPlainFolders, initialise, listRequiredFolders } from './initialise.ts';
import { failedMultiPart } from './multi-write.ts';
import { countBytes, forgetBytes } from './namespace-bounds.ts';
import { readAll } from './read-records.ts';
import { TaskStoreError } from './task-store-error.ts';

/** A namespace as it is stored. */
export interface StoredNamespace {
  readonly name: string;
  readonly record: NamespaceRecord;
  /** When it was made, by the coordinators' clock; undefined for the default one, which nobody makes. */
  readonly createdAt?: number;
  readonly version: number;
}

/** Other bounds for a namespace: those that are named. `null` takes one away. */
export type BoundsChange = { readonly [Bound in keyof NamespaceBounds]: number | null | undefined };

/** The record of a namespace of which nothing special is to be said. */
export const IN_USE: NamespaceRecord = { phase: 'in_use' };

/** That of a new one. */
const MADE: NamespaceRecord = { ...IN_USE, roles: 'to_inherit' };

/** What was read of a znode that may be a namespace. */
interface Found {
  readonly own: Extract<ReadResult, { readonly data: Buffer | null }>;
  /** Whether it has the folder that is made last, and deleted last. */
  readonly isWhole: boolean;
}

/** A lock that is still held when its namespace is deleted, or the like, may make folders anew: that is no namespace. */
function isNamespace(found: Found | undefined): boolean {
  return found !== undefined && (found.isWhole || found.own.data !== null);
}

/** The namespaces of a platform as znodes: each is a root of its own, whose data says how it stands with it. */
export class NamespaceStore {
  readonly #client: Coordination;
  readonly #root: string;
  readonly #options: RequestOptions | undefined;

  constructor(client: Coordination, root: string, options?: RequestOptions) {
    this.#client = client;
    this.#root = root;
    this.#options = options;
  }

  /** The names of all, the default one first. */
  async names(): Promise<readonly string[]> {
    const children = (await this.#children()).filter((name) => name !== NAMESPACE_DEFAULT).toSorted();
    const found = await this.#readSome(children);
    return [NAMESPACE_DEFAULT, ...children.filter((_, at) => isNamespace(found[at]))];
  }

  /** One namespace; undefined when there is none of this name. */
  async read(name: string): Promise<StoredNamespace | undefined> {
    if (name === NAMESPACE_DEFAULT) return { name, record: IN_USE, version: 0 };
    const [found] = await this.#readSome([name]);
    if (found === undefined || !isNamespace(found)) return undefined;
    const { data, stat } = found.own;
    return {
      name,
      record: data === null ? IN_USE : decodeNamespace(data),
      createdAt: stat.ctime,
      version: stat.version,
    };
  }

  /** One namespace. @throws TaskStoreError `namespace_unknown` */
  async known(name: string): Promise<StoredNamespace> {
    const found = await this.read(name);
    if (found !== undefined) return found;
    await this.#requireSeen(name);
    throw new TaskStoreError({ code: 'namespace_unknown', namespace: name, known: await this.names() });
  }

  /** One namespace that can be used. @throws TaskStoreError `namespace_unknown`, `namespace_deleting` */
  async existing(name: string): Promise<StoredNamespace> {
    const found = await this.known(name);
    if (found.record.phase === 'deleting') throw new TaskStoreError({ code: 'namespace_deleting', namespace: name });
    return found;
  }

  /** Makes a namespace with all its folders, in one step. `exists`: it was there, and nothing has changed. */
  async create(name: string): Promise<'created' | 'exists'> {
    if ((await this.read(name)) !== undefined) return 'exists';
    await initialise(this.#client, new Layout(this.#root), this.#options);
    await this.#makeFolder();
    const path = this.#pathOf(name);
    const folders = listRequiredFolders(new Layout(path)).map((folder) => ({
      op: 'create' as const,
      path: folder,
      data: null,
    }));
    const own = { op: 'create' as const, path, data: encodeNamespace(MADE) };
    try {
      await this.#client.multi([own, ...folders], this.#options);
      return 'created';
    } catch (error) {
      const facts = failedMultiPart(error);
      if (facts === undefined) throw error;
      if (facts.code !== 'node_exists') {
        throw new TaskStoreError({ code: 'not_initialisable', path, reason: facts.code });
      }
    }
    // Somebody else has made it meanwhile, or there are remains of an earlier one.
    if ((await this.read(name)) !== undefined) return 'exists';
    await addPlainFolders(this.#client, listRequiredFolders(new Layout(path)));
    await this.#client.setData(path, encodeNamespace(MADE), this.#options);
    return 'created';
  }

  /** Writes what is said of a namespace over the version that was read. Says whether nobody was faster. */
  async write({ name, version }: StoredNamespace, record: NamespaceRecord): Promise<'written' | 'changed_meanwhile'> {
    try {
      await this.#client.setData(this.#pathOf(name), encodeNamespace(record), { ...this.#options, version });
      return 'written';
    } catch (error) {
      const code = codeOf(error);
      if (code === 'bad_version' || code === 'no_node') return 'changed_meanwhile';
      throw error;
    }
  }

  /** It has the roles that it was to inherit. */
  async rolesInherited(name: string): Promise<void> {
    for (;;) {
      const stored = await this.existing(name);
      const { roles, ...record } = stored.record;
      if (roles === undefined || (await this.write(stored, record)) === 'written') return;
    }
  }

  /** Changes the bounds of a namespace: those that are named, `null` takes one away. @throws as `existing` */
  async limit(name: string, change: BoundsChange): Promise<void> {
    for (;;) {
      const stored = await this.existing(name);
      const bounds = Object.fromEntries(
        Object.entries({ ...stored.record.bounds, ...change }).filter(([, max]) => max !== undefined && max !== null),
      );
      const root = this.#pathOf(name);
      // It is counted before it can count.
      if (bounds.bytes !== undefined) await countBytes(this.#client, root);
      const { bounds: _, ...record } = stored.record;
      const next = Object.keys(bounds).length === 0 ? record : { ...record, bounds };
      if ((await this.write(stored, next)) === 'changed_meanwhile') continue;
      if (bounds.bytes === undefined && stored.record.bounds?.bytes !== undefined)
        await forgetBytes(this.#client, root);
      return;
    }
  }

  async #children(): Promise<readonly string[]> {
    try {
      return await this.#client.getChildren(namespacesFolder(this.#root), this.#options);
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
      return [];
    }
  }

  async #readSome(names: readonly string[]): Promise<readonly (Found | undefined)[]> {
    const paths = names.flatMap((name) => [this.#pathOf(name), new Layout(this.#pathOf(name)).primary]);
    const results = await readAll(this.#client, paths, this.#options);
    return names.map((_, at) => {
      const [own, primary] = [results[2 * at], results[2 * at + 1]];
      if (own === undefined || !('data' in own)) return undefined;
      return { own, isWhole: primary !== undefined && 'data' in primary };
    });
  }

  /** One that may not be read looks like none. @throws ClientError `no_auth` */
  async #requireSeen(name: string): Promise<void> {
    try {
      await this.#client.getData(this.#pathOf(name), this.#options);
    } catch (error) {
      if (codeOf(error) !== 'no_node') throw error;
    }
  }

  async #makeFolder(): Promise<void> {
    try {
      await this.#client.create(namespacesFolder(this.#root), null, this.#options);
    } catch (error) {
      if (codeOf(error) !== 'node_exists') throw error;
    }
  }

  #pathOf(name: string): string {
    return namespaceRoot({ root: this.#root, namespace: name });
  }
}
