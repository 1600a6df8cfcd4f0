import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { connect } from '@reeve/sdk';
import { atTestEnd, startReeveCoordinator, temporaryDirectory } from '@reeve/testkit';
import { Member } from '../fleet.ts';

const sdk = new URL('../../../dist/index.js', import.meta.url).href;

/** Sums a tree. Each node waits for the tasks of its branches, through its own connection. */
const handlers = (address: string) => `
import { connect } from '${sdk}';
const reeve = await connect({ connect: '${address}' });
export async function sum({ depth }) {
  if (depth === 0) return 1;
  const branches = await Promise.all([1, 2].map(() => reeve.submit('sum', { depth: depth - 1 })));
  const results = await Promise.all(branches.map((branch) => branch.result()));
  return results.reduce((all, one) => all + one, 0);
}
`;

test.each([
  ['isolated processes', '--slots', '2'],
  ['shared processes', '--concurrency', '2'],
])(
  'tasks that wait for other tasks hold no slot: %s',
  async (_, ...places) => {
    const { address } = await startReeveCoordinator({ tickMs: 100 });
    const file = join(temporaryDirectory(), 'handlers.mjs');
    writeFileSync(file, handlers(address));
    for (const [role, words] of [
      ['master', []],
      ['worker', ['--handlers', file, ...places]],
    ] as const) {
      const member = new Member(role, role, ['--connect', address, ...words]);
      member.start();
      atTestEnd(() => member.stop());
      await member.ready();
    }
    const reeve = await connect({ connect: address });
    atTestEnd(() => reeve.close());
    const task = await reeve.submit('sum', { depth: 2 });
    expect(await task.result({ timeoutMs: 40_000 })).toBe(4);
  },
  90_000,
);
