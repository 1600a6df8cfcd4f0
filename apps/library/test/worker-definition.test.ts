import { afterEach, describe, expect, jest, test } from '@jest/globals';
import { DoNotRetry, defineWorker, handler, type Middleware, type RunContext, type WorkerParts } from '@reeve/sdk';
import { runHandler, startReeve } from '../src/testing.ts';
import { runWorker } from '../src/worker.ts';

const noop = () => {};
const fail = (error: unknown) => () => {
  throw error;
};
const rejectAll = {
  '~standard': { version: 1, vendor: 'test', validate: () => ({ issues: [{ message: 'no' }] }) },
} as const;

class Mailer {
  readonly client = { run: noop };
  readonly #from = 'app';
  readonly arrow = () => this.#from;
  get broken(): never {
    throw new Error('a getter was called');
  }
  readonly send = handler({ run: () => this.sign() });
  private sign(): string {
    return this.#from;
  }
}

class BulkMailer extends Mailer {
  readonly sendAll = handler({ run: noop });
}

class Resize {
  readonly name = 'resize';
  readonly #width = 200;
  run(): number {
    return this.#width;
  }
}

describe('defineWorker()', () => {
  test.each<[string, object, readonly string[]]>([
    ['an object', { a: noop, b: handler({ name: 'c', run: noop }), d: { run: noop } }, ['a', 'c', 'd']],
    ['a class instance, without its methods and dependencies', new BulkMailer(), ['send', 'sendAll']],
    ['an array', [noop, new Resize(), new Mailer(), { a: noop }], ['noop', 'resize', 'send', 'a']],
  ])('lists the handlers of %s', (_, handlers, names) => {
    expect(Object.keys(defineWorker({ handlers }).handlers)).toEqual(names);
  });

  test('keeps `this` of class instances', async () => {
    const worker = defineWorker({ handlers: [new Mailer(), new Resize()] });
    expect(await runHandler('send', null, { worker })).toMatchObject({ result: 'app' });
    expect(await runHandler('resize', null, { worker })).toMatchObject({ result: 200 });
    expect(await runHandler(new Resize(), null)).toMatchObject({ result: 200 });
  });

  test.each<[unknown, string]>([
    [undefined, 'handlers must be an object or an array; got undefined'],
    [{ handlers: {} }, 'at least one handler'],
    [{ handlers: { send: undefined } }, 'The handler "send" must be a function'],
    [
      {
        handlers: new (class Billing {
          charge(): void {}
        })(),
      },
      'Billing declares no handler',
    ],
    [{ handlers: { resize: Resize } }, 'is a class'],
    [{ handlers: [handler({ run: noop })] }, 'has no name'],
    [{ handlers: [new Mailer(), { send: noop }] }, '"send" is listed twice'],
    [{ handlers: { noop }, onstop: noop }, 'Unknown option "onstop"'],
    [{ handlers: { noop }, onStart: Promise.resolve() }, 'onStart must be a function'],
    [{ handlers: { noop }, middleware: noop }, 'middleware must be an array of functions'],
    [{ handlers: { noop }, middleware: [noop, undefined] }, 'undefined at index 1'],
  ])('rejects invalid argument %#', (parts, text) => {
    expect(() => defineWorker(parts as WorkerParts)).toThrow(
      expect.objectContaining({ code: 'invalid_argument', message: expect.stringContaining(text) }),
    );
  });
});

describe('middleware', () => {
  test('runs outermost first, and sees the attempt', async () => {
    const seen: unknown[] = [];
    const wrap =
      (label: string): Middleware =>
      async ({ handler, payload, queue, tags, attempt }, next) => {
        seen.push([label, handler, payload, queue, tags, attempt]);
        return `${label}(${await next()})`;
      };
    const worker = defineWorker({ handlers: { echo: (text: string) => text }, middleware: [wrap('a')] });
    const context = { queue: 'mail', tags: { tenant: 'acme' } };
    const { result } = await runHandler('echo', 'x', { worker, middleware: [wrap('b')], context });
    expect(result).toBe('a(b(x))');
    expect(seen).toEqual(['a', 'b'].map((label) => [label, 'echo', 'x', 'mail', { tenant: 'acme' }, 1]));
  });

  test.each<[string, Middleware, () => unknown, object]>([
    ['keeps the result without a return', async (_, next) => void (await next()), () => 1, { result: 1 }],
    ['keeps the failure without an await', (_, next) => void next(), fail('no'), { thrown: 'no' }],
    ['keeps the failure without a rethrow', (_, next) => next().catch(noop), fail('no'), { thrown: 'no' }],
    ['can recover with a value', (_, next) => next().catch(() => null), fail('no'), { result: null }],
    ['can skip the handler', () => 'cached', fail('no'), { result: 'cached' }],
    ['can fail the task for good', fail(new DoNotRetry('no')), noop, { outcome: 'failed', attempts: 1 }],
  ])('%s', async (_, one, run, expected) => {
    expect(await runHandler(run, null, { middleware: [one], retries: 1 })).toMatchObject(expected);
  });
});

