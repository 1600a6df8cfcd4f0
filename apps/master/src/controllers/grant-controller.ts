import { isDeepStrictEqual } from 'node:util';
import { codeOf } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import { readRevisionVersion } from '@reeve/configuration';
import type { SchedulerState } from '@reeve/scheduler';
import { configPath, configRevisionPath, encodeSlotGrant, type GrantedLane } from '@reeve/tasks';
import type { LimitsFollower } from '../scheduling/limits-follower.ts';
import { BaseController, type Controller, type TermParts, type Work } from './controller.ts';

export interface GrantControllerOptions extends TermParts<'client' | 'layout' | 'store' | 'clock' | 'logger'> {
  readonly state: Pick<SchedulerState, 'updateGrants'>;
  readonly limits: Pick<LimitsFollower, 'catchUp'>;
  /** Whether the namespace has roles. No ACL can confine a submitter to the assignments of a grant, so it gets none. */
  readonly hasRoles: () => boolean;
}

const REFUSALS: ReadonlySet<string | undefined> = new Set(['no_auth', 'quota_exceeded', 'throttled_op']);
const NONE: readonly never[] = [];

/**
 * Publishes the slot grant (ADR 109). Its znode is ephemeral, so that no grant outlives the primary that could revoke it.
 * The scheduler's sweep is often enough for a renewal.
 */
export class GrantController extends BaseController<GrantControllerOptions> implements Controller {
  readonly #revisionPath = configRevisionPath(this.options.layout.root);
  /** The lanes of the last pass, and those that the znode has. */
  #seen: readonly GrantedLane[] = NONE;
  #published: readonly GrantedLane[] = NONE;
  /** The version of the configuration's revision that the scheduler's limits reflect. Undefined after a change. */
  #configVersion: number | undefined;
  #configChanges = 0;
  #publishedVersion: number | undefined;
  #ownsZnode = false;
  #isRefused = false;

  changed(path: string): void {
    if (path !== this.#revisionPath) return;
    this.#configVersion = undefined;
    this.#configChanges += 1;
  }

  work(): Work | undefined {
    const { state, clock, hasRoles } = this.options;
    const granted = state.updateGrants(clock.now());
    if (this.isBusy) return undefined;
    const lanes = this.#isRefused || hasRoles() ? NONE : granted;
    const configVersion = this.#configVersion;
    if (lanes.length > 0 && configVersion === undefined) return this.#change('grant', () => this.#readConfigVersion());
    const isVoid = lanes.length > 0 && configVersion !== this.#publishedVersion;
    if (lanes === this.#seen && !isVoid) return undefined;
    this.#seen = lanes;
    const stored = lanes.map(({ queue, handler, workerIds }) => ({ queue, handler, workerIds }));
    if (isDeepStrictEqual(stored, this.#published) && !isVoid) return undefined;
    return this.#change(lanes.length === 0 ? 'revocation' : 'grant', () => this.#publish(stored, configVersion));
  }

  /** If a full coordinator or a wrong ACL refuses a grant, the next pass revokes the last one. If that fails, a new term voids it. */
  #change(kind: 'grant' | 'revocation', work: Work): Work {
    const onError = (error: unknown) => {
      const code = codeOf(error);
      if (kind === 'revocation' || !REFUSALS.has(code)) throw error;
      this.#isRefused = true;
      this.options.logger.warn(
        { event: 'slots_not_granted', code },
        'cannot publish the slot grant; this primary assigns all tasks itself',
      );
    };
    return this.whileBusy(() => work().catch(onError));
  }

  async #readConfigVersion(): Promise<void> {
    const { client, layout, limits } = this.options;
    const changes = this.#configChanges;
    const version = await readRevisionVersion(client, configPath(layout.root));
    await limits.catchUp();
    if (changes === this.#configChanges) this.#configVersion = version;
  }

  async #publish(lanes: readonly GrantedLane[], configVersion: number | undefined): Promise<void> {
    const { store, layout } = this.options;
    const path = layout.slotGrant;
    const isEmpty = lanes.length === 0 || configVersion === undefined;
    const data = isEmpty ? null : encodeSlotGrant({ epoch: store.epoch, configVersion, lanes });
    // The znode of an earlier term would end with the session of that master.
    const items: TransactionPart[] = this.#ownsZnode
      ? [{ op: 'setData', path, data }]
      : [
          { op: 'delete', path },
          { op: 'create', path, data, mode: 'ephemeral' },
        ];
    await store.write({ items, toParts: (part) => [part], ordered: true });
    this.#ownsZnode = true;
    this.#published = lanes;
    this.#publishedVersion = configVersion;
  }
}
