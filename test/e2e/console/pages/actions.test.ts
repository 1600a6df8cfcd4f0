import { readFileSync } from 'node:fs';
import { beforeAll, describe, expect, test } from '@jest/globals';
import type { AuditLog } from '@reeve/console/answers';
import { eventuallyPasses } from '@reeve/testkit';
import { browserPath } from '../../browser.ts';
import { expectCount, expectFlawless, expectValue } from '../../page-assertions.ts';
import { addFleet } from '../fleet-fixture.ts';
import { expectOnce, fillDialog, findButton, MISHAPS, type Row, type Stage, startStage } from './action-stage.ts';
import { ACTION_ROWS } from './action-table.ts';

let stage: Stage;

function expectText(text: string | RegExp): Promise<void> {
  return stage.page.getByText(text).first().waitFor();
}

/** Lets the next such request take effect, and drops its response. */
async function loseResponse(url: string): Promise<void> {
  await stage.page.route(
    url,
    async (route) => {
      await route.fetch({ headers: { ...(await route.request().allHeaders()), 'sec-fetch-site': 'same-origin' } });
      await route.abort();
    },
    { times: 1 },
  );
}

/** Confirms a cancellation of 60 tasks at one per second, and waits for the first. */
async function startSlowChange(queue: string): Promise<void> {
  const { page, open, reeve, list } = stage;
  await reeve.submitAll(Array.from({ length: 60 }, () => ({ handler: 'count', queue })));
  await eventuallyPasses(async () => expect(await list(`queue=${queue}&limit=60`)).toHaveLength(60));
  await open('/queues');
  await page.evaluate(`history.pushState(null, '', '/tasks?queue=${queue}'); dispatchEvent(new Event('popstate'))`);
  // The dialog offers a rate only for a retry.
  await page.route('**/tasks/change', (route) =>
    route.continue({ postData: { ...route.request().postDataJSON(), perSecond: 1 } }),
  );
  await (await fillDialog(page, 'Cancel all…')).click();
  await expectText(/Cancelled [1-9]/);
  await page.unrouteAll();
}

/** The console records this entry when the change has ended early. */
function expectStopped(queue: string): Promise<void> {
  return eventuallyPasses(async () =>
    expect((await stage.ask<AuditLog>('/audit?action=tasks.cancel&outcome=unknown')).entries[0]).toMatchObject({
      reason: 'stopped',
      about: { tasks: 60, filter: { queue: [queue] } },
    }),
  );
}

test('every change that the pages can make has a row in the table of actions', () => {
  const source = readFileSync(new URL('../../../../apps/console-web/src/data/changes.ts', import.meta.url), 'utf8');
  const builders = [...source.matchAll(/^export (?:async )?(?:function|const) (\w+)/gm)].map(([, name]) => name);
  expect(new Set(Object.keys(ACTION_ROWS).map((title) => title.split(' ')[0]))).toEqual(new Set(builders));
});

