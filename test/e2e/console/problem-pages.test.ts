import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import type { Overview } from '@reeve/console/answers';
import { atTestEnd, eventuallyPasses, startReeveEnsemble } from '@reeve/testkit';
import type { Browser } from 'playwright-core';
import { browserPath, startBrowser } from '../browser.ts';
import { startConsole, type TestConsole } from '../console-stage.ts';
import { Member } from '../fleet.ts';
import { FleetStage, QUICK, releaseOf } from '../fleets/fleet-stage.ts';
import { expectCount } from '../page-assertions.ts';

jest.setTimeout(180_000);

const WAIT_MS = 60_000;
const working = releaseOf({ version: 1, code: 'export const work = () => 1;' });
const crashing = releaseOf({ version: 2, code: 'throw new Error("no such table");' });
const fleetOf = (fleet: string, release: string) => ({
  fleet,
  release,
  handlers: 'handlers.mjs',
  queues: fleet,
  roll: QUICK,
});

(browserPath === undefined ? describe.skip : describe)('the console', () => {
  let browser: Browser;
  beforeAll(async () => {
    browser = await startBrowser();
  });

  async function open({ link }: TestConsole, path: string) {
    const page = await browser.newPage();
    page.setDefaultTimeout(WAIT_MS);
    await page.goto(link.replace('/#', `${path}#`));
    return page;
  }

  describe('with a fleet on two hosts', () => {
    let stage: FleetStage;
    let it: TestConsole;
    const listProblems = async () => (await it.ask<Overview>('/overview')).problems.map(({ code }) => code);

    beforeAll(async () => {
      stage = await FleetStage.open(['h1', 'h2'], ['maxSessionTimeout=10000']);
      it = await startConsole(stage.coordinator.address);
      await stage.deploy({ ...fleetOf('shop', working), count: 2 });
    });

    test('drains one host after the other, and tasks wait until one is resumed', async () => {
      const submit = () => stage.reeve.submit('work', null, { queue: 'shop' });
      const hostsOf = async (length: number) => {
        const statuses = await Promise.all(Array.from({ length }, async () => (await submit()).finished()));
        const workers = await stage.workers('shop');
        return statuses.map(({ workerId }) => workers.find(({ name }) => workerId?.startsWith(`${name}-`))?.host);
      };
      await stage.run('hosts', 'drain', 'h1');
      await stage.until(
        'shop',
        'both run on h2',
        (all) => all.map(({ host, phase }) => host + phase).join() === 'h2healthy,h2healthy',
      );
      expect(await hostsOf(4)).toEqual(Array(4).fill('h2'));

      await stage.run('hosts', 'drain', 'h2');
      await eventuallyPasses(async () => expect(await listProblems()).toContain('fleet_failing'), WAIT_MS);
      const task = await submit();
      const page = await open(it, '/');
      await page.getByText(/^1 task cannot start: .* on a drained host$/).waitFor();
      expect(await task.describe()).toMatchObject({ state: 'waiting', attempts: [] });

      await stage.run('hosts', 'resume', 'h1');
      const { workerId } = await task.finished();
      expect((await stage.workers('shop')).find(({ name }) => workerId?.startsWith(`${name}-`))?.host).toBe('h1');
      await page.getByText('Cluster healthy.').waitFor();
      await page.close();
    });

    test('shows a release that was rolled back as failed, with its log for those who may read logs', async () => {
      const applied = stage.apply({ ...fleetOf('shop', crashing), count: 2 });
      expect([(await applied.exited).code, applied.stdout + applied.stderr]).toEqual([
        1,
        expect.stringContaining('no such table'),
      ]);
      await eventuallyPasses(async () => expect((await stage.fleet('shop')).state).toEqual({ good: 3 }), WAIT_MS);
      const page = await open(it, '/fleets/shop');
      await page.getByRole('row', { name: /^Revision 2 exited with exit code \d+ failed/ }).waitFor();
      await page
        .locator('section', { hasText: 'Revision 2 failed' })
        .getByText(/no such table/)
        .waitFor();
      expect((await stage.run('fleet', 'get', 'shop')).stdout).toMatch(/^ *2 +failed /m);
      const { key } = await it.ask<{ key: string }>('/tokens', { name: 'reader', may: ['read'] });
      const { body } = await it.send('/api/v1/fleets/shop', { headers: { authorization: `Bearer ${key}` } });
      expect([body.includes('exited with'), body.includes('no such table')]).toEqual([true, false]);
      await page.close();
    });

    test('reports a fleet whose handlers throw on load, as the check does', async () => {
      await stage.apply(fleetOf('broken', crashing)).exited;
      const page = await open(it, '/');
      await page.getByText(/^Fleet broken: revision 1 failed: exited/).waitFor();
      expect(await stage.run('status', '--check')).toMatchObject({
        exit: { code: 1 },
        stdout: expect.stringContaining('Fleet broken: revision 1 failed'),
      });
      await stage.run('fleet', 'delete', 'broken');
      await page.getByText('Cluster healthy.').waitFor();
      await page.close();
    });

    test('gives the command for a missing worker, and does not call the cluster healthy after a dismissal', async () => {
      await stage.reeve.submit('work', null, { queue: 'nobody' });
      const page = await open(it, '/');
      await page.getByRole('button', { name: /^Dismiss: 1 task cannot start/ }).click();
      await page.getByRole('heading', { name: 'No new problems' }).waitFor();
      await expectCount(page.getByText('Cluster healthy'), 0);
      await (await open(it, '/queues/nobody')).getByText(/^reeve worker --queues nobody/).waitFor();
    });
  });

  test('shows a lost quorum with the state of each coordinator, and its recovery', async () => {
    const ensemble = await startReeveEnsemble();
    const servers = ensemble.members.map(({ address }) => address).join();
    const members = [
      new Member('master', 'm', ['--connect', servers]),
      new Member('worker', 'w', ['--commands', '--connect', servers]),
    ];
    for (const member of members) {
      atTestEnd(() => member.stop());
      member.start();
      await member.ready();
    }
    const page = await open(await startConsole(servers), '/');
    await page.getByText('Cluster healthy.').waitFor();
    const [left, ...lost] = ensemble.members;
    await Promise.all(lost.map((member) => member.stop()));
    const problem = page.locator('.problems li', { hasText: 'No coordinator is reachable' });
    await problem.getByText(`${left?.address} has no leader, ${lost[0]?.address} is unreachable`).waitFor();
    await expectCount(page.getByText('Cluster healthy'), 0);
    await Promise.all(lost.map((member) => member.launch()));
    await page.getByText('Cluster healthy.').waitFor();
  });
});
