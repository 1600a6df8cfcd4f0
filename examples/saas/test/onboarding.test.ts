import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runHandler, startReeve } from 'reeve/testing';
import { createApi } from '../src/api.ts';
import { createHandlers } from '../src/handlers.ts';

const DAY_MS = 86_400_000;
const ada = { email: 'ada@example.com', name: 'Ada' };

/** The mailer drops an email whose id it has seen. */
function setUp(onSend: (subject: string) => void = () => {}) {
  const sent = new Map<string | undefined, string>();
  const send = async ({ id, subject }: { id?: string; subject: string }) => {
    sent.set(id, subject);
    onSend(subject);
  };
  const handlers = createHandlers({ users: { upsert: async () => {}, count: async () => 0 }, mailer: { send } });
  return { handlers, sent };
}

test('a user who never confirms gets one reminder', async () => {
  const { handlers, sent } = setUp();
  const { result, elapsedMs } = await runHandler(handlers.onboard, ada);
  assert.deepEqual({ result, elapsedMs }, { result: 'unconfirmed', elapsedMs: 7 * DAY_MS });
  assert.deepEqual([...sent.values()], ['Confirm your address', 'Please confirm your address']);
});

test('a user who confirms late gets each email once, wherever the worker crashes', async () => {
  const { handlers, sent } = setUp();
  const { result, elapsedMs } = await runHandler(handlers.onboard, ada, {
    signals: [{ name: 'confirm', after: '3d' }],
    crashTest: { setup: () => sent.clear(), verify: () => assert.equal(sent.size, 4) },
  });
  assert.deepEqual({ result, elapsedMs }, { result: 'completed', elapsedMs: 17 * DAY_MS });
});

test('POST /trials/:id/confirm starts the trial', async (t) => {
  let onStarted = () => {};
  const started = new Promise<void>((resolve) => {
    onStarted = resolve;
  });
  const { handlers } = setUp((subject) => subject === 'Your trial has started' && onStarted());
  const { reeve, stop } = await startReeve({ handlers });
  t.after(stop);
  const api = createApi(reeve, handlers);

  const { taskId } = (await api.inject({ method: 'POST', url: '/trials', body: ada })).json();
  assert.equal((await api.inject({ method: 'POST', url: `/trials/${taskId}/confirm` })).statusCode, 202);
  await started;
});
