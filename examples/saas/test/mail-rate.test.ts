import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runWorker } from 'reeve';
import { startReeve } from 'reeve/testing';
import { createHandlers } from '../src/handlers.ts';
import { createHttpMailer } from '../src/mailer.ts';
import { startProvider } from './provider.ts';

const EMAILS = 150;

test('three workers send 150 emails through a provider that allows 10 per second', async (t) => {
  const provider = await startProvider(10);
  const { reeve, connect, stop } = await startReeve();
  const users = { upsert: async () => {}, count: async () => 0 };
  const { sendEmail } = createHandlers({ users, mailer: createHttpMailer(provider.url) });
  const workers = await Promise.all([1, 2, 3].map(() => runWorker({ connect, handlers: { sendEmail }, signals: [] })));
  t.after(async () => {
    await Promise.all(workers.map((worker) => worker.stop()));
    await stop();
    provider.stop();
  });
  await reeve.rates.set({ handler: 'sendEmail' }, '10/s', { burst: 1 });

  const start = performance.now();
  const emails = Array.from({ length: EMAILS }, (_, n) => ({ to: `user${n}@example.com`, subject: 'Hi', text: '' }));
  const tasks = await Promise.all(emails.map((email) => reeve.submit(sendEmail, email, { retries: 0 })));
  const statuses = await Promise.all(tasks.map((task) => task.finished()));
  const seconds = (performance.now() - start) / 1_000;

  t.diagnostic(`${EMAILS} emails in ${seconds.toFixed(1)} s; ${provider.counts.rejected} deferred after a 429`);
  assert.equal(statuses.filter(({ outcome }) => outcome === 'succeeded').length, EMAILS);
  assert.equal(provider.counts.accepted, EMAILS);
  assert.equal(new Set(statuses.map(({ workerId }) => workerId)).size, 3);
});
