import { beforeAll, describe, expect, test } from '@jest/globals';
import { codeOf, deferred } from '@reeve/base';
import { type Client, connect } from '@reeve/client';
import { durableHandler, newTaskId, type Reeve, type RunContext, type StreamWriter } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import { runHandler, startReeve } from '../src/testing.ts';

async function collect<T>(events: AsyncIterable<T>): Promise<T[]> {
  const all: T[] = [];
  for await (const event of events) all.push(event);
  return all;
}

async function flood({ count = 1, size = 60_000 }, { stream }: RunContext) {
  for (let index = 0; index < count; index += 1) await stream('out').write(`${index}`.padEnd(size));
}

describe('runHandler()', () => {
  test('returns the chunks of the last attempt, and every state', async () => {
    const run = (_: unknown, { stream, publish, attempt }: RunContext) => {
      for (const state of ['a', 'b', 'c']) publish(`${state}${attempt}`);
      void stream(`of${attempt}`).write({ attempt });
      if (attempt === 1) throw new RangeError('again');
    };
    const { streams, published } = await runHandler(run, null, { retries: 1 });
    expect(streams).toEqual({ of2: [{ attempt: 2 }] });
    expect(published).toEqual(['a1', 'b1', 'c1', 'a2', 'b2', 'c2']);
  });

  test('repeats no chunk or state of a durable handler, wherever it crashes', async () => {
    const chat = durableHandler({
      async run(_: unknown, { step, sleep, stream, publish }) {
        const out = stream('out');
        publish('first');
        await step('a', () => out.write('a'));
        publish('second');
        await sleep('pause', '1d');
        const write = async ({ attempt }: { attempt: number }) => {
          await out.write(`b${attempt}`);
          if (attempt === 1) throw new RangeError('again');
        };
        await step('b', write, { retries: 1 });
      },
    });
    const verify = (run: object) =>
      expect(run).toMatchObject({ streams: { out: ['a', 'b2'] }, published: ['first', 'second'] });
    verify(await runHandler(chat, null, { crashTest: { verify } }));
  });

  test('fails a durable handler that writes outside a step, even if it catches the error', async () => {
    const outside = durableHandler({
      run: (_: unknown, { stream }) =>
        stream('out')
          .write(1)
          .catch(() => {}),
    });
    expect(await runHandler(outside, null, { retries: 3 })).toMatchObject({
      attempts: 1,
      error: { code: 'stream_invalid' },
    });
  });

  test('rejects a write after its step has ended', async () => {
    const late = durableHandler({
      async run(_: unknown, { step, stream }) {
        const opened: StreamWriter[] = [];
        await step('open', () => opened.push(stream('out')));
        return opened[0]?.write(1).catch(codeOf);
      },
    });
    expect((await runHandler(late, null)).result).toBe('stream_closed');
  });

  test.each([
    ['a b', 1],
    ['out', undefined],
    ['out', Buffer.from([0xff])],
    ['out', new Float32Array(1)],
    ['out', { text: 'é'.repeat(40_000) }],
  ])('refuses invalid name or chunk %#', async (name, value) => {
    const { thrown } = await runHandler((_: unknown, { stream }: RunContext) => stream(name).write(value), null);
    expect(codeOf(thrown)).toBe('stream_invalid');
  });

  test('takes long texts, and bytes that split characters', async () => {
    const text = `\ufeff${'a😀\n€'.repeat(30_000)}`;
    const bytes = Buffer.from(text);
    const forward = async (_: unknown, { stream }: RunContext) => {
      await stream('text').write(text);
      for (let at = 0; at < bytes.length; at += 65_537) await stream('bytes').write(bytes.subarray(at, at + 65_537));
      await stream('cut').write(Buffer.from('a€').subarray(0, 2));
    };
    const { streams = {} } = await runHandler(forward, null);
    expect([streams.text?.join(''), streams.bytes?.join(''), streams.cut]).toEqual([text, text, ['a', '\ufffd']]);
    expect(streams.text?.filter((chunk) => /\p{Surrogate}/u.test(String(chunk)))).toEqual([]);
  });

  test.each([
    ['catches', (write: Promise<void>) => write.catch(() => {}), undefined],
    ['ignores', () => {}, 'stream_invalid'],
  ])('a handler or step that %s the rejection of an invalid chunk', async (_, handle, code) => {
    const plain = (_: unknown, { stream }: Pick<RunContext, 'stream'>) => handle(stream('out').write(undefined));
    const durable = durableHandler({ run: (_: unknown, context) => context.step('a', () => plain(null, context)) });
    const runs = [await runHandler(plain, null), await runHandler(durable, null)];
    expect(runs.map(({ error }) => error?.code)).toEqual([code, code]);
  });

  test('the chunks of failed tries do not count towards the limit', async () => {
    const report = durableHandler({
      run: (_: unknown, context) => {
        const write = async ({ attempt }: { attempt: number }) => {
          await flood({ count: 50 }, context as never);
          if (attempt < 3) throw new RangeError('again');
        };
        return context.step('write', write, { retries: 2 });
      },
    });
    const { outcome, streams } = await runHandler(report, null);
    expect([outcome, streams?.out?.length]).toEqual(['succeeded', 50]);
  });
});

