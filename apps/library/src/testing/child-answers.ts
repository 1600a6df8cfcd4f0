import { toTaskError } from '@reeve/execution/runtime';
import {
  type ChildOptions,
  checkTask,
  newTaskId,
  ReeveError,
  type TaskId,
  type TaskReport,
  type TaskStatus,
} from '@reeve/sdk';
import type { ChildAnswer, ChildRequest } from '@reeve/sdk/in-handler';
import { buildSpec } from '@reeve/sdk/requests';

/** Mocks of child tasks, by handler name. The return value is the result, and a throw is a failure. */
export type ChildHandlers = Readonly<Record<string, (payload: never) => unknown>>;

/** A child task that a handler under test has submitted. */
export interface SubmittedChild {
  readonly taskId: TaskId;
  readonly handler: string;
  readonly payload: unknown;
  /** The options of the submit, after a round trip through JSON. */
  readonly options: ChildOptions;
}

type Submit = Extract<ChildRequest, { do: 'submit' }>;

interface Child {
  readonly taskId: TaskId;
  readonly task: Submit['task'];
  readonly childKey: string | undefined;
  /** Undefined if the child has no mock. */
  status: Promise<TaskStatus> | undefined;
}

/** Serves the child task requests of a handler under test from mocks. */
export class ChildAnswers {
  readonly #handlers: ChildHandlers;
  readonly #children = new Map<string, Child>();
  /** By child key or position, so that a retry finds the children of the previous attempt. */
  readonly #marked = new Map<string, Child>();

  constructor(handlers: ChildHandlers) {
    this.#handlers = handlers;
  }

  get submitted(): readonly SubmittedChild[] {
    return [...this.#children.values()].map(({ taskId, childKey, task: { handler, payload, ...options } }) => ({
      taskId,
      handler,
      payload,
      options: { ...options, ...(childKey !== undefined && { childKey }) },
    }));
  }

  async answer(request: ChildRequest): Promise<ChildAnswer> {
    try {
      return { kind: 'done', value: await this.#do(request) };
    } catch (error) {
      if (!(error instanceof ReeveError)) throw error;
      return { kind: 'failed', facts: error.facts, message: error.message };
    }
  }

  async #do(request: ChildRequest): Promise<unknown> {
    if (request.do === 'submit') return { taskId: this.#submit(request).taskId, how: 'submitted' };
    if (request.do === 'submit_step' || request.do === 'list_hosts')
      throw new ReeveError({ code: 'invalid_argument' }, 'Only workflows can submit steps');
    const child = this.#children.get(request.taskId) as Child;
    if (request.do === 'retry') child.status = this.#run(child.task);
    if (child.status === undefined) throw missingMockError(child.task.handler);
    const status = await child.status;
    if (request.do === 'describe') return buildReport(child, status);
    if (request.do !== 'cancel') return status;
    const { taskId } = child;
    throw new ReeveError({ code: 'task_finished', taskId, status }, `Task ${taskId} has already finished`);
  }

  #submit({ task, mark }: Submit): Child {
    const name = mark === undefined ? `id ${task.id}` : JSON.stringify(mark);
    const known = this.#marked.get(name);
    if (known !== undefined) return known;
    checkTask(task);
    const childKey = mark !== undefined && 'key' in mark ? mark.key : undefined;
    const child = { taskId: (task.id as TaskId | undefined) ?? newTaskId(), task, childKey, status: this.#run(task) };
    this.#children.set(child.taskId, child);
    this.#marked.set(name, child);
    return child;
  }

  #run({ handler, payload, shards }: Submit['task']): Promise<TaskStatus> | undefined {
    const run = Object.hasOwn(this.#handlers, handler) ? this.#handlers[handler] : undefined;
    if (run === undefined) return undefined;
    const runOne = async () => run(payload as never);
    return runMock(shards === undefined ? runOne : () => Promise.all(Array.from({ length: shards }, runOne)));
  }
}

function missingMockError(handler: string): ReeveError {
  const advice = `Add it to "children": runHandler(handler, payload, { children: { ${JSON.stringify(handler)}: () => … } }).`;
  return new ReeveError({ code: 'invalid_argument', advice }, `No mock for child task "${handler}"`);
}

async function runMock(run: () => Promise<unknown>): Promise<TaskStatus> {
  try {
    const result = JSON.stringify(await run()) as string | undefined;
    const returned = result === undefined ? {} : { result: JSON.parse(result) as unknown };
    return { outcome: 'succeeded', ...returned, attempts: 1, finishedAt: Date.now() };
  } catch (error) {
    return { outcome: 'failed', error: toTaskError(error), attempts: 1, finishedAt: Date.now() };
  }
}

function buildReport({ taskId, task }: Child, status: TaskStatus): TaskReport {
  return { taskId, state: status.outcome, spec: buildSpec(task, status.finishedAt), status, attempts: [] };
}
