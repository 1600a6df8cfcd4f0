import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { connect, type Reeve } from '@reeve/sdk';
import { atTestEnd, engineKinds, eventually, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve as command } from '../../e2e/fleet.ts';
import { languages } from './languages.ts';

// Long enough for a first build of the Go worker.
jest.setTimeout(300_000);

const authOf = (name: string) => `digest:${name}:${name}-secret-of-twenty-characters`;

describe.each(engineKinds)('with roles enforced on $name', ({ start: startEngine }) => {
  let address: string;
  let reeve: Reeve;
  const keyFile = join(temporaryDirectory(), 'key');

  const env = (name: string) => ({ REEVE_CONNECT: address, REEVE_AUTH: authOf(name) });

  async function run(...words: readonly string[]): Promise<string> {
    const child = new TestProcess(command(...words), { env: env('root') });
    const { code } = await child.exited;
    expect(`exit code ${code}: ${child.stderr}`).toMatch(/^exit code 0:/);
    return child.stdout.trim();
  }

  /** Starts a console with the operator role. */
  async function startConsole() {
    const argv = command('console', '--port', '0', '--json', '--key-file', keyFile);
    const process = await startProcess(argv, { env: env('root'), ready: /"readOnly".*\n/, readyDeadlineMs: 60_000 });
    const { port } = JSON.parse(process.stdout) as { port: number };
    return { process, place: `http://127.0.0.1:${port}` };
  }

  beforeAll(async () => {
    ({ address } = await startEngine());
    for (const [role, name] of [
      ['operator', 'root'],
      ['master', 'masters'],
      ['submitter', 'ada'],
    ] as const)
      await run('access', 'grant', role, authOf(name));
    await run('access', 'apply');
    await startProcess(command('master', '--name', 'm'), { env: env('masters'), ready: /primary/ });
    reeve = await connect({
      connect: address,
      auth: [{ scheme: 'digest', auth: Buffer.from('ada:ada-secret-of-twenty-characters') }],
    });
    atTestEnd(() => reeve.close());
  }, 120_000);

  test.each(languages)('$name workers need only a least-privilege API key', async (language) => {
    const queue = language.name;
    const consoles = [await startConsole(), await startConsole()];
    const key = await run('token', 'create', `workers-in-${queue}`, '--may', 'work,submit', '--queue', queue);
    const { argv, env: own } = await language.prepare();
    const link = `${consoles.map(({ place }) => place).join()}/#key=${key.split('\n')[0]}`;
    const told = { NAME: 'w', QUEUE: queue, LEASE_MS: '20000', REEVE_CONSOLE: link };
    const worker = await startProcess(argv, { env: { ...own, ...told } });
    await eventually(() => /is registered/.test(worker.stderr), { what: 'the worker registers', deadlineMs: 30_000 });

    const steps = await reeve.submit('steps', {}, { queue, retries: 5 });
    expect(await steps.result()).toEqual({ done: 3, attempt: 3 });
    const child = await reeve.submit('child', { a: 1, b: 2 }, { queue });
    expect(await reeve.task((await child.result()) as never).result()).toBe(3);

    const patient = await reeve.submit('patient', {}, { queue });
    const isShown = async () => (await patient.describe()).progress?.note === 'waiting';
    await eventually(isShown, { what: 'the task reports progress', deadlineMs: 30_000 });
    consoles[0]?.process.kill('SIGKILL');
    const sums = await reeve.submitAll(
      Array.from({ length: 50 }, (_, a) => ({ handler: 'add', payload: { a, b: 1 }, queue })),
    );
    expect(await Promise.all(sums.map((sum) => sum.result()))).toEqual(sums.map((_, a) => a + 1));
    await patient.cancel();
    expect(await patient.finished()).toMatchObject({ outcome: 'cancelled', attempts: 1 });
    worker.kill('SIGTERM');
    expect(await worker.exited).toEqual({ code: 0, signal: null });
  });
});
