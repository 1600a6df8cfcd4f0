import type { TransactionPart } from '@reeve/client';
import { configError } from '../config-error.ts';
import type { JsonValue } from '../model/json.ts';
import { decodeKey, isWithin, scopesOf } from '../model/key.ts';
import {
  type Authorship,
  decodeValue,
  type Entry,
  encode,
  type Head,
  type Heads,
  type PastRecord,
  type RolloutRecord,
  toHeads,
} from '../model/records.ts';
import { type ConfigLayout, keyAt } from './config-layout.ts';
import type { ConfigStore } from './config-store.ts';
import { checkValues, readSchemas, type Schemas } from './schemas.ts';

/** Maximum number of keys per scope. */
const KEYS_MAX = 10_000;

export interface DraftOptions {
  readonly store: ConfigStore;
  /** Number of versions retained per key. */
  readonly historyMax: number;
  /** Schemas to enforce in addition to the published ones. */
  readonly schemas: Schemas;
}

export interface PublishFacts extends Authorship {
  readonly revision: number;
  readonly rollbackTo?: number | undefined;
}

/** Validates a change against the current state of its scopes and builds its transaction. */
export class ChangeDraft {
  readonly entries: readonly Entry[];
  readonly #options: DraftOptions;
  readonly #layout: ConfigLayout;
  readonly #heads: Heads;
  /** The existing keys in the affected scopes. */
  readonly #keys: ReadonlySet<string>;

  private constructor(options: DraftOptions, entries: readonly Entry[], found: Scopes) {
    this.#options = options;
    this.#layout = options.store.layout;
    this.entries = entries;
    this.#heads = found.heads;
    this.#keys = found.keys;
  }

  /** Reads the scopes that the entries belong to. */
  static async open(options: DraftOptions, entries: readonly Entry[]): Promise<ChangeDraft> {
    const keys = entries.map(({ key }) => key);
    return new ChangeDraft(options, entries, await readScopes(options.store, scopesOf(keys)));
  }

