import { closeSync, openSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { Child } from '@reeve/command/processes/child';
import { identityEnvironment } from '@reeve/command/settings';
import { Coordinators } from './coordinators.ts';

/** The session timeout of masters and workers. A coordinator grants 2 to 20 ticks. */
export const SESSION_TIMEOUT_MS = 2_000;
const TICK_MS = SESSION_TIMEOUT_MS / 20;

/** A master or worker. */
export interface Member {
  /** `masterId` or `workerId`. */
  readonly id: string;
  readonly child: Child;
}

export interface ClusterOptions {
  readonly directory: string;
  /** Slots per worker. */
  readonly slots: number;
  readonly coordinators: number;
  /** Aborted when the demo is interrupted. */
  readonly stop: AbortSignal;
}

/** The `reeve` processes of the demo. All their files are in one temporary directory. */
export class Cluster {
  readonly coordinators: Coordinators;
  readonly #directory: string;
  readonly #log: number;
  readonly #slots: number;
  readonly #stop: AbortSignal;
  readonly #children = new Set<Child>();
  #workers = 0;
  #isStopped = false;

  constructor({ directory, slots, coordinators: count, stop }: ClusterOptions) {
    this.#directory = directory;
    this.#slots = slots;
    this.#stop = stop;
    this.#log = openSync(join(directory, 'processes.log'), 'a');
    const start = (name: string, args: readonly string[]) => this.#start(name, args);
    this.coordinators = new Coordinators({ directory, count, tickMs: TICK_MS, start });
  }

  get connect(): string {
    return this.coordinators.connect;
  }

  async startMaster(name: string): Promise<Member> {
    const child = this.#start(name, ['master', '--name', name, ...this.#session()]);
    return { id: String((await child.ready).masterId), child };
  }

  async startWorker(): Promise<Member> {
    this.#workers += 1;
    const name = `worker-${this.#workers}`;
    const handlers = fileURLToPath(import.meta.resolve('#demo-handlers'));
    const work = ['--handlers', handlers, '--slots', String(this.#slots), '--drain', '1s'];
    const child = this.#start(name, ['worker', '--name', name, ...work, ...this.#session()]);
    return { id: String((await child.ready).workerId), child };
  }

  /** Kills all processes and waits for them to exit. */
  async end(): Promise<void> {
    this.kill();
    await Promise.all([...this.#children].map((child) => child.exited));
    closeSync(this.#log);
  }

  /** Sends SIGKILL to all remaining processes. */
  kill(): void {
    this.#isStopped = true;
    for (const child of this.#children) child.kill();
  }

  /** The last log lines of all processes, for error reports. */
  logTail(): string {
    return readFileSync(join(this.#directory, 'processes.log'), 'utf8').split('\n').slice(-20).join('\n');
  }

  #session(): readonly string[] {
    return ['--connect', this.connect, '--session-timeout', `${SESSION_TIMEOUT_MS}ms`];
  }

  #start(name: string, args: readonly string[]): Child {
    const env = identityEnvironment({ auth: [], tls: undefined });
    const child = new Child({ name, args: [...args, '--log-level', 'info'], log: this.#log, env, stop: this.#stop });
    this.#children.add(child);
    void child.exited.then(() => this.#expireSession(child));
    return child;
  }

  /** Expires the session of a killed process immediately, as `reeve up` and the crash watcher do. */
  async #expireSession({ resources }: Child): Promise<void> {
    if (resources === undefined || this.#isStopped) return;
    const { expireSession } = await import('@reeve/agent/expire-session');
    // If this fails, the session expires on its own.
    await expireSession(resources, { servers: this.connect }).catch(() => undefined);
  }
}
