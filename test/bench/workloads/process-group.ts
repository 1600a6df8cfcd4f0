import { type ChildProcess, fork, type SpawnOptions, spawn } from 'node:child_process';
import { once } from 'node:events';
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { cpuOf, familyOf, readFamilyCpuS, readFamilyMiB } from '../processes.ts';

const DEADLINE_MS = 120_000;
const POLL_MS = 2;

export const ROLES = ['client', 'server', 'master', 'history', 'worker'] as const;

/** `server` is the coordinators, a peer's database, or `reeve serve` with all its components. */
export type Role = (typeof ROLES)[number];

/** The processes and the data directory of one measurement. */
export class ProcessGroup {
  readonly directory = mkdtempSync(join(tmpdir(), 'reeve-bench-'));
  readonly #roles = new Map<ChildProcess, Role>();
  readonly #killSignals = new Map<ChildProcess, SpawnOptions['killSignal']>();
  #failure: string | undefined;

  constructor() {
    process.once('exit', this.#destroy);
  }

  spawn(role: Role, [program = '', ...args]: readonly string[], options: SpawnOptions = {}): ChildProcess {
    const child = spawn(program, args, { stdio: 'ignore', ...options });
    this.#killSignals.set(child, options.killSignal);
    return this.#add(role, child);
  }

  /** Starts a Node.js script with an IPC channel. */
  fork(role: Role, script: string, args: readonly string[]): ChildProcess {
    return this.#add(role, fork(script, args));
  }

  /** Polls until the condition holds. Throws if a process exits or the deadline passes, so that neither yields a figure. */
  async until(what: string, condition: () => boolean | Promise<boolean>): Promise<void> {
    const deadlineMs = performance.now() + DEADLINE_MS;
    while (!(await condition())) {
      if (this.#failure !== undefined) throw new RangeError(this.#failure);
      if (performance.now() > deadlineMs) throw new RangeError(`Timed out after ${DEADLINE_MS} ms waiting for ${what}`);
      await sleep(POLL_MS);
    }
  }

  /** The CPU seconds that each role has used so far. The client is this process. */
  readCpuS(): Record<Role, number> {
    const cpuS = { client: cpuOf(process.pid), server: 0, master: 0, history: 0, worker: 0 };
    for (const [{ pid = 0 }, role] of this.#roles) cpuS[role] += role === 'server' ? readFamilyCpuS(pid) : cpuOf(pid);
    return cpuS;
  }

  /** The resident memory of all processes but the workers. */
  readServerMiB(): number {
    let mib = 0;
    for (const [{ pid = 0 }, role] of this.#roles) if (role !== 'worker') mib += readFamilyMiB(pid);
    return mib;
  }

  /** Kills the processes with these roles. */
  async kill(roles: readonly Role[]): Promise<void> {
    for (const [child, role] of this.#roles) {
      if (roles.includes(role) && this.#kill(child)) await once(child, 'exit');
    }
  }

  /** Kills all processes and deletes the directory. */
  async stop(): Promise<void> {
    await this.kill(ROLES);
    process.off('exit', this.#destroy);
    this.#destroy();
  }

  #kill(child: ChildProcess): boolean {
    const signal = this.#killSignals.get(child);
    if (signal !== undefined || this.#roles.get(child) !== 'server') return child.kill(signal ?? 'SIGKILL');
    // The children of a server would outlive it, and write to the directory while it is deleted.
    const descendants = child.pid === undefined ? [] : familyOf(child.pid).slice(1);
    if (!child.kill('SIGKILL')) return false;
    for (const pid of descendants) killIfRunning(pid);
    return true;
  }

  #add(role: Role, child: ChildProcess): ChildProcess {
    this.#roles.set(child, role);
    const command = child.spawnargs.join(' ').slice(0, 200);
    child.once('error', (error) => {
      this.#failure ??= `Cannot start ${child.spawnfile}: ${error.message}`;
    });
    child.once('exit', (code, signal) => {
      this.#failure ??= `A ${role} process exited with ${code ?? signal}: ${command}`;
    });
    return child;
  }

  readonly #destroy = (): void => {
    for (const child of this.#roles.keys()) this.#kill(child);
    rmSync(this.directory, { recursive: true, force: true, maxRetries: 3 });
  };
}

function killIfRunning(pid: number): void {
  try {
    process.kill(pid, 'SIGKILL');
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ESRCH') throw error;
  }
}
