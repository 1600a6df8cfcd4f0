import { executionAsyncResource } from 'node:async_hooks';
import { setTimeout } from '@reeve/base/timers';
import type { Failure, RunningAttempt } from '@reeve/execution/runtime';
import type { TaskError } from '@reeve/tasks';
import { collectGarbage } from './collect-garbage.ts';

/*
 * Finds the attempt that an uncaught error belongs to. The async context of the error is not enough: the callbacks of a
 * connection run in the context of the attempt that opened it, even when they belong to a later attempt that reuses it.
 * In order:
 *
 * 1. If no other attempt is running, the context is right.
 * 2. The throw usually destroys the only callback that could settle the victim's promise. A garbage collection proves
 *    that, and the victim fails.
 * 3. Otherwise an error from a timer or a promise belongs to its context.
 * 4. An error from an I/O callback may belong to any attempt. Attempts that do not finish soon are reported as stuck, and
 *    the worker runs them again in processes of their own.
 */

const STUCK_AFTER_MS = 5_000;
const WITHHELD =
  'Uncaught error. Its text is withheld, because it may be that of an encrypted task in the same process.';
/**
 * The async resources of timers, `process.nextTick` and promises. A promise has its own only while an async hook is enabled.
 * Otherwise it has that of the event loop: `process` between two timers or immediates, and a plain object elsewhere.
 */
const NON_IO_RESOURCES: ReadonlySet<string | undefined> = new Set([
  'Timeout',
  'Immediate',
  'TickObject',
  'Promise',
  'process',
  'Object',
]);

export interface UncaughtErrorsOptions {
  readonly running: () => Iterable<RunningAttempt>;
  /** Called for an error that fails no attempt. */
  readonly onUnattributed: (context: RunningAttempt | undefined, error: TaskError) => void;
  readonly onStuck: (error: TaskError) => void;
  /** Whether the process has run a task with another encryption key than this attempt. Without one: with any key. */
  readonly hasRunOtherKey: (attempt: RunningAttempt | undefined) => boolean;
}

interface Incident {
  readonly context: RunningAttempt | undefined;
  readonly failure: Failure;
  readonly isFromIo: boolean;
}

export class UncaughtErrors {
  readonly #options: UncaughtErrorsOptions;
  readonly #incidents: Incident[] = [];
  #stuckTimer: NodeJS.Timeout | undefined;

  constructor(options: UncaughtErrorsOptions) {
    this.#options = options;
  }

  /** Must be called from the `uncaughtException` listener itself, where the async resource of the error is current. */
  handle(context: RunningAttempt | undefined, failure: Failure): void {
    const incident = { context, failure, isFromIo: isInIoCallback() };
    if (this.#unfinished().every((attempt) => attempt === context)) return this.#blameContext(incident);
    // Deferred, because the thrown value keeps the callback reachable until the listener has returned.
    if (this.#incidents.push(incident) === 1) setImmediate(() => this.#investigate(this.#incidents.splice(0)));
  }

  #investigate(incidents: readonly Incident[]): void {
    collectGarbage();
    const victims = this.#unfinished().filter((attempt) => attempt.isUnreachable);
    // With more victims than errors, some are bystanders, and it is unknown which.
    const isAmbiguous = victims.length > incidents.length;
    for (const incident of incidents) {
      const candidates = isAmbiguous ? [] : victims.filter((attempt) => !attempt.ended);
      const victim = candidates.find((attempt) => attempt === incident.context) ?? candidates[0];
      if (victim !== undefined) this.#blame(victim, incident);
      else if (incident.isFromIo || isAmbiguous) this.#suspectAll(incident);
      else this.#blameContext(incident);
    }
  }

  #blame(attempt: RunningAttempt, { context, failure, isFromIo }: Incident): void {
    const isCertain = attempt === context && !isFromIo;
    attempt.end(isCertain ? failure : { ...failure, error: this.#toSafeError(failure.error, attempt) });
  }

  /** The text may quote a value of another task, and must not be stored without the key of that task. */
  #toSafeError(error: TaskError, attempt: RunningAttempt | undefined): TaskError {
    if (!this.#options.hasRunOtherKey(attempt)) return error;
    return { code: error.code, message: WITHHELD, stack: keepFrames(error.stack ?? '') };
  }

  #blameContext(incident: Incident): void {
    const { context, failure } = incident;
    if (context !== undefined && !context.ended) this.#blame(context, incident);
    else this.#options.onUnattributed(context, failure.error);
  }

  #suspectAll({ context, failure }: Incident): void {
    this.#options.onUnattributed(context, failure.error);
    const report = () => this.#options.onStuck(this.#toSafeError(failure.error, undefined));
    this.#stuckTimer ??= setTimeout(report, STUCK_AFTER_MS);
  }

  #unfinished(): readonly RunningAttempt[] {
    return [...this.#options.running()].filter((attempt) => !attempt.ended);
  }
}

/** Returns the stack frames in the text of an error, which quote no value. */
export function keepFrames(text: string): string {
  return ['[withheld]', ...(text.match(/^ {4}at .*:\d+:\d+\)?$/gm) ?? [])].join('\n');
}

/** Whether the running code was called by a socket, pipe or other handle that several attempts may share. */
export function isInIoCallback(): boolean {
  return !NON_IO_RESOURCES.has(executionAsyncResource().constructor?.name);
}
