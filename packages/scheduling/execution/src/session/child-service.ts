import type { AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import { onAbort } from '@reeve/base/signals';
import type { ChildTasks, ChildTasksOptions } from '@reeve/sdk-core/children/child-tasks';
import type { ChildAnswer, ChildRequest } from '@reeve/sdk-core/in-handler';
import { type Declarations, listInheritedPaths, type TaskError, type TaskId } from '@reeve/tasks';

interface TrackedAttempt {
  readonly ended: AbortController;
  /** Aborted too if the handler has neither returned nor thrown in time. */
  readonly interrupted: AbortController;
  /** The sensitive paths that its children inherit. */
  readonly sensitive: readonly string[] | undefined;
}

interface ChildServiceOptions extends ChildTasksOptions {
  /** The sensitive paths of the worker's handlers. */
  readonly findSensitive: () => Declarations | undefined;
}

/** Serves the child task requests of handlers through the worker's session. */
export class ChildService {
  readonly #options: ChildServiceOptions;
  readonly #attempts = new Map<AttemptSpec, TrackedAttempt>();
  #tasks: Promise<ChildTasks> | undefined;
  /** Set once no request waits for `#tasks`, so that a later request cannot pass an earlier one. */
  #loaded: ChildTasks | undefined;
  #loading = 0;

  constructor(options: ChildServiceOptions) {
    this.#options = options;
  }

  /** Never rejects. @param run the run from which the ids of children derive */
  answer(spec: AttemptSpec, request: ChildRequest, run = spec.run): Promise<ChildAnswer> {
    const { ended, interrupted, sensitive } = this.#attempts.get(spec) ?? this.#track(spec);
    const { taskId, tags, fairnessKey, retainMs, pinnedTo, attempt, isChild, workerId, batch } = spec;
    const holder = { workerId, batch };
    const parent = {
      taskId,
      run,
      restarts: spec.restarts,
      tags,
      fairnessKey,
      retainMs,
      pinnedTo,
      encryptionKeyId: spec.encryptionKeyId,
      attempt,
      isChild,
      holder,
      sensitive,
      interrupted: interrupted.signal,
    };
    if (this.#loaded !== undefined) return this.#loaded.answer(parent, request, ended.signal);
    this.#loading += 1;
    return this.#open().then((tasks) => {
      this.#loading -= 1;
      if (this.#loading === 0) this.#loaded = tasks;
      return tasks.answer(parent, request, ended.signal);
    });
  }

  /** Resolves when the child has finished or cannot be awaited, or when `signal` is aborted. */
  async awaitChild(parent: TaskId, taskId: TaskId, signal: AbortSignal): Promise<void> {
    await (await this.#open()).answer({ taskId: parent, run: 0 }, { do: 'finished', taskId, how: 'found' }, signal);
  }

  async nameSkippedUndos(taskId: TaskId, error: TaskError, signal: AbortSignal): Promise<TaskError> {
    return (await this.#open()).nameSkippedUndos(taskId, error, signal);
  }

  /** Aborts the pending requests of a finished attempt. */
  forget(spec: AttemptSpec, { wasInterrupted }: { readonly wasInterrupted: boolean }): void {
    const attempt = this.#attempts.get(spec);
    if (wasInterrupted) attempt?.interrupted.abort();
    attempt?.ended.abort();
    this.#attempts.delete(spec);
  }

  async close(): Promise<void> {
    await (await this.#tasks)?.close();
  }

  #track(spec: AttemptSpec): TrackedAttempt {
    const sensitive = listInheritedPaths(spec, this.#options.findSensitive());
    const attempt = { ended: new AbortController(), interrupted: new AbortController(), sensitive };
    // Keeps the signal's event listener in place. Each of a series of waits would otherwise add and remove it.
    onAbort(attempt.ended.signal, () => {});
    this.#attempts.set(spec, attempt);
    return attempt;
  }

  /** Loaded lazily: most handlers submit no tasks, and workers must start fast. */
  #open(): Promise<ChildTasks> {
    this.#tasks ??= import('@reeve/sdk-core/children/child-tasks').then(
      ({ ChildTasks }) => new ChildTasks(this.#options),
    );
    return this.#tasks;
  }
}
