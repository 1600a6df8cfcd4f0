import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { test } from '@jest/globals';
import { connect } from '@reeve/sdk';
import { atTestEnd, eventually, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

const handlers = fileURLToPath(new URL('../fixtures/parent-handlers.mjs', import.meta.url));

test('commands that block the only two slots while waiting for their own tasks are reported as the cause', async () => {
  const data = join(temporaryDirectory(), 'data');
  const size = ['--masters', '1', '--workers', '1', '--slots', '2', '--handlers', handlers];
  const up = await startProcess(reeve('up', '--no-history', '--port', '0', '--data-dir', data, ...size), {
    ready: /Reeve is up/,
    readyDeadlineMs: 60_000,
  });
  const [, servers = ''] = await up.line(/up at (\S+):/);
  const session = await connect({ connect: servers });
  atTestEnd(() => session.close());
  const parent = reeve('submit', '--connect', servers, '--wait', 'child');
  for (const _ of [1, 2]) await session.submitCommand(parent);
  const areHeldUp = async () =>
    (await session.status()).reasons.some(({ code, tasks }) => code === 'slots_held_by_parents' && tasks === 2);
  await eventually(areHeldUp, { what: 'both children wait for the slots of their parents', deadlineMs: 20_000 });
  const isReported = async () => {
    const check = new TestProcess(reeve('status', '--check', '--connect', servers), {});
    return (await check.exited).code === 1 && /\b2 tasks.*\bparents\b/.test(check.stdout);
  };
  await eventually(isReported, { what: 'the check warns', deadlineMs: 30_000 });
}, 90_000);
