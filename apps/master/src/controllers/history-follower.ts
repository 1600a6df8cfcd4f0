import { ignoreCodes } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import { countMissingProcesses, HistoryStore } from '@reeve/task-store';
import { HistoryLayout } from '@reeve/tasks';
import type { Controller } from './controller.ts';

/** Follows the history processes for the primary's metrics, because a process that is down cannot report that itself. */
export class HistoryFollower implements Controller {
  /** The number of expected history processes that are not running. */
  missing = 0;
  readonly #store: HistoryStore;
  readonly #paths: HistoryLayout;
  #isOutdated = true;
  #isBusy = false;

  constructor(client: Coordination, root: string) {
    this.#store = new HistoryStore(client, root);
    this.#paths = new HistoryLayout(root);
  }

  changed(path: string): void {
    if (path.startsWith(this.#paths.servers) || path === this.#paths.standby) this.#isOutdated = true;
  }

  work(): (() => Promise<void>) | undefined {
    if (!this.#isOutdated || this.#isBusy) return undefined;
    this.#isOutdated = false;
    this.#isBusy = true;
    return async () => {
      const state = await this.#store.read().catch(ignoreCodes('no_auth'));
      this.missing = state === undefined ? 0 : countMissingProcesses(state);
      this.#isBusy = false;
    };
  }
}
