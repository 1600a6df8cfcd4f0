import { expect, test } from '@jest/globals';
import { newTaskId, SensitiveHandlers, SPEC_DEFAULTS } from '@reeve/tasks';
import { failuresSince, groupTasks, TaskIndex, toCause } from '../src/index.ts';

const idOf = (message: string) => toCause({ code: 'handler_failed', message }).id;

test.each([
  ['Mailbox full: ada@example.com', 'Mailbox full: grace.hopper+2@mail.example.org'],
  ['Cannot send to <ada@example.com>.', 'Cannot send to <bob@example.org>.'],
  ['ENOSPC: no space, write /tmp/a/1.png at 03:12', 'ENOSPC: no space, write /srv/b/c.jpg at 17:01'],
  ['GET https://example.com/a?user=ada failed', 'GET https://example.com/b?user=ada failed'],
  ['connect ECONNREFUSED 10.0.0.7:5432', 'connect ECONNREFUSED fe80::1c:443'],
  ['task 0198f2a1-7c3e-7d10-8a51-3f0c9d2e4b17 is late', 'task 01ARZ3NDEKTSV4RRFFQ69G5FAV is late'],
  ["No such customer: 'cus_NffrFeUfNV'", "No such customer: 'cus_9s6XKzkNRi'"],
  ['order 503 not found', 'order ord-40112 not found'],
  ['HTTP 503 after 450 ms', 'HTTP 503 after 12 ms'],
])('toCause() groups %j with %j', (one, other) => {
  expect(idOf(one)).toBe(idOf(other));
});

test.each([
  'HTTP N',
  'HTTP/1.1 N from the gateway',
  'Request failed with status code N',
  'status: N',
  '{"statusCode":N}',
  'The upstream returned N.',
  'Request failed (N)',
  'N from the gateway',
  'exited with code N',
])('toCause() separates 503 from 401 in %j', (text) => {
  expect(idOf(text.replace('N', '503'))).not.toBe(idOf(text.replace('N', '401')));
});

test('toCause() separates different words', () => {
  expect(idOf('no such user')).not.toBe(idOf('no such host'));
  expect(idOf('card_declined')).not.toBe(idOf('card_expired'));
});

test('failuresSince() divides commands by their output only on request, and nothing else quotes it', () => {
  const index = new TaskIndex({ sensitive: new SensitiveHandlers() });
  const outputs = [
    'disk full on /dev/a\n',
    'starting\ndisk full on /dev/b\n',
    'Error: denied\n  at x\nNode.js v26',
    '',
  ];
  for (const [at, stderr] of outputs.entries()) {
    const taskId = newTaskId(1_000 + at, new Uint8Array(10));
    const error = { code: 'command_failed', message: 'The shell command exited with code 1', stderr };
    index.ended(taskId, { outcome: 'failed', attempts: 1, finishedAt: 2_000, error });
    index.learnSpec(taskId, { ...SPEC_DEFAULTS, work: { kind: 'command', shell: 'x', argv: [] }, submittedAt: 1_000 });
  }
  const period = { since: 0, now: 3_000 };
  const groups = failuresSince(index.rows, { ...period, byOutput: true });
  expect(groups.map(({ cause, tasks }) => [cause.message, tasks, index.count({ cause: [cause.id] })])).toEqual([
    ['The shell command exited with code 1: disk full on …', 2, 2],
    ['The shell command exited with code 1: Error: denied', 1, 1],
    ['The shell command exited with code 1', 1, 1],
  ]);
  const plain = [failuresSince(index.rows, period), groupTasks(index.rows, {}, ['cause']).groups];
  expect(plain).toMatchObject([[{ tasks: 4 }], [{ tasks: 4 }]]);
  const shown = JSON.stringify([plain, index.page({}, { limit: 9 })]);
  for (const secret of ['disk', 'denied', ...groups.map(({ cause }) => cause.id)]) expect(shown).not.toContain(secret);
});
