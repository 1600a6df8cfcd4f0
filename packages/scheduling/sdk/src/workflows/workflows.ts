import { ignoreCodes } from '@reeve/base';
import { requireResumable, TaskChangesStore } from '@reeve/task-store';
import { classifyWork, type Layout, type TaskId, taskIdTime, workflowHandler } from '@reeve/tasks';
import type { ChildTask, StepSummary, Workflow } from '@reeve/workflows';
import { childTime } from '../children/child-id.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { FailedChildren } from '../durable/failed-children.ts';
import type { RetryOption } from '../options/submit-options.ts';
import type { ListOptions, TaskPage, TaskSummary } from '../query/task-list.ts';
import { ReeveError } from '../reeve-error.ts';
import type { DurableTaskHandle, RetryOptions, RetryPromise, TaskReport, TaskSteps } from '../results/task-handle.ts';
import { parseAsJson } from '../submit/handler-name.ts';
import type { SubmitHandlerOptions } from '../submit/task-request.ts';
import { forgetStep } from './forget-step.ts';
import type { AnyDefinition, CheckedSteps, WorkflowInput } from './workflow-definition.ts';
import { checkedWorkflow } from './workflow-request.ts';

/** The options of any task, except those for retries: set these on the steps. */
export type SubmitWorkflowOptions = Omit<SubmitHandlerOptions, RetryOption>;

/** A workflow run and the status of each step. */
export interface WorkflowReport {
  readonly name: string;
  readonly task: TaskReport;
  readonly steps: readonly StepSummary[];
}

/** Options of `workflows.retry()`. */
export interface RetryWorkflowOptions extends RetryOptions {
  /** Also reruns this step and everything that depends on it, even if it succeeded. */
  readonly from?: string | undefined;
}

export interface WorkflowsOptions {
  readonly connection: ReconnectingClient;
  readonly layout: Layout;
  readonly submit: (handler: string, payload: unknown, options: SubmitHandlerOptions) => Promise<DurableTaskHandle>;
  readonly task: (taskId: string) => DurableTaskHandle;
  readonly list: (options: ListOptions & CallOptions) => Promise<TaskPage>;
  readonly listWithArchived: (options: ListOptions & CallOptions) => Promise<TaskPage>;
}

const PAGE_SIZE = 1_000;

/** Submits, inspects and retries workflows. A workflow is a task, so you wait for it and cancel it like any other. */
export class Workflows {
  readonly #options: WorkflowsOptions;

  constructor(options: WorkflowsOptions) {
    this.#options = options;
  }

  /**
   * Submits a workflow. Its task finishes when all steps have finished. Steps read `input` with `{ $from: 'input' }`.
   *
   * @example
   * const steps = { list: { task: { handler: 'list' } }, pack: { task: { handler: 'pack', payload: { $from: 'list' } } } };
   * const run = await reeve.workflows.submit('nightly', { steps });
   * await run.result();
   */
  submit<const Definition extends Workflow & { readonly input?: never }>(
    name: string,
    workflow: Definition & CheckedSteps<Definition>,
    input?: unknown,
    options?: SubmitWorkflowOptions,
  ): Promise<DurableTaskHandle>;
  /** Submits a workflow whose `input` schema types and validates the input. */
  submit<const Definition extends AnyDefinition>(
    name: string,
    workflow: Definition & CheckedSteps<Definition>,
    input?: NoInfer<WorkflowInput<Definition>>,
    options?: SubmitWorkflowOptions,
  ): Promise<DurableTaskHandle>;
  async submit(
    name: string,
    definition: AnyDefinition,
    input?: unknown,
    options: SubmitWorkflowOptions = {},
  ): Promise<DurableTaskHandle> {
    const { input: schema, ...rest }: AnyDefinition = { ...definition };
    const hasSchema = schema?.['~standard'] !== undefined;
    const workflow = await checkedWorkflow(name, hasSchema ? rest : definition);
    const parsed = hasSchema ? await parseAsJson(schema, input, `input for workflow ${name}`) : input;
    const payload = { workflow, ...(parsed !== undefined && { input: parsed }) };
    return this.#options.submit(workflowHandler(name), payload, options);
  }

  /** Returns the status of a workflow and its steps. Rejects with `task_unknown`, or `invalid_argument` for another kind of task. */
  async get(taskId: string, options: CallOptions = {}): Promise<WorkflowReport> {
    const task = await this.#options.task(taskId).describe(options);
    return buildWorkflowReport(task, {
      // History also has the step tasks that a retry of a live workflow has replaced.
      listChildren: (parent) => this.#listChildren(parent, options, task.archived ? 'listWithArchived' : 'list'),
      readSteps: (parent) => this.#options.task(parent).steps(options),
    });
  }

  /**
   * Retries a finished workflow under the same id. Succeeded steps keep their results, unless they were undone or a
   * dependency runs again. The result names the clean-up steps that the retry passes.
   */
  async retry(taskId: string, { from, ...options }: RetryWorkflowOptions = {}): RetryPromise {
    const { by: _, fresh: __, ...call } = options;
    const task = await this.#options.task(taskId).describe(call);
    const definition = await readDefinition(task);
    if (task.archived === true) {
      const advice = `Run it again from the start, as a new workflow, with "reeve tasks retry ${task.taskId} --fresh".`;
      const message = `Workflow ${task.taskId} is archived, so it cannot resume with the results of its steps.`;
      throw new ReeveError({ code: 'invalid_argument', taskId: task.taskId, advice }, message);
    }
    if (from !== undefined) {
      await this.#awaitStopped(task.taskId, call);
      requireTaskStep(definition.workflow, from);
      if (options.fresh !== true) {
        await this.#requireRetriable(task.taskId, call);
        await this.#forgetStep(definition, from, call);
      }
    }
    return this.#options.task(taskId).retry(options);
  }

