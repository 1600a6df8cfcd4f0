import type { Coordination, RequestOptions, WatchedEvent } from '@reeve/client';
import { readOpenWaits } from '@reeve/task-store';
import { decodeRecord, type Layout, type OpenWait, type TaskId } from '@reeve/tasks';
import { type ArmedWatch, armWatch } from '../connection/armed-watch.ts';

/** Follows the open waits of a task for a reader of its events. */
export class WaitFollower {
  readonly #target: { readonly layout: Layout; readonly taskId: TaskId };
  readonly #onChange: () => void;
  #watches: ArmedWatch[] = [];
  #isStale = true;
  #json: string | undefined;

  constructor({ layout, taskId }: { readonly layout: Layout; readonly taskId: TaskId }, onChange: () => void) {
    this.#target = { layout, taskId };
    this.#onChange = onChange;
  }

  /** Returns the open waits, unless they are those that it returned last. */
  async readChange(client: Coordination, request: RequestOptions): Promise<readonly OpenWait[] | undefined> {
    if (!this.#isStale) return undefined;
    this.#isStale = false;
    try {
      await this.#arm(client, request);
      return this.toChange(await readOpenWaits(client, this.#target, request));
    } catch (error) {
      this.#isStale = true;
      throw error;
    }
  }

  /** Returns the waits, unless they are those that it returned last. */
  toChange(waits: readonly OpenWait[]): readonly OpenWait[] | undefined {
    const last = this.#json;
    this.#json = JSON.stringify(waits);
    return this.#json === last ? undefined : waits;
  }

  close(): void {
    for (const watch of this.#watches.splice(0)) void watch.disarm();
  }

  async #arm(client: Coordination, request: RequestOptions): Promise<void> {
    const { layout, taskId } = this.#target;
    const paths = [layout.stepsOf(taskId), layout.signalsOf(taskId), layout.cancel(taskId)];
    if (this.#watches.some((watch) => watch.hasEnded())) this.close();
    const mark = () => {
      this.#isStale = true;
      this.#onChange();
    };
    const onEvent = (event: WatchedEvent) => void (isOtherEntry(event) || mark());
    for (const path of paths.slice(this.#watches.length))
      this.#watches.push(await armWatch(client, { path, request, onEvent, onGap: mark, onEnd: mark }));
  }
}

/** Whether the event carries a step or a sleep, which spares a read of the whole journal. */
function isOtherEntry({ content }: WatchedEvent): boolean {
  try {
    return content !== undefined && decodeRecord('step', content.data).kind !== 'signal';
  } catch {
    return false;
  }
}
