import { copyArgument } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { WaitOptions } from '@reeve/recipes';
import { configError } from './config-error.ts';
import { type ConfigContext, type ConfigOptions, createContext } from './config-options.ts';
import { checkKey, isWithin, scopeOf } from './model/key.ts';
import { encode } from './model/records.ts';
import { readScopes, readValues } from './store/change-draft.ts';
import { checkSchema, checkValues, type JsonSchema, readSchemas, type SchemaRecord } from './store/schemas.ts';

/**
 * Manages the JSON Schemas that validate published values. A key's schema validates its value. A prefix's schema
 * validates an object of all keys under it, so it can restrict the set of keys and relate their values.
 */
export class ConfigSchemas {
  readonly #context: ConfigContext;

  constructor(client: Coordination, options: ConfigOptions) {
    this.#context = createContext(client, options);
  }

  /** Returns all schemas, by key or prefix. */
  async list(wait: WaitOptions = {}): Promise<Readonly<Record<string, JsonSchema>>> {
    const { store } = this.#context;
    return Object.fromEntries(await store.reading(wait, () => readSchemas(store)));
  }

  /**
   * Sets the schema of a key or prefix. Existing values must match it.
   *
   * @throws ConfigError `schema_invalid` or `value_invalid`
   */
  async set(key: string, given: JsonSchema, wait: WaitOptions = {}): Promise<void> {
    const schema = copyArgument(given);
    await checkSchema(checkKey(key), schema);
    const { store, author } = this.#context;
    const path = store.layout.schema(key);
    await store.change(async () => {
      const { keys } = await readScopes(store, [scopeOf(key)]);
      const concerned = [...keys].filter((one) => isWithin(one, key));
      await checkValues(new Map([[key, schema]]), await readValues(store, concerned), concerned);
      const [existing] = await store.read([path]);
      const data = encode({ schema, author } satisfies SchemaRecord);
      return [{ op: existing === undefined ? 'create' : 'setData', path, data }];
    }, wait);
  }

  /** Removes a schema. @throws ConfigError `key_unknown` */
  async remove(key: string, wait: WaitOptions = {}): Promise<void> {
    const { store } = this.#context;
    const path = store.layout.schema(checkKey(key));
    await store.change(async () => {
      const [existing] = await store.read([path]);
      if (existing === undefined) throw configError({ code: 'key_unknown', key });
      return [{ op: 'delete', path }];
    }, wait);
  }
}
