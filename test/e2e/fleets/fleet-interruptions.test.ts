import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { FleetStage, type FleetWorker, goodRelease, QUICK, releaseOf } from './fleet-stage.ts';

const TEST_MS = 90_000;
let stage: FleetStage;

beforeAll(async () => {
  // The stage's tick alone would limit the workers' sessions to four seconds.
  stage = await FleetStage.open(['h1', 'h2'], ['maxSessionTimeout=10000']);
}, TEST_MS);

test(
  'a rolling deployment continues when the primary is killed at any step',
  async () => {
    const fleet = { fleet: 'bereft', handlers: 'handlers.mjs', count: 2, roll: QUICK };
    await stage.deploy({ ...fleet, release: goodRelease(1) });
    const applied = stage.apply({ ...fleet, release: goodRelease(2) });
    const isNew = ({ name }: FleetWorker) => name.startsWith('bereft-2-');
    await stage.until('bereft', 'a new worker starts', (workers) => workers.some(isNew));
    await stage.nextPrimary();
    const isHealthy = (worker: FleetWorker) => isNew(worker) && worker.phase === 'healthy';
    await stage.until('bereft', 'a new worker is healthy', (workers) => workers.some(isHealthy));
    await stage.nextPrimary();
    await stage.until('bereft', 'the last old one ends', (workers) => workers.filter(isHealthy).length === 2);
    await stage.nextPrimary();
    expect((await applied.exited).code).toBe(0);
    const workers = await stage.until('bereft', 'only new ones run', (all) => all.length === 2);
    expect(workers.filter(isHealthy)).toHaveLength(2);
  },
  TEST_MS,
);

test(
  'fleet rollback waits until the restored revision is healthy',
  async () => {
    const fleet = { fleet: 'regretted', handlers: 'handlers.mjs', slots: 1, roll: QUICK };
    for (const version of [1, 2]) await stage.deploy({ ...fleet, release: goodRelease(version) });
    expect((await stage.run('fleet', 'rollback', 'regretted')).exit.code).toBe(0);
    expect((await stage.fleet('regretted')).state.good).toBe(3);
  },
  TEST_MS,
);

test(
  'a fleet file means the same in any encoding, and Ctrl-C stops watching but not the deployment',
  async () => {
    // The worker loads only after Ctrl-C, so that the command cannot finish first.
    const go = join(temporaryDirectory(), 'go');
    const code = [
      "import { existsSync } from 'node:fs';",
      `while (!existsSync(${JSON.stringify(go)})) await new Promise((resolve) => setTimeout(resolve, 20));`,
      'export const work = () => 1;',
    ].join('\n');
    const release = releaseOf({ version: 1, code });
    const fleet = { fleet: 'saved', handlers: 'handlers.mjs', release, roll: QUICK };
    const followed = stage.apply(fleet);
    await followed.line(/0 of 1 healthy/);
    followed.kill('SIGINT');
    expect(await followed.exited).toMatchObject({ code: 130 });
    expect(followed.stderr).toContain('reeve fleet list');
    writeFileSync(go, '');
    await stage.until('saved', 'its worker is healthy', ([worker]) => worker?.phase === 'healthy');
    const yaml = `fleet: saved\nhandlers: [handlers.mjs]\nrelease: ${release}\nroll: {healthyMs: 200, deadlineMs: 20s}\n`;
    const file = join(temporaryDirectory(), 'größe.yaml');
    for (const bytes of [`\uFEFF${yaml.replaceAll('\n', '\r\n')}`, Buffer.from(`\uFEFF${yaml}`, 'utf16le')]) {
      writeFileSync(file, bytes);
      const again = await stage.run('fleet', 'apply', file);
      expect([again.exit.code, again.stdout]).toEqual([0, 'saved  unchanged\n']);
    }
  },
  TEST_MS,
);
