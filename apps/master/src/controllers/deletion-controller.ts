import { codeOf, eachLimited } from '@reeve/base';
import { IdScan, listFolders } from '@reeve/task-store';
import { DeletionStore } from '@reeve/task-store/families';
import { BaseController, type Controller, type EventType, type TermParts, type Work } from './controller.ts';

const REQUESTS_IN_FLIGHT = 4;
/** These concern one request. They would end every term if they were thrown. */
const REQUEST_ERRORS: ReadonlySet<string> = new Set(['no_auth', 'quota_exceeded', 'task_contended', 'record_refused']);

export type DeletionControllerOptions = TermParts<'client' | 'layout' | 'store' | 'cluster' | 'logger'>;

/** Carries out the deletions of families that operators have requested, also in an earlier term. */
export class DeletionController extends BaseController<DeletionControllerOptions> implements Controller {
  readonly #prefix = `${this.options.layout.deletions}/`;
  #isDue = true;

  changed(path: string, type: EventType): void {
    if (type === 'created' && path.startsWith(this.#prefix)) this.#isDue = true;
  }

  work(): Work | undefined {
    if (this.isBusy || !this.#isDue) return undefined;
    this.#isDue = false;
    return this.whileBusy(async () => {
      const { client, layout, store, cluster } = this.options;
      const [names = []] = await listFolders(client, [layout.deletions]);
      const scan = new IdScan(async () => cluster.listTaskIds());
      const deletions = new DeletionStore({ client, layout, scan, write: (batch) => store.write(batch) });
      await eachLimited(names.toSorted(), REQUESTS_IN_FLIGHT, (name) => this.#carryOut(deletions, this.#prefix + name));
    });
  }

  async #carryOut(deletions: DeletionStore, path: string): Promise<void> {
    try {
      await deletions.carryOut(path);
    } catch (error) {
      const reason = codeOf(error) ?? '';
      if (!REQUEST_ERRORS.has(reason)) throw error;
      this.options.logger.warn(
        { event: 'deletion_failed', reason },
        'cannot complete a deletion; its other tasks stay',
      );
      await deletions.drop(path);
    }
  }
}
