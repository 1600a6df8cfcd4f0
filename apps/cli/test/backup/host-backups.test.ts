import { expect, test } from '@jest/globals';
import type { Deployment, DeploymentOptions } from '@reeve/hosts/deploy/deployment';
import { findBackup } from '@reeve/hosts/deploy/host-backups';
import type { Host } from '@reeve/hosts/deploy/host-plan';
import { planRefill } from '@reeve/hosts/deploy/refill-history';
import { makeManifest } from '../../../backup/test/memory-repository.ts';
import { summarize } from '../../src/commands/backup/describe-backup.ts';

const complete = summarize(makeManifest(1, { at: Date.now() - 5 * 3_600_000 }));
const incomplete = summarize(
  makeManifest(2, { at: Date.now() - 2 * 3_600_000, problems: ['It lacks 12 large values.'] }),
);
const host = { address: 'a', backups: 's3://b', files: new Map(), history: 'sqlite', state: {} } as unknown as Host;

function createDeployment(listed: readonly object[], options: Partial<DeploymentOptions> = {}) {
  const log: string[] = [];
  const deployment = {
    options: { version: '1.3.0', ...options },
    run: async (_: Host, { lines }: { lines: string }) => {
      if (lines.includes('backup list')) return listed.map((backup) => `${JSON.stringify(backup)}\n`).join('');
      log.push(lines);
      return '';
    },
    report: async (_host: string, _event: string, text: string) => void log.push(text),
  };
  return { deployment: deployment as unknown as Deployment, log };
}

test('findBackup() shows both candidates and their options when the newest backup is incomplete', async () => {
  await expect(findBackup(createDeployment([complete, incomplete]).deployment, [host])).rejects.toMatchObject({
    code: 'backup_incomplete',
    message: expect.stringMatching(`${incomplete.id} .2 h.* old.*12 large values`),
    facts: {
      advice: expect.stringMatching(
        `--backup ${incomplete.id} --allow-incomplete.\n.*5 h.* old.*--backup ${complete.id}`,
      ),
    },
  });
});

test('findBackup() skips no damaged backup, and reports an unknown id', async () => {
  const damaged = { id: incomplete.id, state: 'damaged', reason: 'truncated' };
  const find = (options = {}) => findBackup(createDeployment([damaged, complete], options).deployment, [host]);
  await expect(find()).rejects.toMatchObject({ code: 'backup_damaged' });
  await expect(find({ backup: 'other' })).rejects.toMatchObject({ code: 'not_found' });
  expect(await find({ backup: complete.id })).toMatchObject({ id: complete.id, holders: [host] });
});

test('planRefill() refuses an incomplete backup, and restores it with its age once it is allowed', async () => {
  const refused = planRefill(createDeployment([incomplete, complete]).deployment, [host], [host]);
  await expect(refused).rejects.toMatchObject({ code: 'backup_incomplete' });
  const { deployment, log } = createDeployment([incomplete, complete], { allowIncomplete: true });
  const refill = await planRefill(deployment, [host], [host]);
  expect(log).toEqual([]);
  await refill(host);
  expect(log).toEqual([
    expect.stringContaining(`--backup ${incomplete.id} --allow-incomplete --only history`),
    expect.stringMatching(`${incomplete.id} .2 h.* old`),
  ]);
});
