import type { Coordination, RequestOptions } from '@reeve/client';
import type { Layout, TaskId } from '@reeve/tasks';
import { listFolders } from './journal-folders.ts';
import { addMarkers } from './markers.ts';
import { writeMulti } from './multi-write.ts';

const MARKER = /^~tolerated-(\d+)-(.+)$/;

/** A step of the workflow `taskId`. */
export interface WorkflowStep {
  readonly taskId: TaskId;
  readonly step: string;
}

/**
 * Records with a workflow that a step has succeeded although some of its items failed. Its tasks cannot show that, because
 * a failed item may never have had a task, or its task may be deleted.
 */
export class ToleranceStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Idempotent. A refusal is no error. */
  mark({ taskId, step }: WorkflowStep, run: number): Promise<void> {
    const path = `${this.#layout.signalsOf(taskId)}/~tolerated-${run}-${step}`;
    return addMarkers({ client: this.#client, layout: this.#layout }, [{ taskId, path }]);
  }

  /** Returns the runs in which the step was marked. */
  async listRuns(step: WorkflowStep, options?: RequestOptions): Promise<readonly number[]> {
    return (await this.#list(step, options)).map(({ run }) => run);
  }

  /** Idempotent. */
  async forget(step: WorkflowStep, options?: RequestOptions): Promise<void> {
    const items = await this.#list(step, options);
    await writeMulti(this.#client, { items, toParts: ({ path }) => [{ op: 'delete', path }] }, options);
  }

  async #list({ taskId, step }: WorkflowStep, options?: RequestOptions): Promise<{ path: string; run: number }[]> {
    const folder = this.#layout.signalsOf(taskId);
    const [names = []] = await listFolders(this.#client, [folder], options);
    return names.flatMap((name) => {
      const [, run, marked] = MARKER.exec(name) ?? [];
      return marked === step ? [{ path: `${folder}/${name}`, run: Number(run) }] : [];
    });
  }
}