  /** The rollouts in progress in the affected scopes. */
  get rollouts(): readonly RolloutRecord[] {
    return listRollouts(this.#heads);
  }

  /** @throws ConfigError `version_conflict` */
  async expect(versions: Readonly<Record<string, number>>): Promise<void> {
    const found = await this.#options.store.read(Object.keys(versions).map((key) => this.#layout.value(key)));
    for (const [i, [key, expected]] of Object.entries(versions).entries()) {
      const version = found[i] === undefined ? 0 : decodeValue(found[i]).version;
      if (version !== expected) throw configError({ code: 'version_conflict', key, expected, found: version });
    }
  }

  /**
   * Validates the entries: removed keys must exist, no key may be a prefix of another, and the resulting values must
   * match the schemas.
   *
   * @param own the id of the rollout that the entries belong to, if any
   */
  async check(own?: string): Promise<void> {
    const after = new Set(this.#keys);
    const others = this.rollouts.filter(({ id }) => id !== own);
    for (const { key, value } of this.entries) {
      const rollout = others.find(({ entries }) => entries.some((entry) => entry.key === key));
      if (rollout !== undefined) throw configError({ code: 'rollout_under_way', key, rollout: rollout.id });
      if (value !== undefined) after.add(key);
      else if (!after.delete(key)) throw configError({ code: 'key_unknown', key });
    }
    if (after.size > KEYS_MAX * this.#heads.size)
      throw configError({ code: 'too_many', what: 'keys', countMax: KEYS_MAX });
    checkLevels(after, this.entries);
    await this.#checkSchemas();
  }

  /** Builds the operations that write the values, their history and the scope heads. */
  async publish(facts: PublishFacts, rollouts = this.rollouts): Promise<readonly TransactionPart[]> {
    const histories = await this.#options.store.list(this.entries.map(({ key }) => this.#layout.past(key)));
    const parts: TransactionPart[] = [...this.updateHeads(facts, { entries: this.entries, rollouts })];
    for (const [i, entry] of this.entries.entries()) {
      parts.push(...this.#valueParts(entry, facts.revision));
      parts.push(...this.#historyParts(entry, facts, (histories[i] as readonly string[]).toSorted()));
    }
    return parts;
  }

  /** Builds the operations that update the scope heads, which notifies followers. */
  updateHeads(
    { revision, author, comment }: PublishFacts,
    contents: Pick<Head, 'entries' | 'rollouts'>,
  ): readonly TransactionPart[] {
    const previous = Object.fromEntries([...this.#heads].map(([scope, head]) => [scope, head?.revision ?? 0]));
    const data = encode({ revision, previous, author, comment, ...contents } satisfies Head);
    return [...this.#heads].map(([scope, head]) => {
      return { op: head === undefined ? 'create' : 'setData', path: this.#layout.scope(scope), data } as const;
    });
  }

  #valueParts({ key, value }: Entry, version: number): readonly TransactionPart[] {
    const path = this.#layout.value(key);
    if (value === undefined) return [{ op: 'delete', path }];
    return [{ op: this.#keys.has(key) ? 'setData' : 'create', path, data: encode({ value, version }) }];
  }

  #historyParts({ key, value }: Entry, facts: PublishFacts, kept: readonly string[]): readonly TransactionPart[] {
    const { revision, author, comment, rollbackTo } = facts;
    const folder = this.#layout.past(key);
    const record: PastRecord = {
      value,
      before: this.#keys.has(key) ? 'present' : 'absent',
      keys: this.entries.map((entry) => entry.key),
      author,
      comment,
      rollbackTo,
    };
    const surplus = kept.slice(0, Math.max(0, kept.length + 1 - this.#options.historyMax));
    return [
      ...(kept.length === 0 ? [{ op: 'create', path: folder } as const] : []),
      { op: 'create', path: this.#layout.version(key, revision), data: encode(record) },
      ...surplus.map((name) => ({ op: 'delete', path: `${folder}/${name}` }) as const),
    ];
  }

  async #checkSchemas(): Promise<void> {
    const { store, schemas: own } = this.#options;
    const schemas = await readSchemas(store);
    const concerned = [...own, ...schemas].filter(([path]) => this.entries.some(({ key }) => isWithin(key, path)));
    if (concerned.length === 0) return;
    const keys = [...this.#keys].filter((key) => concerned.some(([path]) => isWithin(key, path)));
    const values = await readValues(store, keys);
    for (const { key, value } of this.entries) {
      if (value === undefined) values.delete(key);
      else values.set(key, value);
    }
    const changed = this.entries.map(({ key }) => key);
    // Check the two sets separately, so that a published schema cannot override a built-in one.
    await checkValues(new Map(own), values, changed);
    await checkValues(schemas, values, changed);
  }
}

interface Scopes {
  readonly heads: Heads;
  readonly keys: ReadonlySet<string>;
}

/** Reads the heads and keys of the scopes. */
export async function readScopes(store: ConfigStore, scopes: readonly string[]): Promise<Scopes> {
  const paths = scopes.map((scope) => store.layout.scope(scope));
  const heads = toHeads(scopes, await store.read(paths));
  return { heads, keys: new Set((await store.list(paths)).flat().map(decodeKey)) };
}

/** Returns each rollout in progress once. */
export function listRollouts(heads: Heads): readonly RolloutRecord[] {
  const all = [...heads.values()].flatMap((head) => head?.rollouts ?? []);
  return [...new Map(all.map((rollout) => [rollout.id, rollout])).values()];
}

export async function readValues(store: ConfigStore, keys: readonly string[]): Promise<Map<string, JsonValue>> {
  const found = await store.read(keys.map((key) => store.layout.value(key)));
  return new Map(found.flatMap((znode) => (znode ? [[keyAt(znode.path), decodeValue(znode).value]] : [])));
}

/** Rejects keys that would have both a value and child keys. */
function checkLevels(keys: ReadonlySet<string>, entries: readonly Entry[]): void {
  for (const { key, value } of entries) {
    if (value === undefined) continue;
    for (let slash = key.indexOf('/'); slash !== -1; slash = key.indexOf('/', slash + 1)) {
      const above = key.slice(0, slash);
      if (keys.has(above)) throw configError({ code: 'key_conflict', key, other: above });
    }
    for (const other of keys) {
      if (other.startsWith(`${key}/`)) throw configError({ code: 'key_conflict', key, other });
    }
  }
}
