import { codeOf } from '@reeve/base';
import {
  type CancelOptions,
  newTaskId,
  type OpenWait,
  type Reeve,
  type RetryOptions,
  type StepSummary,
  type SubmitHandlerOptions,
  type TaskHandle,
  type TaskId,
} from '@reeve/sdk';
import { changeTasks, getSession } from '@reeve/sdk/changing';
import type { ApprovalRun, Call, Payload } from '../history.ts';
import type { Recorder } from '../recorder.ts';
import type { SimProcess } from '../runtime/process.ts';
import { SimulationError } from '../simulation-error.ts';
import type { Handlers } from './handlers.ts';

/** Answers that a story may get in a healthy cluster, because it races with workers, retention and other stories. */
const EXPECTED_ERRORS = new Set([
  'task_finished',
  'task_not_finished',
  'task_not_resumable',
  'task_unknown',
  'key_taken',
  'retry_refused',
  // A change by filter has left out the task.
  'not_selected',
]);

export interface ClientOptions {
  readonly reeve: Reeve;
  readonly process: SimProcess;
  readonly recorder: Recorder;
  readonly handlers: Handlers;
}

/** The SDK as stories use it: each call is recorded, and an expected error is a result. */
export class Client {
  readonly reeve: Reeve;
  readonly recorder: Recorder;
  readonly #options: ClientOptions;

  constructor(options: ClientOptions) {
    this.reeve = options.reeve;
    this.recorder = options.recorder;
    this.#options = options;
  }

  async submit(payload: Payload, { id = newTaskId(), ...options }: SubmitHandlerOptions = {}): Promise<TaskHandle> {
    const start = this.#options.recorder.now();
    const task = await this.reeve.submit('work', payload, { id, ...options });
    if (!task.joined) this.recordSubmit(task, start);
    return task;
  }

  async submitAll(
    requests: readonly (SubmitHandlerOptions & { readonly payload: Payload })[],
  ): Promise<readonly TaskHandle[]> {
    const start = this.#options.recorder.now();
    const tasks = await this.reeve.submitAll(requests.map((request) => ({ handler: 'work', ...request })));
    for (const task of tasks) this.recordSubmit(task, start);
    return tasks;
  }

  async submitNamed(handler: string, payload: unknown, options: SubmitHandlerOptions): Promise<TaskHandle> {
    const start = this.#options.recorder.now();
    const task = await this.reeve.submit(handler, payload, options);
    this.recordSubmit(task, start);
    return task;
  }

  /** Moves a task to the newest release, or unpins it. Does nothing if it is not pinned. */
  async repin({ taskId }: TaskHandle, target: 'newest' | 'none'): Promise<void> {
    const { recorder } = this.#options;
    const move = { taskId, to: target === 'none' ? undefined : `v${recorder.pins.newest}`, start: recorder.now() };
    recorder.pins.moves.push(move);
    await this.reeve.tasks.repin(taskId, { to: move.to ?? null, force: true }).then(
      () => Object.assign(move, { end: recorder.now() }),
      (error: unknown) => codeOf(error) === 'invalid_argument' || Promise.reject(error),
    );
  }

  recordSubmit({ taskId }: TaskHandle, start: Call['start']): void {
    const { recorder, process } = this.#options;
    recorder.history.calls.push({ method: 'submit', taskId, start, end: recorder.now() });
    recorder.trace(process.name, `submit ${taskId}: ok`);
  }

  recordApprovals(run: ApprovalRun): void {
    this.#options.recorder.approvalRuns.push(run);
  }

  deploy(): void {
    this.#options.recorder.deployments.isDeployed = true;
  }

