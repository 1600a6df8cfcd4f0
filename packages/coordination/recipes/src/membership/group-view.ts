import type { Coordination } from '@reeve/client';
import { type ChildrenEvent, ChildrenMirror } from '../mirrors/children-mirror.ts';
import type { MirrorState, MirrorStateEvent } from '../mirrors/mirror-events.ts';
import { requireKnownOptions } from '../recipe/recipe-error.ts';
import { EventHub, type RecipeEvents } from '../recipe/recipe-events.ts';
import type { WaitOptions } from '../recipe/waiting.ts';

/** Events emitted by a `GroupView`. */
export type GroupEvent =
  | { readonly kind: 'joined'; readonly name: string; readonly data: Buffer }
  /** The member's data changed. */
  | { readonly kind: 'changed'; readonly name: string; readonly data: Buffer; readonly before: Buffer }
  | { readonly kind: 'left'; readonly name: string; readonly before: Buffer }
  | MirrorStateEvent;

/** Options of `GroupView`. */
export interface GroupViewOptions {
  /** The group's znode. It need not exist yet. */
  readonly group: string;
}

/**
 * A live cache of a group's members and their data. Every child of the group's znode counts as a member.
 *
 * @example
 * const workers = new GroupView(client, { group: '/reeve/workers' });
 * await workers.start();
 * console.log([...workers.members.keys()]);
 */
export class GroupView {
  readonly events: RecipeEvents<GroupEvent>;
  readonly #mirror: ChildrenMirror<'kept'>;
  readonly #members = new Map<string, Buffer>();

  constructor(client: Coordination, options: GroupViewOptions) {
    requireKnownOptions(options, 'GroupView', { group: true });
    this.#mirror = new ChildrenMirror(client, { path: options.group, data: 'kept' });
    this.events = EventHub.map(this.#mirror.events, (event) => this.#apply(event));
  }

  get state(): MirrorState {
    return this.#mirror.state;
  }

  /** A live map of member names to data. While the view is `stale`, it holds the last known members. */
  get members(): ReadonlyMap<string, Buffer> {
    return this.#members;
  }

  /** Starts watching and resolves once the members are loaded. Throws the same errors as `TreeMirror.start`. */
  start(options: WaitOptions = {}): Promise<void> {
    return this.#mirror.start(options);
  }

  /** Stops watching. Takes at most two seconds. Idempotent. */
  stop(): Promise<void> {
    return this.#mirror.stop();
  }

  #apply(event: ChildrenEvent<'kept'>): GroupEvent | undefined {
    switch (event.kind) {
      case 'added': {
        const data = event.znode.data ?? EMPTY;
        this.#members.set(event.name, data);
        return { kind: 'joined', name: event.name, data };
      }
      case 'changed': {
        const data = event.znode.data ?? EMPTY;
        const before = this.#members.get(event.name) ?? EMPTY;
        this.#members.set(event.name, data);
        return data.equals(before) ? undefined : { kind: 'changed', name: event.name, data, before };
      }
      case 'removed': {
        this.#members.delete(event.name);
        return { kind: 'left', name: event.name, before: event.before.data ?? EMPTY };
      }
      default:
        return event;
    }
  }
}

const EMPTY = Buffer.alloc(0);
