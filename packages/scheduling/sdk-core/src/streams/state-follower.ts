import type { Coordination, RequestOptions } from '@reeve/client';
import { TaskStore } from '@reeve/task-store';
import type { Layout, TaskId } from '@reeve/tasks';
import { type ArmedWatch, armWatch } from '../connection/armed-watch.ts';
import type { StateEvent } from './stream-types.ts';

type State = StateEvent['state'];

/** The path of an assignment starts with its worker, so all followers of a session share one watch on all assignments. */
interface SharedWatch {
  readonly listeners: Map<string, Set<() => void>>;
  readonly armed: Promise<ArmedWatch>;
}

const watches = new WeakMap<Coordination, SharedWatch>();

/** Follows whether a task is waiting or running, for a reader of its events. */
export class StateFollower {
  readonly #layout: Layout;
  readonly #taskId: TaskId;
  readonly #onChange: () => void;
  #subscription: { readonly client: Coordination; readonly end: () => void } | undefined;
  #isStale = true;
  #state: State | undefined;

  constructor({ layout, taskId }: { readonly layout: Layout; readonly taskId: TaskId }, onChange: () => void) {
    this.#layout = layout;
    this.#taskId = taskId;
    this.#onChange = onChange;
  }

  /** Returns the state, unless it is the one that it returned last, or the task has finished. */
  async readChange(client: Coordination, request: RequestOptions): Promise<State | undefined> {
    if (!this.#isStale) return undefined;
    this.#isStale = false;
    try {
      if (this.#subscription?.client !== client) await this.#subscribe(client);
      const state = await new TaskStore(client, this.#layout).readOpenState(this.#taskId, request);
      if (state === undefined || state === this.#state) return undefined;
      this.#state = state;
      return state;
    } catch (error) {
      this.#isStale = true;
      this.close();
      throw error;
    }
  }

  /** A task in a batch has no assignment of its own, so its output is the only sign that it has started. */
  noteOutput(): void {
    this.#isStale ||= this.#state !== 'running';
  }

  close(): void {
    this.#subscription?.end();
    this.#subscription = undefined;
  }

  async #subscribe(client: Coordination): Promise<void> {
    this.close();
    const { listeners, armed } = watches.get(client) ?? watchAssignments(client, this.#layout);
    const mark = () => {
      this.#isStale = true;
      this.#onChange();
    };
    const own = listeners.get(this.#taskId) ?? new Set();
    listeners.set(this.#taskId, own.add(mark));
    const end = () => {
      own.delete(mark);
      if (own.size === 0) listeners.delete(this.#taskId);
      if (listeners.size > 0) return;
      if (watches.get(client)?.armed === armed) watches.delete(client);
      armed.then((watch) => watch.disarm()).catch(() => {});
    };
    this.#subscription = { client, end };
    await armed;
  }
}

function watchAssignments(client: Coordination, layout: Layout): SharedWatch {
  const listeners: SharedWatch['listeners'] = new Map();
  const notify = (taskId: string) => {
    for (const listener of listeners.get(taskId) ?? []) listener();
  };
  const notifyAll = () => {
    for (const taskId of listeners.keys()) notify(taskId);
  };
  const armed = armWatch(client, {
    path: layout.assignments,
    request: {},
    onEvent: ({ path }) => notify(path.slice(path.lastIndexOf('/') + 1)),
    onGap: notifyAll,
    onEnd: notifyAll,
  });
  const shared = { listeners, armed };
  watches.set(client, shared);
  armed.catch(() => watches.get(client) === shared && watches.delete(client));
  return shared;
}
