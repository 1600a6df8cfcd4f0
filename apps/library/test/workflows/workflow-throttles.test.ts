import { beforeAll, expect, test } from '@jest/globals';
import type { Reeve } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { startReeve } from '../../src/testing.ts';

const ran: unknown[] = [];
let reeve: Reeve;
beforeAll(async () => {
  const started = await startReeve({ handlers: { step: (name: unknown) => void ran.push(name) } });
  atTestEnd(started.stop);
  reeve = started.reeve;
});

const countRuns = (name: string) => ran.filter((one) => one === name).length;
const throttled = (key: string) => ({ task: { handler: 'step', payload: key, unique: { key, forMs: 600_000 } } });

test('a fresh retry runs its throttled steps again, also nested ones, and joins those of others', async () => {
  await (await reeve.workflows.submit('other', { steps: { foreign: throttled('foreign') } })).result();
  const inner = { handler: 'workflow:inner', payload: { workflow: { steps: { nested: throttled('nested') } } } };
  const steps = {
    own: throttled('own'),
    again: { ...throttled('own'), after: 'own' },
    foreign: throttled('foreign'),
    inner: { task: inner },
  };
  const run = await reeve.workflows.submit('order', { steps });
  await run.result();
  await run.retry({ fresh: true });
  await run.result();
  expect(['own', 'nested', 'foreign'].map(countRuns)).toEqual([2, 2, 1]);
});

test('a retry from a step runs the throttled steps after it again', async () => {
  const steps = { first: { task: { handler: 'step' } }, later: { ...throttled('later'), after: 'first' } };
  const run = await reeve.workflows.submit('order', { steps });
  await run.result();
  await reeve.workflows.retry(run.taskId, { from: 'first' });
  await run.result();
  expect(countRuns('later')).toBe(2);
});
