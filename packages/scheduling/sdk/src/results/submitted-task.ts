import { TaskChangesStore, type TaskDescription, TaskStore, TaskStoreError } from '@reeve/task-store';
import { CANCEL_REASON_MAX, type Layout, type TaskId, type TaskStatus, type WaitingReason } from '@reeve/tasks';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import { waitForTask } from '../handlers/current-task.ts';
import { explainTasks } from '../query/explain-tasks.ts';
import type { NO_PRIMARY } from '../query/waiting-reasons.ts';
import { ReeveError } from '../reeve-error.ts';
import { requireText } from '../submit/argument-checks.ts';
import type { Placed } from '../submit/unique-submitter.ts';
import type { FinalStatuses } from './final-statuses.ts';
import type { CancelOptions, RetryOptions, TaskHandle, TaskReport } from './task-handle.ts';
import { unwrapResult } from './task-result.ts';

/** So long a task that changes is left to whoever changes it, milliseconds. */
const START_AGAIN_MS = 20;

/** What a handle works through; shared by all handles of one connection. */
export interface HandleContext {
  readonly link: ReconnectingClient;
  readonly layout: Layout;
  readonly finalStatuses: FinalStatuses;
}

/** A task, as a connection follows it. */
export class SubmittedTask<Result = unknown> implements TaskHandle<Result> {
  readonly taskId: TaskId;
  readonly joined: boolean;
  readonly #how: Placed['how'];
  readonly #context: HandleContext;

  constructor(taskId: TaskId, context: HandleContext, how: Placed['how'] = 'submitted') {
    this.taskId = taskId;
    this.joined = how === 'joined';
    this.#how = how;
    this.#context = context;
  }

  /** Whether the submit that gave a handle has made a task: for processes of Reeve itself. */
  static hasMade(task: TaskHandle): boolean {
    return task instanceof SubmittedTask && task.#how === 'submitted';
  }

  async describe(options?: CallOptions): Promise<TaskReport> {
    const found = await this.#describe(options);
    return found.state === 'waiting' ? { ...found, reason: await this.#explain(found, options) } : found;
  }

  async finished({ signal, timeoutMs }: CallOptions = {}): Promise<TaskStatus> {
    if (this.joined) await this.#describe({ signal, timeoutMs });
    const call = this.#context.link.call({ signal, timeoutMs });
    // Inside of a handler: its slot is free meanwhile.
    const goOn = waitForTask();
    try {
      call.check();
      return await this.#context.finalStatuses.wait(this.taskId, call);
    } finally {
      goOn();
      call.dispose();
    }
  }

  async result(options?: CallOptions): Promise<Result> {
    return unwrapResult(this.taskId, await this.finished(options)) as Result;
  }

  async cancel({ by, reason, ...options }: CancelOptions = {}): Promise<void> {
    const wish = { ...shortText(by, 'by'), ...shortText(reason, 'reason') };
    const { status } = await this.#describe(options);
    if (status !== undefined) throw finished(this.taskId, status, 'Only a task that waits or runs can be cancelled.');
    await this.#run((store, request) => store.cancel([this.taskId], { ...request, ...wish }), options);
  }

  async start(options?: CallOptions): Promise<void> {
    const { link, layout } = this.#context;
    await link.run(async (client, request, call) => {
      for (;;) {
        call.check();
        const found = await new TaskStore(client, layout).describe(this.taskId, request);
        if (found === undefined) throw unknown(this.taskId);
        if (found.status !== undefined) throw finished(this.taskId, found.status, 'Run it again: "reeve tasks retry".');
        if (found.state === 'running') return;
        const started = await new TaskChangesStore(client, layout).start([this.taskId], request);
        if (started.length > 0) return;
        // It has changed meanwhile.
        await call.pause(START_AGAIN_MS);
      }
    }, options);
  }

  async retry({ by, ...options }: RetryOptions = {}): Promise<void> {
    const retried = { at: Date.now(), ...shortText(by, 'by') };
    let tries = 0;
    await this.#run(async (store, request) => {
      tries += 1;
      try {
        await store.redrive(this.taskId, { ...request, retried });
      } catch (error) {
        // The try before had been carried out, and only its answer was lost.
        if (tries === 1 || !isNotFinished(error)) throw error;
      }
    }, options);
  }

  async #describe(options?: CallOptions): Promise<TaskDescription> {
    const found = await this.#run((store, request) => store.describe(this.taskId, request), options);
    if (found === undefined) throw unknown(this.taskId);
    return found;
  }

  #explain(task: TaskDescription, options?: CallOptions): Promise<WaitingReason | typeof NO_PRIMARY> {
    const { link, layout } = this.#context;
    return link.run(async (client, request) => {
      const [reason] = await explainTasks(client, { layout, request }, [task]);
      return reason as WaitingReason | typeof NO_PRIMARY;
    }, options);
  }

  #run<T>(
    work: (store: TaskStore, request: Parameters<TaskStore['describe']>[1]) => Promise<T>,
    options?: CallOptions,
  ): Promise<T> {
    const { link, layout } = this.#context;
    return link.run((client, request) => work(new TaskStore(client, layout), request), options);
  }
}

/** A text as it is kept; none where nothing was said. */
function shortText<Name extends 'by' | 'reason'>(text: unknown, name: Name): { readonly [N in Name]?: string } {
  requireText(text, name);
  const kept = typeof text === 'string' ? text.trim() : '';
  if (kept === '') return {};
  if (kept.length <= CANCEL_REASON_MAX) return { [name]: kept } as { [N in Name]: string };
  const message = `${name} has ${kept.length} characters; ${CANCEL_REASON_MAX} are allowed`;
  throw new ReeveError({ code: 'invalid_argument' }, message);
}

function isNotFinished(error: unknown): boolean {
  return error instanceof TaskStoreError && error.code === 'task_not_finished';
}

function unknown(taskId: TaskId): ReeveError {
  const advice =
    'It was never submitted here, or its time of retention is over; "reeve tasks list" shows what there is.';
  return new ReeveError({ code: 'task_unknown', taskId, advice }, `there is no task ${taskId}`);
}

function finished(taskId: TaskId, status: TaskStatus, advice: string): ReeveError {
  return new ReeveError(
    { code: 'task_finished', taskId, status, advice },
    `task ${taskId} is finished already: ${status.outcome}`,
  );
}