  finished(task: TaskHandle): Promise<Call> {
    return this.#record('finished', task, async (call) => {
      call.status = await task.finished();
    });
  }

  call(
    method: 'cancel' | 'retry' | 'start',
    task: TaskHandle,
    options?: Omit<CancelOptions, 'force'> & RetryOptions,
  ): Promise<Call> {
    const flags = {
      ...(options?.cascade && { isCascading: true }),
      ...(options?.force && (method === 'retry' ? { givesUpUndos: true } : { isForced: true })),
      ...(options?.fresh && { isFresh: true }),
      ...(options?.repeatCaught && { repeatsCaught: true }),
      ...((options?.keep || options?.repeatCaught) && { keeps: true }),
      ...(options?.by && { by: options.by }),
      ...(options?.from && { fromStep: options.from }),
    };
    return this.#record(method, task, async (call) => {
      Object.assign(call, flags);
      await task[method](options as CancelOptions);
    });
  }

  /** Retries the task, and answers each refusal with the flag that it names. */
  async retryAnyway(task: TaskHandle, options: RetryOptions): Promise<Call> {
    const call = await this.call('retry', task, options);
    const flag = call.refusal === 'undo_not_run' ? 'force' : 'keep';
    return call.refusal === undefined || options[flag] ? call : this.retryAnyway(task, { ...options, [flag]: true });
  }

  /** Answers a signal step whose signal has its name. */
  answerStep({ taskId }: TaskHandle, { wait, id }: { readonly wait: OpenWait; readonly id: string }): Promise<Call> {
    const workflow = this.reeve.task(taskId);
    return this.#record('answer', workflow, async (call) => {
      Object.assign(call, { wait: wait.name });
      await workflow.sendSignal(wait.name, null, { wait, id });
    });
  }

  async readSteps(workflow: TaskHandle): Promise<readonly StepSummary[]> {
    let steps: readonly StepSummary[] = [];
    await this.#record('get', workflow, async (call) => {
      ({ steps } = await this.reeve.workflows.get(workflow.taskId));
      call.steps = steps;
    });
    return steps;
  }

  /** Changes a task by a filter for its tag `family`. Its descendants inherit that tag, and so match too. */
  changeFamily(
    method: 'cancel' | 'retry' | 'delete',
    root: TaskHandle,
    { force = false, fresh = false }: Pick<CancelOptions & RetryOptions, 'force' | 'fresh'>,
  ): Promise<Call> {
    const { tasks } = this.reeve;
    const { ledger } = this.#options.recorder;
    const filter = { tags: { family: ledger.tasks.get(root.taskId)?.spec.tags?.family ?? '' } };
    // The clocks of the workers may be ahead.
    const upTo = Date.now() + 60_000;
    return this.#record(method, root, async (call) => {
      Object.assign(call, { isForced: force, isFresh: fresh });
      if (method === 'cancel') return void (await tasks.cancel(filter, { force, upTo }));
      if (method === 'delete') return void (await tasks.delete(filter, { upTo }));
      const runs = [...(ledger.tasks.get(root.taskId)?.runs ?? [])];
      const { outcome = 'succeeded' } = runs.at(-1)?.status ?? {};
      const state = ['failed', 'cancelled', 'lost'] as const;
      // Otherwise the filter would select failed descendants without their root.
      for (const flags of outcome === 'succeeded' ? [] : [{}, fresh ? { force: true } : { keep: true }]) {
        await tasks.retry({ ...filter, state }, { ...flags, fresh, upTo, includeOnce: true });
        if (ledger.tasks.get(root.taskId)?.runs.length === runs.length) continue;
        return void Object.assign(call, { keeps: 'keep' in flags, givesUpUndos: 'force' in flags });
      }
      throw new SimulationError('not_selected', 'The filter has not selected the task.');
    });
  }

  /** Moves the task to another queue, or deletes it, as `reeve tasks move` and `reeve tasks delete` do. */
  change(method: 'move' | 'delete', task: TaskHandle, to?: string): Promise<Call> {
    const stillFitting = async (taskIds: readonly TaskId[]) => taskIds;
    const order = { do: method, to, by: 'simulator', taskIds: [task.taskId], stillFitting, audit: async () => {} };
    return this.#record(method, task, async () => {
      for await (const _ of changeTasks(getSession(this.reeve), order, { signal: new AbortController().signal }));
    });
  }

  /** Resolves at the instant at which the task's handler first starts. */
  started({ taskId }: TaskHandle): Promise<void> {
    const { handlers, process } = this.#options;
    return new Promise((resolve) => handlers.onStart(taskId, () => process.after(0, resolve)));
  }

  /** Lets later attempts of a hanging task finish. */
  release({ taskId }: TaskHandle): void {
    this.#options.handlers.released.add(taskId);
  }

  async #record(method: Call['method'], { taskId }: TaskHandle, perform: (call: Call) => Promise<void>): Promise<Call> {
    const { recorder, process } = this.#options;
    const call: Call = { method, taskId, start: recorder.now() };
    recorder.history.calls.push(call);
    recorder.trace(process.name, `${method} ${taskId} ...`);
    try {
      await perform(call);
    } catch (error) {
      call.error = codeOf(error) ?? 'unknown';
      if (call.error === 'retry_refused') call.refusal = (error as { facts: { reason: string } }).facts.reason;
      // `start()` refuses a suspended task.
      const isRefused = method === 'start' && call.error === 'invalid_argument';
      const isLate = method === 'answer' && call.error === 'wait_closed';
      if (!EXPECTED_ERRORS.has(call.error) && !isRefused && !isLate) throw error;
    } finally {
      call.end = recorder.now();
      recorder.trace(process.name, `${method} ${taskId}: ${call.error ?? call.status?.outcome ?? 'ok'}`);
    }
    return call;
  }
}
