import { hostname } from 'node:os';
import { invariant, type OptionNames } from '@reeve/base';
import { userName } from '@reeve/base/platform';
import type { Coordination } from '@reeve/client';
import type { WaitOptions } from '@reeve/recipes';
import type { DraftOptions } from './store/change-draft.ts';
import { ConfigLayout } from './store/config-layout.ts';
import { ConfigStore } from './store/config-store.ts';
import type { JsonSchema } from './store/schemas.ts';

/** Default number of versions retained per key. */
const HISTORY_MAX = 50;

/** Options shared by the configuration classes. */
export interface ConfigOptions {
  /** The root znode of the configuration, such as `/reeve/config`. Created if missing. */
  readonly path: string;
  /** The author recorded in the history. Default: `user@host`. */
  readonly author?: string;
  /** Number of versions retained per key. Default: 50. */
  readonly historyMax?: number;
  /** Schemas to enforce in addition to the published ones, by key or prefix. */
  readonly schemas?: Readonly<Record<string, JsonSchema>>;
}

export const CONFIG_OPTIONS: OptionNames<ConfigOptions> = { path: true, author: true, historyMax: true, schemas: true };

/** Options of a configuration change. */
export interface ChangeOptions extends WaitOptions {
  /** A comment recorded in the history. */
  readonly comment?: string | undefined;
}

/** The store and settings shared by the configuration classes. */
export interface ConfigContext extends DraftOptions {
  readonly author: string;
}

/** Applies defaults and creates the store. */
export function createContext(
  client: Coordination,
  { path, author, historyMax = HISTORY_MAX, schemas = {} }: ConfigOptions,
): ConfigContext {
  invariant(Number.isSafeInteger(historyMax) && historyMax > 0, 'historyMax must be a positive integer');
  return {
    store: new ConfigStore(client, new ConfigLayout(path)),
    author: author ?? `${userName()}@${hostname()}`,
    historyMax,
    schemas: new Map(Object.entries(schemas)),
  };
}
