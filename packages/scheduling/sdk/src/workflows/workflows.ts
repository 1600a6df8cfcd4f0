import { TaskChangesStore } from '@reeve/task-store';
import { type Layout, parseWorkflowName, type TaskId, taskIdTime, workflowHandler } from '@reeve/tasks';
import type { PartSeen, StepSummary, Workflow } from '@reeve/workflows';
import { childTime } from '../children/child-id.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { ListOptions, TaskPage, TaskSummary } from '../query/task-list.ts';
import { ReeveError } from '../reeve-error.ts';
import type { RetryOptions, TaskHandle, TaskReport } from '../results/task-handle.ts';
import { invalid } from '../submit/invalid-task.ts';
import { checkTask } from '../submit/submitter.ts';
import type { SubmitHandlerOptions, TaskRequest } from '../submit/task-request.ts';

/** How a workflow is submitted: as any task, but it is its steps that are tried again. */
export type SubmitWorkflowOptions = Omit<SubmitHandlerOptions, 'retries' | 'backoffMs' | 'backoffMaxMs' | 'repeat'>;

/** A workflow that runs, or has run, and how each of its steps stands. */
export interface WorkflowReport {
  readonly name: string;
  readonly task: TaskReport;
  readonly steps: readonly StepSummary[];
}

/** Which part of a workflow is to run again. */
export interface RetryWorkflowOptions extends RetryOptions {
  /** This step and all that follows, even if it had succeeded; unless given, what has not succeeded, and what follows from that. */
  readonly from?: string | undefined;
}

/** What workflows need of the connection that they belong to. */
export interface WorkflowsParts {
  readonly link: ReconnectingClient;
  readonly layout: Layout;
  readonly submit: (handler: string, payload: unknown, options: SubmitHandlerOptions) => Promise<TaskHandle>;
  readonly task: (taskId: string) => TaskHandle;
  readonly list: (options: ListOptions & CallOptions) => Promise<TaskPage>;
}

const PAGE = 1_000;

/** Submits workflows, and shows how they stand. A workflow is a task: it is waited for and cancelled as one. */
export class Workflows {
  readonly #parts: WorkflowsParts;

  constructor(parts: WorkflowsParts) {
    this.#parts = parts;
  }

  /**
   * Submits a workflow. Its task has ended when all steps have.
   *
   * @example
   * const steps = { list: { task: { handler: 'list' } }, pack: { task: { handler: 'pack', payload: { $from: 'list' } } } };
   * const run = await reeve.workflows.submit('nightly', { steps });
   * await run.result();
   */
  async submit(
    name: string,
    workflow: Workflow,
    input?: unknown,
    options: SubmitWorkflowOptions = {},
  ): Promise<TaskHandle> {
    const payload = { workflow: await checkedWorkflow(name, workflow), ...(input !== undefined && { input }) };
    return this.#parts.submit(workflowHandler(name), payload, options);
  }

