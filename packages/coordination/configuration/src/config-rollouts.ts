import { randomUUID } from 'node:crypto';
import { copyArgument } from '@reeve/base';
import type { Coordination, TransactionPart } from '@reeve/client';
import type { WaitOptions } from '@reeve/recipes';
import { type Changes, toEntries } from './changes.ts';
import { configError, requireKnownOptions } from './config-error.ts';
import {
  type ChangeOptions,
  CONFIG_OPTIONS,
  type ConfigContext,
  type ConfigOptions,
  createContext,
} from './config-options.ts';
import type { PublishOptions } from './config-publisher.ts';
import { checkKey, isWithin, scopeOf, scopesOf } from './model/key.ts';
import { decode, type Entry, type FollowerRecord, type RolloutRecord } from './model/records.ts';
import { checkStage, reaches, type Stage } from './model/stage.ts';
import { ChangeDraft, listRollouts, type PublishFacts, readScopes } from './store/change-draft.ts';

/** The progress of one follower in a rollout. */
export interface RolloutFollower {
  readonly id: string;
  readonly labels: Readonly<Record<string, string>>;
  /**
   * `applied`: in the stage and using the new values. `due`: in the stage but not yet using them. `kept`: outside the
   * stage and using the published values. `leaving`: outside the stage but still using the new values.
   */
  readonly state: 'applied' | 'due' | 'kept' | 'leaving';
}

/** A rollout and the progress of its followers. */
export interface RolloutStatus extends RolloutRecord {
  readonly followers: readonly RolloutFollower[];
}

/** The latest status report of a follower. */
export interface FollowerSummary extends FollowerRecord {
  /** When the follower registered, in milliseconds since the epoch on the coordinator's clock. */
  readonly since: number;
}

/**
 * Staged (canary) rollouts of config changes. A stage selects followers by label or percentage. A rollout is identified
 * by any of its keys. Each scope (the first segment of a key) can have one rollout at a time.
 */
export class ConfigRollouts {
  readonly #context: ConfigContext;

  constructor(client: Coordination, options: ConfigOptions) {
    requireKnownOptions(options, 'ConfigRollouts', CONFIG_OPTIONS);
    this.#context = createContext(client, options);
  }

  /** Lists the rollouts in progress. */
  async list(wait: WaitOptions = {}): Promise<readonly RolloutRecord[]> {
    const { store } = this.#context;
    return store.reading(wait, async () => {
      const [scopes = []] = await store.list([store.layout.scopes]);
      return listRollouts((await readScopes(store, scopes)).heads);
    });
  }

  /** Starts a rollout. Only the followers selected by `stage` receive the changes. */
  async begin(changes: Changes, first: Stage, options: PublishOptions = {}): Promise<RolloutRecord> {
    const stage = copyArgument(first);
    checkStage(stage);
    const entries = toEntries(changes);
    const { comment, expected = {}, ...wait } = options;
    const scopes = scopesOf(entries.map(({ key }) => key));
    const authorship = { author: this.#context.author, ...(comment !== undefined && { comment }) };
    const begun = { id: randomUUID().slice(0, 8), scopes, stage, entries, ...authorship };
    const revision = await this.#context.store.change(async (next) => {
      const draft = await ChangeDraft.open(this.#context, entries);
      await draft.expect(expected);
      await draft.check();
      const other = draft.rollouts[0];
      if (other !== undefined)
        throw configError({ code: 'rollout_under_way', key: entries[0]?.key ?? '', rollout: other.id });
      return draft.updateHeads(
        { revision: next, ...authorship },
        { entries: [], rollouts: [{ ...begun, begun: next }] },
      );
    }, wait);
    return { ...begun, begun: revision };
  }

  /** Moves a rollout to a wider or narrower stage. @throws ConfigError `rollout_unknown` */
  async advance(key: string, stage: Stage, options: ChangeOptions = {}): Promise<void> {
    checkStage(stage);
    await this.#change(key, options, async ({ draft, rollout, others, facts }) =>
      draft.updateHeads(facts, { entries: [], rollouts: [...others, { ...rollout, stage }] }),
    );
  }

  /** Completes a rollout by publishing its changes to all followers. Returns the new version. */
  async complete(key: string, options: ChangeOptions = {}): Promise<number> {
    return this.#change(key, options, async ({ draft, rollout, others, facts }) => {
      // A schema may have been added since the rollout began.
      await draft.check(rollout.id);
      return draft.publish({ ...facts, comment: facts.comment ?? rollout.comment }, others);
    });
  }

  /** Aborts a rollout. Its followers revert to the published values. */
  async abort(key: string, options: ChangeOptions = {}): Promise<void> {
    await this.#change(key, options, async ({ draft, others, facts }) =>
      draft.updateHeads(facts, { entries: [], rollouts: others }),
    );
  }

  /**
   * Returns the progress of every reporting follower that the rollout affects. @throws ConfigError `rollout_unknown`
   */
  async status(key: string, wait: WaitOptions = {}): Promise<RolloutStatus> {
    const rollout = await this.#context.store.reading(wait, () => this.#find(key));
    const followers = await this.followers(wait);
    const concerned = followers.filter(
      ({ follows }) => follows.length === 0 || follows.some((tree) => touches(rollout, tree)),
    );
    return { ...rollout, followers: concerned.map((follower) => toRolloutFollower(rollout, follower)) };
  }

  /** Lists the followers that report their status, sorted by id. */
  async followers(wait: WaitOptions = {}): Promise<readonly FollowerSummary[]> {
    const { store } = this.#context;
    const znodes = await store.reading(wait, () => store.readChildren([store.layout.followers]));
    const records = znodes.map((znode) => ({
      ...decode<FollowerRecord>(znode, ['id', 'labels', 'follows', 'applied']),
      since: znode.stat.ctime,
    }));
    return records.sort((a, b) => (a.id < b.id ? -1 : 1));
  }

  async #find(key: string): Promise<RolloutRecord> {
    const { heads } = await readScopes(this.#context.store, [scopeOf(checkKey(key))]);
    const rollout = heads.get(scopeOf(key))?.rollouts.find((one) => touches(one, key));
    if (rollout === undefined) throw configError({ code: 'rollout_unknown', key });
    return rollout;
  }

  #change(
    key: string,
    options: ChangeOptions,
    decide: (step: Step) => Promise<readonly TransactionPart[]>,
  ): Promise<number> {
    const { comment, ...wait } = options;
    const { store, author } = this.#context;
    return store.change(async (revision) => {
      const rollout = await this.#find(key);
      const draft = await ChangeDraft.open(this.#context, rollout.entries);
      const others = draft.rollouts.filter(({ id }) => id !== rollout.id);
      return decide({ draft, rollout, others, facts: { revision, author, comment } });
    }, wait);
  }
}

interface Step {
  readonly draft: ChangeDraft;
  readonly rollout: RolloutRecord;
  /** The other rollouts in its scopes. */
  readonly others: readonly RolloutRecord[];
  readonly facts: PublishFacts;
}

/** Whether a rollout changes a key that overlaps `tree`. */
function touches({ entries }: { readonly entries: readonly Entry[] }, tree: string): boolean {
  return entries.some(({ key }) => isWithin(key, tree) || isWithin(tree, key));
}

function toRolloutFollower({ id, stage }: RolloutRecord, follower: FollowerRecord): RolloutFollower {
  const has = follower.rollouts.includes(id);
  const isDue = reaches(stage, follower);
  const state = has ? (isDue ? 'applied' : 'leaving') : isDue ? 'due' : 'kept';
  return { id: follower.id, labels: follower.labels, state };
}
