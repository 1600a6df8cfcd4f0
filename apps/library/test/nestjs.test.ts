import { beforeAll, expect, test } from '@jest/globals';
import { type DynamicModule, Inject, type Provider, Scope, type Type } from '@nestjs/common';
import { NestFactory } from '@nestjs/core';
import { deferred } from '@reeve/base';
import { atTestEnd, eventually } from '@reeve/testkit';
import { z } from 'zod';
import {
  type DurableHandlerContext,
  connect as openClient,
  Reeve,
  type RunContext,
  type Schema,
} from '../src/index.ts';
import { declareHandler, Process, Processor, ReeveModule, ReeveWorkers, TASK_CONTEXT } from '../src/nestjs.ts';
import { startReeve } from '../src/testing.ts';

let connect: string;

beforeAll(async () => {
  const started = await startReeve();
  atTestEnd(started.stop);
  connect = started.connect;
});

/** Jest's compiler is not set up for decorator syntax. */
function decorate(target: Type, processor: ClassDecorator, methods: Record<string, MethodDecorator>): Type {
  for (const [key, decorator] of Object.entries(methods)) decorator(target.prototype, key, {});
  processor(target);
  return target;
}

async function start(providers: Provider[], imports: DynamicModule[] = [ReeveModule.forRoot({ connect })]) {
  const root = { module: class App {}, imports, providers };
  const app = await NestFactory.createApplicationContext(root, { logger: false, abortOnError: false });
  atTestEnd(() => app.close());
  return app;
}

test('ReeveModule runs named, inherited, durable and fallback methods on one worker per queue', async () => {
  class Base {
    other(_: null, { handler, retriesLeft, submittedAt }: RunContext) {
      return [handler, retriesLeft, submittedAt];
    }
  }
  class Mail extends Base {
    readonly #greeting = 'hello';
    greet(name: string) {
      return `${this.#greeting} ${name}`;
    }
    remind(_: null, { step }: DurableHandlerContext) {
      return step('only', () => 7);
    }
  }
  decorate(Base, () => {}, { other: Process({ name: '*', defaults: { retries: 2 } }) });
  decorate(Mail, Processor('mail', { concurrency: 3 }), { greet: Process(), remind: Process({ durable: true }) });
  const app = await start([Mail, { provide: 'alias', useExisting: Mail }]);
  const reeve = app.get(Reeve);
  const submit = (name: string) => reeve.submit(name, 'ada', { queue: 'mail', fairnessKey: 42 });
  expect(await (await submit('greet')).result()).toBe('hello ada');
  expect(await (await submit('remind')).result()).toBe(7);
  const made = await submit('made.up');
  const { spec } = await made.describe();
  expect([await made.result(), spec?.fairnessKey]).toEqual([['made.up', 2, spec?.submittedAt], '42']);
  expect([...app.get(ReeveWorkers).byQueue].map(([queue, worker]) => [queue, worker.report().slots])).toEqual([
    ['mail', 3],
  ]);
});

test('a method with the option batch gets the payloads of several tasks', async () => {
  class Sums {
    share(numbers: number[]) {
      return numbers.map((one) => `${one} of ${numbers.length}`);
    }
  }
  decorate(Sums, Processor('sums'), { share: Process({ batch: { size: 2, wait: '1h' } }) });
  const reeve = (await start([Sums])).get(Reeve);
  const tasks = await reeve.submitAll([1, 2].map((payload) => ({ handler: 'share', payload, queue: 'sums' })));
  expect(await Promise.all(tasks.map((task) => task.result()))).toEqual(['1 of 2', '2 of 2']);
});

test('a request-scoped processor is created for each attempt, with its context', async () => {
  class Scoped {
    readonly #context: RunContext;
    constructor(context: RunContext) {
      this.#context = context;
    }
    own() {
      return this.#context.taskId;
    }
  }
  Inject(TASK_CONTEXT)(Scoped, undefined, 0);
  const app = await start([decorate(Scoped, Processor({ scope: Scope.REQUEST }), { own: Process() })]);
  for (const task of await app.get(Reeve).submitAll([{ handler: 'own' }, { handler: 'own' }]))
    expect(await task.result()).toBe(task.taskId);
});

test.each([Scope.REQUEST, Scope.TRANSIENT])('a processor from a factory of scope %i is found', async (scope) => {
  class Made {
    made() {
      return scope;
    }
  }
  const provide = decorate(Made, Processor(), { made: Process() });
  const app = await start([{ provide, scope, useFactory: () => new Made() }]);
  expect(app.get(ReeveWorkers).byQueue.size).toBe(1);
  expect(await (await app.get(Reeve).submit('made')).result()).toBe(scope);
  await app.close();
});

test.each([
  ['the reverse order of their start', false],
  ['the order of their start, like NestJS 10', true],
])(
  'close() drains the workers first and closes the client last, if Nest destroys modules in %s',
  async (_, isForward) => {
    const [started, released] = [deferred(), deferred()];
    const events: string[] = [];
    class Slow {
      async slow() {
        started.resolve();
        await released.promise;
        events.push('finished');
      }
      async onModuleDestroy() {
        events.push((await task.finished()).outcome);
      }
    }
    const database = { provide: 'database', useValue: { onModuleDestroy: () => void events.push('destroyed') } };
    const global = { module: class Database {}, global: true, providers: [database] };
    const app = await start(
      [decorate(Slow, Processor(), { slow: Process() })],
      [global, ReeveModule.forRoot({ connect })],
    );
    // NestJS 10 orders the modules by their distance alone.
    const modules: { distance: number }[] = Reflect.get(app, '_moduleRefsForHooksByDistance');
    if (isForward) modules.sort((a, b) => b.distance - a.distance).reverse();
    const task = await app.get(Reeve).submit('slow');
    await started.promise;
    const closed = app.close();
    await eventually(() => app.get(ReeveWorkers).byQueue.get('default')?.report().state === 'stopping', {
      what: 'the worker drains',
    });
    released.resolve();
    await closed;
    expect(events).toEqual(['finished', ...(isForward ? ['destroyed', 'succeeded'] : ['succeeded', 'destroyed'])]);
    await expect(app.get(Reeve).submit('slow')).rejects.toMatchObject({ code: 'closed' });
  },
);