  /** A retry that will be refused must not cost the workflow the results of a step. */
  #requireRetriable(taskId: TaskId, options: CallOptions): Promise<void> {
    const { connection, layout } = this.#options;
    return connection.run(async (client, request) => {
      await requireResumable({ client, layout }, taskId, request);
      await new TaskChangesStore(client, layout).checkRedrive(taskId, request);
    }, options);
  }

  async #forgetStep({ workflow, parents }: Definition, name: string, options: CallOptions): Promise<void> {
    const { chooseTagNames, readStepTags } = await import('@reeve/workflows');
    const tagNames = chooseTagNames(workflow);
    const children = (await Promise.all(parents.map((parent) => this.#listChildren(parent, options)))).flat();
    const taskIds = children.flatMap(({ taskId, tags = {} }) =>
      readStepTags(tags, tagNames).step === name ? taskId : [],
    );
    await forgetStep(this.#options, { name, taskIds, parents }, options);
  }

  /** Only a finished task of a step can be removed. @throws ReeveError `task_not_finished` */
  async #awaitStopped(taskId: TaskId, options: CallOptions): Promise<void> {
    const children = new FailedChildren(this.#options.connection, this.#options.layout);
    const parent = await children.readParent(taskId, options);
    if (parent !== undefined) await children.find(parent, options);
  }

  async #listChildren(
    parent: TaskId,
    options: CallOptions,
    source: 'list' | 'listWithArchived' = 'list',
  ): Promise<readonly ChildTask[]> {
    const children: ChildTask[] = [];
    let before: TaskId | undefined;
    do {
      const page = await this.#options[source]({ ...options, parent, limit: PAGE_SIZE, before });
      if (page.incomplete) throw new ReeveError({ code: page.incomplete.code }, page.incomplete.message);
      children.push(...page.tasks.flatMap(toChildTask));
      before = page.next;
      // All children share one id timestamp, so later pages cannot contain any.
    } while (before !== undefined && taskIdTime(before) === childTime(parent));
    return children;
  }
}

interface ReportSources {
  readonly listChildren: (parent: TaskId) => Promise<readonly ChildTask[]>;
  /** Called only for a workflow with sleep or signal steps. */
  readonly readSteps: (parent: TaskId) => Promise<TaskSteps>;
}

/** Builds the report of a workflow from its child tasks. @throws ReeveError `invalid_argument` for another kind of task */
export async function buildWorkflowReport(
  task: TaskReport,
  { listChildren, readSteps }: ReportSources,
): Promise<WorkflowReport> {
  const { name, workflow, parents } = await readDefinition(task);
  const { isWaitStep, summarizeSteps } = await import('@reeve/workflows');
  const children = (await Promise.all(parents.map((parent) => listChildren(parent)))).flat();
  const waiting = Object.values(workflow.steps).some(isWaitStep) ? parents : [];
  const journals = await Promise.all(waiting.map((parent) => readSteps(parent).catch(ignoreCodes('task_unknown'))));
  const entries = journals.flatMap((journal) => journal?.entries ?? []);
  return { name, task, steps: summarizeSteps({ workflow, status: task.status, children, entries }) };
}

interface Definition {
  readonly name: string;
  readonly workflow: Workflow;
  /** The tasks whose children are its steps: itself, and the failed predecessors of a nested workflow. */
  readonly parents: readonly TaskId[];
}

async function readDefinition({ taskId, spec: { work, parent } }: TaskReport): Promise<Definition> {
  const found = classifyWork(work);
  if (work.kind !== 'handler' || found.kind !== 'workflow') throw notAWorkflow(taskId);
  const { parseRun, WorkflowError } = await import('@reeve/workflows');
  try {
    const { workflow, resumes = [] } = parseRun(work.payload);
    const resumed = parent === undefined ? [] : resumes.map((run) => run.taskId);
    return { name: found.name, workflow, parents: [...new Set([...resumed, taskId])] };
  } catch (error) {
    throw error instanceof WorkflowError ? notAWorkflow(taskId, ` ${error.message}`) : error;
  }
}

function requireTaskStep({ steps }: Workflow, name: string): void {
  if (!Object.hasOwn(steps, name)) {
    const advice = `Available steps: ${Object.keys(steps).join(', ')}.`;
    throw new ReeveError({ code: 'invalid_argument', advice }, `Unknown step ${JSON.stringify(name.slice(0, 200))}.`);
  }
  const undoes = steps[name]?.undoes;
  if (undoes !== undefined) {
    const advice = `Name the step that it undoes, "${undoes}". Any retry completes an undo that has failed.`;
    throw new ReeveError({ code: 'invalid_argument', advice }, `Cannot retry from the undo step "${name}".`);
  }
  if (steps[name]?.task === undefined) {
    const advice = 'Name a step that it depends on. A wait that did not succeed runs again in any retry.';
    throw new ReeveError({ code: 'invalid_argument', advice }, `Cannot retry from the sleep or signal step "${name}".`);
  }
}

function notAWorkflow(taskId: TaskId, reason = ''): ReeveError {
  const advice = `Inspect it with "reeve tasks get ${taskId}".`;
  return new ReeveError({ code: 'invalid_argument', taskId, advice }, `Task ${taskId} is not a workflow.${reason}`);
}

function toChildTask({ taskId, state, spec, status }: TaskSummary): readonly ChildTask[] {
  if (spec === undefined) return [];
  const { tags, submittedAt } = spec;
  const { startedAt, finishedAt, error } = status ?? {};
  const attempts = status && status.attempts - (status.resumptions ?? 0);
  return [{ taskId, tags, state, submittedAt, attempts, startedAt, finishedAt, message: error?.message }];
}
