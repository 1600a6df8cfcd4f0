import { codeOf } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { type AuditedCall, audited } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import { requireKnownOptions, takeOptions } from '@reeve/sdk-core/options/known-options';
import { removeSetting, setSetting } from '@reeve/sdk-core/settings/queue-changes';
import { invalidArgument, quoteValue, requireOptions } from '@reeve/sdk-core/submit/argument-checks';
import { requireIntendedTarget } from '@reeve/sdk-core/submit/request-names';
import {
  AT_ONCE_MAX,
  configPath,
  familySettings,
  findKeyLimit,
  flattenKeyLimits,
  isRateTarget,
  type KeyLimits,
  type Layout,
  LIMIT_NAME_ADVICE,
  toLimitSetting,
} from '@reeve/tasks';

/** The concurrency limit of a key, or of each key of a family. */
export interface KeyLimit {
  /** A key such as `api:acme`, or a key family such as `api`. */
  readonly key: string;
  /** The maximum number of tasks and steps at a time. */
  readonly limit: number;
}

/** Options for changing a concurrency limit. */
export interface KeyLimitOptions extends CallOptions {
  /** The author, for the configuration history. Default: `sdk`. */
  readonly by?: string | undefined;
}

/** Options of `keys.set()`. */
export interface SetKeyLimitOptions extends KeyLimitOptions {
  /** The maximum number of tasks and steps at a time. 0 blocks them. */
  readonly limit: number;
}

const SET_OPTIONS = {
  of: 'keys.set()',
  known: ['limit', 'by', 'signal', 'timeoutMs'] satisfies (keyof SetKeyLimitOptions)[],
};

/** Manages the concurrency limits of keys. They apply to all workers together. All methods are idempotent. */
export class Keys {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /**
   * Sets the concurrency limit of a key, or of each key of a family. Running tasks and steps are not affected.
   *
   * @example
   * await reeve.keys.set('openai', { limit: 5 }); // Each `openai:…` key separately.
   * await reeve.keys.set('openai:acme', { limit: 20 });
   */
  async set(key: string, options: SetKeyLimitOptions): Promise<KeyLimit> {
    const setting = requireSetting(key);
    requireIntendedTarget({ kind: 'key', name: key });
    requireOptions(options, "Example: keys.set('api', { limit: 5 }).");
    requireKnownOptions(options, SET_OPTIONS);
    const { limit, by = 'sdk' } = options;
    if (!Number.isInteger(limit) || limit < 0 || limit > AT_ONCE_MAX) {
      const advice = `Use a whole number from 0 to ${AT_ONCE_MAX}. To remove the limit, call keys.remove().`;
      throw invalidArgument(`Invalid limit ${quoteValue(limit)}.`, { advice });
    }
    await this.#audited(
      {
        action: 'limit.set',
        call: 'keys.set()',
        object: `limit:${key}`,
        by: options.by,
        about: { limit },
        isChange: Boolean,
      },
      () =>
        this.#connection.run(async (client, request) => {
          // Applications set their limits on every start, which must not fill the history.
          if (flattenKeyLimits(await this.#read(client, request)).get(key) === limit) return false;
          await setSetting(client, this.#layout, { key: setting, value: limit, by, ...request });
          return true;
        }, options),
    );
    return { key, limit };
  }

  /** Returns the limit that applies to a key, which may be that of its family. Undefined if it is unlimited. */
  async get(key: string, given?: CallOptions): Promise<number | undefined> {
    const options = takeOptions(given, 'keys.get()');
    if (!isName(key)) throw invalidName(key);
    const limits = await this.#connection.run((client, request) => this.#read(client, request), options);
    return findKeyLimit(key.includes(':') ? key : `${key}:`, limits);
  }

  /** Lists the limits that are set, sorted by key. */
  async list(given?: CallOptions): Promise<readonly KeyLimit[]> {
    const options = takeOptions(given, 'keys.list()');
    const limits = await this.#connection.run((client, request) => this.#read(client, request), options);
    return [...flattenKeyLimits(limits)]
      .map(([key, limit]) => ({ key, limit }))
      .sort((a, b) => (a.key < b.key ? -1 : 1));
  }

  /** Removes a limit, and resolves to whether it existed. A key then has the limit of its family. */
  async remove(key: string, given?: KeyLimitOptions): Promise<boolean> {
    const options = takeOptions(given, 'keys.remove()', ['by']);
    const change = { key: requireSetting(key), by: options?.by ?? 'sdk' };
    return this.#audited(
      { action: 'limit.remove', call: 'keys.remove()', object: `limit:${key}`, by: options?.by, isChange: Boolean },
      () =>
        this.#connection.run(
          (client, request) => removeSetting(client, this.#layout, { ...change, ...request }),
          options,
        ),
    );
  }

  async #read(client: Coordination, request: RequestOptions): Promise<KeyLimits> {
    const { ConfigReader, documentAt } = await import('@reeve/configuration');
    // A lagging server may not show the latest change.
    await client.sync(this.#layout.root, request);
    const reader = new ConfigReader(client, { path: configPath(this.#layout.root) });
    const found = await reader.read('limits', request).catch((error: unknown) => {
      if (codeOf(error) === 'key_unknown') return [];
      throw error;
    });
    const document = documentAt(
      found.map(({ key, value }) => [key, value] as const),
      'limits',
    );
    return new Map(Object.entries(familySettings.safeParse(document ?? {}).data ?? {}));
  }

  #audited<T>(call: AuditedCall<NoInfer<T>>, change: () => Promise<T>): Promise<T> {
    return audited({ connection: this.#connection, root: this.#layout.root }, call, change);
  }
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
