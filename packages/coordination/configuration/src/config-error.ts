import { buildOptionsCheck, CodedError } from '@reeve/base';

/** A schema violation. `path` is a JSON Pointer into the value, such as `/limits/max`. */
export interface ValueIssue {
  readonly path: string;
  readonly message: string;
}

/** Why a configuration read or change failed. A failed change has no effect. */
export type ConfigFacts =
  /** A constructor got an unknown option. */
  | { readonly code: 'invalid_argument'; readonly reason: string }
  | { readonly code: 'key_invalid'; readonly key: string }
  /** No key matches the given key or prefix. */
  | { readonly code: 'key_unknown'; readonly key: string }
  /** A key cannot have both a value and child keys. */
  | { readonly code: 'key_conflict'; readonly key: string; readonly other: string }
  | {
      readonly code: 'value_invalid';
      readonly key: string;
      readonly schema: string;
      readonly issues: readonly ValueIssue[];
    }
  | { readonly code: 'value_unfit'; readonly key: string; readonly reason: string }
  /** The key does not have the expected version. Version 0 means that the key does not exist. */
  | { readonly code: 'version_conflict'; readonly key: string; readonly expected: number; readonly found: number }
  /** The version is older than the retained history. */
  | { readonly code: 'version_unknown'; readonly key: string; readonly version: number }
  | { readonly code: 'nothing_to_change' }
  | { readonly code: 'schema_invalid'; readonly key: string; readonly reason: string }
  | { readonly code: 'rollout_under_way'; readonly key: string; readonly rollout: string }
  | { readonly code: 'rollout_unknown'; readonly key: string }
  | { readonly code: 'stage_invalid'; readonly reason: string }
  | { readonly code: 'too_large'; readonly bytes: number; readonly bytesMax: number }
  | { readonly code: 'too_many'; readonly what: string; readonly countMax: number }
  /** A znode or cache file holds an unreadable record, perhaps from another release or application. */
  | { readonly code: 'record_unreadable'; readonly path: string; readonly reason: string };

/** The error type of configuration operations. Failed requests still throw `ClientError`. */
export class ConfigError extends CodedError<ConfigFacts> {}

/** Creates a `ConfigError` with the standard message for its code. */
export function configError(facts: ConfigFacts): ConfigError {
  return new ConfigError(facts, formatMessage(facts));
}

/** @throws ConfigError `invalid_argument` */
export const requireKnownOptions = buildOptionsCheck((reason) => configError({ code: 'invalid_argument', reason }));

function formatMessage(facts: ConfigFacts): string {
  switch (facts.code) {
    case 'invalid_argument':
      return facts.reason;
    case 'key_invalid':
      return `Invalid config key "${facts.key.slice(0, 200)}". Use up to 512 letters, digits, ".", "_" and "-", with "/" between segments, such as billing/limits/max.`;
    case 'key_unknown':
      return `Config key ${facts.key} does not exist.`;
    case 'key_conflict':
      return `Cannot set ${facts.key} because ${facts.other} exists. A config key cannot have both a value and child keys.`;
    case 'value_invalid':
      return `The value of ${facts.key} does not match the schema of ${facts.schema}: ${facts.issues.map(issueLine).join('; ')}`;
    case 'value_unfit':
      return `The value of ${facts.key} cannot be stored as JSON: ${facts.reason}.`;
    case 'version_conflict':
      return `Version conflict on ${facts.key}: expected ${facts.expected}, found ${facts.found}. Read the key again and retry.`;
    case 'version_unknown':
      return `Version ${facts.version} of ${facts.key} is older than the retained history.`;
    case 'nothing_to_change':
      return 'Nothing to change: the configuration is already in the requested state.';
    case 'schema_invalid':
      return `Invalid JSON Schema for ${facts.key}: ${facts.reason}`;
    case 'rollout_under_way':
      return `Rollout ${facts.rollout} is in progress for ${facts.key}. Complete or abort it first.`;
    case 'rollout_unknown':
      return `No rollout is in progress for ${facts.key}.`;
    case 'stage_invalid':
      return `Invalid rollout stage: ${facts.reason}.`;
    case 'too_large':
      return `The change is too large: ${facts.bytes} bytes, and the limit is ${facts.bytesMax}. Publish fewer keys at a time.`;
    case 'too_many':
      return `Too many ${facts.what}: the limit is ${facts.countMax}.`;
    case 'record_unreadable':
      return `Cannot read the configuration record in ${facts.path}: ${facts.reason}`;
  }
}

function issueLine({ path, message }: ValueIssue): string {
  return path === '' ? message : `${path} ${message}`;
}
