import { TaskStore } from '@reeve/task-store';
import type { Layout, Tags, TaskId } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';

/** So many parents are remembered: one that submits a task often submits more. */
const PARENTS_MAX = 100;

/** The tags of tasks that submit others, which these inherit. */
export class ParentTags {
  readonly #link: ReconnectingClient;
  readonly #layout: Layout;
  readonly #known = new Map<TaskId, Tags>();

  constructor(link: ReconnectingClient, layout: Layout) {
    this.#link = link;
    this.#layout = layout;
  }

  /** None where the parent is gone, or may not be read: it is found without them. */
  async of(parent: TaskId, options: CallOptions): Promise<Tags> {
    const known = this.#known.get(parent);
    if (known !== undefined) return known;
    const [spec] = await this.#link.run(
      (client, request) => new TaskStore(client, this.#layout).readSpecs([parent], request),
      options,
    );
    // Another coordinator may know it already: the next child asks again.
    if (spec?.kind !== 'found') return {};
    const { tags = {} } = spec.value;
    for (const oldest of this.#known.keys()) {
      if (this.#known.size < PARENTS_MAX) break;
      this.#known.delete(oldest);
    }
    this.#known.set(parent, tags);
    return tags;
  }
}
