import assert from 'node:assert/strict';
import { test } from 'node:test';
import { runHandler, startReeve } from 'reeve/testing';
import { adminRoutes } from '../src/admin.ts';
import { createApi } from '../src/api.ts';
import { createHandlers, type Services } from '../src/handlers.ts';
import { createHttpMailer } from '../src/mailer.ts';
import { startProvider } from './provider.ts';

const ada = { email: 'ada@example.com', name: 'Ada' };

function setUp(send: Services['mailer']['send'] = async () => {}) {
  return createHandlers({ users: { upsert: async () => {}, count: async () => 7 }, mailer: { send } });
}

test('sendEmail is retried when the mail server fails', async (t) => {
  const send = t.mock.fn(async () => {});
  send.mock.mockImplementationOnce(() => Promise.reject(new Error('connection refused')));
  const { outcome, attempts } = await runHandler(setUp(send).sendEmail, { to: ada.email, subject: 'Hi', text: '' });
  assert.deepEqual({ outcome, attempts }, { outcome: 'succeeded', attempts: 2 });
});

test('the HTTP mailer defers its task for as long as the provider asks', async (t) => {
  const provider = await startProvider(0);
  t.after(provider.stop);
  const sent = createHttpMailer(provider.url).send({ to: ada.email, subject: 'Hi', text: '' });
  await assert.rejects(sent, { name: 'RetryAfter', delayMs: 1_000 });
});

test('importUsers submits a child for each valid row', async () => {
  const csv = '\uFEFFEmail,Name\r\nada@example.com,Ada\r\nnot an address,Bob\r\n';
  const { result, children } = await runHandler(setUp().importUsers, { csv }, { children: { signUp: () => {} } });
  assert.deepEqual(result, { imported: 1, invalidRows: [2] });
  assert.deepEqual(children[0]?.payload, ada);
});

test('nightlyReport emails the number of users', async () => {
  const { children } = await runHandler(setUp().nightlyReport, { to: ada.email });
  assert.deepEqual(children[0]?.payload, { to: ada.email, subject: 'Nightly report', text: 'Users: 7' });
});

test('the API signs a user up, and an admin pauses a queue and confirms a trial', async (t) => {
  const handlers = setUp();
  const { reeve, stop } = await startReeve({ handlers });
  t.after(stop);
  const api = createApi(reeve, handlers);
  await api.register(adminRoutes, { prefix: '/admin', reeve, token: 'secret' });
  const post = (body: object) => api.inject({ method: 'POST', url: '/users', body });

  assert.equal((await post({ email: 'not an address' })).statusCode, 400);
  const { taskId } = (await post(ada)).json();
  await reeve.task(taskId).finished();
  assert.equal((await api.inject(`/tasks/${taskId}`)).json().state, 'succeeded');

  const admin = (path: string, token = 'secret') =>
    api.inject({ method: 'POST', url: `/admin/${path}`, headers: { authorization: `Bearer ${token}` } });
  assert.equal((await admin('queues/default/pause', 'wrong')).statusCode, 401);
  assert.equal((await reeve.queues.get('default')).paused, false);
  assert.equal((await admin('queues/default/pause')).json().paused, true);
  assert.equal((await admin('queues/default/retry')).json().tasks, 0);
  assert.equal((await admin(`trials/${ada.email}/confirm`)).statusCode, 404);
  const trial = (await api.inject({ method: 'POST', url: '/trials', body: ada })).json();
  assert.deepEqual((await admin(`trials/${ada.email}/confirm`)).json(), trial);
});
