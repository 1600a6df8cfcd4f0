import { codeOf, eachLimited, type Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { ClusterState } from '@reeve/scheduler';
import { IdScan, listFolders, type PrimaryStore } from '@reeve/task-store';
import { DeletionStore } from '@reeve/task-store/families';
import type { Layout } from '@reeve/tasks';
import type { Controller, EventType } from './controller.ts';

const REQUESTS_IN_FLIGHT = 4;
/** These concern one request. They would end every term if they were thrown. */
const REQUEST_ERRORS: ReadonlySet<string> = new Set(['no_auth', 'quota_exceeded', 'task_contended', 'record_refused']);

export interface DeletionControllerOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  readonly cluster: ClusterState;
  readonly logger: Logger;
}

/** Carries out the deletions of families that operators have requested, also in an earlier term. */
export class DeletionController implements Controller {
  readonly dueAt = undefined;
  readonly #options: DeletionControllerOptions;
  readonly #prefix: string;
  #isDue = true;
  #isBusy = false;

  constructor(options: DeletionControllerOptions) {
    this.#options = options;
    this.#prefix = `${options.layout.deletions}/`;
  }

  changed(path: string, type: EventType): void {
    if (type === 'created' && path.startsWith(this.#prefix)) this.#isDue = true;
  }

  work(): (() => Promise<void>) | undefined {
    if (this.#isBusy || !this.#isDue) return undefined;
    this.#isDue = false;
    this.#isBusy = true;
    return async () => {
      const { client, layout, store, cluster } = this.#options;
      const [names = []] = await listFolders(client, [layout.deletions]);
      const scan = new IdScan(async () => cluster.listTaskIds());
      const deletions = new DeletionStore({ client, layout, scan, write: (batch) => store.write(batch) });
      await eachLimited(names.toSorted(), REQUESTS_IN_FLIGHT, (name) => this.#carryOut(deletions, this.#prefix + name));
      this.#isBusy = false;
    };
  }

  async #carryOut(deletions: DeletionStore, path: string): Promise<void> {
    try {
      await deletions.carryOut(path);
    } catch (error) {
      const reason = codeOf(error) ?? '';
      if (!REQUEST_ERRORS.has(reason)) throw error;
      this.#options.logger.warn(
        { event: 'deletion_failed', reason },
        'cannot complete a deletion; its other tasks stay',
      );
      await deletions.drop(path);
    }
  }
}
