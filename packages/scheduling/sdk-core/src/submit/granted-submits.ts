import type { Coordination, RequestOptions } from '@reeve/client';
import { type EncodedTask, type StoredGrant, submitGranted, watchSlotGrant } from '@reeve/task-store';
import { findLane, type Layout } from '@reeve/tasks';

/** The grant is read and watched from this submit on, so that a short-lived client spends no request on it. */
const FIRST_READ_AT = 3;
/** The assignment repeats the spec, and a watch event carries at most 4 KiB. */
const SPEC_BYTES_MAX = 3_072;

/** Says that a task may use a slot grant. Its id must be new: the primary may still be cleaning up after an earlier task. */
export interface GrantClaim {
  /** The worker of the task's parent. */
  readonly workerId?: string | undefined;
  /** Called once a grant covers the task. */
  readonly confirm?: () => boolean;
}

/** Follows the primary's slot grant, and submits the lone tasks that it covers together with their assignments. */
export class GrantedSubmits {
  readonly #layout: Layout;
  /** The session on which the grant is watched. */
  #watched: Coordination | undefined;
  #stored: StoredGrant | undefined;
  /** Counts the changes of the grant, so that a reply that was overtaken by one is ignored. */
  #changes = 0;
  #submits = 0;
  /** Goes round the workers of a lane. Clients start at different ones. */
  #turn = Math.floor(Math.random() * 1_024);

  constructor(layout: Layout) {
    this.#layout = layout;
  }

  /** Returns undefined if no grant covers the task, and resolves to false if the write was refused and has changed nothing. */
  trySubmit(
    client: Coordination,
    { task, claim }: { readonly task: EncodedTask; readonly claim: GrantClaim },
    request: RequestOptions,
  ): Promise<boolean> | undefined {
    this.#submits += 1;
    if (client !== this.#watched && this.#submits >= FIRST_READ_AT) this.#watch(client);
    const stored = this.#stored;
    const lane = stored !== undefined && task.data.length <= SPEC_BYTES_MAX && findLane(stored.grant, task.spec);
    if (!lane || claim.confirm?.() === false) return undefined;
    const { workerIds } = lane;
    this.#turn += 1;
    const workerId = workerIds.find((id) => id === claim.workerId) ?? workerIds[this.#turn % workerIds.length];
    const write = { layout: this.#layout, stored, task, workerId: workerId as string };
    return submitGranted(client, write, request).then((result) => {
      if (result === 'revoked' && this.#stored === stored) this.#stored = undefined;
      return result === 'written';
    });
  }

  /** After a change, the next submit takes the ordinary path and reads the grant again. An idle client reads nothing. */
  #watch(client: Coordination): void {
    this.#onChange();
    this.#watched = client;
    const changes = this.#changes;
    watchSlotGrant(client, this.#layout, this.#onChange).then(
      (stored) => {
        if (changes === this.#changes) this.#stored = stored;
      },
      () => {
        if (changes !== this.#changes) return;
        this.#watched = undefined;
        this.#submits = 0;
      },
    );
  }

  readonly #onChange = (): void => {
    this.#changes += 1;
    this.#watched = undefined;
    this.#stored = undefined;
  };
}
