import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { latestRevision } from '@reeve/fleets';
import { eventually, temporaryDirectory } from '@reeve/testkit';
import { FleetStage, releaseOf } from './fleet-stage.ts';

/** At least 28, so that 20 unpinned tasks can fail. */
const TASKS = Number(process.env.RELEASE_TASKS ?? 1_000);
const STEP_MS = 180_000;
const TEST_MS = 600_000;
const SDK = new URL('../../../dist/handlers.js', import.meta.url).href;

type Version = 'v1' | 'v2' | 'incompatible' | 'bad';

/** From v2 on, new orders are screened. `incompatible` turns a wait into a step, and `bad` records a wrong price. */
function writeRelease(version: Version): string {
  const code = `
    import { appendFileSync } from 'node:fs';
    import { durableHandler } from '${SDK}';
    const version = '${version}';
    async function run({ ledger }, { taskId, step, changed, waitForSignal }) {
      const effect = (name) => step(name, () => appendFileSync(ledger, [taskId, name, version].join(' ') + '\\n'));
      await effect('reserve');
      if (version !== 'v1' && (await changed('screening'))) await effect('screen');
      await (version === 'incompatible' ? effect('pay') : waitForSignal('pay'));
      const price = await step('price', () => (version === 'bad' ? -1 : 10));
      if (price < 0) throw new Error('negative price');
      await effect('charge');
      await waitForSignal('ship');
      await effect('deliver');
    }
    export const order = durableHandler({ run });
    export const pinnedOrder = durableHandler({ pinned: true, run });`;
  return releaseOf({ version, code });
}

const toFleet = (version: Version) => ({
  fleet: 'shop',
  release: writeRelease(version),
  handlers: 'handlers.mjs',
  concurrency: 20,
  roll: { healthyMs: 200, deadlineMs: STEP_MS, failuresMax: '50%', checkRelease: version !== 'v1' },
});

const until = (what: string, condition: () => Promise<boolean>) => eventually(condition, { what, deadlineMs: STEP_MS });

async function openShop() {
  const stage = await FleetStage.open(['h1'], ['maxSessionTimeout=10000']);
  const ledger = join(temporaryDirectory(), 'ledger');
  writeFileSync(ledger, '');
  const readLedger = () =>
    readFileSync(ledger, 'utf8')
      .split('\n')
      .slice(0, -1)
      .map((line) => line.split(' '));
  const readRelease = async () => latestRevision((await stage.fleet('shop')).record).spec.release?.slice(0, 12) ?? '';
  const untilWorkers = (...wanted: readonly string[]) =>
    until(`the workers are ${wanted}`, async () => {
      const workers = await stage.workers('shop');
      const found = workers.map(
        ({ revision, pinnedOnly, phase }) => `${revision}${pinnedOnly ? ' pinned' : ''} ${phase}`,
      );
      return String(found) === String(wanted.map((one) => `${one} healthy`));
    });
  const untilSleeping = (tasks: number) =>
    until(`${tasks} tasks sleep`, async () => (await stage.reeve.tasks.count({ phase: 'sleeping' })) === tasks);
  /** Every fourth task is pinned. */
  const submit = async (began: Version) => {
    const handlers = Array.from({ length: TASKS / 2 }, (_, at) => (at % 4 === 3 ? 'pinnedOrder' : 'order'));
    const tasks = await stage.reeve.submitAll(
      handlers.map((handler) => ({ handler, payload: { ledger }, retries: 0 })),
    );
    return tasks.map((task, at) => ({ task, began, isPinned: handlers[at] === 'pinnedOrder' }));
  };
  return { stage, readLedger, readRelease, untilWorkers, untilSleeping, submit };
}

test(
  'a fleet rolls through three releases with sleeping tasks and repairs a bad one, and no effect is lost or repeated',
  async () => {
    const { stage, readLedger, readRelease, untilWorkers, untilSleeping, submit } = await openShop();
    await stage.deploy(toFleet('v1'));
    const v1 = await readRelease();
    const orders = await submit('v1');
    await untilSleeping(orders.length);

    await stage.deploy(toFleet('v2'));
    await untilWorkers('1 pinned', '2');
    const tasks = orders.filter(({ isPinned }) => isPinned).length;
    expect((await stage.fleet('shop')).state.kept).toEqual([{ release: v1, revision: 1, tasks, workers: 1 }]);
    orders.push(...(await submit('v2')));
    await untilSleeping(orders.length);

    const refused = stage.apply(toFleet('incompatible'));
    expect((await refused.exited).code).toBe(1);
    expect(refused.stderr).toMatch(/order: \d+ .*"pay"/);

    await stage.nextPrimary();
    await stage.deploy(toFleet('bad'));
    const bad = await readRelease();
    await untilWorkers('1 pinned', '4 pinned', '5');
    await Promise.all(orders.map(({ task }) => stage.reeve.task(task.taskId).sendSignal('pay')));
    await untilWorkers('1 pinned', '6');
    expect(latestRevision((await stage.fleet('shop')).record).comment).toMatch(/resume earlier tasks of handler order/);

    expect((await stage.run('tasks', 'retry', '--from-release', bad, '--yes')).exit.code).toBe(0);
    await Promise.all(orders.map(({ task }) => stage.reeve.task(task.taskId).sendSignal('ship')));
    const ends = await Promise.all(orders.map(({ task }) => task.finished({ timeoutMs: STEP_MS })));
    expect(ends.filter(({ outcome }) => outcome !== 'succeeded')).toEqual([]);
    await untilWorkers('6');

    const expected = orders.flatMap(({ task: { taskId }, began, isPinned }) => [
      [taskId, 'reserve', began],
      ...(began === 'v2' ? [[taskId, 'screen', began]] : []),
      [taskId, 'charge', isPinned ? began : 'v2'],
      [taskId, 'deliver', isPinned ? began : 'v2'],
    ]);
    expect(readLedger().toSorted()).toEqual(expected.toSorted());
  },
  TEST_MS,
);
