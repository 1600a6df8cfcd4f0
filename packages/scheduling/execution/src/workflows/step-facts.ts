import type { RunFact, StepFact } from '@reeve/task-store';
import { digestValue, type Item, type StepName } from '@reeve/workflows';
import type { RetryingRequester } from './retrying-requester.ts';
import type { StepTasks } from './step-tasks.ts';

/** What the runs of a workflow record about a step. `sinceRun` is the earliest run whose tasks it may reuse. */
export class StepFacts {
  readonly #requester: RetryingRequester;
  readonly #tasks: StepTasks;

  constructor(requester: RetryingRequester, tasks: StepTasks) {
    this.#requester = requester;
    this.#tasks = tasks;
  }

  /** Records that the workflow has continued although a step, or some of its items, failed. */
  markTolerated(step: StepName): Promise<void> {
    return this.#add(step, 'tolerated');
  }

  /** Whether an earlier run has recorded that. */
  async wasTolerated(step: StepName, sinceRun: number): Promise<boolean> {
    return (await this.#list(step, sinceRun, 'earlier')).some(({ fact }) => fact === 'tolerated');
  }

  /** Records the list of a step. Returns false if it had another, whose tasks would be taken for the wrong items. */
  async confirmItems(step: StepName, sinceRun: number, items: readonly Item[]): Promise<boolean> {
    const known = await this.listDigests(step, sinceRun);
    const digest = digestValue(items);
    if (known.length === 0) await this.#add(step, `items_${digest}`);
    return known.every((one) => one === digest);
  }

  /** Returns the digests of the lists that the step has had since it was last undone as a whole. */
  async listDigests(step: StepName, sinceRun: number): Promise<readonly string[]> {
    const facts = await this.#list(step, sinceRun, 'all');
    const { redriven } = this.#tasks;
    const undoneIn = Math.max(...facts.flatMap(({ run, fact }) => (fact === 'undone' && run < redriven ? run : [])));
    return facts.flatMap(({ run, fact }) => (run > undoneIn ? (/^items_(.+)/.exec(fact)?.[1] ?? []) : []));
  }

  /** Records that no item of a step is left, so that a later run may give it another list. */
  markUndone(step: StepName): Promise<void> {
    return this.#add(step, 'undone');
  }

  async #add(step: StepName, fact: StepFact): Promise<void> {
    await this.#requester.request({ do: 'add_step_fact', step, fact });
  }

  async #list(step: StepName, sinceRun: number, which: 'all' | 'earlier'): Promise<readonly RunFact[]> {
    const runs = (await this.#tasks.listRuns()).slice(which === 'all' ? 0 : 1).filter(([run]) => run >= sinceRun);
    const facts: RunFact[] = [];
    for (const taskId of new Set(runs.map(([, id]) => id.taskId))) {
      const stored = await this.#requester.request<readonly RunFact[]>({ do: 'list_step_facts', taskId, step });
      for (const { run: redriven, fact } of stored) {
        const [run] = runs.find(([, id]) => id.taskId === taskId && id.redriven === redriven) ?? [];
        if (run !== undefined) facts.push({ run, fact });
      }
    }
    return facts;
  }
}
