import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { atTestEnd, eventually, freePort, pathWithReeve, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { parse } from 'yaml';

const repository = fileURLToPath(new URL('../../..', import.meta.url));
const text = readFileSync(join(repository, 'deploy/docker/compose.yaml'), 'utf8');

/** The fields of a Compose service that this test uses. */
interface Service {
  readonly entrypoint?: readonly string[];
  readonly command: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly configs?: readonly { readonly source: string; readonly target: string }[];
  readonly healthcheck: { readonly test: readonly string[] };
}

interface Compose {
  readonly services: Readonly<Record<string, Service>>;
  readonly configs: Readonly<Record<string, { readonly content: string }>>;
}

const ADDRESSES = { 'coordinator-a': '127.0.0.1', 'coordinator-b': '127.0.0.2', 'coordinator-c': '127.0.0.3' } as const;
const PASSWORD = 'f'.repeat(64);
const STOP_MS_MAX = 45_000;

/** Runs a Compose service without its container. Host names, ports and directories are replaced by local ones. */
class LocalService {
  readonly #service: Service;
  readonly #directory = temporaryDirectory();
  readonly #env: Readonly<Record<string, string>>;

  constructor(name: string, ports: ReadonlyMap<string, number>) {
    const here = (word: string) =>
      [...Object.entries(ADDRESSES), ...ports]
        .reduce((all, [from, to]) => all.replaceAll(from, String(to)), word)
        .replace(/\$\{REEVE_PASSWORD:\?.*\}/, PASSWORD)
        .replaceAll('$$', '$')
        .replaceAll(/\/(data|etc)\b/g, `${this.#directory}/$1`);
    const { services, configs } = parse(text, { merge: true }) as Compose;
    this.#service = JSON.parse(JSON.stringify(services[name]), (_, value) =>
      typeof value === 'string' ? here(value) : value,
    ) as Service;
    this.#env = {
      ...this.#service.environment,
      HOSTNAME: ADDRESSES[name as keyof typeof ADDRESSES] ?? '127.0.0.1',
      PATH: pathWithReeve(),
    };
    mkdirSync(join(this.#directory, 'data'));
    for (const { source, target } of this.#service.configs ?? []) {
      mkdirSync(dirname(target), { recursive: true });
      writeFileSync(target, here(configs[source]?.content ?? ''));
    }
  }

  start(): void {
    const { entrypoint = ['reeve'], command } = this.#service;
    const running = this.run(...entrypoint, ...command);
    atTestEnd(async () => void (await running.stop(STOP_MS_MAX)));
  }

  run(...argv: readonly string[]): TestProcess {
    return new TestProcess(argv, { cwd: join(this.#directory, 'data'), env: this.#env });
  }

  async isHealthy(): Promise<boolean> {
    const [kind, ...words] = this.#service.healthcheck.test;
    const { code } = await this.run(...(kind === 'CMD' ? words : ['sh', '-c', ...words])).exited;
    return code === 0;
  }
}

describe('the services of the Compose file', () => {
  // One machine's services stand for the others, which are identical.
  const names = [...Object.keys(ADDRESSES), 'history', 'master-a', 'agent-a'];
  let services: readonly LocalService[] = [];

  beforeAll(async () => {
    const shared = new Map<string, number>();
    for (const port of ['2181', '2888', '3888']) shared.set(port, await freePort());
    services = await Promise.all(
      names.map(async (name) => new LocalService(name, new Map([...shared, ['7000', await freePort()]]))),
    );
    expect(await services[0]?.isHealthy()).toBe(false);
    for (const service of services) service.start();
  }, 30_000);

  test('become healthy and run tasks on the right host', async () => {
    for (const [at, service] of services.entries()) {
      await eventually(() => service.isHealthy(), { what: `${names[at]} is healthy`, deadlineMs: 60_000 });
    }
    const master = services.at(-2) as LocalService;
    const fleet = JSON.stringify({ fleet: 'shell', commands: true, roll: { healthyMs: 100 } });
    const shell = (line: string) => master.run('sh', '-c', line).exited;
    expect(await shell(`echo '${fleet}' | reeve fleet apply -`)).toMatchObject({ code: 0 });
    expect(await shell('test "$(reeve submit --wait --on machine=a -- echo hello)" = hello')).toMatchObject({
      code: 0,
    });
    expect(await shell('reeve history status')).toMatchObject({ code: 0 });
    expect(await shell('env -u REEVE_AUTH reeve submit -- true')).toMatchObject({ code: 5 });
  }, 180_000);
});
