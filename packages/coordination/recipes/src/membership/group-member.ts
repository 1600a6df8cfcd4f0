import type { Coordination } from '@reeve/client';
import { requireKnownOptions } from '../recipe/recipe-error.ts';
import { EventHub, type RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';
import { PersistentEphemeral } from './persistent-ephemeral.ts';

/**
 * `joining`: the znode is being created or recreated. `joined`: the member is in the group. `lost`: the session ended,
 * or the server rejected a request. `stopped`: `stop` was called. The last two states are terminal.
 */
export type MemberState = 'idle' | 'joining' | 'joined' | 'lost' | 'stopped';

/** Events emitted by a `GroupMember`. */
export type MemberEvent =
  /** The member joined or rejoined the group. */
  | { readonly kind: 'joined' }
  /** Another client deleted the member's znode. The member is rejoining. */
  | { readonly kind: 'removed' }
  | { readonly kind: 'lost'; readonly cause: unknown };

/** Options of `GroupMember`. */
export interface MemberOptions {
  /** The group's znode. Created if missing. */
  readonly group: string;
  /** The member's name, unique within the group. */
  readonly name: string;
  /** The data of the member's znode. */
  readonly data: Uint8Array;
}

/**
 * Joins a group with an ephemeral znode, which is recreated if deleted and disappears with the session. Use `GroupView`
 * to list the members.
 *
 * @example
 * const member = new GroupMember(client, { group: '/reeve/workers', name: 'worker-1', data });
 * await member.start();
 */
export class GroupMember {
  readonly path: string;
  readonly events: RecipeEvents<MemberEvent>;
  readonly #znode: PersistentEphemeral;

  constructor(client: Coordination, options: MemberOptions) {
    requireKnownOptions(options, 'GroupMember', { group: true, name: true, data: true });
    const { group, name, data } = options;
    this.path = `${group}/${name}`;
    this.#znode = new PersistentEphemeral(client, { path: this.path, data });
    this.events = EventHub.map(
      this.#znode.events,
      (event): MemberEvent => (event.kind === 'created' ? { kind: 'joined' } : event),
    );
  }

  get state(): MemberState {
    return STATES[this.#znode.state];
  }

  /**
   * Joins the group. If another session holds the name, as after a restart, waits up to two session timeouts for that
   * session to end.
   *
   * @throws RecipeError `name_taken`, `session_over`, `stopped`, `aborted` or `deadline_exceeded`
   * @throws ClientError if the server rejects a request
   */
  start(options: WaitOptions = {}): Promise<void> {
    return this.#znode.start(options);
  }

  /** Updates the member's data. Throws the same errors as `PersistentEphemeral.update`. */
  update(data: Uint8Array, options: WaitOptions = {}): Promise<void> {
    return this.#znode.update(data, options);
  }

  /**
   * Leaves the group. Takes at most two seconds. While disconnected it returns at once, and the znode is deleted on
   * reconnect or session expiry. Idempotent.
   */
  stop(): Promise<void> {
    return this.#znode.stop();
  }
}

const STATES = { idle: 'idle', creating: 'joining', present: 'joined', lost: 'lost', stopped: 'stopped' } as const;
