import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { connect, type FollowedEvent, newTaskId, openTask } from '../src/http.ts';

beforeEach(() => void jest.useFakeTimers());
afterEach(() => void jest.useRealTimers());

interface Sent {
  readonly url: string;
  readonly at: number;
  readonly authorization: string | null;
  readonly body: string;
}

type Answer = () => Response | Promise<Response>;

const ID = newTaskId();
const TOKEN = `reeve_task_${ID}.first`;

/** A `fetch` that gives these answers in order, and repeats the last. */
function script(...answers: readonly Answer[]) {
  const sent: Sent[] = [];
  const fetch = async (url: unknown, { headers, body }: RequestInit = {}) => {
    const authorization = new Headers(headers).get('authorization');
    sent.push({ url: `${url}`, at: Date.now(), authorization, body: `${body}` });
    return (answers[Math.min(sent.length, answers.length) - 1] as Answer)();
  };
  return { sent, fetch, reeve: connect({ console: 'http://a', apiKey: 'k', fetch }) };
}

const json = (body: object) => () => Response.json(body);
const page =
  (status: number, headers = {}) =>
  () =>
    new Response('<html>Error</html>', { status, headers: { 'content-type': 'text/html', ...headers } });
const problem =
  (status: number, fields: object, headers = {}) =>
  () =>
    new Response(JSON.stringify(fields), {
      status,
      headers: { 'content-type': 'application/problem+json', ...headers },
    });
const broken = (code: string) => () => Promise.reject(new TypeError('fetch failed', { cause: { code } }));
const silent = () => new Promise<Response>(() => {});

/** Server-sent events that arrive byte by byte. The response then ends, or stays open without another byte. */
function events(list: readonly object[], { tail = '', ends = true } = {}): Answer {
  const text = `retry: 1000\n\n${list.map((event) => `id: x\r\ndata: ${JSON.stringify(event)}\r\n\r\n`).join('')}${tail}`;
  return () => {
    const bytes = [...new TextEncoder().encode(text)];
    const pull = (body: ReadableStreamDefaultController) => {
      if (bytes.length > 0) body.enqueue(Uint8Array.from(bytes.splice(0, 1)));
      else if (ends) body.close();
    };
    return new Response(new ReadableStream({ pull }), { headers: { 'content-type': 'text/event-stream' } });
  };
}

/** Runs the clock until the promise has settled, and checks that it leaves no timer. */
async function settle<T>(promise: Promise<T>): Promise<T> {
  let isSettled = false;
  promise.catch(() => {}).finally(() => (isSettled = true));
  while (!isSettled) await jest.advanceTimersByTimeAsync(100);
  expect(jest.getTimerCount()).toBe(0);
  return promise;
}

async function collect(batches: AsyncIterable<readonly FollowedEvent[]>): Promise<FollowedEvent[]> {
  const all: FollowedEvent[] = [];
  for await (const batch of batches) all.push(...batch);
  return all;
}

describe('connect()', () => {
  test.each([
    ['https://a/reeve/#key=k', 'https://a/reeve/api/v1'],
    [' "https://A/reeve/api/v1/#key=k"\r\n', 'https://a/reeve/api/v1'],
    ['\uFEFFhttp://a:7338#key=k, http://b,', 'http://a:7338/api/v1'],
  ])('reads the address %j', async (address, base) => {
    const { sent, fetch } = script(json({}));
    await settle(connect({ console: address, fetch }).task(ID).describe());
    expect(sent).toMatchObject([{ url: `${base}/tasks/${ID}`, authorization: 'Bearer k' }]);
  });

  test.each([
    { console: '', apiKey: 'secret' },
    { console: 'localhost:7338#key=secret' },
    { console: 'http://user:secret@a', apiKey: 'k' },
    { console: 'http://a' },
    { console: 'http://a', apiKey: 'secret\nkey' },
  ])('rejects %j without quoting a secret', (options) => {
    const error = { code: 'invalid_argument', message: expect.not.stringContaining('secret') };
    expect(() => connect(options)).toThrow(expect.objectContaining(error));
  });
});

