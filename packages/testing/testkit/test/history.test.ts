import { expect, test } from '@jest/globals';
import { type Attempt, HistoryRecorder } from '@reeve/testkit';

type Action = 'write' | 'local read';

/** Creates a recorder whose clock advances by one on each read. */
function recorder(): HistoryRecorder<Action, string> {
  let now = 0;
  const clock = { now: () => ++now };
  return new HistoryRecorder(clock, (action) => action === 'write');
}

const answered = async (): Promise<Attempt<string>> => ({ kind: 'answered', answer: 'ok' });
const unknown = async (): Promise<Attempt<string>> => ({ kind: 'unknown' });
const refused = async (): Promise<Attempt<string>> => ({ kind: 'refused' });

test('records an answered operation with its call and return times', async () => {
  const history = recorder();
  await history.client('a').record({ key: '/k', action: 'write' }, answered);
  expect(history.history).toEqual([
    { client: 'a.1', key: '/k', action: 'write', answer: 'ok', calledAt: 1, returnedAt: 2 },
  ]);
});

test('does not record a refused operation', async () => {
  const history = recorder();
  const outcome = await history.client('a').record({ key: '/k', action: 'write' }, refused);
  expect(outcome).toEqual({ kind: 'refused' });
  expect(history.history).toEqual([]);
});

test('an unknown outcome stays open until the same client completes another write', async () => {
  const history = recorder();
  const client = history.client('a');
  await client.record({ key: '/k', action: 'write' }, unknown);
  await client.record({ key: '/l', action: 'local read' }, answered);
  expect(history.history.map(({ key }) => key)).toEqual(['/l']);
  client.renew();
  await client.record({ key: '/m', action: 'write' }, answered);
  expect(history.history).toMatchObject([
    { key: '/k', client: 'a.1', answer: undefined, calledAt: 1, returnedAt: 6 },
    { key: '/l', client: 'a.1', answer: 'ok' },
    { key: '/m', client: 'a.2', answer: 'ok', returnedAt: 6 },
  ]);
});

test('an unknown outcome of a closed client stays open forever', async () => {
  const history = recorder();
  const client = history.client('a');
  await client.record({ key: '/k', action: 'write' }, unknown);
  client.close();
  expect(history.history).toMatchObject([{ answer: undefined, returnedAt: Number.POSITIVE_INFINITY }]);
});
