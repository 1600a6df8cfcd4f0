import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { readdirSync, readFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';

const cli = fileURLToPath(new URL('../../../bin/reeve.js', import.meta.url));
const LOG_CHARACTERS_MAX = 16 * 1024;
/** Linux counts CPU time in hundredths of a second (USER_HZ). */
const TICK_S = 0.01;

/** A benchmark process, with the CPU time and memory of its process tree. */
export class Measured {
  readonly name: string;
  readonly #child: ChildProcess;
  #log = '';
  #onLog: () => void = () => {};

  /** @param program a Node script; default: the `reeve` command */
  constructor(name: string, words: readonly string[], program = cli) {
    this.name = name;
    this.#child = spawn(process.execPath, [...process.execArgv, program, ...words], {
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.setEncoding('utf8').on('data', (text: string) => {
        this.#log = (this.#log + text).slice(-LOG_CHARACTERS_MAX);
        this.#onLog();
      });
    }
  }

  /** Waits until the log matches `pattern`. */
  async logged(pattern: RegExp): Promise<this> {
    await this.said(pattern);
    return this;
  }

  /** Waits for the first match in the log and returns it. */
  async said(pattern: RegExp): Promise<string> {
    return await new Promise<string>((resolve, reject) => {
      this.#child.once('exit', () => reject(new RangeError(`${this.name} ended:\n${this.#log}`)));
      this.#onLog = () => {
        const [found] = pattern.exec(this.#log) ?? [];
        if (found !== undefined) resolve(found);
      };
      this.#onLog();
    });
  }

  /** Seconds of CPU used so far, children included. */
  get cpuS(): number {
    return readFamilyCpuS(this.#child.pid ?? 0);
  }

  /** Memory in MiB, including children. Shared pages count once. */
  get memoryMb(): number {
    return readFamilyMiB(this.#child.pid ?? 0);
  }

  /** The private memory in MiB of this process and each child, by its `reeve` command. */
  get privateMbByCommand(): ReadonlyMap<string, number> {
    const findCommand = (pid: number) =>
      /\.js\0([a-z]+)/.exec(readFileSync(`/proc/${pid}/cmdline`, 'utf8'))?.[1] ?? String(pid);
    return new Map(familyOf(this.#child.pid ?? 0).map((pid) => [findCommand(pid), readMemory(pid).ownMb]));
  }

  /** Peak memory in MiB, without children. */
  get peakMb(): number {
    return Number(/^VmHWM:\s+(\d+)/m.exec(readFileSync(`/proc/${this.#child.pid}/status`, 'utf8'))?.[1]) / 1024;
  }

  /** Suspends the process until `work` is done. Its sockets stay open but silent. */
  async frozen(work: () => Promise<unknown>): Promise<void> {
    this.#child.kill('SIGSTOP');
    await work().finally(() => this.#child.kill('SIGCONT'));
  }

  /** Waits until the process exits, and returns the end of its log. */
  async ended(): Promise<string> {
    const [code] = await once(this.#child, 'close');
    if (code !== 0) throw new RangeError(`${this.name} ended with exit code ${code}:\n${this.#log}`);
    return this.#log;
  }

  /** Sends SIGKILL. */
  async kill(): Promise<void> {
    this.#child.kill('SIGKILL');
    await once(this.#child, 'exit');
  }

  async stop(): Promise<void> {
    if (this.#child.exitCode !== null || this.#child.signalCode !== null) return;
    this.#child.kill('SIGTERM');
    await once(this.#child, 'exit');
  }
}

export function readFamilyCpuS(root: number): number {
  return familyOf(root).reduce((sum, pid) => sum + cpuOf(pid), 0);
}

export function readFamilyMiB(root: number): number {
  const parts = familyOf(root).map(readMemory);
  const own = parts.reduce((sum, part) => sum + part.ownMb, 0);
  return own + Math.max(...parts.map((part) => part.sharedMb));
}

/** Returns a process, then its descendants. */
export function familyOf(root: number): readonly number[] {
  const parents = new Map<number, number>();
  for (const entry of readdirSync('/proc')) {
    const pid = Number(entry);
    if (Number.isInteger(pid)) parents.set(pid, Number(readStat(pid)[1] ?? 0));
  }
  const family = [root];
  for (const member of family) {
    for (const [pid, parent] of parents) if (parent === member) family.push(pid);
  }
  return family;
}

/** Returns a process's private memory and its shareable memory, such as Node's code. */
function readMemory(pid: number): { readonly ownMb: number; readonly sharedMb: number } {
  try {
    const rollup = readFileSync(`/proc/${pid}/smaps_rollup`, 'utf8');
    const sumOf = (kind: string) =>
      [...rollup.matchAll(new RegExp(`^${kind}_\\w+:\\s+(\\d+) kB`, 'gm'))].reduce(
        (sum, [, kb]) => sum + Number(kb),
        0,
      ) / 1024;
    return { ownMb: sumOf('Private'), sharedMb: sumOf('Shared') };
  } catch {
    return { ownMb: 0, sharedMb: 0 };
  }
}

/** Returns the CPU seconds that a process has used, without its children. */
export function cpuOf(pid: number): number {
  const fields = readStat(pid);
  return (Number(fields[11] ?? 0) + Number(fields[12] ?? 0)) * TICK_S;
}

/** Returns the fields of /proc/PID/stat from the state onwards, or none if the process is gone. */
function readStat(pid: number): readonly string[] {
  try {
    const line = readFileSync(`/proc/${pid}/stat`, 'utf8');
    return line.slice(line.lastIndexOf(')') + 2).split(' ');
  } catch {
    return [];
  }
}
