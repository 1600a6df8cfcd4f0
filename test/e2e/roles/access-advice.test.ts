import { beforeAll, expect, test } from '@jest/globals';
import { startReeveCoordinator } from '@reeve/testkit';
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

test('access grant with a wrong password names the operator role', async () => {
  expect(await run('access grant viewer digest:ada:secret', 'digest:root:wrong')).toEqual({
    code: 5,
    text: expect.stringContaining('This requires the operator role.'),
  });
});
