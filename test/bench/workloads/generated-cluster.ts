import { execFile } from 'node:child_process';
import { appendFileSync, existsSync, mkdirSync, readdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { promisify } from 'node:util';
import type { ConnectOptions } from '@reeve/library';
import { accepts, freePort } from '@reeve/testkit';
import { parseDocument } from 'yaml';
import type { ProcessGroup } from './process-group.ts';

const HOSTS = ['127.0.0.1', '127.0.0.2', '127.0.0.3'] as const;
/** The client, replication and election ports that `reeve init` writes. */
const FIXED_PORTS = /(?<=[:=])(2281|2888|3888)\b/g;
const COMMAND_TIMEOUT_MS = 30_000;
/** Frequent health checks would slow the start down. */
const HEALTH_PAUSE_MS = 100;

type Environment = Readonly<Record<string, string>>;

/** The files that a checkout's `reeve init` generates for three hosts, with their paths and ports moved to this machine. */
export class GeneratedCluster {
  readonly directory: string;
  readonly #cli: string;
  readonly #group: ProcessGroup;

  private constructor(checkout: string, group: ProcessGroup) {
    this.directory = join(group.directory, 'cluster');
    this.#cli = join(checkout, 'bin/reeve.js');
    this.#group = group;
  }

  static async generate(checkout: string, group: ProcessGroup): Promise<GeneratedCluster> {
    const cluster = new GeneratedCluster(checkout, group);
    await cluster.#run(['init', cluster.directory, '--hosts', HOSTS.join()]);
    await cluster.#relocate();
    return cluster;
  }

  /** Starts what the separate systemd units start: a coordinator and a master on each host, and history on the first. */
  async startUnits(): Promise<void> {
    const [first] = HOSTS;
    const read = (host: string, unit: string) =>
      readEnvironment(join(this.directory, host), ['reeve.env', `${unit}.env`]);
    for (const host of HOSTS) {
      const coordinator = this.#toCommand(['coordinator', '--config', join(this.directory, host, 'zoo.cfg')]);
      this.#group.spawn('server', coordinator);
      this.#group.spawn('master', this.#toCommand(['master']), { env: { ...process.env, ...read(host, 'master') } });
    }
    const operator = readEnvironment(this.directory, ['operator.env']);
    await this.#run(['access', 'apply', '--roles', join(this.directory, 'roles.json')], operator);
    const [env, port] = [read(first, 'history'), await freePort()];
    const history = ['history', '--port', String(port), ...(env.REEVE_HISTORY_OPTIONS?.split(' ') ?? [])];
    this.#group.spawn('history', this.#toCommand(history), {
      env: { ...process.env, ...env },
      cwd: this.#group.directory,
    });
    await this.#group.until('history', () => accepts(port));
  }

  /** Starts `reeve serve` on each host, which adds a console, an agent and backups to the components of the units. */
  async startServe(): Promise<void> {
    const healthUrls: string[] = [];
    for (const host of HOSTS) {
      const [file, port] = [join(this.directory, host, 'reeve.yaml'), await freePort()];
      const config = parseDocument(readFileSync(file, 'utf8'));
      // The generated users do not exist here.
      config.delete('user');
      config.deleteIn(['agent', 'user']);
      config.setIn(['agent', 'port'], await freePort());
      // The default is the machine's name, which the three agents would share.
      config.setIn(['agent', 'host'], host);
      writeFileSync(file, String(config));
      this.#group.spawn('server', this.#toCommand(['serve', '--config', file, '--http-port', String(port)]));
      healthUrls.push(`http://${host}:${port}/healthz`);
    }
    for (const url of healthUrls) await this.#group.until(url, () => isHealthy(url));
  }

  async #relocate(): Promise<void> {
    const ports: Environment = {
      2281: `${await freePort()}`,
      2888: `${await freePort()}`,
      3888: `${await freePort()}`,
    };
    for (const host of ['.', ...HOSTS]) {
      const [etc, variable] = [join(this.directory, host), join(this.#group.directory, host, 'var')];
      for (const name of readdirSync(etc).filter((one) => /\.(env|cfg|yaml)$/.test(one))) {
        const text = readFileSync(join(etc, name), 'utf8')
          .replaceAll(/(?<=[ =])\/(etc\/reeve|var)\b/g, (path) => (path === '/var' ? variable : etc))
          .replaceAll(FIXED_PORTS, (port) => ports[port] ?? port);
        writeFileSync(join(etc, name), text);
      }
      if (!existsSync(join(etc, 'myid'))) continue;
      // All workers have the same address here, and the files of version 1.2 limit its connections.
      appendFileSync(join(etc, 'zoo.cfg'), 'maxClientCnxns=0\n');
      mkdirSync(join(variable, 'lib/reeve'), { recursive: true });
      writeFileSync(join(variable, 'lib/reeve/myid'), readFileSync(join(etc, 'myid')));
    }
  }

  #run(args: readonly string[], env: Environment = {}): Promise<unknown> {
    const options = { env: { ...process.env, ...env }, timeout: COMMAND_TIMEOUT_MS };
    return promisify(execFile)(process.execPath, [this.#cli, ...args], options);
  }

  #toCommand(args: readonly string[]): readonly string[] {
    return [process.execPath, this.#cli, ...args, '--log-level', 'silent'];
  }
}

/** The connection options of a role, from the directory of a generated cluster. */
export function readConnection(directory: string, role: 'submitter' | 'worker'): ConnectOptions {
  const env =
    role === 'submitter'
      ? readEnvironment(directory, ['submitter.env'])
      : readEnvironment(join(directory, HOSTS[0]), ['reeve.env', 'agent.env']);
  const [scheme = '', ...credentials] = env.REEVE_AUTH?.split(':') ?? [];
  return {
    connect: env.REEVE_CONNECT ?? '',
    auth: [{ scheme, auth: Buffer.from(credentials.join(':')) }],
    tls: { ca: readFileSync(env.REEVE_TLS_CA ?? '', 'utf8') },
  };
}

function readEnvironment(directory: string, files: readonly string[]): Environment {
  const text = files.map((file) => readFileSync(join(directory, file), 'utf8')).join('\n');
  return Object.fromEntries([...text.matchAll(/^(\w+)=('?)(.*)\2$/gm)].map(([, name, , value]) => [name, value]));
}

async function isHealthy(url: string): Promise<boolean> {
  await sleep(HEALTH_PAUSE_MS);
  const response = await fetch(url, { signal: AbortSignal.timeout(COMMAND_TIMEOUT_MS) }).catch(() => undefined);
  await response?.arrayBuffer();
  return response?.ok === true;
}
