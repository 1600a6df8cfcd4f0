import { isDeepStrictEqual } from 'node:util';
import { type Deferred, deferred } from '@reeve/base';
import { decodeValue, encodeValue } from '@reeve/base/values';
import { toTaskError } from '@reeve/execution/runtime';
import {
  type ChildOptions,
  type EmitOptions,
  type Emitted,
  ReeveError,
  type TaskId,
  type TaskReport,
  type TaskStatus,
} from '@reeve/sdk';
import { buildCommonSpec, buildSpec, checkStoredTask } from '@reeve/sdk/requests';
import { childId } from '@reeve/sdk-core/children/child-tasks';
import type { ChildAnswer, ChildRequest } from '@reeve/sdk-core/in-handler';
import { invalidArgument } from '@reeve/sdk-core/submit/argument-checks';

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

/** An event that a handler under test has emitted. */
export interface EmittedEvent {
  readonly event: string;
  readonly payload: unknown;
  readonly options: EmitOptions;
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
  /** By event, and id or mark. */
  readonly #emits = new Map<string, { readonly mark: string; readonly emitted: EmittedEvent }>();

  readonly #parent: TaskId;
  /** The statuses of the children whose mocks are running. */
  readonly #running = new Set<Deferred<TaskStatus>>();
  /** The running mocks for which the virtual clock has stopped waiting. */
  readonly #outwaited = new Set<Deferred<TaskStatus>>();
  /** The keys of the children that a later attempt has submitted with another payload. */
  readonly changed = new Set<string>();
  /** Called when the last running mock has finished. */
  onIdle: (() => void) | undefined;
  #firstRun = 0;

  constructor(handlers: ChildHandlers, parent: TaskId) {
    this.#handlers = handlers;
    this.#parent = parent;
  }

