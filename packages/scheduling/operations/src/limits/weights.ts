import type { Coordination, RequestOptions } from '@reeve/client';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import { runIn, type Session } from '@reeve/sdk-core/connection/session-access';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import { removeSettings, setSetting } from '@reeve/sdk-core/settings/queue-changes';
import { readTree } from '@reeve/sdk-core/settings/rate-settings';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import { type SlotShare, SlotShares } from '@reeve/sdk-core/waiting/slot-shares';
import { readRunningSpecs } from '@reeve/sdk-core/waiting/task-records';
import { scanAssignments } from '@reeve/sdk-core/waiting/task-scan';
import {
  FAIRNESS_KEY_RULE,
  isFairnessKey,
  isWeight,
  type Layout,
  parseWeights,
  toWeightSetting,
  WEIGHT_RULE,
  WEIGHTS,
  type Weights,
} from '@reeve/tasks';
import { changeSetting, type SettingOptions } from './change-setting.ts';

/** The weight of a tenant. */
export interface TenantWeight {
  readonly fairnessKey: string;
  readonly weight: number;
}

/** Manages the weights of fair scheduling. A tenant without a weight has the weight 1. All methods are idempotent. */
export class TenantWeights {
  readonly #session: Session;

  constructor(session: Session) {
    this.#session = session;
  }

  /** Lists the tenants that have a weight, sorted by fairness key. */
  async list(given?: CallOptions): Promise<readonly TenantWeight[]> {
    const weights = await runIn(this.#session, readStoredWeights, takeOptions(given, 'weights.list()'));
    const all = [...weights].map(([fairnessKey, weight]) => ({ fairnessKey, weight }));
    return all.sort((a, b) => (a.fairnessKey < b.fairnessKey ? -1 : 1));
  }

  /** Sets the weight of a tenant, from 0.01 to 10000. It applies to the next free slot. */
  async set(fairnessKey: string | number, weight: number, given: SettingOptions = {}): Promise<TenantWeight> {
    const options = takeOptions(given, 'weights.set()', ['by']);
    const key = requireSetting(fairnessKey);
    if (!isWeight(weight)) throw invalidArgument(`Invalid weight ${quoteValue(weight)}. Use ${WEIGHT_RULE}.`);
    await changeSetting(
      this.#session,
      { action: 'weight.set', call: 'weights.set()', object: `tenant:${fairnessKey}`, about: { weight }, options },
      (client, layout, change) => setSetting(client, layout, { ...change, key, value: weight }),
    );
    return { fairnessKey: `${fairnessKey}`, weight };
  }

  /** Restores the default weight of a tenant, and returns whether it had another. */
  async remove(fairnessKey: string | number, given: SettingOptions = {}): Promise<boolean> {
    const options = takeOptions(given, 'weights.remove()', ['by']);
    const keys = [requireSetting(fairnessKey)];
    return changeSetting(
      this.#session,
      {
        action: 'weight.remove',
        call: 'weights.remove()',
        object: `tenant:${fairnessKey}`,
        isChange: Boolean,
        options,
      },
      (client, layout, change) => removeSettings(client, layout, { ...change, keys }),
    );
  }

  /** Returns how the running tasks of each queue are divided among tenants. It inspects up to 10,000 tasks. */
  async shares(given?: CallOptions): Promise<readonly SlotShare[]> {
    return runIn(this.#session, readShares, takeOptions(given, 'weights.shares()'));
  }
}

async function readShares(client: Coordination, layout: Layout, request: RequestOptions) {
  const scan = { layout, request };
  const [weights, running] = await Promise.all([
    readStoredWeights(client, layout, request),
    scanAssignments(client, scan),
  ]);
  return new SlotShares((await readRunningSpecs(client, scan, running)).values(), weights).list();
}

/** Unlike `readWeights`, it rejects if the settings cannot be read. */
async function readStoredWeights(client: Coordination, layout: Layout, request: RequestOptions): Promise<Weights> {
  return parseWeights({ ...((await readTree(client, layout, { ...request, tree: WEIGHTS })) as object) });
}

/** @throws ReeveError `invalid_argument` */
function requireSetting(given: string | number): string {
  const fairnessKey = Number.isSafeInteger(given) ? `${given}` : given;
  if (isFairnessKey(fairnessKey)) return toWeightSetting(fairnessKey);
  throw invalidArgument(`Invalid fairness key ${quoteValue(fairnessKey)}. Use ${FAIRNESS_KEY_RULE}.`);
}