describe('a write', () => {
  test('is repeated unchanged after every kind of passing failure, and returns the id from the response', async () => {
    const cut = () => new Response('{"task', { headers: { 'content-type': 'application/json' } });
    const failures = [broken('ECONNRESET'), page(502), cut, silent, problem(503, { code: 'unreachable' })];
    const { sent, reeve } = script(...failures, json({ taskId: ID, joined: true }));
    expect(await settle(reeve.submit('a', 1, { unique: 'u' }))).toMatchObject({ taskId: ID, joined: true });
    expect([sent.length, new Set(sent.map(({ url, body }) => url + body)).size]).toEqual([6, 1]);
  });

  test('tries the next console at once, stays there, and honours Retry-After once all have failed', async () => {
    const busy = problem(429, { code: 'too_many_requests' }, { 'retry-after': '7' });
    const { sent, fetch } = script(busy, page(503), page(503), json({ taskId: ID }));
    const reeve = connect({ console: ['http://a', 'http://b'], apiKey: 'k', fetch });
    await settle(reeve.submit('a').then((task) => task.describe()));
    expect(sent.map(({ url }) => new URL(url).host).join('')).toBe('ababb');
    const [, second, third] = sent.map(({ at }) => at - (sent[0]?.at ?? 0));
    expect(second).toBe(0);
    expect(third).toBeGreaterThanOrEqual(7_000);
  });

  test.each<[string, Answer[], object, boolean]>([
    ['a refused connection', [broken('ECONNREFUSED')], { code: 'deadline_exceeded' }, false],
    ['429', [page(429, { 'retry-after': '60' })], { code: 'deadline_exceeded', retryAfterMs: 60_000 }, false],
    ['a reset, and then refusals', [broken('ECONNRESET'), broken('ECONNREFUSED')], { code: 'deadline_exceeded' }, true],
    ['504', [page(504)], { code: 'deadline_exceeded', reason: 'http_504', taskId: ID }, true],
    ['silence', [silent], { code: 'deadline_exceeded', taskId: ID }, true],
    [
      'a lost response, and then a revoked key',
      [page(502), problem(401, { code: 'no_key' })],
      { code: 'refused' },
      true,
    ],
    ['413', [page(413)], { code: 'invalid_task', reason: 'too_large' }, false],
    ['a redirect', [page(301)], { code: 'refused', reason: 'http_301' }, false],
    ['a sign-in page', [page(200)], { code: 'refused', reason: 'http_200' }, false],
    [
      'a full queue',
      [problem(503, { code: 'queue_full' }, { 'retry-after': '2' })],
      { code: 'queue_full', retryAfterMs: 2_000 },
      false,
    ],
  ])('says whether its outcome is unknown after %s', async (_, answers, expected, isUnknown) => {
    const { facts } = await settle(script(...answers).reeve.submit('a', 1, { id: ID })).catch((error) => error);
    expect(facts).toMatchObject({ ...expected });
    expect(facts.outcomeUnknown === true).toBe(isUnknown);
  });

  test('does not report its own lost try as a duplicate or a finished task', async () => {
    const signal = script(page(502), json({ duplicate: true }));
    expect(await settle(signal.reeve.task(ID).sendSignal('go'))).toEqual({ duplicate: false });
    expect(signal.sent[1]?.body).toBe(signal.sent[0]?.body);
    const finished = (outcome: string) => problem(409, { code: 'task_finished', outcome });
    await settle(script(page(502), finished('cancelled')).reeve.task(ID).cancel());
    const late = script(page(502), finished('succeeded')).reeve.task(ID).cancel();
    await expect(settle(late)).rejects.toMatchObject({ code: 'task_finished' });
  });
});

