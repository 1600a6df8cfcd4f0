import { isDeepStrictEqual } from 'node:util';
import type { JsonValue } from './json.ts';
import { isWithin, scopeOf } from './key.ts';
import type { Head, Heads, RolloutRecord, ValueRecord } from './records.ts';
import { type FollowerIdentity, reaches } from './stage.ts';

/** A change to one key. `undefined` means that the key did not exist, or was removed. */
export interface KeyChange {
  readonly key: string;
  readonly before: JsonValue | undefined;
  readonly after: JsonValue | undefined;
}

/** A consistent snapshot of the followed keys. */
export interface Snapshot {
  readonly heads: Heads;
  readonly values: ReadonlyMap<string, ValueRecord>;
}

/** A follower's local state. It applies scope heads in sequence, and needs a new snapshot if it misses one. */
export class ConfigState {
  readonly #self: FollowerIdentity;
  /** Keys and prefixes. Empty means all keys. */
  readonly #follows: readonly string[];
  readonly #published = new Map<string, ValueRecord>();
  readonly #revisions = new Map<string, number>();
  readonly #rollouts = new Map<string, readonly RolloutRecord[]>();
  #values: ReadonlyMap<string, ValueRecord> = new Map();

  constructor(self: FollowerIdentity, follows: readonly string[]) {
    this.#self = self;
    this.#follows = follows;
  }

  /** The effective values: the published ones, overlaid with the rollouts that select this follower. */
  get values(): ReadonlyMap<string, ValueRecord> {
    return this.#values;
  }

  /** The last applied revision of each scope. */
  get revisions(): ReadonlyMap<string, number> {
    return this.#revisions;
  }

  /** The ids of the rollouts that select this follower. */
  get reached(): readonly string[] {
    return [...new Set(this.#activeRollouts().map(({ id }) => id))];
  }

  follows(key: string): boolean {
    return this.#follows.length === 0 || this.#follows.some((tree) => isWithin(key, tree));
  }

  /** Loads cached values. They stay in effect until the next snapshot. */
  restore(values: ReadonlyMap<string, ValueRecord>): void {
    this.#values = values;
    this.#revisions.clear();
  }

  /** Applies a scope's head. Returns `gap`, and changes nothing, if an earlier change was missed. */
  take(scope: string, head: Head | undefined): readonly KeyChange[] | 'gap' {
    const known = this.#revisions.get(scope);
    if (known !== undefined && known === (head?.revision ?? 0)) return [];
    if (head === undefined || known === undefined) return 'gap';
    const scopes = Object.entries(head.previous).filter(([one]) => this.#isWatched(one));
    if (scopes.some(([one, revision]) => (this.#revisions.get(one) ?? this.#unknownScope()) !== revision)) return 'gap';
    for (const [one] of scopes) this.#recordHead(one, head);
    for (const { key, value } of head.entries) {
      if (!this.follows(key)) continue;
      if (value === undefined) this.#published.delete(key);
      else this.#published.set(key, { value, version: head.revision });
    }
    return this.#recompute();
  }

  /** Replaces the state with a snapshot. */
  replace({ heads, values }: Snapshot): readonly KeyChange[] {
    this.#revisions.clear();
    this.#rollouts.clear();
    this.#published.clear();
    for (const [scope, head] of heads) this.#recordHead(scope, head);
    for (const [key, record] of values) if (this.follows(key)) this.#published.set(key, record);
    return this.#recompute();
  }

  #recordHead(scope: string, head: Head | undefined): void {
    this.#revisions.set(scope, head?.revision ?? 0);
    this.#rollouts.set(scope, head?.rollouts.filter(({ scopes }) => scopes.includes(scope)) ?? []);
  }

  #isWatched(scope: string): boolean {
    return this.#follows.length === 0 || this.#follows.some((tree) => scopeOf(tree) === scope);
  }

  /** The assumed revision of an unseen scope. A follower of all keys knows that such a scope did not exist. */
  #unknownScope(): number {
    return this.#follows.length === 0 ? 0 : -1;
  }

  #activeRollouts(): readonly RolloutRecord[] {
    return [...this.#rollouts.values()].flat().filter(({ stage }) => reaches(stage, this.#self));
  }

  /** Recomputes the effective values and returns the differences. */
  #recompute(): readonly KeyChange[] {
    const before = this.#values;
    const after = new Map(this.#published);
    for (const { entries, begun } of this.#activeRollouts()) {
      for (const { key, value } of entries) {
        if (value === undefined) after.delete(key);
        else if (this.follows(key)) after.set(key, { value, version: begun });
      }
    }
    // Sort by key, so that derived documents do not depend on the order of updates.
    this.#values = new Map([...after].sort(([a], [b]) => (a < b ? -1 : 1)));
    return differences(before, after);
  }
}

function differences(
  before: ReadonlyMap<string, ValueRecord>,
  after: ReadonlyMap<string, ValueRecord>,
): readonly KeyChange[] {
  const keys = [...new Set([...before.keys(), ...after.keys()])].sort();
  return keys.flatMap((key): readonly KeyChange[] => {
    const change = { key, before: before.get(key)?.value, after: after.get(key)?.value };
    return isDeepStrictEqual(change.before, change.after) ? [] : [change];
  });
}
