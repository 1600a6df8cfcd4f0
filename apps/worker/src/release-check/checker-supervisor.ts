import { CodedError } from '@reeve/base';
import {
  type CheckedTask,
  type LoadedRelease,
  type ReadChild,
  type ReleaseRunner,
  toUnchecked,
  toVerdict,
  type Verdict,
} from '@reeve/durable/release-check';
import { CheckerProcess, type CheckerProcessOptions, type ProcessEnd } from './checker-process.ts';

/** Each such task costs a timeout and a new process, so the further tasks of its handler are left out. */
const FATAL_TASKS_MAX = 3;

class CheckStoppedError extends CodedError<{ readonly code: 'aborted' }> {}

/** Replays tasks in one process. If a handler blocks or ends it, the tasks in flight are replayed alone to find the cause. */
export class CheckerSupervisor implements ReleaseRunner {
  readonly #options: Omit<CheckerProcessOptions, 'readChild'>;
  readonly #fatalTasks = new Map<string, number>();
  #readChild: ReadChild | undefined;
  #process: CheckerProcess | undefined;
  /** Resolves when no task is being replayed alone. */
  #isolation: Promise<unknown> = Promise.resolve();
  #isStopped = false;

  constructor(options: Omit<CheckerProcessOptions, 'readChild'>) {
    this.#options = options;
  }

  async load(readChild: ReadChild): Promise<LoadedRelease> {
    this.#readChild = readChild;
    return this.#open().loaded;
  }

  async check(task: CheckedTask): Promise<Verdict> {
    for (let seen: unknown; seen !== this.#isolation; await seen) seen = this.#isolation;
    const result = await this.#try(task);
    if (!('end' in result)) return result;
    const alone = this.#isolation.then(() => this.#checkAlone(task));
    this.#isolation = alone.catch(() => {});
    return alone;
  }

  async stop(): Promise<void> {
    this.#isStopped = true;
    await this.#process?.stop();
  }

  kill(): void {
    this.#isStopped = true;
    this.#process?.kill();
  }

  async #checkAlone(task: CheckedTask): Promise<Verdict> {
    const result = await this.#try(task);
    if (!('end' in result)) return result;
    const handler = toHandlerName(task);
    this.#fatalTasks.set(handler, (this.#fatalTasks.get(handler) ?? 0) + 1);
    return result.end.kind === 'blocked'
      ? toVerdict('hangs', 'would hang: the handler blocks the event loop')
      : toVerdict('would_fail', `would end the worker's process (${result.end.how})`);
  }

  async #try(task: CheckedTask): Promise<Verdict | { readonly end: ProcessEnd }> {
    if ((this.#fatalTasks.get(toHandlerName(task)) ?? 0) >= FATAL_TASKS_MAX)
      return toUnchecked('other tasks of this handler have blocked or ended the process');
    const process = this.#open();
    await process.loaded;
    return (await process.check(task)) ?? { end: process.end as ProcessEnd };
  }

  #open(): CheckerProcess {
    if (this.#isStopped) throw new CheckStoppedError({ code: 'aborted' }, 'The check was aborted.');
    if (this.#process === undefined || this.#process.end !== undefined)
      this.#process = new CheckerProcess({ ...this.#options, readChild: this.#readChild as ReadChild });
    return this.#process;
  }
}

function toHandlerName({ spec: { work } }: CheckedTask): string {
  return work.kind === 'handler' ? work.handler : '';
}
