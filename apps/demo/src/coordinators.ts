import { randomBytes, randomInt } from 'node:crypto';
import { mkdir, writeFile } from 'node:fs/promises';
import { connect } from 'node:net';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { sleep } from '@reeve/base/timers';
import type { Child } from '@reeve/command/processes/child';
import getPort from 'get-port';

/** Below the ephemeral port range, so that no outgoing connection takes a port while its coordinator is down. */
const PORT_MIN = 10_000;
const PORT_MAX = 32_767;
/** Number of random ports to try before letting the system choose. */
const TRIES = 100;

const HOST = '127.0.0.1';
const PORTS_EACH = 3;
/** Timeout and retries for finding the leader. */
const ANSWER_TIMEOUT_MS = 1_000;
const POLLS_MAX = 100;
const POLL_MS = 50;

export interface CoordinatorsOptions {
  readonly directory: string;
  /** The ensemble size. */
  readonly count: number;
  readonly tickMs: number;
  readonly start: (name: string, args: readonly string[]) => Child;
}

/** A coordinator, running or not. */
interface Coordinator {
  readonly name: string;
  readonly port: number;
  readonly args: readonly string[];
  child: Child | undefined;
}

/** The coordinators of the demo. Each keeps its ports and data across restarts. */
export class Coordinators {
  readonly #options: CoordinatorsOptions;
  #coordinators: readonly Coordinator[] = [];

  constructor(options: CoordinatorsOptions) {
    this.#options = options;
  }

  get connect(): string {
    return this.#coordinators.map(({ port }) => `${HOST}:${port}`).join(',');
  }

  get #secretFile(): string {
    return join(this.#options.directory, 'ensemble.secret');
  }

  async start(): Promise<void> {
    await writeFile(this.#secretFile, randomBytes(32).toString('hex'), { mode: 0o600 });
    const ports = await freePorts(HOST, this.#options.count * PORTS_EACH);
    const members = Array.from({ length: this.#options.count }, (_, at) => ports.slice(at * PORTS_EACH));
    this.#coordinators = await Promise.all(members.map((own, at) => this.#prepare(at + 1, own, members)));
    await Promise.all(this.#coordinators.map((coordinator) => this.#run(coordinator)));
  }

  /** Returns the leader, or the only coordinator. */
  async leader(): Promise<{ readonly what: string; readonly child: Child | undefined }> {
    const [only] = this.#coordinators;
    if (this.#coordinators.length === 1) return { what: 'the coordinator', child: only?.child };
    for (let polls = 0; polls < POLLS_MAX; polls += 1) {
      for (const { child, name, port } of this.#coordinators) {
        if ((await sendCommand(port, 'srvr')).includes('Mode: leader')) return { what: `${name}, the leader`, child };
      }
      await sleep(POLL_MS);
    }
    return { what: 'a coordinator', child: only?.child };
  }

  /** Restarts a killed coordinator. */
  async restart(child: Child | undefined): Promise<void> {
    const coordinator = this.#coordinators.find((one) => one.child === child);
    await child?.exited;
    if (coordinator !== undefined) await this.#run(coordinator);
  }

  async #run(coordinator: Coordinator): Promise<void> {
    coordinator.child = this.#options.start(coordinator.name, ['coordinator', ...coordinator.args]);
    await coordinator.child.ready;
  }

  async #prepare(id: number, ports: readonly number[], members: readonly (readonly number[])[]): Promise<Coordinator> {
    const { count, directory, tickMs } = this.#options;
    const [port = 0] = ports;
    if (count === 1) {
      const place = ['--data-dir', join(directory, 'data'), '--port', String(port), '--tick', `${tickMs}ms`];
      return { name: 'coordinator', port, args: place, child: undefined };
    }
    const name = `coordinator-${id}`;
    const dataDir = join(directory, name);
    await mkdir(dataDir);
    await writeFile(join(dataDir, 'myid'), `${id}\n`);
    const servers = members.map(([, peer, election], at) => `server.${at + 1}=${HOST}:${peer}:${election}`);
    const lines = [`dataDir=${dataDir}`, `clientPort=${port}`, `clientPortAddress=${HOST}`, `tickTime=${tickMs}`];
    const limits = ['initLimit=100', 'syncLimit=50', 'admin.enableServer=false'];
    const secret = `reeve.ensembleSecretFile=${this.#secretFile}`;
    const config = join(directory, `${name}.cfg`);
    await writeFile(config, `${[...lines, ...limits, secret, ...servers].join('\n')}\n`);
    return { name, port, args: ['--config', config], child: undefined };
  }
}

/** Sends a four-letter command. Returns an empty string if the member is down. */
async function sendCommand(port: number, word: string): Promise<string> {
  const socket = connect({ host: HOST, port });
  socket.setTimeout(ANSWER_TIMEOUT_MS, () => socket.destroy());
  socket.write(word);
  try {
    return await text(socket);
  } catch {
    return '';
  }
}

function freePorts(host: string, count: number): Promise<readonly number[]> {
  const some = () => Array.from({ length: TRIES }, () => randomInt(PORT_MIN, PORT_MAX + 1));
  return Promise.all(Array.from({ length: count }, () => getPort({ host, port: some() })));
}
