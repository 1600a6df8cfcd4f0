import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { atTestEnd, freePort, startProcess, type TestProcess } from '@reeve/testkit';
import { describeWith } from '../foreign-cases.ts';
import { asServerUser, binaries, POSTGRES, serverDirectory } from '../postgres.ts';

const PATRONI = '/usr/bin/patroni';

/** In seconds. Patroni's defaults are 30, 10 and 10; these values make failover fast. */
const timing = { ttl: 5, loop_wait: 1, retry_timeout: 3 };

const run = promisify(execFile);

/**
 * A `describe` for cases that need Patroni and PostgreSQL.
 *
 * @throws TestkitError `not_installed`
 */
export const describeWithPatroni = describeWith('patroni', PATRONI, POSTGRES, '/usr/lib/python3/dist-packages/kazoo');

/** A member's status: https://patroni.readthedocs.io/en/latest/rest_api.html */
interface MemberStatus {
  readonly role: string;
  readonly state: string;
}

interface Ports {
  readonly api: number;
  readonly server: number;
}

/** A PostgreSQL server and its Patroni agent. */
export class PatroniMember {
  readonly name: string;
  readonly #directory = serverDirectory();
  readonly #connect: string;
  readonly #ports: Ports;
  #process: TestProcess | undefined;

  private constructor(name: string, connect: string, ports: Ports) {
    this.name = name;
    this.#connect = connect;
    this.#ports = ports;
  }

  /** Starts a member that uses the coordinators at `connect`. */
  static async start(name: string, connect: string): Promise<PatroniMember> {
    const [api, server] = await Promise.all([freePort(), freePort()]);
    const member = new PatroniMember(name, connect, { api, server });
    await member.start();
    return member;
  }

  /** Starts or restarts the member on the same data. */
  async start(): Promise<void> {
    const file = join(this.#directory, 'patroni.json');
    writeFileSync(file, JSON.stringify(this.#configuration()));
    this.#process = await startProcess(asServerUser(PATRONI, file), { cwd: this.#directory });
    atTestEnd(() => this.kill());
  }

  /** Kills both processes, as a power failure would. Patroni would restart a server that died alone. */
  async kill(): Promise<void> {
    this.#process?.kill('SIGKILL');
    const server = this.#serverProcess();
    if (server !== undefined) process.kill(server, 'SIGQUIT');
    // The server inherited Patroni's output, which closes only when both have exited.
    await this.#process?.exited;
  }

  /** Returns the member's status, or undefined if it does not respond. */
  async #fetchStatus(): Promise<MemberStatus | undefined> {
    const answer = await fetch(`http://127.0.0.1:${this.#ports.api}/patroni`).catch(() => undefined);
    return answer === undefined ? undefined : ((await answer.json()) as MemberStatus);
  }

  /** Waits until the member runs in this role. `master` is Patroni's term for the primary. */
  async becomes(role: 'master' | 'replica'): Promise<this> {
    const awaited = { deadlineMs: 60_000, what: `${this.name} becomes ${role}` };
    await this.#process?.until(async () => {
      const standing = await this.#fetchStatus();
      return standing?.state === 'running' && standing.role === role;
    }, awaited);
    return this;
  }

  /** Requests a switchover and returns Patroni's response. */
  async switchOver({ to }: { readonly to: PatroniMember }): Promise<string> {
    const body = JSON.stringify({ leader: this.name, candidate: to.name });
    return (await fetch(`http://127.0.0.1:${this.#ports.api}/switchover`, { method: 'POST', body })).text();
  }

  /** Runs a statement and returns its output. */
  async sql(statement: string): Promise<string> {
    const to = ['-h', '127.0.0.1', '-p', String(this.#ports.server), '-U', 'postgres', '-d', 'postgres'];
    const { stdout } = await run(join(binaries(), 'psql'), [...to, '-X', '-A', '-t', '-q', '-c', statement]);
    return stdout.trim();
  }

  #configuration() {
    const { api, server } = this.#ports;
    const trusted = ['host all all 127.0.0.1/32 trust', 'host replication all 127.0.0.1/32 trust'];
    return {
      scope: 'interop',
      name: this.name,
      restapi: { listen: `127.0.0.1:${api}`, connect_address: `127.0.0.1:${api}` },
      zookeeper: { hosts: this.#connect.split(',') },
      bootstrap: { dcs: timing, initdb: [{ encoding: 'UTF8' }, 'no-sync'] },
      postgresql: {
        listen: `127.0.0.1:${server}`,
        connect_address: `127.0.0.1:${server}`,
        data_dir: this.#data,
        bin_dir: binaries(),
        pgpass: join(this.#directory, 'pgpass'),
        pg_hba: trusted,
        authentication: { superuser: { username: 'postgres' }, replication: { username: 'postgres' } },
        parameters: { unix_socket_directories: this.#directory, fsync: 'off' },
        use_pg_rewind: true,
        // If a killed primary cannot be rewound, it starts from a fresh copy. The test is about leadership only.
        remove_data_directory_on_rewind_failure: true,
        remove_data_directory_on_diverged_timelines: true,
      },
    };
  }

  get #data(): string {
    return join(this.#directory, 'data');
  }

  /** Returns the pid of PostgreSQL, which runs in its own process group. */
  #serverProcess(): number | undefined {
    try {
      const pid = Number.parseInt(readFileSync(join(this.#data, 'postmaster.pid'), 'utf8'), 10);
      process.kill(pid, 0);
      return pid;
    } catch {
      return undefined;
    }
  }
}
