import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { expect, jest, test } from '@jest/globals';
import { type ReleaseReport, startReeve } from '@reeve/library/testing';
import { atTestEnd, eventually, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

jest.setTimeout(180_000);

const HANDLERS = fileURLToPath(new URL('../fixtures/release-handlers.mjs', import.meta.url));

test('check-release passes unchanged code, groups the findings on changed code, and changes no task', async () => {
  const cluster = await startReeve({ handlers: HANDLERS, history: true });
  atTestEnd(cluster.stop);
  const ledger = join(temporaryDirectory(), 'ledger');
  const retried = await cluster.reeve.submit('retried', { ledger });
  const rewound = await cluster.reeve.submit('rewound', { ledger });
  await Promise.all([retried.finished(), rewound.finished()]);
  const checkout = await cluster.reeve.submit('checkout', { ledger, padding: 'x'.repeat(300_000) });
  const others = await Promise.all(['parent', 'spinner'].map((handler) => cluster.reeve.submit(handler)));
  const untilSuspended = (task: typeof checkout) =>
    eventually(async () => (await task.describe()).retry?.suspended, { what: 'suspension', deadlineMs: 60_000 });
  await untilSuspended(checkout);
  await Promise.all([retried.retry({ keep: true }), rewound.retry({ from: 'look' })]);
  const tasks = [checkout, retried, rewound, ...others];
  await Promise.all(tasks.map(untilSuspended));
  const readSteps = () => Promise.all(tasks.map((task) => task.steps()));
  const before = await readSteps();
  const check = async (env: Record<string, string>, ...words: string[]) => {
    const process = new TestProcess(reeve('check-release', HANDLERS, '--connect', cluster.connect, ...words), { env });
    const { code } = await process.exited;
    return { code, stdout: process.stdout, stderr: process.stderr };
  };

  const same = await check({}, '--json');
  const report = JSON.parse(same.stdout) as ReleaseReport;
  expect(report.handlers.flatMap(({ groups }) => groups.map(({ kind }) => kind))).toEqual(Array(5).fill('unchanged'));
  expect([same.code, report.outcome, report.ignored]).toEqual([0, 'passed', 1]);

  await cluster.reeve.submit('removed');
  const next = await check({ NEXT_RELEASE: '1' }, '--replay-timeout', '2s');
  expect(next.stdout).toContain(
    'checkout: 1 task would run the new step "charge\\u001b[2J" before or instead of the recorded step "charge"',
  );
  expect(next.stdout).toContain(checkout.taskId);
  expect(next.stdout).toContain('parent: 1 task would throw before the recorded wait for the child "second"');
  expect(next.stdout).toContain('removed: 1 task would find no worker');
  expect(next.stdout).toContain('spinner: 1 task would hang');
  expect(next.stdout).toContain('Findings in 4 of 6 tasks');
  expect(next.stdout + next.stderr).not.toContain('replaying');
  expect(next.code).toBe(1);
  expect(await readSteps()).toEqual(before);
  expect(readFileSync(ledger, 'utf8')).toBe('charge\n');
});
