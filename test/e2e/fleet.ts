import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { pathToFileURL } from 'node:url';
import type { Random } from '@reeve/base';
import { eventually, type ProcessExit, reeveCommand, TestProcess, thisBuild } from '@reeve/testkit';

/** Returns the argv of a `reeve` command. */
export function reeve(...words: readonly string[]): readonly string[] {
  return reeveCommand(words);
}

/** The exit code for an unreachable coordinator. */
const UNREACHABLE = 4;

/** A master or worker process that a test can kill, pause and restart. */
export class Member {
  readonly role: 'master' | 'worker';
  readonly name: string;
  readonly #words: readonly string[];
  #starts = 0;
  #givenUp = 0;
  #process: TestProcess | undefined;

  constructor(role: 'master' | 'worker', name: string, words: readonly string[]) {
    this.role = role;
    this.name = name;
    this.#words = words;
  }

  /** The number of automatic restarts after it found no coordinator. */
  get givenUp(): number {
    return this.#givenUp;
  }

  get running(): boolean {
    return this.#process?.running ?? false;
  }

  get output(): string {
    return `${this.#process?.stdout ?? ''}${this.#process?.stderr ?? ''}`;
  }

  /** The name of the current process in ledgers. It differs for each start. */
  get incarnation(): string {
    return `${this.name}.${this.#starts}`;
  }

  /**
   * Starts the process. Like a supervisor, restarts it whenever it exits because no coordinator was reachable.
   *
   * Handlers can import Reeve from `REEVE_ENTRY`.
   */
  start(): void {
    this.#starts += 1;
    const entry = pathToFileURL(join(thisBuild.directory, 'dist/index.js')).href;
    const env = { LEDGER_NAME: this.incarnation, REEVE_ENTRY: entry };
    this.#process = new TestProcess(reeveCommand([this.role, ...this.#words, '--name', this.name]), { env });
    void this.#process.exited.then(({ code }) => {
      if (code !== UNREACHABLE) return;
      this.#givenUp += 1;
      this.start();
    });
  }

  /** Waits until a master has a role, or a worker is registered. */
  async ready(): Promise<void> {
    const takesPart = () => {
      if (/"role"|registered/.test(this.output)) return true;
      throw new Error(`it has said: ${this.output.slice(-4_000)}`);
    };
    await eventually(takesPart, { what: `${this.name} is ready`, deadlineMs: 30_000 });
  }

  async kill(): Promise<void> {
    this.#process?.kill('SIGKILL');
    await this.#process?.exited;
  }

  /** Returns the pids of its child processes that run `program`. */
  helpers(program: string): readonly number[] {
    const { stdout } = spawnSync('ps', ['-o', 'pid=,args=', '--ppid', `${this.#process?.pid}`], { encoding: 'utf8' });
    const lines = stdout.split('\n').filter((line) => line.includes(program));
    return lines.map((line) => Number.parseInt(line, 10));
  }

  pause(): void {
    this.#process?.kill('SIGSTOP');
  }

  resume(): void {
    this.#process?.kill('SIGCONT');
  }

  /** Resolves when the current process exits. */
  get exited(): Promise<ProcessExit> | undefined {
    return this.#process?.exited;
  }

  async stop(): Promise<void> {
    await this.#process?.stop(20_000);
  }
}

/** Picks a random element. */
export function pick<T>(choices: readonly T[], random: Random): T {
  return choices[Math.floor(random() * choices.length)] as T;
}
