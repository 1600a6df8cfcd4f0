import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { createInterface } from 'node:readline';
import type { Readable } from 'node:stream';
import { setTimeout } from '@reeve/base/timers';
import { eventually } from './eventually.ts';
import { checkLogLines } from './forbidden-events.ts';
import { reapLater, release } from './reaper.ts';
import { atTestEnd } from './test-end.ts';
import { TestkitError } from './testkit-error.ts';

const OUTPUT_CHARACTERS_MAX = 4 * 1024 * 1024;

/** Options for starting a process. */
export interface ProcessOptions {
  readonly cwd?: string;
  /** Added to the environment of the test. */
  readonly env?: Readonly<Record<string, string>>;
  /** A line of output, or a condition, that signals readiness. Default: ready at once. */
  readonly ready?: RegExp | (() => boolean | Promise<boolean>);
  /** Milliseconds to wait for readiness. Default: 20 s. */
  readonly readyDeadlineMs?: number;
  /** Text for standard input. */
  readonly input?: string;
  /**
   * Called with each line of standard output. A returned string is written to standard input as a line. With this
   * option, standard input stays open.
   */
  readonly answer?: (line: string) => string | undefined | Promise<string | undefined>;
}

/** The exit code or signal of a process. */
export interface ProcessExit {
  readonly code: number | null;
  readonly signal: NodeJS.Signals | null;
}

/** A child process in its own process group, which is killed after the test file. */
export class TestProcess {
  readonly argv: readonly string[];
  /** Resolves when the process has exited and its output is complete. */
  readonly exited: Promise<ProcessExit>;
  readonly #child: ChildProcess;
  #exit: ProcessExit | undefined;
  #stdout = '';
  #stderr = '';

  constructor(argv: readonly string[], options: ProcessOptions) {
    this.argv = argv;
    const [file = '', ...rest] = argv;
    const env = { ...process.env, ...options.env };
    this.#child = spawn(file, rest, { cwd: options.cwd, env, detached: true, stdio: 'pipe' });
    this.#child.stdout?.setEncoding('utf8').on('data', (text: string) => {
      this.#stdout = (this.#stdout + text).slice(-OUTPUT_CHARACTERS_MAX);
    });
    this.#child.stderr?.setEncoding('utf8').on('data', (text: string) => {
      this.#stderr = (this.#stderr + text).slice(-OUTPUT_CHARACTERS_MAX);
    });
    if (this.#child.stderr) createInterface({ input: this.#child.stderr }).on('line', checkLogLines);
    this.#child.stdin?.on('error', () => {}).write(options.input ?? '');
    if (options.answer === undefined) this.#child.stdin?.end();
    else this.#replyToLines(options.answer);
    this.exited = this.#observeExit();
    const forget = atTestEnd(() => this.#destroy());
    const { pid } = this.#child;
    if (pid !== undefined) reapLater(pid);
    this.#child.once('close', () => {
      forget();
      if (pid !== undefined) release(pid);
    });
  }

  get pid(): number | undefined {
    return this.#child.pid;
  }

  get running(): boolean {
    return this.#exit === undefined;
  }

  /** The last 4 Mi characters of standard output. */
  get stdout(): string {
    return this.#stdout;
  }

  /** The last 4 Mi characters of standard error. */
  get stderr(): string {
    return this.#stderr;
  }

  /** Sends `signal` to the whole process group. Does nothing if the group has exited. */
  kill(signal: NodeJS.Signals): void {
    if (this.pid === undefined) return;
    try {
      process.kill(-this.pid, signal);
    } catch {
      // ESRCH: the group has already exited.
    }
  }

  /** Writes a line to standard input. Needs the `answer` option. */
  write(line: string): void {
    this.#child.stdin?.write(`${line}\n`);
  }

  /** Sends SIGTERM, then SIGKILL after `deadlineMs`. */
  async stop(deadlineMs = 5_000): Promise<ProcessExit> {
    this.kill('SIGTERM');
    const impatient = setTimeout(() => this.kill('SIGKILL'), deadlineMs);
    const exit = await this.exited;
    clearTimeout(impatient);
    return exit;
  }

  /** Waits until the output matches `pattern`. Fails at once if the process exits first. */
  async line(pattern: RegExp, deadlineMs = 20_000): Promise<RegExpExecArray> {
    const match = () => pattern.exec(this.#stdout) ?? pattern.exec(this.#stderr);
    return this.until(match, { deadlineMs, what: `${this.argv[0]} writes ${pattern}` });
  }

  /** Like `eventually`, but fails at once, with the output, if the process exits first. */
  async until<T>(
    condition: () => T | Promise<T>,
    awaited: { deadlineMs: number; what: string },
  ): Promise<NonNullable<T>> {
    const met = await eventually(async () => (await condition()) || (this.running ? undefined : this.#exit), awaited);
    if (met === this.#exit) throw this.#failure(awaited.what);
    return met as NonNullable<T>;
  }

  #failure(what: string): TestkitError {
    const tail = `${this.#stdout}\n${this.#stderr}`.slice(-4_000);
    const message = `the process exited (${JSON.stringify(this.#exit)}) before: ${what}\n${this.argv.join(' ')}\n${tail}`;
    return new TestkitError({ code: 'process_failed' }, message);
  }

  #replyToLines(answer: NonNullable<ProcessOptions['answer']>): void {
    createInterface({ input: this.#child.stdout as Readable }).on('line', async (line) => {
      const reply = await answer(line);
      if (reply !== undefined) this.write(reply);
    });
  }

  async #observeExit(): Promise<ProcessExit> {
    try {
      const [code, signal] = (await once(this.#child, 'close')) as [number | null, NodeJS.Signals | null];
      this.#exit = { code, signal };
    } catch (error) {
      this.#stderr += String(error);
      this.#exit = { code: 127, signal: null };
    }
    return this.#exit;
  }

  async #destroy(): Promise<void> {
    this.kill('SIGKILL');
    await this.exited;
  }
}

/**
 * Starts a process and waits until it is ready.
 *
 * @throws TestkitError `process_failed` if it exits first, `did_not_happen` on timeout
 */
export async function startProcess(argv: readonly string[], options: ProcessOptions = {}): Promise<TestProcess> {
  const started = new TestProcess(argv, options);
  const { ready, readyDeadlineMs = 20_000 } = options;
  if (ready instanceof RegExp) await started.line(ready, readyDeadlineMs);
  else if (ready !== undefined) {
    await started.until(ready, { deadlineMs: readyDeadlineMs, what: `${argv.join(' ')} is ready` });
  }
  return started;
}
