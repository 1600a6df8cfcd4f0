import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';

import type { ChangeProgress, Overview, TaskGroups, TaskPage } from '@reeve/console/answers';
import { atTestEnd, type Engine, eventually, startReeveCoordinator, temporaryDirectory } from '@reeve/testkit';
import { browserPath, startBrowser } from '../../browser.ts';
import { startConsole, type TestConsole } from '../../console-stage.ts';
import { Member } from '../../fleet.ts';
import { readLedgers } from '../../ledger.ts';
import { expectCount } from '../../page-assertions.ts';

jest.setTimeout(240_000);

const HANDLERS = fileURLToPath(new URL('../../fixtures/ledger-handlers.mjs', import.meta.url));
const TASKS = Number(process.env.CONSOLE_RETRIES ?? 2_000);

let coordinator: Engine;
let it: TestConsole;
const directory = temporaryDirectory();

function start(role: 'master' | 'worker', name: string, ...more: readonly string[]): Member {
  const member = new Member(role, name, ['--connect', coordinator.address, ...more]);
  atTestEnd(() => member.stop());
  member.start();
  return member;
}

beforeAll(async () => {
  coordinator = await startReeveCoordinator({ tickMs: 500 });
  await start('master', 'one').ready();
  await start('master', 'two').ready();
  await start('worker', 'hand', '--handlers', HANDLERS, '--concurrency', '50').ready();
  it = await startConsole(coordinator.address);
  const headers = { authorization: `Bearer ${it.key}`, 'content-type': 'application/x-ndjson' };
  const line = JSON.stringify({ handler: 'work', payload: { directory, ms: 0, failures: 1 } });
  const body = Array.from({ length: TASKS }, () => line).join('\n');
  expect((await it.send('/api/v1/tasks', { method: 'POST', headers, body })).status).toBe(200);
  await failed(TASKS);
}, 240_000);

async function failed(count: number): Promise<void> {
  // The change below filters by handler, which the console knows only after reading the specs.
  const isSo = async () => {
    const { tasks, reading } = await it.ask<TaskGroups>('/tasks/groups?state=failed&handler=work');
    return tasks === count && reading === undefined;
  };
  await eventually(isSo, { what: `${count} tasks have failed`, deadlineMs: 120_000 });
}

/** Number of starts per task. */
function starts(): readonly number[] {
  return [...readLedgers(directory).values()].map((task) => task.starts.length);
}

describe('a bulk retry survives', () => {
  test('the crash of the primary, and retries each task exactly once', async () => {
    const { primary } = await it.ask<Overview>('/overview');
    const answer = await fetch(`http://127.0.0.1:${it.port}/api/v1/tasks/change`, {
      method: 'POST',
      headers: { authorization: `Bearer ${it.key}`, 'content-type': 'application/json' },
      body: JSON.stringify({ do: 'retry', filter: { handler: 'work' } }),
    });
    let told = '';
    for await (const part of answer.body ?? []) {
      if (told === '') process.kill(Number(primary?.pid), 'SIGKILL');
      told += Buffer.from(part).toString();
    }
    const last = JSON.parse(told.trim().split('\n').at(-1) ?? '') as ChangeProgress;
    expect(last).toEqual({ done: TASKS, skipped: 0, failed: 0, tasks: TASKS });
    await eventually(() => starts().reduce((sum, one) => sum + one, 0) >= 2 * TASKS, {
      what: 'all tasks are retried',
      deadlineMs: 120_000,
    });
    await failed(TASKS);
    expect([starts().length, new Set(starts())]).toEqual([TASKS, new Set([2])]);
  });

  const tested = browserPath === undefined ? test.skip : test;

  tested('a frozen or killed coordinator: pages keep their data, and catch up afterwards', async () => {
    const browser = await startBrowser();
    const page = await browser.newPage();
    await page.goto(it.link.replace('/#', '/tasks#'));
    const rows = page.locator('table.tasks tbody tr');
    await rows.first().waitFor();
    const outages = [
      { begin: async () => coordinator.pause(), end: async () => coordinator.resume() },
      { begin: () => coordinator.kill(), end: () => coordinator.start() },
    ];
    for (const { begin, end } of outages) {
      const before = await rows.count();
      await begin();
      await page.getByText(/^The coordinator is unreachable/).waitFor();
      await expectCount(rows, before);
      const refetched = page.waitForResponse(/\/api\/v1\/tasks(\?|$)/);
      for (const name of ['Queues', 'Machines', 'Overview', 'Tasks']) {
        await page.getByRole('link', { name, exact: true }).click();
        await page.locator('main h1').waitFor();
        expect(await page.locator('main').textContent()).not.toMatch(/no workers are connected|no tasks match/i);
      }
      await refetched;
      await expectCount(rows, before);
      await end();
      await page.getByText(/^The coordinator is unreachable/).waitFor({ state: 'detached' });
      const { taskId } = await it.ask<{ taskId: string }>('/tasks', { handler: 'nobody', queue: 'nowhere' });
      const isKnown = async () => (await it.ask<TaskPage>('/tasks?queue=nowhere')).tasks[0]?.taskId === taskId;
      await eventually(isKnown, { what: `the console knows ${taskId}` });
    }
  });
});
