import { afterEach, beforeAll, expect, test } from '@jest/globals';
import { context, SpanKind, SpanStatusCode, trace } from '@opentelemetry/api';
import { AsyncLocalStorageContextManager } from '@opentelemetry/context-async-hooks';
import { InMemorySpanExporter, type ReadableSpan, SimpleSpanProcessor, TracerProvider } from '@opentelemetry/sdk-trace';
import { startReeve, type TestReeve } from '@reeve/library/testing';
import type { RunContext } from '@reeve/sdk-core/handlers';
import { atTestEnd, eventually } from '@reeve/testkit';
import { Member } from '../fleet.ts';

const exporter = new InMemorySpanExporter();
const tracer = () => trace.getTracer('test');
let it: TestReeve;

const handlers = {
  add: ({ a, b }: { readonly a: number; readonly b: number }) => {
    tracer().startSpan('addition').end();
    return a + b;
  },
  fail: () => {
    throw new TypeError('no such thing');
  },
  parent: async (_: unknown, { submit }: RunContext) => (await submit('add', { a: 1, b: 1 })).result(),
  oneTrace: async (_: unknown, { submit }: RunContext) =>
    (await submit('add', { a: 1, b: 1 }, { trace: 'child' })).result(),
};

function start(): void {
  trace.setGlobalTracerProvider(new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] }));
  context.setGlobalContextManager(new AsyncLocalStorageContextManager().enable());
}

/** Waits for `count` spans with this name. */
async function spansOf(name: string, count = 1): Promise<readonly ReadableSpan[]> {
  const found = () => exporter.getFinishedSpans().filter((span) => span.name === name);
  await eventually(() => found().length >= count, { what: `${count} spans are called ${name}` });
  return found();
}

beforeAll(async () => {
  it = await startReeve({ handlers, onError: () => {} });
  atTestEnd(it.stop);
  const worker = new Member('worker', 'shell', ['--connect', it.connect, '--commands', '--queues', 'shell']);
  worker.start();
  atTestEnd(() => worker.stop());
  await worker.ready();
}, 60_000);

afterEach(() => {
  trace.disable();
  context.disable();
  exporter.reset();
});

test('an application without tracing adds no trace context', async () => {
  const task = await it.reeve.submit('add', { a: 1, b: 2 });
  expect(await task.result()).toBe(3);
  expect((await task.describe()).spec.trace).toBeUndefined();
  expect(exporter.getFinishedSpans()).toEqual([]);
});

test("a submit creates a span, and each attempt a linked span that is the parent of the handler's spans", async () => {
  start();
  const request = tracer().startSpan('request');
  const task = await context.with(trace.setSpan(context.active(), request), () =>
    it.reeve.submit('add', { a: 1, b: 2 }),
  );
  await task.result();
  const [submit] = await spansOf('submit default');
  const [run] = await spansOf('run default');
  const [inner] = await spansOf('addition');
  expect(submit).toMatchObject({
    kind: SpanKind.PRODUCER,
    parentSpanContext: { spanId: request.spanContext().spanId },
    attributes: {
      'messaging.system.name': 'reeve',
      'messaging.system': 'reeve',
      'messaging.operation.type': 'send',
      'messaging.destination.name': 'default',
      'messaging.message.id': task.taskId,
    },
  });
  expect(run).toMatchObject({
    kind: SpanKind.CONSUMER,
    links: [{ context: { spanId: submit?.spanContext().spanId, traceId: request.spanContext().traceId } }],
    attributes: { 'messaging.operation.type': 'process', 'reeve.handler': 'add', 'reeve.attempt': 1 },
  });
  expect(run?.parentSpanContext).toBeUndefined();
  expect(inner?.parentSpanContext?.spanId).toBe(run?.spanContext().spanId);
});

test("with trace: child, an attempt's span is a child of the submit span, also for child tasks", async () => {
  start();
  expect(await (await it.reeve.submit('add', { a: 1, b: 2 }, { trace: 'child' })).result()).toBe(3);
  const [submit] = await spansOf('submit default');
  const [run] = await spansOf('run default');
  const parent = { spanId: submit?.spanContext().spanId };
  expect(run).toMatchObject({ links: [{ context: parent }], parentSpanContext: parent });
  expect(run?.spanContext().traceId).toBe(submit?.spanContext().traceId);
  exporter.reset();
  await (await it.reeve.submit('oneTrace', null, { trace: 'child' })).result();
  const spans = [...(await spansOf('run default', 2)), ...(await spansOf('submit default', 2))];
  expect(new Set(spans.map((span) => span.spanContext().traceId)).size).toBe(1);
  const wrong = it.reeve.submit('add', null, { trace: 'parent' as never });
  await expect(wrong).rejects.toMatchObject({
    code: 'invalid_task',
    message: expect.stringContaining('Invalid trace "parent"'),
  });
});

test('a failed attempt records its error, and a child task links to the attempt that submitted it', async () => {
  start();
  await it.reeve.submit('fail');
  const [failed] = await spansOf('run default');
  expect(failed).toMatchObject({
    status: { code: SpanStatusCode.ERROR, message: 'no such thing' },
    attributes: { 'error.type': 'handler_failed' },
  });
  exporter.reset();
  expect(await (await it.reeve.submit('parent')).result()).toBe(2);
  const runs = await spansOf('run default', 2);
  const submits = await spansOf('submit default', 2);
  const [parent, child] = ['parent', 'add'].map((name) => runs.find((run) => run.attributes['reeve.handler'] === name));
  const submitOfChild = submits.find((span) => span.parentSpanContext?.spanId === parent?.spanContext().spanId);
  expect(child?.links[0]?.context.spanId).toBe(submitOfChild?.spanContext().spanId);
});

test('a batch shares one span, and commands receive it in their environment', async () => {
  start();
  const asked = { shell: 'echo "$TRACEPARENT"', argv: [], queue: 'shell' };
  const tasks = await it.reeve.submitAll([asked, asked]);
  const results = await Promise.all(tasks.map((task) => task.result()));
  const [submit] = await spansOf('submit shell');
  const { traceId, spanId } = submit?.spanContext() ?? {};
  const expected = { stdout: `00-${traceId}-${spanId}-01\n` };
  expect(results).toMatchObject([expected, expected]);
  expect(submit?.attributes['messaging.batch.message_count']).toBe(2);
});
