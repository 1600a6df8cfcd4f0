import type { Coordination, RequestOptions } from '@reeve/client';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { runIn, type Session } from '@reeve/sdk-core/connection/session-access';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import { removeSettings, setSetting } from '@reeve/sdk-core/settings/queue-changes';
import { readTree } from '@reeve/sdk-core/settings/rate-settings';
import { invalidArgument, quoteValue, requireOptions } from '@reeve/sdk-core/submit/argument-checks';
import { requireIntendedTarget } from '@reeve/sdk-core/submit/request-names';
import {
  AT_ONCE_MAX,
  familySettings,
  findKeyLimit,
  flattenKeyLimits,
  isRateTarget,
  type KeyLimits,
  type Layout,
  LIMIT_NAME_ADVICE,
  toLimitSetting,
} from '@reeve/tasks';
import { changeSetting, type SettingOptions } from './change-setting.ts';

/** The concurrency limit of a key, or of each key of a family. */
export interface KeyLimit {
  /** A key such as `api:acme`, or a key family such as `api`. */
  readonly key: string;
  /** The maximum number of tasks and steps at a time. */
  readonly limit: number;
}

/** Options of `keys.set()`. */
export interface SetKeyLimitOptions extends SettingOptions {
  /** The maximum number of tasks and steps at a time. 0 blocks them. */
  readonly limit: number;
}

/** Manages the concurrency limits of keys. They apply to all workers together. All methods are idempotent. */
export class Keys {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  /**
   * Sets the concurrency limit of a key, or of each key of a family. Running tasks and steps are not affected.
   *
   * @example
   * await reeve.keys.set('openai', { limit: 5 }); // Each `openai:…` key separately.
   * await reeve.keys.set('openai:acme', { limit: 20 });
   */
  async set(key: string, given: SetKeyLimitOptions): Promise<KeyLimit> {
    const setting = requireSetting(key);
    requireIntendedTarget({ kind: 'key', name: key });
    requireOptions(given, "Example: keys.set('api', { limit: 5 }).");
    const { limit, ...options } = takeOptions(given, 'keys.set()', ['limit', 'by']);
    if (!Number.isInteger(limit) || limit < 0 || limit > AT_ONCE_MAX) {
      const advice = `Use a whole number from 0 to ${AT_ONCE_MAX}. To remove the limit, call keys.remove().`;
      throw invalidArgument(`Invalid limit ${quoteValue(limit)}.`, { advice });
    }
    const call = { action: 'limit.set', call: 'keys.set()', object: `limit:${key}`, about: { limit } } as const;
    await changeSetting(this.#session, { ...call, isChange: Boolean, options }, async (client, layout, change) => {
      // Applications set their limits on every start, which must not fill the history.
      if (flattenKeyLimits(await readLatestLimits(client, layout, change)).get(key) === limit) return false;
      await setSetting(client, layout, { ...change, key: setting, value: limit });
      return true;
    });
    return { key, limit };
  }

  /** Returns the limit that applies to a key, which may be that of its family. Undefined if it is unlimited. */
  async get(key: string, given?: CallOptions): Promise<number | undefined> {
    const options = takeOptions(given, 'keys.get()');
    if (!isName(key)) throw invalidName(key);
    const limits = await runIn(this.#session, readLatestLimits, options);
    return findKeyLimit(key.includes(':') ? key : `${key}:`, limits);
  }

  /** Lists the limits that are set, sorted by key. */
  async list(given?: CallOptions): Promise<readonly KeyLimit[]> {
    const options = takeOptions(given, 'keys.list()');
    const limits = await runIn(this.#session, readLatestLimits, options);
    return [...flattenKeyLimits(limits)]
      .map(([key, limit]) => ({ key, limit }))
      .sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  /** Removes a limit, and resolves to whether it existed. A key then has the limit of its family. */
  async remove(key: string, given?: SettingOptions): Promise<boolean> {
    const options = takeOptions(given, 'keys.remove()', ['by']);
    const keys = [requireSetting(key)];
    return changeSetting(
      this.#session,
      { action: 'limit.remove', call: 'keys.remove()', object: `limit:${key}`, isChange: Boolean, options },
      (client, layout, change) => removeSettings(client, layout, { ...change, keys }),
    );
  }
}

async function readLatestLimits(client: Coordination, layout: Layout, request: RequestOptions): Promise<KeyLimits> {
  // A lagging server may not show the latest change.
  await client.sync(layout.root, request);
  const document = await readTree(client, layout, { ...request, tree: 'limits' });
  return new Map(Object.entries(familySettings.safeParse(document ?? {}).data ?? {}));
}

function isName(name: unknown): name is string {
  return typeof name === 'string' && isRateTarget({ kind: 'key', name });
}

/** @throws ReeveError `invalid_argument` */
function requireSetting(name: string): string {
  const setting = isName(name) ? toLimitSetting(name) : undefined;
  if (setting === undefined) throw invalidName(name);
  return setting;
}

function invalidName(name: unknown): Error {
  return invalidArgument(`Invalid concurrency key ${quoteValue(name)}.`, { advice: LIMIT_NAME_ADVICE });
}
