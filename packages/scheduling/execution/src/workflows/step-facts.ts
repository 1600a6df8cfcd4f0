import type { RunFact, StepFact } from '@reeve/task-store';
import { digestValue, type Item, type StepName } from '@reeve/workflows';
import type { RetryingRequester } from './retrying-requester.ts';
import type { StepTasks } from './step-tasks.ts';

/** What the runs of a workflow record about an `each` step. `sinceRun` is the earliest run whose tasks it may reuse. */
export class StepFacts {
  readonly #requester: RetryingRequester;
  readonly #tasks: StepTasks;

  constructor(requester: RetryingRequester, tasks: StepTasks) {
    this.#requester = requester;
    this.#tasks = tasks;
  }

  /** Records that a step has succeeded although some of its items failed. */
  markTolerated(step: StepName): Promise<void> {
    return this.#add(step, 'tolerated');
  }

  /** Whether an earlier run has recorded that. */
  async wasTolerated(step: StepName, sinceRun: number): Promise<boolean> {
    return (await this.#list(step, sinceRun, 'earlier')).includes('tolerated');
  }

  /** Records the list of a step. Returns false if it had another, whose tasks would be taken for the wrong items. */
  async confirmItems(step: StepName, sinceRun: number, items: readonly Item[]): Promise<boolean> {
    const fact = `items_${digestValue(items)}` as const;
    const known = (await this.#list(step, sinceRun, 'all')).filter((one) => one !== 'tolerated');
    if (known.length === 0) await this.#add(step, fact);
    return known.every((one) => one === fact);
  }

  async #add(step: StepName, fact: StepFact): Promise<void> {
    await this.#requester.request({ do: 'add_step_fact', step, fact });
  }

  async #list(step: StepName, sinceRun: number, which: 'all' | 'earlier'): Promise<readonly StepFact[]> {
    const runs = (await this.#tasks.listRuns()).slice(which === 'all' ? 0 : 1);
    const ids = runs.flatMap(([run, id]) => (run < sinceRun ? [] : [id]));
    const facts: StepFact[] = [];
    for (const taskId of new Set(ids.map((id) => id.taskId))) {
      const stored = await this.#requester.request<readonly RunFact[]>({ do: 'list_step_facts', taskId, step });
      for (const { run, fact } of stored)
        if (ids.some((id) => id.taskId === taskId && id.redriven === run)) facts.push(fact);
    }
    return facts;
  }
}