  /** Begins a run whose children are new, even if their keys were used before. */
  beginRun(firstRun: number): void {
    this.#firstRun = firstRun;
    for (const name of this.#marked.keys()) if (!name.startsWith('id ')) this.#marked.delete(name);
  }

  get hasRunning(): boolean {
    return this.#running.size > 0;
  }

  get isBusy(): boolean {
    return this.#running.size > this.#outwaited.size;
  }

  /** Resolves when the mocks that are running have finished. */
  async idle(): Promise<void> {
    await Promise.all([...this.#running].map(({ promise }) => promise));
  }

  /** Treats the running mocks as children that take longer than any timer. */
  outwaitRunning(): void {
    for (const status of this.#running) this.#outwaited.add(status);
  }

  /** Ends the unfinished children as the cancellation of a durable parent does. */
  cancelRunning(): void {
    const cancellation = { reason: `parent task ${this.#parent} was cancelled` };
    for (const status of this.#running) {
      status.resolve({ outcome: 'cancelled', cancellation, attempts: 1, finishedAt: Date.now() });
    }
  }

  get submitted(): readonly SubmittedChild[] {
    return [...this.#children.values()].map(({ taskId, childKey, task: { handler, payload, ...options } }) => ({
      taskId,
      handler,
      payload: decodeValue(payload, 'payload'),
      options: { ...options, ...(childKey !== undefined && { childKey }) },
    }));
  }

  get emitted(): readonly EmittedEvent[] {
    return [...this.#emits.values()].map(({ emitted }) => emitted);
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
    if (request.do === 'emit') return this.#emit(request);
    if (request.do === 'submit') return { taskId: this.#submit(request).taskId, how: 'submitted' };
    if (request.do === 'is_blocking') return false;
    if (request.do === 'read_activity') return {};
    if (request.do === 'read_work') return { isInPlace: true, hasOpenUndo: false, wasInterrupted: false };
    if (request.do === 'find_rewound_run') return undefined;
    if (!('taskId' in request) || ['resume_step', 'list_stopping', 'read_waits'].includes(request.do))
      throw invalidArgument('Only workflows can submit steps');
    const child = this.#children.get(request.taskId);
    if (child === undefined && request.do === 'read_step') return undefined;
    if (child === undefined) throw new ReeveError({ code: 'task_unknown' }, `Task ${request.taskId} does not exist.`);
    if (request.do === 'retry') child.status = this.#run(child.task);
    if (child.status === undefined) throw missingMockError(child.task.handler);
    const isSlow = this.#outwaited.size > 0 && (await Promise.race([child.status, undefined])) === undefined;
    if (isSlow && request.do === 'describe') return buildReport(child, undefined);
    const status = await child.status;
    if (request.do === 'describe') return buildReport(child, status);
    if (request.do === 'read_step') return { kind: 'plain', run: 0, status };
    if (request.do !== 'cancel') return status;
    const { taskId } = child;
    throw new ReeveError({ code: 'task_finished', taskId, status }, `Task ${taskId} has already finished`);
  }

  /** No subscriber runs. */
  #emit({ request, mark }: Extract<ChildRequest, { do: 'emit' }>): Emitted {
    const { event, payload, ...options } = request;
    buildCommonSpec(request);
    const name = JSON.stringify([event, options.id ?? [mark]]);
    const emitted = { event, payload: decodeValue(payload, 'payload'), options };
    return { tasks: [], duplicate: this.#emits.getOrInsert(name, { mark, emitted }).mark !== mark };
  }

  #submit({ task, mark }: Submit): Child {
    const name = mark === undefined ? `id ${task.id}` : JSON.stringify(mark);
    const known = this.#marked.get(name);
    if (known !== undefined) {
      if (!isDeepStrictEqual(known.task.payload, task.payload)) this.changed.add(known.childKey ?? known.taskId);
      return known;
    }
    checkStoredTask(task);
    const childKey = mark !== undefined && 'key' in mark ? mark.key : undefined;
    const taskId =
      mark === undefined ? (task.id as TaskId) : childId({ taskId: this.#parent, run: this.#firstRun }, mark);
    const child = { taskId, task, childKey, status: this.#run(task) };
    this.#children.set(child.taskId, child);
    this.#marked.set(name, child);
    return child;
  }

  #run({ handler, payload, shards, eachHost }: Submit['task']): Promise<TaskStatus> | undefined {
    const run = Object.hasOwn(this.#handlers, handler) ? this.#handlers[handler] : undefined;
    if (run === undefined) return undefined;
    const runOne = async () => run(decodeValue(payload, 'payload') as never);
    const runAll = async () => {
      if (eachHost === true) return { test: { outcome: 'succeeded', result: await runOne() } };
      return shards === undefined ? runOne() : Promise.all(Array.from({ length: shards }, runOne));
    };
    const status = deferred<TaskStatus>();
    this.#running.add(status);
    void runMock(runAll).then(status.resolve);
    return status.promise.finally(() => {
      this.#running.delete(status);
      this.#outwaited.delete(status);
      if (!this.isBusy) this.onIdle?.();
    });
  }
}

function missingMockError(handler: string): ReeveError {
  const advice = `Add it to "children": runHandler(handler, payload, { children: { ${JSON.stringify(handler)}: () => … } }).`;
  return new ReeveError({ code: 'invalid_argument', advice }, `No mock for child task "${handler}"`);
}

async function runMock(run: () => Promise<unknown>): Promise<TaskStatus> {
  try {
    const result = JSON.stringify(encodeValue(await run(), 'result')) as string | undefined;
    const returned = result === undefined ? {} : { result: JSON.parse(result) as unknown };
    return { outcome: 'succeeded', ...returned, attempts: 1, finishedAt: Date.now() };
  } catch (error) {
    return { outcome: 'failed', error: toTaskError(error), attempts: 1, finishedAt: Date.now() };
  }
}

function buildReport({ taskId, task }: Child, status: TaskStatus | undefined): TaskReport {
  const spec = buildSpec(task, status?.finishedAt ?? Date.now());
  return { taskId, state: status?.outcome ?? 'running', spec, ...(status && { status }), attempts: [] };
}
