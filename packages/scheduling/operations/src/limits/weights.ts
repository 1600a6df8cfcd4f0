import { codeOf } from '@reeve/base';
import type { Coordination, RequestOptions } from '@reeve/client';
import { type AuditedCall, audited } from '@reeve/sdk-core/audit/audited';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReconnectingClient } from '@reeve/sdk-core/connection/reconnecting-client';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import { removeSetting, setSetting } from '@reeve/sdk-core/settings/queue-changes';
import { invalidArgument, quoteValue } from '@reeve/sdk-core/submit/argument-checks';
import { type SlotShare, SlotShares } from '@reeve/sdk-core/waiting/slot-shares';
import { scanAssignments } from '@reeve/sdk-core/waiting/task-scan';
import { TaskStore } from '@reeve/task-store';
import {
  configPath,
  FAIRNESS_KEY_RULE,
  isFairnessKey,
  isWeight,
  type Layout,
  parseWeights,
  toWeightSetting,
  WEIGHT_RULE,
  WEIGHTS,
} from '@reeve/tasks';

/** The weight of a tenant. */
export interface TenantWeight {
  readonly fairnessKey: string;
  readonly weight: number;
}

/** Options for changing a weight. */
export interface WeightOptions extends CallOptions {
  /** The author, for the configuration history. Default: `sdk`. */
  readonly by?: string | undefined;
}

/** The number of running tasks that `shares` inspects. */
const RUNNING_READ_MAX = 10_000;

/** Manages the weights of fair scheduling. A tenant without a weight has the weight 1. All methods are idempotent. */
export class TenantWeights {
  readonly #connection: ReconnectingClient;
  readonly #layout: Layout;

  constructor(connection: ReconnectingClient, layout: Layout) {
    this.#connection = connection;
    this.#layout = layout;
  }

  /** Lists the tenants that have a weight, sorted by fairness key. */
  async list(given?: CallOptions): Promise<readonly TenantWeight[]> {
    const options = takeOptions(given, 'weights.list()');
    const weights = await this.#connection.run((client, request) => this.#read(client, request), options);
    const all = [...weights].map(([fairnessKey, weight]) => ({ fairnessKey, weight }));
    return all.sort((a, b) => (a.fairnessKey < b.fairnessKey ? -1 : 1));
  }

  /** Sets the weight of a tenant, from 0.01 to 10000. It applies to the next free slot. */
  async set(fairnessKey: string | number, weight: number, given: WeightOptions = {}): Promise<TenantWeight> {
    const { by = 'sdk', ...options } = takeOptions(given, 'weights.set()', ['by']);
    const key = requireSetting(fairnessKey);
    if (!isWeight(weight)) throw invalidArgument(`Invalid weight ${quoteValue(weight)}. Use ${WEIGHT_RULE}.`);
    await this.#audited(
      { action: 'weight.set', call: 'weights.set()', object: `tenant:${fairnessKey}`, by, about: { weight } },
      () =>
        this.#connection.run(
          (client, request) => setSetting(client, this.#layout, { key, value: weight, by, ...request }),
          options,
        ),
    );
    return { fairnessKey: `${fairnessKey}`, weight };
  }

  /** Restores the default weight of a tenant, and returns whether it had another. */
  async remove(fairnessKey: string | number, given: WeightOptions = {}): Promise<boolean> {
    const { by = 'sdk', ...options } = takeOptions(given, 'weights.remove()', ['by']);
    const key = requireSetting(fairnessKey);
    return await this.#audited(
      { action: 'weight.remove', call: 'weights.remove()', object: `tenant:${fairnessKey}`, by, isChange: Boolean },
      () =>
        this.#connection.run(
          (client, request) => removeSetting(client, this.#layout, { key, by, ...request }),
          options,
        ),
    );
  }

  /** Returns how the running tasks of each queue are divided among tenants. It inspects up to 10,000 tasks. */
  async shares(given?: CallOptions): Promise<readonly SlotShare[]> {
    const options = takeOptions(given, 'weights.shares()');
    const layout = this.#layout;
    return this.#connection.run(async (client, request) => {
      const [weights, assigned] = await Promise.all([
        this.#read(client, request),
        scanAssignments(client, { layout, request }),
      ]);
      const found = await new TaskStore(client, layout).readSpecOutlines(
        [...assigned.keys()].slice(0, RUNNING_READ_MAX),
        request,
      );
      const running = found.flatMap((spec) => (spec.kind === 'found' ? [spec.value] : []));
      return new SlotShares(running, weights).list();
    }, options);
  }

  async #read(client: Coordination, request: RequestOptions): Promise<ReadonlyMap<string, number>> {
    const { ConfigReader, documentAt } = await import('@reeve/configuration');
    const reader = new ConfigReader(client, { path: configPath(this.#layout.root) });
    const found = await reader.read(WEIGHTS, request).catch((error: unknown) => {
      if (codeOf(error) === 'key_unknown') return [];
      throw error;
    });
    const document = documentAt(
      found.map(({ key, value }) => [key, value] as const),
      WEIGHTS,
    );
    return parseWeights({ ...(document as object) });
  }

  #audited<T>(call: AuditedCall<NoInfer<T>>, change: () => Promise<T>): Promise<T> {
    return audited({ connection: this.#connection, root: this.#layout.root }, call, change);
  }
}

/** @throws ReeveError `invalid_argument` */
function requireSetting(given: string | number): string {
  const fairnessKey = Number.isSafeInteger(given) ? `${given}` : given;
  if (isFairnessKey(fairnessKey)) return toWeightSetting(fairnessKey);
  throw invalidArgument(`Invalid fairness key ${quoteValue(fairnessKey)}. Use ${FAIRNESS_KEY_RULE}.`);
}
