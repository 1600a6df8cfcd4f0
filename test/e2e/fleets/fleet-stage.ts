import { existsSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { type Client, connect as openSession } from '@reeve/client';
import { FleetStore, type StoredFleet, type WorkerProcess } from '@reeve/fleets';
import { connect, type Reeve } from '@reeve/sdk';
import {
  atTestEnd,
  type Engine,
  eventually,
  type ProcessExit,
  startReeveCoordinator,
  TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import { Member, reeve } from '../fleet.ts';

const START_MS_MAX = 30_000;
const handlers = fileURLToPath(new URL('../fixtures/ledger-handlers.mjs', import.meta.url));

/** A roll for tests: a worker is healthy soon, and has time to start where the machine is busy. */
export const QUICK = { healthyMs: 200, deadlineMs: 20_000 };

/** A worker of a fleet, and the host that runs it. */
export type FleetWorker = WorkerProcess & { readonly host: string };

/** A release that works: `work` keeps a ledger. Each has another version, so that no two are the same. */
export function goodRelease(version: string | number): string {
  return releaseOf({ version, code: readFileSync(handlers, 'utf8') });
}

/** A folder with `handlers.mjs`, ready to be deployed. */
export function releaseOf({ version, code }: { readonly version: string | number; readonly code: string }): string {
  const folder = temporaryDirectory();
  writeFileSync(join(folder, 'handlers.mjs'), code);
  writeFileSync(join(folder, 'version'), String(version));
  return folder;
}

interface Launching {
  /** Which one it runs on; that with the name of the host unless given. */
  readonly machine?: string;
  readonly words?: readonly string[];
}

/** A coordinator, masters and agents as real processes: several hosts on one machine. */
export class FleetStage {
  readonly coordinator: Engine;
  readonly reeve: Reeve;
  readonly store: FleetStore;
  readonly #client: Client;
  readonly #agents = new Map<string, TestProcess>();
  #primary: Member | undefined;
  readonly #directory = temporaryDirectory();

  private constructor(parts: { coordinator: Engine; reeve: Reeve; client: Client }) {
    this.coordinator = parts.coordinator;
    this.reeve = parts.reeve;
    this.#client = parts.client;
    this.store = new FleetStore(parts.client, '/reeve');
  }

  static async open(hosts: readonly string[]): Promise<FleetStage> {
    const coordinator = await startReeveCoordinator({ tickMs: 200 });
    const client = await openSession({ servers: coordinator.address });
    const stage = new FleetStage({ coordinator, client, reeve: await connect({ connect: coordinator.address }) });
    // The last to be registered ends first.
    atTestEnd(() => stage.#close());
    await stage.nextPrimary();
    await Promise.all(hosts.map((host) => stage.agent(host)));
    return stage;
  }

  get connect(): readonly string[] {
    return ['--connect', this.coordinator.address];
  }

  /** Starts a master, and kills the one that was primary before. */
  async nextPrimary(): Promise<void> {
    const next = new Member('master', 'master', [...this.connect, '--session-timeout', '1s']);
    next.start();
    atTestEnd(() => next.stop());
    await next.ready();
    await this.#primary?.kill();
    this.#primary = next;
  }

  /** Starts the agent of a host, or the next one. */
  async agent(host: string, ...words: readonly string[]): Promise<TestProcess> {
    const agent = this.launchAgent(host, { words });
    await agent.line(/"agent_registered"/, START_MS_MAX);
    return agent;
  }

  /** Starts an agent, on another machine where that is given. */
  launchAgent(host: string, { machine = host, words: more = [] }: Launching = {}): TestProcess {
    const place = ['--label', `host=${host}`, '--data-dir', this.directoryOf(machine)];
    const words = ['agent', '--host', host, ...place, '--session-timeout', '2s', ...this.connect, ...more];
    const agent = new TestProcess(reeve(...words), {});
    this.#agents.set(machine, agent);
    return agent;
  }

  directoryOf(host: string): string {
    return join(this.#directory, host);
  }

  /** Runs a `reeve` command to its end. */
  async run(...words: readonly string[]): Promise<TestProcess & { readonly exit: ProcessExit }> {
    const command = new TestProcess(reeve(...words, ...this.connect), {});
    return Object.assign(command, { exit: await command.exited });
  }

  /** Begins `reeve fleet apply` of a fleet; JSON is YAML, too. */
  apply(fleet: Readonly<Record<string, unknown>>, ...words: readonly string[]): TestProcess {
    const file = join(this.#directory, `${fleet.fleet}.fleet.yaml`);
    writeFileSync(file, JSON.stringify(fleet));
    return new TestProcess(reeve('fleet', 'apply', file, ...this.connect, ...words), {});
  }

  /** Applies a fleet, and waits until it is healthy. */
  async deploy(fleet: Readonly<Record<string, unknown>>): Promise<void> {
    const applied = this.apply(fleet);
    const { code } = await applied.exited;
    if (code !== 0) throw new Error(`fleet apply ended with ${code}: ${applied.stdout}${applied.stderr}`);
  }

  async fleet(name: string): Promise<StoredFleet> {
    return (await this.store.fleet(name)) as StoredFleet;
  }

  /** The workers of a fleet, as the agents have them. */
  async workers(fleet: string): Promise<readonly FleetWorker[]> {
    const hosts = await this.store.hosts();
    return hosts
      .flatMap(({ host, agent }) => (agent?.workers ?? []).map((worker) => ({ ...worker, host })))
      .filter((worker) => worker.fleet === fleet);
  }

  /** Waits until the workers of a fleet are as `condition` says. */
  async until(
    fleet: string,
    what: string,
    condition: (workers: readonly FleetWorker[]) => boolean,
  ): Promise<readonly FleetWorker[]> {
    let last: readonly FleetWorker[] = [];
    const met = async () => {
      last = await this.workers(fleet);
      return condition(last);
    };
    await eventually(met, { what: `${what}`, deadlineMs: START_MS_MAX }).catch((error: unknown) => {
      throw new Error(`${String(error)}\n${JSON.stringify(last, undefined, 1)}`);
    });
    return last;
  }

  agentOf(host: string): TestProcess {
    return this.#agents.get(host) as TestProcess;
  }

  /** Only the agent: its workers go on. */
  async killAgent(host: string): Promise<void> {
    this.agentOf(host).kill('SIGKILL');
    await this.agentOf(host).exited;
  }

  /** A machine is lost: its agent, and the workers with all that they run. */
  async lose(host: string): Promise<void> {
    await this.killAgent(host);
    this.#killWorkersOf(host);
  }

  async #close(): Promise<void> {
    for (const agent of this.#agents.values()) agent.kill('SIGKILL');
    await Promise.all([...this.#agents.values()].map((agent) => agent.exited));
    for (const host of this.#agents.keys()) this.#killWorkersOf(host);
    await this.reeve.close();
    await this.#client.close();
  }

  /** Workers outlive their agents, which have written down who they are. */
  #killWorkersOf(host: string): void {
    const folder = join(this.directoryOf(host), 'workers');
    const notes = existsSync(folder) ? readdirSync(folder).map((name) => join(folder, name, 'worker.json')) : [];
    for (const note of notes.filter((file) => existsSync(file))) {
      const { process: worker } = JSON.parse(readFileSync(note, 'utf8')) as { process: { pid: number } };
      try {
        process.kill(-worker.pid, 'SIGKILL');
      } catch {
        // It has ended.
      }
    }
  }
}