  /** How a workflow and its steps stand. Rejects with `task_unknown`, and with `invalid_argument` where it is another task. */
  async get(taskId: string, options: CallOptions = {}): Promise<WorkflowReport> {
    const task = await this.#parts.task(taskId).describe(options);
    return buildWorkflowReport(task, async () => (await this.#tasksOf(task.taskId, options)).flatMap(partIn));
  }

  /**
   * Runs a finished workflow again, under the same id: what has succeeded stays as it is, unless it is behind something that
   * runs again.
   */
  async retry(taskId: string, { from, ...options }: RetryWorkflowOptions = {}): Promise<void> {
    const { by: _, ...call } = options;
    const { task, steps } = await this.get(taskId, call);
    if (from !== undefined && task.status !== undefined) {
      if (!steps.some(({ name }) => name === from)) {
        const names = steps.map(({ name }) => name).join(', ');
        throw new ReeveError(
          { code: 'invalid_argument', advice: `Its steps are ${names}.` },
          `there is no step ${from}`,
        );
      }
      await this.#forget(task.taskId, from, call);
    }
    await this.#parts.task(taskId).retry(options);
  }

  /** Deletes the tasks of a step: what is not there is done again. */
  async #forget(taskId: TaskId, step: string, options: CallOptions): Promise<void> {
    const { link, layout } = this.#parts;
    const tasks = (await this.#tasksOf(taskId, options)).filter((task) => partIn(task)[0]?.step === step);
    for (let at = 0; at < tasks.length; at += PAGE) {
      const some = tasks.slice(at, at + PAGE).map((task) => task.taskId);
      await link.run((client, request) => new TaskChangesStore(client, layout).remove(some, request), options);
    }
  }

  async #tasksOf(parent: TaskId, options: CallOptions): Promise<readonly TaskSummary[]> {
    const tasks: TaskSummary[] = [];
    let before: TaskId | undefined;
    do {
      const page = await this.#parts.list({ ...options, parent, limit: PAGE, before });
      tasks.push(...page.tasks);
      before = page.next;
      // They come first: what is behind them was submitted by others.
    } while (before !== undefined && taskIdTime(before) === childTime(parent));
    return tasks;
  }
}

/**
 * How a workflow stands, from what is known of its tasks.
 *
 * @throws ReeveError `invalid_argument` where it is another task
 */
export async function buildWorkflowReport(
  task: TaskReport,
  partsOf: () => Iterable<PartSeen> | Promise<Iterable<PartSeen>>,
): Promise<WorkflowReport> {
  const { work } = task.spec;
  const name = work.kind === 'handler' ? parseWorkflowName(work.handler) : undefined;
  if (work.kind !== 'handler' || name === undefined) throw noWorkflow(task.taskId);
  const { checkRun, outlineOf, WorkflowError } = await import('@reeve/workflows');
  let workflow: Workflow;
  try {
    workflow = checkRun(work.payload).workflow;
  } catch (error) {
    throw error instanceof WorkflowError ? noWorkflow(task.taskId, `: ${error.message}`) : error;
  }
  const { outcome = 'unfinished' } = task.status ?? {};
  const run = outcome === 'unfinished' || outcome === 'succeeded' ? outcome : 'failed';
  return { name, task, steps: outlineOf({ workflow, run, parts: await partsOf() }) };
}

function noWorkflow(taskId: TaskId, why = ''): ReeveError {
  const advice = `Look at it with "reeve tasks get ${taskId}".`;
  return new ReeveError({ code: 'invalid_argument', taskId, advice }, `task ${taskId} is no workflow${why}`);
}

/** A workflow that can run: each of its steps is a task that could be submitted. @throws ReeveError `invalid_task` */
export async function checkedWorkflow(name: string, workflow: unknown): Promise<Workflow> {
  const { checkWorkflow, NAME, NAME_RULE, WorkflowError } = await import('@reeve/workflows');
  if (!NAME.test(name)) throw invalid(`"${name}" is no name of a workflow`, `Use ${NAME_RULE}.`);
  try {
    const checked = checkWorkflow(workflow);
    for (const [step, { task }] of Object.entries(checked.steps)) checkStep(step, task as unknown as TaskRequest);
    return checked;
  } catch (error) {
    throw error instanceof WorkflowError ? invalid(`workflow ${name}: ${error.message}`) : error;
  }
}

function checkStep(step: string, task: TaskRequest): void {
  try {
    checkTask(task);
  } catch (error) {
    if (!(error instanceof ReeveError)) throw error;
    throw new ReeveError(error.facts, `step ${step}: ${error.message}`, { cause: error });
  }
}

/** What part of its workflow a task is; nothing for one that is none. */
function partIn({ taskId, state, spec, status }: TaskSummary): readonly PartSeen[] {
  // As `taskOf` of the workflow has tagged it.
  const { step, item } = spec?.tags ?? {};
  if (spec === undefined || step === undefined) return [];
  const { submittedAt } = spec;
  const { attempts, startedAt, finishedAt, error } = status ?? {};
  return [{ taskId, step, item, state, submittedAt, attempts, startedAt, finishedAt, message: error?.message }];
}
