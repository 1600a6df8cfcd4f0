import { copyArgument } from '@reeve/base';
import type { CallOptions } from '@reeve/sdk-core/connection/call';
import type { ReeveSession } from '@reeve/sdk-core/connection/session-access';
import { decryptReport } from '@reeve/sdk-core/encryption/tasks';
import type { Schema } from '@reeve/sdk-core/handlers/schema';
import { listNewParts, NEVER_STORED } from '@reeve/sdk-core/handlers/schema-output';
import { takeOptions } from '@reeve/sdk-core/options/known-options';
import type { RetryOption } from '@reeve/sdk-core/options/submit-options';
import { ReeveError } from '@reeve/sdk-core/reeve-error';
import { RETRY_OPTIONS } from '@reeve/sdk-core/results/handle-options';
import type { SubmittedTask } from '@reeve/sdk-core/results/submitted-task';
import type { RetryOptions, RetryPromise, ShareableTaskHandle } from '@reeve/sdk-core/results/task-handle';
import { invalid, takeSignal } from '@reeve/sdk-core/submit/argument-checks';
import { parseCopy } from '@reeve/sdk-core/submit/handler-name';
import type { SubmitHandlerOptions } from '@reeve/sdk-core/submit/task-request';
import { decodeDefinition } from '@reeve/sdk-core/values/stored-forms';
import type { AnyDefinition, CheckedSteps, WorkflowInput } from '@reeve/sdk-core/workflows/workflow-definition';
import {
  buildWorkflowReport,
  readDefinition,
  toChildTask,
  type WorkflowReport,
} from '@reeve/sdk-core/workflows/workflow-report';
import { checkedCorrection, checkedWorkflow } from '@reeve/sdk-core/workflows/workflow-request';
import { childTime } from '@reeve/task-store/child-id';
import { parseFanOutKind, type TaskId, taskIdTime, workflowHandler } from '@reeve/tasks';
import type { ChildTask, Workflow } from '@reeve/workflows';
import { listWithArchived } from './history/list-archived.ts';
import { decryptPage, listLive } from './query/task-list.ts';

/** The options of any task, except those for retries: set these on the steps. */
export type SubmitWorkflowOptions = Omit<SubmitHandlerOptions, RetryOption>;

export type { WorkflowReport };

/** Options of `workflows.retry()`. */
export interface RetryWorkflowOptions extends RetryOptions {
  /** A corrected definition, which replaces the stored one. The steps that it changes or adds run like `from`. */
  readonly workflow?: AnyDefinition | undefined;
}

/** The methods of the connection through which workflows are submitted and read. */
interface TaskAccess {
  submit(handler: string, payload: unknown, options: SubmitHandlerOptions): Promise<ShareableTaskHandle>;
  task(taskId: string): ShareableTaskHandle;
}

const PAGE_SIZE = 1_000;

/** Submits, inspects and retries workflows. A workflow is a task, so you wait for it and cancel it like any other. */
export class Workflows {
  readonly #session: ReeveSession;
  readonly #tasks: TaskAccess;

  constructor(session: ReeveSession, tasks: TaskAccess) {
    this.#session = session;
    this.#tasks = tasks;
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
  ): Promise<ShareableTaskHandle>;
  /** Submits a workflow whose `input` schema types and validates the input. */
  submit<const Definition extends AnyDefinition>(
    name: string,
    workflow: Definition & CheckedSteps<Definition>,
    input?: NoInfer<WorkflowInput<Definition>>,
    options?: SubmitWorkflowOptions,
  ): Promise<ShareableTaskHandle>;
  async submit(
    name: string,
    definition: AnyDefinition,
    given?: unknown,
    { signal, ...own }: SubmitWorkflowOptions = {},
  ): Promise<ShareableTaskHandle> {
    const [input, options] = [copyArgument(given), { ...copyArgument(own), signal: takeSignal(signal) }];
    const { schema, rest } = splitDefinition(copyArgument(definition));
    const codec = this.#session.connection.codec;
    // A submit takes values, which its middleware may read.
    const workflow = decodeDefinition(codec, await checkedWorkflow(name, rest, { codec }));
    const parsed = schema ? await checkInput(name, schema, input) : input;
    const payload = { workflow, ...(parsed !== undefined && { input: parsed }) };
    return this.#tasks.submit(workflowHandler(name), payload, options);
  }

