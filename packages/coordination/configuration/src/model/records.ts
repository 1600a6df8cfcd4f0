import { jsonProblem } from '@reeve/base';
import type { Znode } from '@reeve/client';
import { configError } from '../config-error.ts';
import { isObject, type JsonValue } from './json.ts';
import type { Stage } from './stage.ts';

/** A change to one key. A missing value removes the key. */
export interface Entry {
  readonly key: string;
  readonly value?: JsonValue;
}

/** The author of a change and an optional comment. */
export interface Authorship {
  readonly author: string;
  readonly comment?: string | undefined;
}

/** A rollout in progress. */
export interface RolloutRecord extends Authorship {
  readonly id: string;
  /** The revision at which the rollout began. */
  readonly begun: number;
  /** The scopes that the rollout affects. */
  readonly scopes: readonly string[];
  readonly stage: Stage;
  readonly entries: readonly Entry[];
}

/**
 * The data of a scope's znode: the whole latest change, so that a follower needs only one read. A change writes the
 * same head to every scope that it affects.
 */
export interface Head extends Authorship {
  readonly revision: number;
  /** The previous revision of each affected scope. A follower at a different revision must reload. */
  readonly previous: Readonly<Record<string, number>>;
  readonly entries: readonly Entry[];
  /** The rollouts in progress in these scopes. */
  readonly rollouts: readonly RolloutRecord[];
}

/** The head of each scope, or `undefined` if the scope does not exist. */
export type Heads = ReadonlyMap<string, Head | undefined>;

/** The data of a key's znode. */
export interface ValueRecord {
  readonly value: JsonValue;
  /** The revision at which the value was published. */
  readonly version: number;
}

/** A history entry for one key. A missing value means that the key was removed. */
export interface PastRecord extends Authorship {
  readonly value?: JsonValue | undefined;
  /** Whether the key existed before this change. */
  readonly before: 'present' | 'absent';
  /** All keys changed by the same publish. */
  readonly keys: readonly string[];
  /** For a rollback: the version that was restored. */
  readonly rollbackTo?: number | undefined;
}

/** The current revision, and recent change ids for recognizing a commit whose response was lost. */
export interface RevisionRecord {
  readonly revision: number;
  readonly recent: readonly { readonly id: string; readonly revision: number }[];
}

/** The status report of a follower. */
export interface FollowerRecord {
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
  /** The followed keys and prefixes. Empty means all keys. */
  readonly follows: readonly string[];
  /** The applied revision of each scope. */
  readonly applied: Readonly<Record<string, number>>;
  /** The ids of the rollouts that the follower has applied. */
  readonly rollouts: readonly string[];
}

export function encode(record: object): Buffer {
  return Buffer.from(JSON.stringify(record));
}

/** A znode that holds a record. */
export interface StoredRecord extends Znode {
  readonly path: string;
}

/** Parses a record and checks that it has the given fields. @throws ConfigError `record_unreadable` */
export function decode<T extends object>({ path, data }: StoredRecord, fields: readonly (keyof T & string)[]): T {
  let record: unknown;
  try {
    record = JSON.parse(Buffer.from(data ?? '').toString());
  } catch (error) {
    throw configError({ code: 'record_unreadable', path, reason: jsonProblem(error) });
  }
  const missing = fields.find((field) => !isObject(record) || record[field] === undefined);
  if (missing === undefined) return record as T;
  throw configError({ code: 'record_unreadable', path, reason: `missing field "${missing}"` });
}

/** Parses the data of a scope's znode. */
export function decodeHead(znode: StoredRecord): Head {
  return decode<Head>(znode, ['revision', 'previous', 'entries', 'rollouts']);
}

export function toHeads(scopes: readonly string[], znodes: readonly (StoredRecord | undefined)[]): Heads {
  return new Map(scopes.map((scope, i) => [scope, znodes[i] && decodeHead(znodes[i])]));
}

/** Parses the data of a key's znode. */
export function decodeValue(znode: StoredRecord): ValueRecord {
  return decode<ValueRecord>(znode, ['value', 'version']);
}