test('workers start last and drain first if a global module injects ReeveWorkers', async () => {
  const states: unknown[] = [];
  const health = { provide: 'health', inject: [ReeveWorkers], useFactory: (workers: ReeveWorkers) => ({ workers }) };
  const database = {
    provide: 'database',
    inject: [ReeveWorkers],
    useFactory({ byQueue }: ReeveWorkers) {
      const record = () => void states.push(byQueue.get('q')?.report().state);
      return { onApplicationBootstrap: record, onModuleDestroy: record };
    },
  };
  const global = { module: class Health {}, global: true, providers: [health] };
  const app = await start([processor('a'), database], [ReeveModule.forRoot({ connect }), global]);
  await app.close();
  expect(states).toEqual([undefined, 'stopping']);
});

const processor = (name: string, concurrency = 1) =>
  decorate(
    class {
      run() {}
    },
    Processor('q', { concurrency }),
    { run: Process(name) },
  );

test('forRootAsync() takes its options from a class, and `worker: false` starts no worker', async () => {
  class Options {
    createReeveOptions = async () => ({ connect, worker: false as const });
  }
  const health = { provide: 'health', inject: [ReeveWorkers], useFactory: ({ byQueue }: ReeveWorkers) => byQueue };
  const app = await start([processor('a'), health], [ReeveModule.forRootAsync({ useClass: Options })]);
  expect(app.get('health')).toEqual(new Map());
});

test.each([
  ['handle "a"', [processor('a'), processor('a')]],
  ['disagree on "concurrency"', [processor('a'), processor('b', 2)]],
  ['has no handler', [decorate(class {}, Processor('q'), {})]],
  [
    "Add defaults: { queue: 'q' }",
    [
      decorate(
        class {
          run() {}
        },
        Processor('q'),
        { run: Process(declareHandler({ name: 'a' })) as MethodDecorator },
      ),
    ],
  ],
  ['positive integer', [processor('a', 0)]],
])('start-up fails with: %s', async (message, providers) => {
  await expect(start(providers)).rejects.toThrow(message);
});

test('start-up fails if the module is configured twice', async () => {
  await expect(start([], [ReeveModule.forRoot({ connect }), ReeveModule.forRoot({ connect })])).rejects.toThrow(
    'more than once',
  );
});

test.each<[string, () => unknown, number]>([
  ['a mock', () => ({ submit: () => {} }), 0],
  ['a mock with the prototype of the client', () => Object.create(Reeve.prototype, { close: {} }), 0],
  ['a client of another root', () => openClient({ connect, root: '/other' }), 0],
  ['another client of the same cluster', () => openClient({ connect }), 1],
])("with %s as the Reeve provider, workers start only for the module's cluster", async (_, useFactory, workers) => {
  const { providers = [], ...module } = ReeveModule.forRoot({ connect });
  // Like `overrideProvider()`, the last provider of a token replaces the others.
  const app = await start([processor('a')], [{ ...module, providers: [...providers, { provide: Reeve, useFactory }] }]);
  expect(app.get(ReeveWorkers).byQueue.size).toBe(workers);
  await app.close();
});

const LENGTH: Schema<string, number> = {
  '~standard': {
    version: 1,
    vendor: 'test',
    validate: (value) => (typeof value === 'string' ? { value: value.length } : { issues: [{ message: 'not text' }] }),
  },
};

const method = <Method>(value: Method): TypedPropertyDescriptor<Method> => ({ value });

test('declareHandler() gives a submit the queue, the schema and the types of its method', async () => {
  const stamp = declareHandler<{ ms: number }, { at: Date }>({ name: 'stamp', defaults: { queue: 'declared' } });
  const measure = declareHandler({ name: 'measure', payload: LENGTH, result: z.string(), durable: true });
  class Declared {
    at = async ({ ms }: { ms: number }, _: RunContext) => ({ at: new Date(ms) });
    twice = (length: number, { step }: DurableHandlerContext) => step('repeat', () => 'ab'.repeat(length));
  }
  Process(stamp)(Declared.prototype, 'at', method(new Declared().at));
  Process(measure)(Declared.prototype, 'twice', method(new Declared().twice));
  const reeve = (await start([Declared])).get(Reeve);
  const stamped: { at: Date } = await (await reeve.submit(stamp, { ms: 0 })).result();
  const measured: string = await (await reeve.submit(measure, 'abc')).result();
  expect([stamped, measured]).toEqual([{ at: new Date(0) }, 'ababab']);
  // @ts-expect-error The payload is the input of the schema.
  await expect(reeve.submit(measure, 3)).rejects.toMatchObject({ code: 'invalid_task' });

  const _checkedByTheCompiler = async () => {
    // @ts-expect-error The payload lacks `ms`.
    await reeve.submit(stamp, {});
    // @ts-expect-error The result has a Date.
    const _: { at: string } = await (await reeve.submit(stamp, { ms: 0 })).result();
    const wrongPayload = method((_: { ms: string }) => ({ at: new Date() }));
    // @ts-expect-error The method takes another payload.
    Process(stamp)({}, 'at', wrongPayload);
    const wrongResult = method(async (length: number) => length);
    // @ts-expect-error The method has to return the input of the result's schema.
    Process(measure)({}, 'twice', wrongResult);
  };
});
