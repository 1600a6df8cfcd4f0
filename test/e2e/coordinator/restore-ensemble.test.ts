import { mkdirSync, readdirSync, renameSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { expect, test } from '@jest/globals';
import { connect } from '@reeve/sdk';
import {
  atTestEnd,
  type Ensemble,
  eventually,
  startProcess,
  startReeveEnsemble,
  TestProcess,
  temporaryDirectory,
} from '@reeve/testkit';
import { reeve } from '../fleet.ts';

async function run(...words: readonly string[]): Promise<string> {
  const child = new TestProcess(reeve(...words), {});
  expect({ ...(await child.exited), stderr: child.stderr }).toMatchObject({ code: 0 });
  return child.stdout;
}

/** Restores with the released command, which needs empty directories. */
async function restoreEnsemble(ensemble: Ensemble, backup: string): Promise<void> {
  await ensemble.stop();
  const restores = ensemble.members.map(({ dataDirectory }) => {
    const aside = join(temporaryDirectory(), 'old');
    mkdirSync(aside);
    for (const name of readdirSync(dataDirectory)) {
      if (name !== 'myid') renameSync(join(dataDirectory, name), join(aside, name));
    }
    return run('coordinator', 'restore', '--from', backup, '--config', join(dirname(dataDirectory), 'zoo.cfg'));
  });
  await Promise.all(restores);
  await ensemble.start();
  await run('coordinator', 'status', '--connect', ensemble.connect, '--wait', '2m');
}

test('an ensemble is restored twice from one backup while its master, worker and application keep running', async () => {
  const directory = temporaryDirectory();
  const [handlers, backup] = [join(directory, 'handlers.mjs'), join(directory, 'monday.backup')];
  writeFileSync(handlers, 'export const fence = (_, context) => context.fence;\n');
  const ensemble = await startReeveEnsemble({ faults: 'none' });
  const common = ['--connect', ensemble.connect, '--log-level', 'error'];
  await Promise.all([
    startProcess(reeve('master', ...common)),
    startProcess(reeve('worker', '--handlers', handlers, ...common)),
  ]);
  const app = await connect({ connect: ensemble.connect });
  atTestEnd(() => app.close());
  await eventually(async () => (await app.status()).primary, { what: 'a primary is elected', deadlineMs: 60_000 });
  await eventually(async () => (await app.workers())[0], { what: 'the worker registers' });
  const repeatable = await app.submit('fence', null, { delay: '1h' });
  const once = await app.submit('fence', null, { delay: '1h', once: true });
  await run('coordinator', 'backup', '--connect', ensemble.connect, '--out', backup);

  const tokens = async () => {
    await eventually(() => repeatable.start().then(() => true), {
      what: 'the application reconnects',
      deadlineMs: 60_000,
    });
    return { fence: Number(await repeatable.result()), epoch: (await app.status()).primary?.epoch ?? 0 };
  };
  let before = await tokens();
  await once.start();
  await once.result();
  for (const _ of ['first', 'second']) {
    await restoreEnsemble(ensemble, backup);
    const after = await tokens();
    expect(await repeatable.finished()).toMatchObject({ attempts: 1 });
    expect(after.fence).toBeGreaterThan(before.fence);
    expect(after.epoch).toBeGreaterThan(before.epoch);
    const lost = JSON.parse(await run('tasks', 'list', '--state', 'lost', '--json', ...common));
    expect(lost).toMatchObject({ taskId: once.taskId, status: { error: { code: 'restored' } } });
    before = after;
  }
  await run('tasks', 'retry', once.taskId, ...common);
  await app.task(once.taskId).start();
  expect(await app.task(once.taskId).result()).toBeGreaterThan(before.fence);
}, 180_000);
