import { findValue, type RecordResult, type TaskSpec, toRequirements } from '@reeve/tasks';
import { ensurePending } from '../cluster/adopted-tasks.ts';
import type { TaskView } from '../cluster/task-view.ts';
import type { Gates } from '../gates/gates.ts';
import type { SlotGrants } from '../placement/slot-grants.ts';
import type { PlanClock } from '../plan-clock.ts';
import type { HandlerOutcomes } from '../statistics/handler-outcomes.ts';
import type { TaskCensus } from '../statistics/task-census.ts';
import type { PendingTask } from './pending-task.ts';
import type { TaskReads } from './task-reads.ts';
import type { TaskSpecs } from './task-specs.ts';
import type { WaitingTasks } from './waiting-tasks.ts';

interface GrantedTasksOptions {
  readonly clock: PlanClock;
  readonly gates: Gates;
  readonly grants: SlotGrants;
  readonly waiting: WaitingTasks;
  readonly specs: TaskSpecs;
  readonly reads: TaskReads;
  readonly census: TaskCensus;
  readonly outcomes: HandlerOutcomes;
}

/** A task that its submit has assigned. It may finish before the primary has read its spec. */
export interface GrantedTask {
  readonly view: TaskView;
  readonly task: PendingTask;
}

const NONE: readonly never[] = [];

/** Catches up with the tasks that their submits have assigned. Nothing waits for that, so their specs are read in bulk. */
export class GrantedTasks {
  readonly #options: GrantedTasksOptions;
  readonly #unread: GrantedTask[] = [];
  readonly #reading = new Set<GrantedTask>();

  constructor(options: GrantedTasksOptions) {
    this.#options = options;
  }

  add(view: TaskView): void {
    const task = ensurePending(view);
    this.#options.waiting.arrived(task);
    task.markGranted();
    this.#unread.push({ view, task });
  }

  /** Takes tasks whose specs must be read. Call `learn` for each. */
  takeUnread(countMax: number): readonly GrantedTask[] {
    if (this.#unread.length === 0) return NONE;
    const taken = this.#unread.splice(0, countMax);
    for (const granted of taken) this.#reading.add(granted);
    return taken;
  }

  learn(granted: GrantedTask, found: RecordResult<TaskSpec> | undefined): void {
    const { clock, grants, specs, reads, census, outcomes } = this.#options;
    const { view, task } = granted;
    this.#reading.delete(granted);
    if (view.pending === task) reads.learnQueue(task, found === undefined ? {} : { spec: found });
    const spec = found && findValue(found);
    if (spec === undefined) return;
    specs.submitted.add(spec.queue);
    grants.countGranted(toRequirements(spec));
    if (!view.finished || view.finishes > 1) return;
    outcomes.learnSpec(view, spec);
    census.offerSpec(view, spec, clock.now);
  }

  /** From now on, a task whose queue is not known yet counts against every limit. */
  limitsChanged(): void {
    for (const { view, task } of [...this.#reading, ...this.#unread]) {
      task.markLimitsUnknown();
      this.#options.gates.concurrency.update(view);
    }
  }
}
