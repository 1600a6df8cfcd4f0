import type { Coordination } from '@reeve/client';
import { type Changes, toEntries } from './changes.ts';
import { requireKnownOptions } from './config-error.ts';
import { ConfigHistory } from './config-history.ts';
import {
  type ChangeOptions,
  CONFIG_OPTIONS,
  type ConfigContext,
  type ConfigOptions,
  createContext,
} from './config-options.ts';
import { checkKey } from './model/key.ts';
import type { Entry } from './model/records.ts';
import { ChangeDraft } from './store/change-draft.ts';

/** Options of `publish` and `rollback`. */
export interface PublishOptions extends ChangeOptions {
  /**
   * Expected versions by key, for optimistic locking. Use 0 to require that a key does not exist. The keys need not be
   * part of the change. On a mismatch, nothing is published and the call fails with `version_conflict`.
   */
  readonly expected?: Readonly<Record<string, number>> | undefined;
}

/** The target of a rollback. */
export interface Rollback {
  /** The keys and prefixes to roll back. */
  readonly keys: readonly string[];
  /** The version to restore. Default: the state before the latest change to these keys. */
  readonly to?: number | undefined;
}

/** The result of a publish. */
export interface Published {
  /** The new version of the changed keys. */
  readonly revision: number;
  readonly keys: readonly string[];
}

/**
 * Publishes config values. Each publish is validated against the schemas, recorded in the history and seen atomically
 * by followers.
 *
 * @example
 * const publisher = new ConfigPublisher(client, { path: '/reeve/config' });
 * await publisher.publish({ set: { 'billing/limits/max': 5, 'billing/currency': 'EUR' } }, { comment: 'new limits' });
 */
export class ConfigPublisher {
  readonly #context: ConfigContext;
  readonly #history: ConfigHistory;

  constructor(client: Coordination, options: ConfigOptions) {
    requireKnownOptions(options, 'ConfigPublisher', CONFIG_OPTIONS);
    this.#context = createContext(client, options);
    this.#history = new ConfigHistory(client, options);
  }

  /**
   * Publishes the changes atomically.
   *
   * @throws ConfigError if the change is invalid
   * @throws RecipeError `aborted`, `deadline_exceeded` or `session_over`
   * @throws ClientError if the server rejects a request
   */
  publish(changes: Changes, options: PublishOptions = {}): Promise<Published> {
    const entries = toEntries(changes);
    return this.#publish(async () => entries, options);
  }

  /**
   * Restores earlier values by publishing them as a new version, with the usual validation.
   *
   * @throws ConfigError `version_unknown` if the version is older than the retained history, or any error of `publish`
   */
  rollback({ keys, to }: Rollback, options: PublishOptions = {}): Promise<Published> {
    const trees = keys.map(checkKey);
    let target = to;
    const back = async (): Promise<readonly Entry[]> => {
      target = to ?? (await this.#history.before(trees));
      return this.#history.changesTo(trees, target);
    };
    return this.#publish(back, options, () => target);
  }

  async #publish(
    entriesNow: () => Promise<readonly Entry[]>,
    { comment, expected = {}, ...wait }: PublishOptions,
    rollbackTo: () => number | undefined = () => undefined,
  ): Promise<Published> {
    const { store, author } = this.#context;
    let keys: readonly string[] = [];
    const revision = await store.change(async (next) => {
      const entries = await entriesNow();
      keys = entries.map(({ key }) => key);
      const draft = await ChangeDraft.open(this.#context, entries);
      await draft.expect(expected);
      await draft.check();
      return draft.publish({ revision: next, author, comment, rollbackTo: rollbackTo() });
    }, wait);
    return { revision, keys };
  }
}