describe('on a cluster', () => {
  let reeve: Reeve;
  let client: Client;
  let gate = deferred();
  const talk = async (_: unknown, { stream, publish, attempt }: RunContext) => {
    if (attempt > 1) return 'silent';
    await stream('out').write('a\n\nb');
    publish({ stage: 1 });
    await gate.promise;
    await stream('out').write('c');
    return 'done';
  };
  const rewrite = durableHandler({
    run: (_: unknown, context) => {
      const write = async ({ attempt }: { attempt: number }) => {
        await flood({ count: 35 }, context as never);
        return attempt < 5 ? Promise.reject(new RangeError('again')) : attempt;
      };
      return context.step('write', write, { retries: 4, backoff: 1 });
    },
  });
  const order = durableHandler({
    async run(publishesFailure: boolean, { step, sleep, publish }) {
      publish('started');
      await sleep('pause', 1);
      publish('paying');
      await step('pay', () => publish('paid'));
      await step('ship', () => gate.promise).catch((error: unknown) => {
        if (publishesFailure) publish('failed');
        throw error;
      });
    },
  });
  const submitTalk = () => {
    gate = deferred();
    return reeve.submit('talk', null, { retries: 1, backoffMs: 1 });
  };
  const resume = (id: string) => new Request('http://localhost/', { headers: { 'Last-Event-ID': id } });
  const parse = async (response: Response) =>
    [...(await response.text()).matchAll(/^data: (.*)$/gm)].map(([, json = '']) => JSON.parse(json));

  beforeAll(async () => {
    const cluster = await startReeve({ handlers: { talk, flood, rewrite, order }, onError: () => {} });
    atTestEnd(cluster.stop);
    ({ reeve } = cluster);
    client = await connect({ servers: cluster.connect });
    atTestEnd(() => client.close());
  }, 60_000);

  test('a reader that starts before the submit gets every chunk, beside one that has stalled', async () => {
    const id = newTaskId();
    const stalled = reeve.task(id).stream('out');
    const reading = Promise.all([collect(reeve.task(id).stream<string>('out')), stalled.next()]);
    await reeve.submit('flood', { count: 3_000, size: 100 }, { id });
    const [events] = await reading;
    expect(events.map((event) => event.type === 'chunk' && Number(event.value))).toEqual([...Array(3_000).keys()]);
    expect(await collect(stalled)).toEqual(events.slice(1));
  });

  test('an attempt that writes nothing voids the chunks of the last one', async () => {
    const task = await submitTalk();
    const live = task.stream('out');
    await live.next();
    gate.reject(new RangeError('again'));
    expect(await collect(live)).toEqual([{ type: 'reset', id: '0' }]);
    expect(await collect(task.stream('out'))).toEqual([]);
  });

  test('watch() and describe() have the published state', async () => {
    const all = reeve.watch({ published: true });
    await all.next();
    const task = await submitTalk();
    const seen = [];
    for (const changes of [all, reeve.watch({ taskIds: task.taskId, published: true })]) {
      for await (const change of changes) if (change.kind === 'published' && seen.push(change.published)) break;
    }
    gate.resolve();
    expect([...seen, (await task.describe()).published]).toEqual(Array(3).fill({ stage: 1 }));
  });

  test('streamResponse() resumes from Last-Event-ID, and stops a client that has everything', async () => {
    const task = await submitTalk();
    gate.resolve();
    await task.result();
    const events = await parse(task.streamResponse({ headers: {} }));
    expect(events).toMatchObject([{ value: 'a\n\nb' }, { value: 'c' }, { type: 'published' }, { result: 'done' }]);
    expect(await parse(task.streamResponse(resume(events[0].id)))).toEqual(events.slice(1));
    const url = `/events?chat=1&lastEventId=${events[0].id}`;
    expect(await parse(task.streamResponse({ url, headers: {} }))).toEqual(events.slice(1));
    expect(await parse(task.streamResponse({ url, headers: { 'last-event-id': events[1].id } }))).toEqual(
      events.slice(2),
    );
    expect(await parse(task.streamResponse(new Request('http://localhost/?lastEventId=')))).toEqual(events);
    // A restore leaves readers with ids of another history.
    expect(await parse(task.streamResponse(resume('1-0')))).toEqual([{ type: 'reset', id: '0' }, ...events]);
    expect([events[3].id, 'nonsense'].map((id) => task.streamResponse(resume(id)).status)).toEqual([204, 400]);
  });

  test('deleting a task erases its streams, and fails a reader that is behind', async () => {
    const task = await submitTalk();
    const behind = task.stream('out');
    await behind.next();
    gate.resolve();
    await task.result();
    await reeve.tasks.delete({ handler: 'talk' });
    await expect(collect(behind)).rejects.toMatchObject({ code: 'stream_expired' });
    expect(await client.getChildren(`/reeve/streams/${task.taskId.slice(-2)}`)).not.toContain(task.taskId);
  });

  test('a step that streams 10 MB in all succeeds, and readers get its last try', async () => {
    const task = await reeve.submit('rewrite');
    const readAll = async () => {
      let chunks: string[] = [];
      for await (const event of task.stream<string>('out'))
        chunks = event.type === 'chunk' ? [...chunks, event.value] : [];
      return chunks.map(Number);
    };
    const expected = [...Array(35).keys()];
    expect([await readAll(), await task.result(), await readAll()]).toEqual([expected, 5, expected]);
  });

  test.each([
    ['keeps the state of a recorded step', false, 'paid'],
    ['replaces a state that followed the failure', true, 'paying'],
  ])('a manual retry %s', async (_, publishesFailure, expected) => {
    gate = deferred();
    gate.reject(new RangeError('again'));
    gate.promise.catch(() => {});
    const task = await reeve.submit('order', publishesFailure);
    await task.finished();
    gate = deferred();
    gate.resolve();
    await task.retry();
    await task.result();
    expect((await task.describe()).published).toBe(expected);
  });

  test('a sharded task has no streams of its own', async () => {
    const task = await reeve.submit('flood', {}, { shards: 2 });
    await expect(collect(task.stream('out'))).rejects.toMatchObject({ code: 'invalid_argument' });
    await task.result();
  });

  test('a task beyond the limit fails without a retry', async () => {
    const task = await reeve.submit('flood', { count: 80 }, { retries: 2 });
    expect(await task.finished()).toMatchObject({ attempts: 1, error: { code: 'stream_limit' } });
  });
});