describe('onError', () => {
  const untilAborted = (_: unknown, { signal }: RunContext) =>
    new Promise((_resolve, reject) => signal.addEventListener('abort', reject));

  test.each<[string, unknown, readonly string[]]>([
    ['a throw', fail(new Error('no')), ['handler_failed true', 'handler_failed false']],
    ['DoNotRetry', fail(new DoNotRetry('no')), ['handler_failed false']],
    ['an invalid payload', handler({ payload: rejectAll, run: noop }), ['payload_invalid false']],
    ['an invalid result', handler({ result: rejectAll, run: noop }), ['result_invalid true', 'result_invalid false']],
    ['an unserializable result', () => Symbol(), ['result_invalid false']],
    ['a timeout', untilAborted, ['timed_out true', 'timed_out false']],
    ['a success', noop, []],
  ])('predicts the retries of %s', async (_, subject, expected) => {
    const calls: string[] = [];
    const onError: WorkerParts['onError'] = (_error, { code, willRetry }) => calls.push(`${code} ${willRetry}`);
    const worker = defineWorker({ handlers: { subject }, onError });
    const { attempts } = await runHandler('subject', null, { worker, retries: 1, timeoutMs: 5 });
    expect(calls).toEqual(expected);
    expect(attempts).toBe(Math.max(1, expected.length));
  });

  test('is not called for a cancellation', async () => {
    const onError = jest.fn();
    const worker = defineWorker({ handlers: { untilAborted }, onError });
    const run = await runHandler('untilAborted', null, { worker, signal: AbortSignal.timeout(1) });
    expect(run.outcome).toBe('cancelled');
    expect(onError).not.toHaveBeenCalled();
  });
});

test('context.logger writes JSON lines bound to the task', async () => {
  const cycle: Record<string, unknown> = {};
  cycle.self = cycle;
  const send = (_: null, { logger }: RunContext) => {
    logger.debug('only for the worker');
    logger.child({ tenant: 'acme' }).info({ size: 1n, cycle, taskId: 'mine' }, 'sent %d', 2);
    logger.error(new TypeError('bounced'));
  };
  const { log } = await runHandler(send, null);
  const bound = { taskId: expect.stringMatching(/^[0-9a-f-]{36}$/), handler: 'send', queue: 'default', attempt: 1 };
  expect(
    log
      .trim()
      .split('\n')
      .map((line) => JSON.parse(line) as unknown),
  ).toMatchObject([
    { ...bound, level: 'info', msg: 'sent 2', tenant: 'acme', size: '1', cycle: expect.any(String), _taskId: 'mine' },
    { ...bound, level: 'error', msg: 'bounced', err: { type: 'TypeError', message: 'bounced' } },
  ]);
});

describe('runHandler()', () => {
  afterEach(() => void jest.useRealTimers());

  test('returns the submitted children under fake timers, and needs no mock for one that is not awaited', async () => {
    jest.useFakeTimers();
    const parent = async (_: null, { submit, attempt }: RunContext) => {
      await submit('email', { to: 'ada' }, { queue: 'mail', delayMs: 5, childKey: 'welcome' });
      if (attempt === 1) throw new Error('no');
      return (await submit('size')).result();
    };
    expect(await runHandler(parent, null, { retries: 1, children: { size: () => 3 } })).toMatchObject({
      result: 3,
      children: [
        { handler: 'email', payload: { to: 'ada' }, options: { queue: 'mail', delayMs: 5, childKey: 'welcome' } },
        { handler: 'size', payload: null, options: {} },
      ],
    });
  });

  test('applies the defaults of the handler, unless the options override them', async () => {
    const defaults = { retries: 2, timeout: '1ms', queue: 'mail' } as const;
    const slow = handler({ defaults, run: (_, { log, queue }) => new Promise(() => log(queue)) });
    const timedOut = { attempts: 3, error: { code: 'timed_out' }, log: 'mail\n'.repeat(3) };
    expect(await runHandler(slow, null, { graceMs: 1 })).toMatchObject(timedOut);
    expect(await runHandler(slow, null, { graceMs: 1, retries: 0 })).toMatchObject({ attempts: 1 });
  });

  test('times out by the fake clock', async () => {
    jest.useFakeTimers();
    const run = runHandler(() => new Promise(noop), null, { timeoutMs: 86_400_000 });
    await jest.runAllTimersAsync();
    expect(await run).toMatchObject({ error: { code: 'timed_out' } });
  });
});

describe('runWorker(definition)', () => {
  test('runs the hooks around the attempts, with the retry policy and tags of the task', async () => {
    const calls: unknown[] = [];
    const thrown = new Error('no');
    const handlers = defineWorker({
      handlers: { flaky: fail(thrown) },
      onStart: () => calls.push('start'),
      onError: (error, { willRetry, tags }) => calls.push([error, willRetry, tags]),
      onStop: async () => calls.push(await Promise.resolve('stop')),
    });
    const { reeve, stop } = await startReeve({ handlers });
    const tags = { tenant: 'acme' };
    await (await reeve.submit('flaky', null, { retries: 1, backoffMs: 1, tags })).finished().finally(stop);
    expect(calls).toEqual(['start', [thrown, true, tags], [thrown, false, tags], 'stop']);
  }, 60_000);

  test('refuses an unknown setting', async () => {
    const definition = defineWorker({ handlers: { noop }, onStart: fail('stop here') });
    await expect(runWorker(definition, { concurency: 5 } as object)).rejects.toThrow('Did you mean "concurrency"?');
  });

  test('rejects if onStart throws, without calling onStop', async () => {
    const onStop = jest.fn();
    const cause = new Error('database is down');
    const definition = defineWorker({ handlers: { noop }, onStart: fail(cause), onStop });
    await expect(runWorker(definition)).rejects.toMatchObject({ code: 'start_hook_failed', cause });
    expect(onStop).not.toHaveBeenCalled();
  });
});
