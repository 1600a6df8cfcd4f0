import type { Coordination, RequestOptions } from '@reeve/client';
import type { Layout, TaskId } from '@reeve/tasks';
import { listFolders } from './journal-folders.ts';
import { addMarkers } from './markers.ts';
import { writeMulti } from './multi-write.ts';

const MARKER = /^~(tolerated|undone|items_[\da-f]+)-(\d+)-(.+)$/;

/** A step of the workflow `taskId`. */
interface WorkflowStep {
  readonly taskId: TaskId;
  readonly step: string;
}

/**
 * `tolerated`: the step has succeeded although some of its items failed. `items_`: the digest of its list. `undone`: every
 * item of that list has been undone.
 */
export type StepFact = 'tolerated' | 'undone' | `items_${string}`;

export interface RunFact {
  readonly run: number;
  readonly fact: StepFact;
}

/**
 * Records with a workflow what the tasks of an `each` step cannot show to its later runs: a failed item may never have had
 * a task or its task may be deleted, and a task knows only its position in the list.
 */
export class StepFactsStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** Idempotent. A refusal is no error. */
  add({ taskId, step }: WorkflowStep, { run, fact }: RunFact): Promise<void> {
    const path = `${this.#layout.signalsOf(taskId)}/~${fact}-${run}-${step}`;
    return addMarkers({ client: this.#client, layout: this.#layout }, [{ taskId, path }]);
  }

  async list(step: WorkflowStep, options?: RequestOptions): Promise<readonly (RunFact & { readonly path: string })[]> {
    const folder = this.#layout.signalsOf(step.taskId);
    const [names = []] = await listFolders(this.#client, [folder], options);
    return names.flatMap((name) => {
      const [, fact, run, marked] = MARKER.exec(name) ?? [];
      return marked === step.step ? [{ path: `${folder}/${name}`, run: Number(run), fact: fact as StepFact }] : [];
    });
  }

  /** Idempotent. */
  async forget(step: WorkflowStep, options?: RequestOptions): Promise<void> {
    const items = await this.list(step, options);
    await writeMulti(this.#client, { items, toParts: ({ path }) => [{ op: 'delete', path }] }, options);
  }
}
