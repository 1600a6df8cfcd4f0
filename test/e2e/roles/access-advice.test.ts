import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { beforeAll, expect, test } from '@jest/globals';
import { connect } from '@reeve/client';
import { atTestEnd, startReeveCoordinator, temporaryDirectory } from '@reeve/testkit';
import { runReeve } from '../replication/run-reeve.ts';

const OPERATOR = 'digest:root:secret-of-twenty-characters';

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

test('access grant with a wrong password names the operator role', async () => {
  expect(await run('access grant viewer digest:ada:secret-of-twenty-characters', 'digest:root:wrong')).toEqual({
    code: 5,
    text: expect.stringContaining('This requires the operator role.'),
  });
});

test('a short digest password gets no role, but can lose one', async () => {
  const file = join(temporaryDirectory(), 'roles.json');
  await writeFile(file, JSON.stringify({ operator: [OPERATOR, 'digest:ada:hunter2'] }));
  for (const line of ['access grant viewer digest:ada:hunter2', `access apply --roles ${file}`]) {
    const { code, text } = await run(line);
    expect([code, text.includes('fewer than 20 characters'), text.includes('hunter2')]).toEqual([2, true, false]);
  }
  expect(await run('-n default access revoke viewer digest:ada:hunter2')).toMatchObject({ code: 0 });
}, 180_000);

async function listRoles(): Promise<readonly string[]> {
  const { text } = await run('access list --json');
  const rows = text.split('\n').filter((line) => line.startsWith('{'));
  return rows
    .map((line) => JSON.parse(line))
    .map((row) => `${row.namespace} ${row.role} ${row.identity.split(':')[1]}`);
}

const OPERATORS = ['default operator root', 'newer operator root', 'older operator root'];

test('access apply closes a namespace that is older than the roles', async () => {
  expect(await run('-n older tasks list', 'digest:stranger:x')).toMatchObject({ code: 5 });
  expect(await listRoles()).toEqual(OPERATORS);
});

test('access grant and revoke cover all namespaces unless one is named', async () => {
  await run('-n default access grant viewer ip:10.0.0.1');
  await run('access grant worker ip:10.0.0.1');
  expect((await listRoles()).filter((row) => !OPERATORS.includes(row))).toEqual([
    'default worker 10.0.0.1',
    'default viewer 10.0.0.1',
    'newer worker 10.0.0.1',
    'older worker 10.0.0.1',
  ]);
  expect(await run('access revoke worker ip:10.0.0.1')).toMatchObject({ code: 0 });
  expect((await listRoles()).filter((row) => !OPERATORS.includes(row))).toEqual(['default viewer 10.0.0.1']);
  expect((await run('-n newer audit --all')).text).toContain('role.revoke');
}, 180_000);

test('access apply --roles revokes a dropped identity everywhere, and keeps the grants of a team', async () => {
  await run('access grant viewer ip:10.0.0.1');
  await run('-n newer access grant viewer ip:10.0.0.2');
  const file = join(temporaryDirectory(), 'roles.json');
  await writeFile(file, JSON.stringify({ operator: [OPERATOR] }));
  expect(await run(`access apply --roles ${file}`)).toMatchObject({ code: 0 });
  expect((await listRoles()).filter((row) => !OPERATORS.includes(row))).toEqual(['newer viewer 10.0.0.2']);
}, 180_000);

test('an access change fails, and names a namespace that it could not change', async () => {
  const auth = [{ scheme: 'digest', auth: Buffer.from(OPERATOR.slice('digest:'.length)) }];
  const client = await connect({ servers: address, auth });
  atTestEnd(() => client.close());
  const foreign = { perms: 31, id: { scheme: 'digest', id: 'other:hash' } };
  await client.create('/reeve/namespaces/foreign', null);
  await client.create('/reeve/namespaces/foreign/access', null, { acl: [foreign] });
  await client.setAcl('/reeve/namespaces/foreign', [foreign]);

  for (const line of ['access revoke viewer ip:10.0.0.2', 'access apply'])
    expect(await run(line)).toEqual({ code: 5, text: expect.stringContaining('operator role: foreign.') });
  expect(await listRoles()).toEqual(OPERATORS);
}, 180_000);
