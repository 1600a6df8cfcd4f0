import { beforeAll, expect, test } from '@jest/globals';
import { AccessStore } from '@reeve/access';
import { connect } from '@reeve/client';
import { atTestEnd, startReeveCoordinator } from '@reeve/testkit';
import { runReeve } from '../replication/run-reeve.ts';

const OPERATOR = 'digest:root:secret';

let address: string;
const run = (line: string, auth = OPERATOR) => runReeve(address, ...line.split(' '), '--auth', auth);

beforeAll(async () => {
  ({ address } = await startReeveCoordinator({ tickMs: 500 }));
  const lines = [
    'namespaces create older',
    `access grant operator ${OPERATOR}`,
    'access apply',
    'namespaces create newer',
  ];
  for (const line of lines) expect(await run(line)).toMatchObject({ code: 0 });
}, 180_000);

test('access apply names the namespaces that stay open', async () => {
  expect(await run('access apply')).toEqual({ code: 0, text: expect.stringContaining('in 1 other namespace: older.') });
});

test('access apply renews other namespaces with --all-namespaces, and otherwise names the outdated ones', async () => {
  const client = await connect({ servers: address, auth: [{ scheme: 'digest', auth: Buffer.from('root:secret') }] });
  atTestEnd(() => client.close());
  const storeOf = (name: string) => new AccessStore(client, `/reeve/namespaces/${name}`);
  const foreign = { perms: 31, id: { scheme: 'digest', id: 'other:hash' } };
  await client.create('/reeve/namespaces/foreign', null);
  await client.create('/reeve/namespaces/foreign/access', null, { acl: [foreign] });
  await client.setAcl('/reeve/namespaces/foreign', [foreign]);
  // Without an apply, the worker cannot write requests, as after an apply of version 1.2.
  await storeOf('newer').grant('worker', ['digest:worker:hash']);

  expect((await run('access apply')).text).toContain('applied the roles in 1 other namespace: newer.');
  expect(await storeOf('newer').hasOutdatedRights()).toBe(true);
  expect((await run('-n newer status')).text).toContain('an earlier version has applied the roles');

  const { code, text } = await run('access apply --all-namespaces');
  expect(code).toBe(0);
  expect(text).toContain('znodes in namespace newer');
  expect(text).toContain('skipped namespace foreign');
  expect(await storeOf('newer').hasOutdatedRights()).toBe(false);
  expect((await run('-n newer audit --all')).text).toContain('role.apply');
  expect(await storeOf('older').read()).toMatchObject({ state: 'planned' });
}, 180_000);

test('access grant with a wrong password names the operator role', async () => {
  expect(await run('access grant viewer digest:ada:secret', 'digest:root:wrong')).toEqual({
    code: 5,
    text: expect.stringContaining('This requires the operator role.'),
  });
});