  /** Returns the status of a workflow and its steps. Rejects with `task_unknown`, or `invalid_argument` for another kind of task. */
  async get(taskId: string, given: CallOptions = {}): Promise<WorkflowReport> {
    const options = takeOptions(given, 'workflows.get()');
    const task = await this.#tasks.task(taskId).describe(options);
    const report = await buildWorkflowReport(task, {
      session: this.#session,
      options,
      // History also has the step tasks that a retry of a live workflow has replaced.
      listChildren: (parent) => this.#listChildren(parent, options, task.archived ? listWithArchived : listLive),
      readSteps: (parent) => this.#tasks.task(parent).steps(options),
    });
    return task.spec.encryptionKeyId === undefined ? report : decryptReport(this.#session.connection, report);
  }

  /**
   * Retries a finished workflow under the same id. Succeeded steps keep their results, unless they were undone or follow
   * a step that you name. Resolves to the plan of the retry. Rejects with `retry_refused`.
   */
  async retry(taskId: string, given?: RetryWorkflowOptions): RetryPromise {
    const known = [...RETRY_OPTIONS, 'workflow'] as const;
    const { workflow: corrected, ...options } = takeOptions(given, 'workflows.retry()', known);
    const task = await this.#tasks.task(taskId).describe({ signal: options.signal, timeoutMs: options.timeoutMs });
    const { name } = await readDefinition(task);
    if (task.archived === true) {
      const advice = `Run it again from the start, as a new workflow, with "reeve tasks retry ${task.taskId} --fresh".`;
      const message = `Workflow ${task.taskId} is archived, so it cannot resume with the results of its steps.`;
      throw new ReeveError({ code: 'invalid_argument', taskId: task.taskId, advice }, message);
    }
    if (corrected !== undefined && parseFanOutKind(workflowHandler(name)) !== undefined)
      throw new ReeveError(
        { code: 'invalid_argument', taskId: task.taskId },
        `Task ${task.taskId} is a sharded task or a broadcast, which has no definition to correct.`,
      );
    const stored = { work: task.spec.work, codec: this.#session.connection.codec };
    const workflow = corrected && (await checkedCorrection(name, splitDefinition(corrected).rest, stored));
    return (this.#tasks.task(taskId) as SubmittedTask).retryWith({ workflow }, options) as RetryPromise;
  }

  async #listChildren(parent: TaskId, options: CallOptions, list: typeof listLive): Promise<readonly ChildTask[]> {
    const children: ChildTask[] = [];
    let before: TaskId | undefined;
    do {
      const found = await list(this.#session, { filter: { parent: [parent] }, limit: PAGE_SIZE, before }, options);
      const page = await decryptPage(this.#session.connection, found);
      if (page.incomplete) throw new ReeveError({ code: page.incomplete.code }, page.incomplete.message);
      children.push(...page.tasks.flatMap(({ spec, ...task }) => (spec ? toChildTask({ ...task, spec }) : [])));
      before = page.next;
      // All children share one id timestamp, so later pages cannot contain any.
    } while (before !== undefined && taskIdTime(before) === childTime(parent));
    return children;
  }
}

/** Returns the input without the fields that its schema removes. @throws ReeveError `invalid_task` */
async function checkInput(name: string, schema: Schema, input: unknown): Promise<unknown> {
  const parsed = await parseCopy(schema, input, `input for workflow ${name}`);
  const [part] = listNewParts(parsed, input ?? null, 'input');
  if (part === undefined) return parsed;
  const advice = `${NEVER_STORED} Parse the input before you submit it, or give the reference a "default".`;
  throw invalid(`The input schema of workflow ${name} adds or changes ${part.path.slice(0, 200)}.`, advice);
}

/** Separates the schema of the input from the definition. */
function splitDefinition(definition: AnyDefinition) {
  const { input, ...rest }: AnyDefinition = { ...definition };
  const schema = input?.['~standard'] === undefined ? undefined : input;
  return { schema, rest: schema ? rest : definition };
}
