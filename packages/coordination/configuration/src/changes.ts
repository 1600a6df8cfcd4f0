import { copyArgument } from '@reeve/base';
import { configError } from './config-error.ts';
import type { JsonValue } from './model/json.ts';
import { checkKey } from './model/key.ts';
import type { Entry } from './model/records.ts';

/** Maximum number of keys in one change. */
const ENTRIES_MAX = 500;

/** A set of key changes, applied atomically. */
export interface Changes {
  /** The values to set, by key. */
  readonly set?: Readonly<Record<string, JsonValue>>;
  /** The keys to remove. */
  readonly remove?: readonly string[];
}

/** Validates the changes and converts them to entries. @throws ConfigError */
export function toEntries({ set = {}, remove = [] }: Changes): readonly Entry[] {
  const removed = [...new Set(remove)].filter((key) => !Object.hasOwn(set, key));
  const entries: readonly Entry[] = [
    ...Object.entries(set).map(([key, value]) => ({ key: checkKey(key), value: checkJson(key, value) })),
    ...removed.map((key) => ({ key: checkKey(key) })),
  ];
  if (entries.length === 0) throw configError({ code: 'nothing_to_change' });
  if (entries.length > ENTRIES_MAX)
    throw configError({ code: 'too_many', what: 'keys in one change', countMax: ENTRIES_MAX });
  return entries;
}

/** Rejects values that would not survive a JSON round trip. */
function checkJson(key: string, value: unknown): JsonValue {
  const reason = findJsonProblem(value);
  if (reason === undefined) return copyArgument(value) as JsonValue;
  throw configError({ code: 'value_unfit', key, reason });
}

function findJsonProblem(value: unknown): string | undefined {
  switch (typeof value) {
    case 'string':
    case 'boolean':
      return undefined;
    case 'number':
      return Number.isFinite(value) ? undefined : `it contains ${value}`;
    case 'object':
      if (value === null) return undefined;
      if (!Array.isArray(value) && Object.getPrototypeOf(value) !== Object.prototype && 'constructor' in value) {
        return `it contains an instance of ${value.constructor.name}`;
      }
      return Object.values(value)
        .map(findJsonProblem)
        .find((reason) => reason !== undefined);
    default:
      return `it contains a value of type ${typeof value}`;
  }
}
