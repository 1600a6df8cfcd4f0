import type { AttemptResult, AttemptSpec, WorkerSettings } from '@reeve/execution';
import type { ReportedRunning } from './turn-schemas.ts';

type Output = NonNullable<ReportedRunning['output']>;
type ServedTaskLogs = NonNullable<WorkerSettings['taskLogs']>;

interface LiveLogStore {
  writeAt(attempt: AttemptSpec, output: Output): void;
  ended(attempt: AttemptSpec, result: Pick<AttemptResult, 'kind'>): void;
  forget(attempt: AttemptSpec): void;
}

/** The logs that a console serves in place of its HTTP workers. */
export interface ServedLiveLogs extends ServedTaskLogs {
  readonly logs: ServedTaskLogs['logs'] & LiveLogStore;
  stop(): Promise<void>;
}

/** Passes the output of one HTTP worker to the console's logs, and ends each log however its attempt leaves. */
export class LiveLogs {
  readonly #open = new Map<string, AttemptSpec>();
  #store: LiveLogStore | undefined;

  constructor(store: LiveLogStore | undefined) {
    this.#store = store;
  }

  write(spec: AttemptSpec, output: Output): void {
    this.#open.set(spec.taskId, spec);
    this.#store?.writeAt(spec, output);
  }

  /**
   * Writes the last output of an attempt. If the worker sent none, drops the live log, which would otherwise be shown
   * instead of the task's record and lack its last lines.
   */
  complete(spec: AttemptSpec, rest: Output | undefined): void {
    if (rest === undefined) this.#store?.forget(spec);
    else this.write(spec, rest);
  }

  ended(taskId: string, result: Pick<AttemptResult, 'kind'> = { kind: 'failed' }): void {
    const spec = this.#open.get(taskId);
    if (spec === undefined) return;
    this.#open.delete(taskId);
    this.#store?.ended(spec, result);
  }

  close(): void {
    for (const taskId of this.#open.keys()) this.ended(taskId);
    this.#store = undefined;
  }
}
