import { mkdtempSync, rmSync } from 'node:fs';
import { createServer } from 'node:net';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { RIGHTS } from '@reeve/console/rights';
import { Measured } from './processes.ts';

const handlers = fileURLToPath(new URL('../../bench/fixtures/noop.mjs', import.meta.url));
const program = fileURLToPath(new URL('../../bench/fixtures/program.mjs', import.meta.url));

/** Where handlers run: a process for each attempt, one that many share, or the program that the worker is a part of. */
export const WORKER_KINDS = ['processes', 'shared', 'program'] as const;

/** How large a fleet a benchmark runs on. */
export interface FleetSize {
  readonly masters: number;
  /** How many attempts a worker runs at the same time. */
  readonly slots: number;
  /** `processes` unless given. */
  readonly worker?: (typeof WORKER_KINDS)[number];
  /** How many finished tasks are kept, if not as many as usual. */
  readonly retainMax?: number;
}

/** A web console, and a key that may do all. */
export interface ServedConsole {
  readonly process: Measured;
  readonly origin: string;
  readonly key: string;
}

/** A coordinator that syncs every write to disk, masters, and workers on demand: a process each. */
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

  /** Starts coordinator and masters; resolves when there is a primary. */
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

  /** Resolves when the master leads, or follows. */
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

  /** A web console, and what lets a program in. */
  async addConsole(): Promise<ServedConsole> {
    const process = new Measured('console', ['console', '--connect', this.connect, '--port', '0']);
    this.#processes.push(process);
    const { origin } = new URL(await process.said(/http:\S+/));
    const words = ['token', 'create', `bench-${this.#processes.length}`, '--may', RIGHTS.join()];
    const key = await new Measured('token', [...words, '--connect', this.connect]).said(/reeve_\S+/);
    return { process, origin, key };
  }

  /** Runs a command to its end. */
  async run(name: string, words: readonly string[]): Promise<void> {
    await new Measured(name, [name, '--connect', this.connect, ...words]).ended();
  }

  /** Stops all of it and removes its data. */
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
