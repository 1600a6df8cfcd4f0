import type { Coordination } from '@reeve/client';
import type { WaitOptions } from '@reeve/recipes';
import { configError } from './config-error.ts';
import { type ConfigContext, type ConfigOptions, createContext } from './config-options.ts';
import type { JsonValue } from './model/json.ts';
import { checkKey } from './model/key.ts';
import { readSnapshot } from './store/read-snapshot.ts';

/** A published config key with its value and version. */
export interface ConfigValue {
  readonly key: string;
  readonly value: JsonValue;
  readonly version: number;
}

/** Reads published values once, ignoring rollouts in progress. To receive updates, use `ConfigFollower`. */
export class ConfigReader {
  readonly #context: ConfigContext;

  constructor(client: Coordination, options: ConfigOptions) {
    this.#context = createContext(client, options);
  }

  /**
   * Reads a consistent snapshot of one key, all keys under a prefix, or all keys. The result is sorted by key.
   *
   * @throws ConfigError `key_unknown` if nothing matches `tree`
   */
  async read(tree?: string, wait: WaitOptions = {}): Promise<readonly ConfigValue[]> {
    const trees = tree === undefined ? [] : [checkKey(tree)];
    const { store } = this.#context;
    const { values } = await store.reading(wait, () => readSnapshot(store, trees));
    if (values.size === 0 && tree !== undefined) throw configError({ code: 'key_unknown', key: tree });
    return [...values].map(([key, record]) => ({ key, ...record })).toSorted((a, b) => (a.key < b.key ? -1 : 1));
  }
}
