import { CodedError, codeOf, ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions, WatchOptions } from '@reeve/client';
import type { Declarations, Layout } from '@reeve/tasks';

/** All declarations of a namespace must fit into one listing, and into a query to history. */
const NAMES_BYTES_MAX = 128 * 1024;

/** The paths cannot be recorded. The worker must not run their tasks, whose values the console would show. */
class DeclarationError extends CodedError<{ readonly code: 'sensitive_refused' }> {}

/**
 * The sensitive paths that workers have declared. Each is an empty znode whose name is the record, so that workers need
 * only the permission to create, and one listing reads them all.
 */
export class SensitiveStore {
  readonly #client: Coordination;
  readonly #folder: string;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#folder = layout.sensitive;
  }

  /** With `watch`, also reports the first declaration in a tree that lacks the folder. */
  async read(options?: WatchOptions): Promise<Declarations> {
    const paths = new Map<string, string[]>();
    for (const name of (await this.#list(options))?.toSorted() ?? []) {
      const [entry] = new URLSearchParams(name);
      if (entry !== undefined) paths.set(entry[0], [...(paths.get(entry[0]) ?? []), entry[1]]);
    }
    return Object.fromEntries(paths);
  }

  /** Adds the paths that are missing. Idempotent. @throws DeclarationError */
  async declare(declarations: Declarations, options?: RequestOptions): Promise<void> {
    const wanted = toNames(declarations);
    if (wanted.length === 0) return;
    const listed = await this.#list(options);
    const known = new Set(listed);
    const missing = wanted.filter((name) => !known.has(name));
    if (missing.length === 0) return;
    if ([...known, ...missing].join().length > NAMES_BYTES_MAX)
      throw refuse('the namespace has too many. Remove those of former handlers with "reeve handlers unmask".');
    const create = (path: string) => this.#client.create(path, null, options).catch(ignoreCodes('node_exists'));
    try {
      if (listed === undefined) await create(this.#folder);
      await Promise.all(missing.map((name) => create(`${this.#folder}/${name}`)));
    } catch (error) {
      if (codeOf(error) !== 'no_auth') throw error;
      throw refuse('permission denied. Run "reeve access apply".');
    }
  }

  /** Idempotent. */
  async remove(declarations: Declarations, options?: RequestOptions): Promise<void> {
    for (const name of toNames(declarations))
      await this.#client.delete(`${this.#folder}/${name}`, options).catch(ignoreCodes('no_node'));
  }

  async #list(options: WatchOptions | undefined): Promise<readonly string[] | undefined> {
    const list = () => this.#client.getChildren(this.#folder, options).catch(ignoreCodes('no_node'));
    return (await list()) ?? ((await this.#client.exists(this.#folder, options)) && list());
  }
}

function toNames(declarations: Declarations): readonly string[] {
  return Object.entries(declarations).flatMap(([handler, paths]) =>
    paths.map((path) => new URLSearchParams([[handler, path]]).toString()),
  );
}

function refuse(reason: string): DeclarationError {
  return new DeclarationError(
    { code: 'sensitive_refused' },
    `Cannot record the sensitive paths of handlers: ${reason}`,
  );
}
