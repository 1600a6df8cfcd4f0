import { codeOf, eachLimited, ignoreCodes } from '@reeve/base';
import { forwardSignals, listFolders } from '@reeve/task-store';
import { isStartSignal, type PathKind, type TaskId } from '@reeve/tasks';
import {
  BaseController,
  type Controller,
  type EventType,
  type TermParts,
  toZnodeName,
  type Work,
} from './controller.ts';

const FOLDERS_PER_RUN = 500;
const TASKS_IN_FLIGHT = 16;
/** Each try that moves nothing has lost a race with a submit. */
const TRIES_MAX = 20;
const RETRY_MS = 5_000;
/** These concern one task, or pass. They would end every term if they were thrown. */
const TASK_ERRORS: ReadonlySet<string> = new Set([
  'no_auth',
  'quota_exceeded',
  'throttled_op',
  'record_invalid',
  'record_newer',
  'record_refused',
  'spec_too_large',
  'spec_invalid',
]);

export type ForwardControllerOptions = TermParts<'client' | 'layout' | 'store' | 'cluster' | 'clock' | 'logger'>;

/** Passes on the signals of submits that a task has finished without receiving, also in an earlier term. */
export class ForwardController extends BaseController<ForwardControllerOptions> implements Controller {
  readonly followsTasks = true;
  /** Tasks that may have such signals. */
  readonly #due = new Set<TaskId>();
  /** Tasks whose signals could not be passed on. They are due at `dueAt`. */
  readonly #postponed = new Set<TaskId>();
  dueAt: number | undefined;

  constructor(options: ForwardControllerOptions) {
    super(options);
    for (const { taskId, hasSignals } of options.cluster.tasks()) if (hasSignals) this.#addIfOver(taskId);
  }

  get hasUrgentWork(): boolean {
    return this.#due.size > 0;
  }

  changed(path: string, type: EventType, kind?: PathKind['kind']): void {
    if (type !== 'created') return;
    if (kind === 'status') this.#addIfOver(toZnodeName(path) as TaskId);
    else if (kind === undefined && isStartSignal(path))
      this.#addIfOver(this.options.layout.locateJournal(path)?.taskId);
  }

  work(): Work | undefined {
    if (this.dueAt !== undefined && this.dueAt <= this.options.clock.now()) {
      for (const taskId of this.#postponed) this.#due.add(taskId);
      this.#postponed.clear();
      this.dueAt = undefined;
    }
    if (this.isBusy || this.#due.size === 0) return undefined;
    const taskIds: TaskId[] = [];
    for (const taskId of this.#due) if (this.#due.delete(taskId) && taskIds.push(taskId) === FOLDERS_PER_RUN) break;
    return this.whileBusy(async () =>
      eachLimited(await this.#findHolders(taskIds), TASKS_IN_FLIGHT, (taskId) => this.#forward(taskId)),
    );
  }

  #addIfOver(taskId: TaskId | undefined): void {
    const view = taskId && this.options.cluster.task(taskId);
    if (view?.hasSignals && (view.finished || !view.hasSpec)) this.#due.add(view.taskId);
  }

  async #findHolders(taskIds: readonly TaskId[]): Promise<readonly TaskId[]> {
    const { client, layout } = this.options;
    const listings = await listFolders(client, taskIds.map(layout.signalsOf)).catch(ignoreCodes('record_refused'));
    return listings === undefined ? taskIds : taskIds.filter((_, at) => listings[at]?.some(isStartSignal));
  }

  async #forward(taskId: TaskId): Promise<void> {
    const { client, layout, store, clock, logger } = this.options;
    let reason = 'task_contended';
    try {
      for (let tries = 0; tries < TRIES_MAX; tries += 1)
        if ((await forwardSignals({ client, layout, store, now: () => clock.now() }, taskId)) === 'done') return;
    } catch (error) {
      reason = codeOf(error) ?? '';
      if (!TASK_ERRORS.has(reason)) throw error;
    }
    if (this.dueAt === undefined)
      logger.warn(
        { event: 'signals_not_forwarded', taskId, reason },
        'cannot pass on the signals of a finished task; retrying',
      );
    this.#postponed.add(taskId);
    this.dueAt ??= clock.now() + RETRY_MS;
  }
}
