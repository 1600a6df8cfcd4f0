import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { RIGHTS } from '@reeve/console/rights';
import { Measured } from './processes.ts';

const handlers = fileURLToPath(new URL('../../bench/fixtures/noop.mjs', import.meta.url));
const program = fileURLToPath(new URL('../../bench/fixtures/program.mjs', import.meta.url));

/** Where handlers run: in isolated processes, in a shared process, or inside the application. */
export const WORKER_KINDS = ['processes', 'shared', 'program'] as const;

/** The size of a benchmark cluster. */
export interface FleetSize {
  readonly masters: number;
  /** Concurrent attempts per worker. */
  readonly slots: number;
  /** Default: `processes`. */
  readonly worker?: (typeof WORKER_KINDS)[number];
  /** Overrides the number of finished tasks that are retained. */
  readonly retainMax?: number;
}

/** A web console and an API key with all rights. */
export interface ServedConsole {
  readonly process: Measured;
  readonly origin: string;
  readonly key: string;
}

/** A benchmark cluster of separate processes: a coordinator that fsyncs every write, masters, and workers on demand. */
export class Fleet {
  readonly connect: string;
  readonly #directory: string;
  readonly #processes: Measured[] = [];
  readonly size: FleetSize;

  private constructor(port: number, size: FleetSize) {
    this.connect = `127.0.0.1:${port}`;
    this.#directory = mkdtempSync(join(tmpdir(), 'reeve-bench-'));
    this.size = size;
  }

  /** Starts the coordinator and the masters. Resolves when there is a primary. */
  static async start(size: FleetSize): Promise<Fleet> {
    const port = await freePort();
    const fleet = new Fleet(port, size);
    await fleet.#add('coordinator', ['--data-dir', fleet.#directory, '--port', `${port}`], /coordinator started/);
    for (let n = 1; n <= size.masters; n += 1) await fleet.addMaster(n === 1 ? 'primary' : 'backup');
    return fleet;
  }

  get #places(): readonly string[] {
    return [this.size.worker === 'shared' ? '--concurrency' : '--slots', `${this.size.slots}`];
  }

  get coordinator(): Measured {
    return this.#processes[0] as Measured;
  }

  get processes(): readonly Measured[] {
    return this.#processes;
  }

  /** Resolves when the master has taken the given role. */
  addMaster(role: 'primary' | 'backup'): Promise<Measured> {
    const { retainMax } = this.size;
    const retain = retainMax === undefined ? [] : ['--retain-max', `${retainMax}`, '--retain-size', '8G'];
    return this.#add('master', ['--connect', this.connect, ...retain], role === 'primary' ? /elected/ : /"role"/);
  }

  /** Resolves when the worker is registered. */
  addWorker(places?: readonly string[]): Promise<Measured> {
    if (places === undefined && this.size.worker === 'program') {
      const process = new Measured('worker', [this.connect, `${this.size.slots}`], program);
      this.#processes.push(process);
      return process.logged(/registered/);
    }
    return this.#add(
      'worker',
      ['--connect', this.connect, '--handlers', handlers, ...(places ?? this.#places)],
      /registered/,
    );
  }

  addHistory(): Promise<Measured> {
    return this.#add(
      'history',
      ['--connect', this.connect, '--port', '0', '--data-dir', join(this.#directory, 'history')],
      /History started/,
    );
  }

  /** Starts a web console and creates an API key. */
  async addConsole(): Promise<ServedConsole> {
    const process = new Measured('console', ['console', '--connect', this.connect, '--port', '0']);
    this.#processes.push(process);
    const { origin } = new URL(await process.said(/http:\S+/));
    const words = ['token', 'create', `bench-${this.#processes.length}`, '--may', RIGHTS.join()];
    const key = await new Measured('token', [...words, '--connect', this.connect]).said(/reeve_\S+/);
    return { process, origin, key };
  }

  /** Runs a command until it exits, and returns the end of its output. */
  run(name: string, words: readonly string[]): Promise<string> {
    return new Measured(name, [name, '--connect', this.connect, ...words]).ended();
  }

  /** Stops all processes and deletes their data. */
  async stop(): Promise<void> {
    for (const process of [...this.#processes].reverse()) await process.stop();
    rmSync(this.#directory, { recursive: true, force: true });
  }

  async #add(role: string, words: readonly string[], ready: RegExp): Promise<Measured> {
    const process = new Measured(role, [role, ...words]);
    this.#processes.push(process);
    return process.logged(ready);
  }
}

async function freePort(): Promise<number> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
  const { port } = server.address() as { port: number };
  await new Promise((resolve) => server.close(resolve));
  return port;
}
