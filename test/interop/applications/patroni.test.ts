import { beforeAll, expect, test } from '@jest/globals';
import { type Ensemble, eventually, startReeveEnsemble } from '@reeve/testkit';
import { describeWithPatroni, PatroniMember } from './patroni.ts';

const DEADLINE_MS = 90_000;

describeWithPatroni('Patroni on a Reeve ensemble', () => {
  let coordinators: Ensemble;
  let ada: PatroniMember;
  let ben: PatroniMember;

  /** Inserts a row on one member and waits until the other has it. */
  async function replicate(row: string, { from, to }: Readonly<Record<'from' | 'to', PatroniMember>>): Promise<void> {
    await from.sql(`INSERT INTO rows VALUES ('${row}')`);
    const arrived = async () => (await to.sql('SELECT name FROM rows')).includes(row);
    await eventually(arrived, { what: `${row} is at ${to.name}`, deadlineMs: DEADLINE_MS });
  }

  beforeAll(async () => {
    coordinators = await startReeveEnsemble({ tickMs: 2_000 });
    ada = await PatroniMember.start('ada', coordinators.connect);
    await ada.becomes('master');
    ben = await PatroniMember.start('ben', coordinators.connect);
    await ben.becomes('replica');
    await ada.sql('CREATE TABLE rows (name text)');
    await replicate('first', { from: ada, to: ben });
  }, DEADLINE_MS);

  test(
    'switches over on request',
    async () => {
      expect(await ada.switchOver({ to: ben })).toBe('Successfully switched over to "ben"');
      await Promise.all([ben.becomes('master'), ada.becomes('replica')]);
      await replicate('switched', { from: ben, to: ada });
    },
    DEADLINE_MS,
  );

  test(
    'fails over when the primary and the coordinator leader die together',
    async () => {
      const leader = await coordinators.leader();
      await Promise.all([ben.kill(), leader.kill()]);
      await ada.becomes('master');
      await Promise.all([ben.start(), leader.start()]);
      await ben.becomes('replica');
      await replicate('failed over', { from: ada, to: ben });
    },
    DEADLINE_MS,
  );

  test(
    'has no primary while all coordinators are down, and elects one when they return',
    async () => {
      await Promise.all(coordinators.members.map((member) => member.kill()));
      await ada.becomes('replica');
      await coordinators.start();
      const primary = await Promise.race([ada, ben].map((member) => member.becomes('master')));
      expect(await primary.sql('SELECT name FROM rows')).toBe('first\nswitched\nfailed over');
    },
    DEADLINE_MS,
  );
});
