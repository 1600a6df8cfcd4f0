import type { Logger } from '@reeve/base';
import type { Coordination } from '@reeve/client';
import type { IncompleteTask, SchedulerState } from '@reeve/scheduler';
import { type DefaultsResult, type PrimaryStore, storeDefaults } from '@reeve/task-store';
import type { Layout } from '@reeve/tasks';

interface DefaultsWriterOptions {
  readonly client: Coordination;
  readonly layout: Layout;
  readonly store: PrimaryStore;
  readonly state: SchedulerState;
  readonly logger: Logger;
}

/** Stores the defaults of handlers in the specs that lack them, before their tasks enter the backlog (ADR 97). */
export class DefaultsWriter {
  readonly #options: DefaultsWriterOptions;
  #hasWarned = false;

  constructor(options: DefaultsWriterOptions) {
    this.#options = options;
  }

  async write(incomplete: readonly IncompleteTask[]): Promise<void> {
    const { state, logger } = this.#options;
    const tasks = incomplete.map(({ task: { taskId, arrivedAs }, declared }) => ({ taskId, arrivedAs, declared }));
    const results = await storeDefaults(this.#options, tasks);
    for (const [at, one] of incomplete.entries()) {
      const result = results[at] as DefaultsResult;
      state.reads.learnCompleted(one, result.kind === 'changed' ? undefined : result.spec);
      if (result.kind !== 'denied' || this.#hasWarned) continue;
      this.#hasWarned = true;
      logger.warn(
        { event: 'defaults_not_recorded', taskId: one.task.taskId },
        "a task's ACL denies storing the defaults of its handler; only this primary applies them",
      );
    }
  }
}