test('result() outlasts proxies that cut its long polls, and rejects a redacted result', async () => {
  const status = { outcome: 'succeeded', result: 1 };
  const cuts = Array.from({ length: 20 }, () => page(504));
  expect(
    await settle(
      script(...cuts, json({}), json({ status }))
        .reeve.task(ID)
        .result(),
    ),
  ).toBe(1);
  const redacted = script(json({ status: { outcome: 'succeeded' }, omitted: ['result'] }))
    .reeve.task(ID)
    .result();
  await expect(settle(redacted)).rejects.toMatchObject({ code: 'refused', facts: { reason: 'not_allowed' } });
});

describe('follow()', () => {
  const chunk = (n: number) => ({ type: 'chunk', id: `1-${n}`, stream: 'a', value: `ü${n}` });
  const state = { type: 'state', id: '1-1', state: 'running' };
  const finished = { type: 'finished', id: '1-2-end', outcome: 'succeeded' };
  const resumedAt = ({ url }: Sent) => new URL(url).searchParams.get('lastEventId');

  test('resumes behind the last whole event after a cut, error pages and missed heartbeats', async () => {
    const { sent, fetch } = script(
      events([chunk(0)], { tail: 'data: {"type":"chunk","id":"1-1"' }),
      page(502),
      page(404),
      events([chunk(1), state], { ends: false }),
      events([chunk(2), state, finished]),
    );
    const connections: string[] = [];
    const followed = openTask({ url: 'http://app/e', fetch }).follow({ onConnection: (to) => connections.push(to) });
    expect(await settle(collect(followed))).toEqual([chunk(0), chunk(1), state, chunk(2), finished]);
    expect(sent.map(resumedAt)).toEqual([null, '1-0', '1-0', '1-0', '1-1']);
    expect(connections.join().replace(/(reconnecting,)+/g, '-')).toBe('open,-open,-open');
  });

  test.each([silent, () => new Response(new ReadableStream(), { headers: { 'content-type': 'text/event-stream' } })])(
    'polls when a proxy holds back the response (%#)',
    async (held) => {
      const { sent, fetch } = script(held, events([chunk(0), finished]));
      await settle(collect(openTask({ url: 'http://app/e', fetch }).follow()));
      expect(sent.map(({ url }) => url.includes('pollMs='))).toEqual([false, true]);
    },
  );

  test('reports a published state that was removed while it had no connection', async () => {
    const published = { type: 'published', id: '0', value: 1 };
    const { fetch } = script(events([published, state]), events([state, finished]));
    const all = await settle(collect(openTask({ url: 'http://app/e', fetch }).follow()));
    expect(all).toEqual([published, state, { type: 'published', id: '1-1', value: null }, finished]);
  });

  test('refreshes a rejected token, also if that fails at first, and resumes', async () => {
    const { sent, fetch } = script(events([chunk(0)]), problem(401, { code: 'no_key' }), events([finished]));
    const next = `reeve_task_${ID}.second`;
    const refresh = jest.fn(async () => next).mockRejectedValueOnce(new Error('offline'));
    await settle(collect(openTask({ console: 'http://a', token: TOKEN, refresh, fetch }).follow()));
    expect(sent.map((one) => [one.authorization, resumedAt(one)]).at(-1)).toEqual([`Bearer ${next}`, '1-0']);
  });

  test.each<[string, Answer, (() => string) | undefined]>([
    ['stream_expired', events([{ type: 'unavailable', id: 'unavailable', code: 'stream_expired' }]), undefined],
    ['stream_expired', problem(410, { code: 'stream_expired' }), () => TOKEN],
    ['refused', problem(401, { code: 'no_key' }), undefined],
    ['refused', problem(401, { code: 'no_key' }), () => TOKEN],
    ['refused', page(404), undefined],
    ['invalid_argument', problem(401, { code: 'no_key' }), () => `reeve_task_${newTaskId()}.other`],
  ])('gives up with %s where another try is useless (%#)', async (code, answer, refresh) => {
    const task = openTask({ console: 'http://a', token: TOKEN, refresh, fetch: script(answer).fetch });
    await expect(settle(collect(task.follow()))).rejects.toMatchObject({ code });
  });
});
