import { beforeAll, expect, jest, test } from '@jest/globals';
import pg from 'pg';
import { startLoad, verifyRestoredBlobs } from '../../e2e/backup/load.ts';
import { largePayload, Site } from '../../e2e/backup/site.ts';
import { describeWith } from '../foreign-cases.ts';
import { POSTGRES, startPostgres } from '../postgres.ts';
import { S3_KEYS, startSeaweed, WEED } from './seaweedfs.ts';

jest.setTimeout(300_000);

describeWith(
  'seaweedfs',
  WEED,
  POSTGRES,
)('backups in S3, of history in PostgreSQL', () => {
  let [endpoint, port] = ['', 0];
  const toBucket = (prefix: string) => `s3://data/${prefix}?endpoint=${endpoint}`;
  const createDatabase = async (name: string) => {
    const session = new pg.Client(`postgres://postgres@127.0.0.1:${port}/postgres`);
    await session.connect();
    await session.query(`CREATE DATABASE ${name}`).finally(() => session.end());
    return `postgres://postgres@127.0.0.1:${port}/${name}`;
  };

  beforeAll(async () => {
    [endpoint, port] = await Promise.all([startSeaweed(), startPostgres()]);
  });

  /** Takes a backup under load. The stores then move on: one task of the backup is deleted, and others are archived. */
  async function backUpAndLose(env: Record<string, string>, backups: string) {
    const old = await new Site({ ...S3_KEYS, ...env }).start('history', 'agent');
    await old.deploy(1);
    const app = await old.connect();
    const payload = largePayload();
    const waiting = await app.submit('measure', payload, { delay: '1h' });
    const load = startLoad(app);
    await load.advance(20);
    await old.succeed('backup', '--to', backups);
    const backup = await old.succeed('backup', '--to', backups, '--keep', '1');
    await load.stop();
    await waiting.start();
    await waiting.result();
    await old.succeed('tasks', 'delete', waiting.taskId);
    const later = await app.submit('echo', payload);
    await later.result();
    await old.archived((await old.succeed('status')).tasks.succeeded);
    await old.lose();
    const check = async (site: Site) => {
      await site.start('history', 'agent');
      const restored = await site.connect();
      await restored.task(waiting.taskId).start();
      expect(await restored.task(waiting.taskId).result()).toBe(payload.text.length);
      const { gaps } = await site.archived(backup.runs);
      expect(gaps.map(({ cause }: { cause: string }) => cause)).toEqual(['coordinators_restored']);
      await verifyRestoredBlobs(site, backup);
      const { code } = await site.run('tasks', 'get', later.taskId, '--payload');
      await site.lose();
      return { hasLaterRun: code === 0 };
    };
    return { backup, check };
  }

  test('three machines restore into one empty database at once, or into the one that has survived', async () => {
    const [backups, survivor] = [toBucket('one'), { REEVE_HISTORY_DATABASE: await createDatabase('one') }];
    const { backup, check } = await backUpAndLose(survivor, backups);
    const empty = { ...S3_KEYS, REEVE_HISTORY_DATABASE: await createDatabase('one_new') };
    const sites = [new Site(empty), new Site(empty), new Site(empty)] as const;
    expect(await Promise.all(sites.map((site) => site.restore(backups)))).toMatchObject(sites.map(() => ({ code: 0 })));
    expect(await sites[0].succeed('backup', 'verify', '--from', backups)).toMatchObject({ id: backup.id });
    expect(await check(sites[0])).toEqual({ hasLaterRun: false });

    const site = new Site({ ...S3_KEYS, ...survivor });
    expect(await site.restore(backups)).toMatchObject({ code: 0, json: [{ history: { database: 'kept' } }] });
    expect(await check(site)).toEqual({ hasLaterRun: true });
  });

  test('a bucket of blobs that has survived serves a new database, and another engine takes the backup too', async () => {
    const [backups, bucket] = [toBucket('two'), { REEVE_HISTORY_BLOBS: toBucket('blobs') }];
    const { backup, check } = await backUpAndLose(
      { ...bucket, REEVE_HISTORY_DATABASE: await createDatabase('two') },
      backups,
    );
    const site = new Site({ ...S3_KEYS, ...bucket, REEVE_HISTORY_DATABASE: await createDatabase('two_new') });
    const restored = await site.restore(backups);
    expect(restored).toMatchObject({ code: 0, json: [{ history: { database: 'restored', runs: backup.runs } }] });
    expect(restored.json[0].history.blobs).toBeLessThan(backup.blobs);
    await check(site);

    const sqlite = new Site(S3_KEYS);
    expect(await sqlite.restore(backups)).toMatchObject({ code: 0, json: [{ history: { blobs: backup.blobs } }] });
    await check(sqlite);
    const foreign = await site.restore(toBucket('one'), '--force');
    expect(foreign).toMatchObject({ code: 5, stderr: expect.stringContaining('Use an empty database') });
  });
});
