import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect, type Reeve, runWorker } from '@reeve/library';
import { atTestEnd, type Engine, eventually, startProcess, startReeveCoordinator, TestProcess } from '@reeve/testkit';
import { reeve as command, Member } from '../fleet.ts';

jest.setTimeout(120_000);

const SESSION_MS = 2_000;

let coordinator: Engine;

beforeAll(async () => {
  coordinator = await startReeveCoordinator({ tickMs: 500 });
});

async function run(...words: readonly string[]) {
  const env = { REEVE_CONNECT: coordinator.address, NO_COLOR: '1' };
  const child = new TestProcess(command(...words), { env });
  const { code } = await child.exited;
  return { code, stdout: child.stdout, stderr: child.stderr };
}

describe('reeve namespaces', () => {
  const root = ['--root', '/shop'];

  beforeAll(async () => {
    const words = ['master', '--connect', coordinator.address, ...root, '--name', 'm'];
    await startProcess(command(...words), { ready: /primary/ });
  });

  test('creates, uses, lists and deletes a namespace', async () => {
    expect(await run(...root, 'namespaces', 'create', 'images')).toMatchObject({
      code: 0,
      stdout: 'images  created\n',
    });
    const words = ['-n', 'images', 'worker', '--connect', coordinator.address, ...root, '--commands'];
    const worker = await startProcess(command(...words), { ready: /started, connected to/ });
    const hello = await run(...root, '-n', 'images', 'submit', '--wait', '--', 'sh', '-c', 'echo $REEVE_NAMESPACE');
    expect(hello).toMatchObject({ code: 0, stdout: 'images\n' });
    expect((await run(...root, 'status')).stdout).toMatch(/tasks +none.*NAMESPACE.*default +m.*images +m/s);
    expect((await run(...root, 'namespaces', 'limit', 'images', '--bytes', '1G', '--workers', '1')).code).toBe(0);
    const limited = await run(...root, 'namespaces', 'limit', 'images', '--tasks', '1', '--bytes', 'none');
    expect(limited.stdout).toBe('images  at most 1 unfinished task, 1 worker\n');
    expect(await run(...root, '-n', 'images', 'worker', '--commands')).toMatchObject({
      code: 5,
      stderr: expect.stringContaining('--workers'),
    });
    await worker.stop();
    const list = await run(...root, 'namespaces', 'list', '--json');
    expect(
      list.stdout
        .trim()
        .split('\n')
        .map((line) => JSON.parse(line)),
    ).toMatchObject([
      { name: 'default', primary: 'm' },
      { name: 'images', primary: 'm', unfinished: 0 },
    ]);
    expect(await run(...root, 'namespaces', 'delete', 'images')).toMatchObject({
      code: 2,
      stderr: expect.stringContaining('--confirm images'),
    });
    expect(await run(...root, 'namespaces', 'delete', 'images', '--confirm', 'images')).toMatchObject({ code: 0 });
    expect(await run(...root, 'namespaces', 'get', 'images')).toMatchObject({ code: 3 });
  });

  test.each([
    ['a task command', ['submit', 'add']],
    ['a coordination command', ['lock', 'nightly', '--', 'true']],
    ['a worker', ['worker', '--commands']],
    ['a service', ['service', 'register', 'web', '--address', '10.0.0.7:80', '--', 'true']],
  ])('%s rejects an unknown namespace', async (_what, words) => {
    const refused = await run(...root, '-n', 'imagse', ...words);
    expect(refused).toMatchObject({ code: 3, stderr: expect.stringContaining('"imagse"') });
    expect(refused.stderr).toContain('reeve namespaces create imagse');
  });
});

/** A client of one namespace, which records its task latencies while masters fail. */
class Team {
  readonly runs = new Map<string, number>();

  tasks = 0;
  readonly #reeve: Reeve;

  private constructor(reeve: Reeve) {
    this.#reeve = reeve;
  }

  static async open(namespace: string): Promise<Team> {
    const place = { connect: coordinator.address, namespace };
    const reeve = await connect(place);
    atTestEnd(() => reeve.close());
    const team = new Team(reeve);
    const note = (_: unknown, { taskId }: { readonly taskId: string }) => {
      team.runs.set(taskId, (team.runs.get(taskId) ?? 0) + 1);
    };
    const worker = await runWorker({ ...place, handlers: { note }, signals: [], drainMs: 1_000 });
    atTestEnd(() => worker.stop());
    return team;
  }

  /** Runs tasks back to back. */
  async work(signal: AbortSignal): Promise<void> {
    while (!signal.aborted) {
      const task = await this.#reeve.submit('note');
      await task.result({ timeoutMs: 60_000 });

      this.tasks += 1;
    }
  }
}

test('20 namespaces keep running while one of three masters is killed and another freezes, and each task runs once', async () => {
  const names = Array.from({ length: 20 }, (_, at) => `team-${at}`);
  const words = [
    '--connect',
    coordinator.address,
    '--session-timeout',
    `${SESSION_MS}ms`,
    '--hand-over-after',
    '500ms',
  ];
  const masters = ['a', 'b', 'c'].map((name) => new Member('master', name, words));
  for (const master of masters) master.start();
  atTestEnd(async () => void (await Promise.all(masters.map((master) => master.kill()))));
  const reeve = await connect({ connect: coordinator.address });
  atTestEnd(() => reeve.close());
  await eventually(async () => (await reeve.masters()).length === 3, {
    what: 'all masters join the election',
    deadlineMs: 30_000,
  });
  for (const name of names) await reeve.namespaces.create(name);
  const shares = async () => {
    const leads = (await reeve.status()).namespaces ?? [];
    const isWhole = leads.length === 21 && leads.every(({ primary, backups }) => primary && backups.length === 2);
    const leaders = new Set(leads.map(({ primary }) => primary));
    return isWhole && leaders.size === 3;
  };
  await eventually(shares, {
    what: 'each master is primary for some namespaces and standby for the rest',
    deadlineMs: 30_000,
  });

  const teams = await Promise.all(names.map((name) => Team.open(name)));
  const over = new AbortController();
  const working = Promise.all(teams.map((team) => team.work(over.signal)));
  const [a, b] = masters as [Member, Member];
  const everybodyWorks = async (what: string) => {
    const before = teams.map(({ tasks }) => tasks);
    const hasWorked = () => teams.every(({ tasks }, at) => tasks > (before[at] as number) + 1);
    await eventually(hasWorked, { what, deadlineMs: 30_000 });
  };
  await everybodyWorks('all work');
  await a.kill();
  await everybodyWorks('all work without the first');
  b.pause();
  await everybodyWorks('all work without the second');
  b.resume();
  a.start();
  await eventually(shares, { what: 'the masters share the namespaces again', deadlineMs: 30_000 });
  await everybodyWorks('all work in the end');
  over.abort();
  await working;

  for (const { runs, tasks } of teams) {
    expect(runs.size).toBe(tasks);
    expect([...runs.values()].every((count) => count === 1)).toBe(true);
  }
});