(browserPath === undefined ? describe.skip : describe)('actions of the console', () => {
  beforeAll(async () => {
    stage = await startStage();
  });

  test.each(MISHAPS)('Run now submits one task despite %s', (mishap) =>
    expectOnce(stage, ACTION_ROWS.runSchedule as Row, mishap),
  );

  test('a repeated request neither reverts a later change nor submits or audits a batch twice', async () => {
    const { send, key, ask, list } = stage;
    const headers = { authorization: `Bearer ${key}`, 'content-type': 'application/json', 'idempotency-key': 'one' };
    const write = (method: string, path: string, body: object) =>
      send(`/api/v1${path}`, { method, headers, body: JSON.stringify(body) });
    const first = await write('PATCH', '/queues/late', { limit: 1 });
    await ask('/queues/late', { limit: 2 }, 'PATCH');
    expect((await write('PATCH', '/queues/late', { limit: 1 })).body).toBe(first.body);
    expect((await write('PATCH', '/queues/late', { limit: 3 })).status).toBe(400);
    expect(await ask('/queues/late', { paused: false }, 'PATCH')).toMatchObject({ limit: 2 });
    const batch = { tasks: [1, 2].map(() => ({ handler: 'late', queue: 'late' })) };
    expect((await write('POST', '/tasks/batch', batch)).body).toBe((await write('POST', '/tasks/batch', batch)).body);
    await eventuallyPasses(async () => expect(await list('queue=late')).toHaveLength(2));
    const lines = {
      method: 'POST',
      headers: { ...headers, 'content-type': 'application/x-ndjson' },
      body: [...batch.tasks, { handler: 'late', queue: 'late', unique: 'own' }]
        .map((task) => JSON.stringify(task))
        .join('\n'),
    };
    for (let tries = 0; tries < 2; tries += 1) await send('/api/v1/tasks', lines);
    const { entries } = await ask<{ entries: { times: number }[] }>('/audit?object=handler:late');
    expect(entries.reduce((sum, { times }) => sum + times, 0)).toBe(5);
  });

  test('a selection retries only the failed runs that it has shown', async () => {
    const { page, open, finish, reeve, countRuns } = stage;
    const [stale] = await Promise.all([finish('fail', 'mixed'), finish('fail', 'mixed'), finish('count', 'mixed')]);
    await open('/tasks?tag.name=mixed');
    await expectCount(page.locator('tr[data-task]'), 3);
    await page.getByLabel('Select all tasks on this page').check();
    await findButton(page, 'Retry 1 succeeded…').waitFor();
    // The page does not learn of the other retry.
    const listed = await (await page.request.get(new URL('/api/v1/tasks?tag.name=mixed', page.url()).href)).text();
    await page.route('**/api/v1/tasks?*', (route) => route.fulfill({ body: listed }));
    await reeve.task(stale).retry();
    await reeve.task(stale).finished();
    await findButton(page, 'Retry 2 selected').click();
    await expectText(/Retried 1 task\. 1 skipped: .* has run again/);
    await eventuallyPasses(() => expect(countRuns('mixed')).toBe(5));
    await page.unrouteAll({ behavior: 'ignoreErrors' });

    await open('/tasks?tag.name=mixed');
    await page.getByLabel(`Select fail ${stale}`).check();
    await reeve.task(stale).retry();
    await expectCount(findButton(page, 'Retry 1 selected'), 0);
  });

  test('a bulk change leaves a task alone that has begun to match since it was counted', async () => {
    const { page, open, reeve, ask, list } = stage;
    for (const queue of ['from', 'other']) await reeve.submit('count', null, { queue });
    await eventuallyPasses(async () => expect(await list('queue=from&queue=other')).toHaveLength(2));
    await open('/tasks?queue=from');
    const button = await fillDialog(page, 'Cancel all…');
    await expectText('Cancel 1 task?');
    await ask('/tasks/change', { do: 'move', to: 'from', filter: { queue: 'other' } });
    await button.click();
    await expectText('Cancelled 1 task.');
    await eventuallyPasses(async () =>
      expect((await list('queue=from')).map(({ state }) => state)).toEqual(['waiting', 'cancelled']),
    );
  });

  test('the retry dialog tells undone work from succeeded work that runs again', async () => {
    const { page, open, finish, reeve } = stage;
    await open(`/tasks/${await finish('order', 'undone')}`);
    await fillDialog(page, 'Retry from step…');
    await expectText('charge (new key) was undone');
    const steps = { send: { each: { $from: 'input' }, task: { handler: 'count' } } };
    const run = await reeve.workflows.submit(
      'fan',
      { version: 3, steps },
      Array.from({ length: 12 }, (_, at) => at),
    );
    await run.finished();
    await open(`/tasks/${run.taskId}`);
    await fillDialog(page, 'Retry from here: send');
    await expectText('and 2 more, of which 2 already succeeded');
  });

  test('a rate dialog follows the form, explains an error, and lets the default burst follow the rate', async () => {
    const { page, open, ask } = stage;
    await ask('/rates/queue/default', { rate: '1000/s' }, 'PUT');
    await open('/queues/default');
    const save = await fillDialog(page, 'Set rate: queue default', { Rate: '5' });
    await save.click();
    await expectText(/Invalid rate "5"\. .* such as 10\/s/);
    await page.getByRole('dialog').getByLabel(/^Rate/).fill('200/s');
    await expectText(/^reeve queues set default --rate 200\/s$/);
    await save.click();
    await expectText('set to 200/s');
    expect(await ask('/rates')).toMatchObject({ rates: [{ rate: '200/s', burst: 200 }] });
  });

  test('Edit and rerun refuses a number that it would round', async () => {
    await stage.open(`/tasks/${await stage.finish('fail', 'rounded')}`);
    const fields = { Task: '{"handler": "count", "payload": 9007199254740993}' };
    await (await fillDialog(stage.page, 'Edit and rerun…', fields)).click();
    await expectText('would become 9007199254740992');
  });

  test.each([
    [
      'handler',
      {
        cron: ['0 0 29 2 *', '0 1 29 2 *'],
        timeZone: 'Europe/Berlin',
        spread: '1m',
        from: '2020-01-01',
        except: '2030-12-25',
        overlap: 'wait',
        missed: 'all',
      },
      {
        handler: 'count',
        payload: { a: 1 },
        retries: 2,
        timeout: '5m',
        unique: { key: 'one', scope: 'all', forMs: 5 },
        notify: 'https://hooks.example.com/a',
        sensitive: ['b'],
        fairnessKey: 'f',
        deadline: '1h',
        startWithin: '1m',
        retain: '1h',
        tags: { a: 'b' },
        priority: 3,
      },
    ],
    [
      'overrides',
      { every: '300d' },
      {
        handler: 'count',
        queue: 'default',
        priority: 0,
        retries: 0,
        repeat: 'repeatable',
        tags: {},
        on: {},
        eachHost: false,
        debounce: { key: 'k', wait: '1s', maxWait: '5s' },
      },
    ],
    [
      'shards',
      { every: '300d', phase: '1h', times: 3, late: '5m', pauseAfterFailures: 2 },
      { handler: 'count', shards: 3, parallel: 2 },
    ],
    [
      'command',
      { cron: '0 0 29 2 *' },
      {
        argv: ['echo', 'a b'],
        env: { A: 'b' },
        cwd: '/',
        once: true,
        queue: 'far',
        needs: { cpu: 2 },
        keys: ['serial:a'],
      },
    ],
  ])('editing a schedule (%s) changes only what the user has changed', async (name, rule, task) => {
    const { page, open, ask } = stage;
    const {
      result: _,
      by: __,
      reason: ___,
      revision,
      ...before
    } = await ask(`/schedules/${name}`, { ...rule, task }, 'PUT');
    await open(`/schedules/${name}`);
    const save = await fillDialog(page, 'Edit…', { 'Time zone': 'Asia/Tokyo' });
    if (name === 'handler') await expectFlawless(page);
    await save.click();
    await expectText(`Schedule ${name} saved.`);
    const { by: ____, reason: _____, ...after } = await ask(`/schedules/${name}`);
    expect(after).toEqual({
      ...before,
      timeZone: 'Asia/Tokyo',
      next: expect.any(Array),
      revision: expect.not.stringContaining(String(revision)),
    });
  });

  test('a schedule form does not overwrite what a colleague has saved meanwhile', async () => {
    const { page, open, reeve } = stage;
    const put = (payload: string) =>
      reeve.schedules.put('race', { every: '300d', task: { handler: 'count', payload } });
    await open('/schedules');
    const create = await fillDialog(page, 'Create schedule…', { Name: 'race', Cron: '0 0 29 2 *', Handler: 'count' });
    await put('first');
    await create.click();
    await expectText('already exists');
    await open('/schedules/race');
    const save = await fillDialog(page, 'Edit…', { 'Time zone': 'Asia/Tokyo' });
    await put('second');
    await save.click();
    await expectText('was changed in the meantime');
    expect(await reeve.schedules.get('race')).toMatchObject({ timeZone: 'UTC', task: { work: { payload: 'second' } } });
  });

  test('Retry runs a task again once the page shows the run of an unanswered retry', async () => {
    const { page, open, finish, countRuns } = stage;
    await open(`/tasks/${await finish('fail', 'later')}`);
    await loseResponse('**/retry');
    await findButton(page, 'Retry').click();
    await expectText('may have been applied');
    await expectText('Retried at');
    await findButton(page, 'Retry').click();
    await eventuallyPasses(() => expect(countRuns('later')).toBe(3));
  });

  test('Pause takes effect after its response was lost and a colleague has resumed', async () => {
    const { page, open, reeve } = stage;
    await reeve.schedules.put('twice', { every: '300d', task: { handler: 'count' } });
    await open('/schedules/twice');
    await loseResponse('**/pause');
    await findButton(page, 'Pause: twice').click();
    await expectText('may have been applied');
    await stage.ask('/schedules/twice/resume', {});
    await findButton(page, 'Pause: twice').click();
    await expectText('Schedule twice paused.');
    expect(await reeve.schedules.get('twice')).toHaveProperty('paused.since');
  });

  test('the rate and fleet forms do not overwrite what a colleague has saved meanwhile', async () => {
    const { page, open, ask, connect } = stage;
    await ask('/rates/queue/race', { rate: '1/s' }, 'PUT');
    await open('/queues/race');
    const save = await fillDialog(page, 'Set rate: queue race', { Rate: '2/s' });
    await ask('/rates/queue/race', { rate: '3/s' }, 'PUT');
    await expectText('3/s, burst 3');
    await save.click();
    await expectText('The rate limit was changed in the meantime');
    await addFleet(connect, '');
    await open('/fleets/images');
    const scale = await fillDialog(page, 'Scale…', { Workers: '7' });
    await ask('/fleets/images/scale', { workers: 5 });
    await expectText('Revision 3');
    await scale.click();
    await expectText('The fleet was changed in the meantime');
  });

  test.each([
    ['Stop', () => findButton(stage.page, 'Stop').click()],
    ['Escape', () => stage.page.keyboard.press('Escape')],
    ['Back', () => stage.page.goBack()],
  ])('%s ends a bulk change, and the page reports how far it got', async (name, leave) => {
    await startSlowChange(name);
    await leave();
    await expectText(/Bulk change stopped\. Cancelled at least [1-9]\d* of 60 tasks/);
    await expectStopped(name);
  });

  test('a reload ends a bulk change, after the browser has asked', async () => {
    await startSlowChange('reload');
    const asked: string[] = [];
    stage.page.once('dialog', (dialog) => {
      asked.push(dialog.type());
      void dialog.accept();
    });
    await stage.page.reload();
    expect(asked).toEqual(['beforeunload']);
    await expectStopped('reload');
  });

  test('the dialog of a bulk retry fits a phone', async () => {
    const { page, open, finish } = stage;
    await finish('fail', 'phone');
    await open('/tasks?tag.name=phone');
    await fillDialog(page, 'Retry all…');
    await page.getByLabel('Durable tasks begin from').selectOption('from');
    await page.setViewportSize({ width: 360, height: 800 });
    await expectValue(
      page,
      "(({ scrollWidth, clientWidth }) => scrollWidth - clientWidth)(document.querySelector('dialog'))",
      0,
    );
    await page.setViewportSize({ width: 1_440, height: 900 });
  });

  test('a schedule remembers its manual runs across a pause', async () => {
    const { reeve } = stage;
    await reeve.schedules.put('manual', { cron: '0 0 29 2 *', task: { handler: 'count' } });
    const { taskId } = await reeve.schedules.run('manual');
    await reeve.task(taskId).finished();
    await reeve.schedules.pause('manual');
    await eventuallyPasses(async () =>
      expect(await reeve.schedules.get('manual')).toMatchObject({ unfinished: [], manualRuns: 1, last: { taskId } }),
    );
  });
});
