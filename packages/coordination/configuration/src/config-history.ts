import { isDeepStrictEqual } from 'node:util';
import type { Coordination } from '@reeve/client';
import type { WaitOptions } from '@reeve/recipes';
import { configError } from './config-error.ts';
import { type ConfigContext, type ConfigOptions, createContext } from './config-options.ts';
import type { JsonValue } from './model/json.ts';
import { checkKey, decodeKey, isWithin, scopesOf } from './model/key.ts';
import { decode, type Entry, type PastRecord } from './model/records.ts';
import { readScopes, readValues } from './store/change-draft.ts';
import { keyAt } from './store/config-layout.ts';

/** One version of a config key. */
export interface ConfigVersion extends PastRecord {
  readonly key: string;
  readonly version: number;
  /** The publish time, in milliseconds since the epoch on the coordinator's clock. */
  readonly at: number;
}

/** Reads the recent versions of config keys, with their author, time and comment. */
export class ConfigHistory {
  readonly #context: ConfigContext;

  constructor(client: Coordination, options: ConfigOptions) {
    this.#context = createContext(client, options);
  }

  /**
   * Lists the versions of a key or of all keys under a prefix, newest first. Includes removed keys.
   *
   * @throws ConfigError `key_unknown` if there is no history
   */
  async list(tree: string, wait: WaitOptions = {}): Promise<readonly ConfigVersion[]> {
    checkKey(tree);
    const versions = await this.#context.store.reading(wait, async () => this.#read(await this.#keys([tree])));
    if (versions.length === 0) throw configError({ code: 'key_unknown', key: tree });
    return versions.toSorted((a, b) => b.version - a.version || (a.key < b.key ? -1 : 1));
  }

  /** Returns the revision just before the latest change to these keys. Used by `rollback`. */
  async before(trees: readonly string[]): Promise<number> {
    const versions = await this.#read(await this.#known(trees));
    return versions.reduce((last, { version }) => Math.max(last, version), 0) - 1;
  }

  /** Returns the changes that restore these keys to their state at revision `to`. Used by `rollback`. */
  async changesTo(trees: readonly string[], to: number): Promise<readonly Entry[]> {
    const keys = await this.#known(trees);
    const versions = await this.#read(keys);
    const { store } = this.#context;
    const present = await readScopes(store, scopesOf(keys));
    const now = await readValues(
      store,
      keys.filter((key) => present.keys.has(key)),
    );
    const entries = keys.flatMap((key): readonly Entry[] => {
      const then = valueAt(versions, key, to);
      if (isDeepStrictEqual(then, now.get(key))) return [];
      return [then === undefined ? { key } : { key, value: then }];
    });
    if (entries.length === 0) throw configError({ code: 'nothing_to_change' });
    return entries;
  }

  async #known(trees: readonly string[]): Promise<readonly string[]> {
    const keys = await this.#keys(trees);
    const unknown = trees.find((tree) => !keys.some((key) => isWithin(key, tree)));
    if (unknown !== undefined) throw configError({ code: 'key_unknown', key: unknown });
    return keys;
  }

  async #keys(trees: readonly string[]): Promise<readonly string[]> {
    const { store } = this.#context;
    const [names = []] = await store.list([store.layout.history]);
    return names.map(decodeKey).filter((key) => trees.some((tree) => isWithin(key, tree)));
  }

  async #read(keys: readonly string[]): Promise<readonly ConfigVersion[]> {
    const { store } = this.#context;
    const znodes = await store.readChildren(keys.map((key) => store.layout.past(key)));
    return znodes.map((znode) => {
      const slash = znode.path.lastIndexOf('/');
      const [key, version] = [keyAt(znode.path.slice(0, slash)), Number(znode.path.slice(slash + 1))];
      return { ...decode<PastRecord>(znode, ['before', 'author']), key, version, at: znode.stat.ctime };
    });
  }
}

/** Returns the value of a key at revision `to`, or `undefined` if the key did not exist then. */
function valueAt(versions: readonly ConfigVersion[], key: string, to: number): JsonValue | undefined {
  const known = versions.filter((version) => version.key === key).sort((a, b) => a.version - b.version);
  const then = known.findLast(({ version }) => version <= to);
  if (then !== undefined) return then.value;
  if (known[0]?.before === 'absent') return undefined;
  throw configError({ code: 'version_unknown', key, version: to });
}
