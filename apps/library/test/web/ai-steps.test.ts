import { describe, expect, jest, test } from '@jest/globals';
import { type AsStored, type DurableHandlerContext, durableHandler } from '@reeve/sdk';
import {
  generateText,
  type JSONValue,
  LoadAPIKeyError,
  type ModelMessage,
  readUIMessageStream,
  simulateReadableStream,
  stepCountIs,
  streamText,
  ToolLoopAgent,
  type ToolSet,
  tool,
  type UIMessage,
  type UIMessageChunk,
} from 'ai';
import { convertArrayToReadableStream, MockLanguageModelV3, MockLanguageModelV4 } from 'ai/test';
import { z } from 'zod';
import { type DurableModelOptions, durableModel, durableTools, getToolStep } from '../../src/ai.ts';
import { runHandler } from '../../src/testing.ts';
import { apiError, callTool, createModel, finish, type Part, say, USAGE } from './mock-model.ts';

const inputSchema = z.object({});
const stopWhen = stepCountIs(5);

function defineAgent(model: MockLanguageModelV3, tools: ToolSet = {}, options: DurableModelOptions = {}) {
  return durableHandler({
    run: (_: null, context) =>
      streamText({
        model: durableModel(model, context, options),
        tools: durableTools(tools, context),
        prompt: 'Hi',
        stopWhen,
      }).text as Promise<string>,
  });
}

/** Calls the tools, and then answers with what it was told about them. */
function createToolUser(...calls: readonly Part[]) {
  return createModel((round, { prompt }) => {
    if (round === 0) return [...calls, finish('tool-calls')];
    const results = prompt.flatMap(({ role, content }) => (role === 'tool' ? content : []));
    return [...say(JSON.stringify(results.map((result) => 'output' in result && result.output))), finish()];
  });
}

const listChunks = ({ streams }: { streams?: Readonly<Record<string, readonly unknown[]>> }) =>
  (streams?.chat ?? []) as readonly { type: string; delta?: string; approvalId?: string }[];
const listTypes = (run: Parameters<typeof listChunks>[0]) => listChunks(run).map(({ type }) => type);

describe('durableModel()', () => {
  test('records each call of an agent, and streams nothing twice, wherever the worker crashes', async () => {
    const model = createToolUser(callTool('a'), callTool('b'));
    const execute = jest.fn(async () => 'done');
    const agent = defineAgent(model, { a: tool({ inputSchema, execute }), b: tool({ inputSchema, execute }) });
    const verify = (run: Parameters<typeof listChunks>[0]) =>
      expect(listTypes(run).join(' ')).toMatch(
        /^start-step (tool-input-available ){2}tool-start (tool-start tool-output-available|tool-output-available tool-start) tool-output-available start-step text-start text-delta text-end$/,
      );
    const run = await runHandler(agent, null, { crashTest: { verify } });
    expect(run.steps.map(({ name }) => name)).toEqual([
      'model 1',
      'tool a a request',
      'tool b b request',
      'tool a a',
      'tool b b',
      'model 2',
    ]);

    const before = [model.doStreamCalls.length, execute.mock.calls.length];
    const replayed = await runHandler(agent, null, { steps: run.steps });
    expect([model.doStreamCalls.length, execute.mock.calls.length]).toEqual(before);
    expect({ result: replayed.result, chunks: listChunks(replayed) }).toEqual({ result: run.result, chunks: [] });
  });

  test.each<[string, Part[]]>([
    ['an error part', [{ type: 'error', error: { type: 'overloaded_error' } }]],
    ['a stream that ends early', []],
    ['the reason "interrupted"', [{ ...finish(), finishReason: { unified: 'interrupted' } } as unknown as Part]],
    ['usage but no reason', [finish('other')]],
    ['the reason "error"', [finish('error', 'MALFORMED_FUNCTION_CALL')]],
  ])('voids the partial text of a call with %s, and tries again', async (_, end) => {
    const model = createModel(() =>
      model.doStreamCalls.length === 1 ? [...say('Wro'), ...end] : [...say('Ri', 'ght'), finish()],
    );
    const run = await runHandler(defineAgent(model), null);
    expect([run.result, listChunks(run).flatMap(({ delta }) => delta ?? [])]).toEqual(['Right', ['Ri', 'ght']]);
    expect(run.steps[0]?.value).toHaveProperty(
      'content',
      expect.arrayContaining([expect.objectContaining({ delta: 'Right' })]),
    );
  });

  test('records a response that ends for a reason which only its provider knows', async () => {
    const run = await runHandler(defineAgent(createModel(() => [...say('Hi'), finish('other', 'NEW')])), null);
    expect(run.result).toBe('Hi');
  });

  test('retries generateText() if the model stops with an error', async () => {
    const model: MockLanguageModelV3 = new MockLanguageModelV3({
      doGenerate: async () => {
        const [text, unified] =
          model.doGenerateCalls.length === 1 ? ['Wro', 'error' as const] : ['Right', 'stop' as const];
        return {
          content: [{ type: 'text', text }],
          finishReason: { unified, raw: undefined },
          usage: USAGE,
          warnings: [],
        };
      },
    });
    const ask = durableHandler({
      run: async (_: null, context) => (await generateText({ model: durableModel(model, context), prompt: 'Hi' })).text,
    });
    expect((await runHandler(ask, null)).result).toBe('Right');
  });

  test("does not let the AI SDK's firstChunkMs end a call that is streaming", async () => {
    const model = new MockLanguageModelV3({
      doStream: async () => ({
        stream: simulateReadableStream({ chunks: [...say('Sl', 'ow'), finish()], chunkDelayInMs: 30 }),
      }),
    });
    const ask = durableHandler({
      run: async (_: null, context) =>
        streamText({ model: durableModel(model, context), prompt: 'Hi', timeout: { firstChunkMs: 100 } }).text,
    });
    expect(await runHandler(ask, null)).toMatchObject({ outcome: 'succeeded', result: 'Slow' });
  });

  test("streams the chunks from which the AI SDK's own conversion builds the same message", async () => {
    const providerMetadata = { openai: { itemId: 'c1' } };
    const source = { type: 'source', sourceType: 'url', id: 's', url: 'https://example.com/', title: 'S' } as const;
    const search = { toolCallId: 'w', toolName: 'web', providerExecuted: true, dynamic: true };
    const model = new MockLanguageModelV4({
      doStream: async () => ({
        stream: convertArrayToReadableStream([
          { type: 'custom', kind: 'openai.compaction', providerMetadata },
          { type: 'tool-call', input: '{}', ...search },
          { type: 'tool-result', result: ['found'], ...search },
          source,
          { type: 'source', sourceType: 'document', id: 'd', mediaType: 'text/plain', title: 'D', filename: 'd.txt' },
          { type: 'file', mediaType: 'image/png', data: { type: 'data', data: new Uint8Array([0, 255]) } },
          { type: 'text-start', id: '0' },
          { type: 'text-delta', id: '0', delta: 'Yes.', providerMetadata },
          { type: 'text-end', id: '0', citations: [{ source }] },
          { type: 'tool-call', toolCallId: 'a', toolName: 'a', input: '{}' },
          { type: 'finish', finishReason: { unified: 'tool-calls', raw: undefined }, usage: USAGE },
        ]),
      }),
    });
    const tools = { a: tool({ inputSchema, title: 'A', metadata: { icon: 'a' }, execute: () => 1 }) };
    const agent = durableHandler({
      run: async (_: null, context) =>
        streamText({ model: durableModel(model, context), tools: durableTools(tools, context), prompt: 'Hi' }).text,
    });
    const toParts = async (stream: ReadableStream<UIMessageChunk>) =>
      (await Array.fromAsync(readUIMessageStream({ stream, terminateOnError: true }))).at(-1)?.parts;
    const plain = await toParts(streamText({ model, tools, prompt: 'Hi' }).toUIMessageStream({ sendSources: true }));
    const chunks = listChunks(await runHandler(agent, null)).filter(({ type }) => type !== 'tool-start');
    expect(plain).toHaveLength(8);
    expect(await toParts(convertArrayToReadableStream(chunks as UIMessageChunk[]))).toEqual(plain);
  });

  test.each([
    [{ 'retry-after': '7' }, 7_000],
    [{ 'retry-after': '7', 'retry-after-ms': '250' }, 250],
    [{ 'retry-after': 'soon' }, undefined],
  ])('turns a 429 with %j into a RetryAfter that holds the first key', async (responseHeaders, delayMs) => {
    const model = createModel(() => {
      if (model.doStreamCalls.length === 1) throw apiError(429, { responseHeaders });
      return [...say('Hi'), finish()];
    });
    const run = await runHandler(defineAgent(model, {}, { keys: ['openai:acme', 'tenant:acme'], retries: 0 }), null);
    expect(run.result).toBe('Hi');
    expect(run.deferrals).toEqual([{ key: 'openai:acme', delayMs }]);
  });

  test.each([
    ['a 500', apiError(500), 3],
    ['a broken connection', apiError(200), 3],
    ['a 400', apiError(400), 1],
    ['an empty account', apiError(429, { data: { error: { code: 'insufficient_quota' } } }), 1],
    ['a missing API key', new LoadAPIKeyError({ message: 'No key' }), 1],
  ])('fails the task after %s in a later call, without the retries of the AI SDK', async (_, error, tries) => {
    const model = createModel((round) => {
      if (round > 0) throw error;
      return [...say('One moment'), callTool('a'), finish('tool-calls')];
    });
    const run = await runHandler(defineAgent(model, { a: tool({ inputSchema, execute: () => 1 }) }), null);
    expect(run).toMatchObject({ outcome: 'failed', error: { code: 'step_failed' } });
    expect(run.error?.message).toContain(error.message);
    expect(model.doStreamCalls).toHaveLength(1 + tries);
  });

  test('passes its keys and the estimated cost to each step', async () => {
    const step = jest.fn(async (..._: unknown[]) => ({ content: [finish()], continues: false, unwrapped: [] }));
    const context = {
      step,
      stream: () => {},
      signal: new AbortController().signal,
    } as unknown as DurableHandlerContext;
    const options = { keys: ['openai:acme'], cost: ({ maxOutputTokens = 0 }) => maxOutputTokens + 1 };
    await streamText({ model: durableModel(createToolUser(), context, options), prompt: 'Hi', maxOutputTokens: 9 })
      .text;
    expect(step.mock.calls).toEqual([
      ['model 1', expect.any(Function), { keys: ['openai:acme'], cost: 10, retries: 2 }],
    ]);
  });

  test('aborts the call when the task is cancelled', async () => {
    const cancel = new AbortController();
    const model = createModel(() => {
      cancel.abort();
      return [...say('Hi'), 'hang'];
    });
    const run = await runHandler(defineAgent(model), null, { signal: cancel.signal });
    expect([run.outcome, model.doStreamCalls.map(({ abortSignal }) => abortSignal?.aborted)]).toEqual([
      'cancelled',
      [true],
    ]);
  });

  test('replays generateText() with its files and dates, and streams nothing', async () => {
    const model = new MockLanguageModelV3({
      doGenerate: async () => ({
        content: [{ type: 'file', mediaType: 'image/png', data: Buffer.from([0, 255]) }],
        finishReason: { unified: 'stop', raw: undefined },
        usage: USAGE,
        warnings: [],
        request: { body: 'the whole prompt' },
        response: { timestamp: new Date(5), headers: { 'set-cookie': 'secret' } },
      }),
    });
    const draw = durableHandler({
      async run(_: null, context) {
        const { files, response, usage } = await generateText({ model: durableModel(model, context), prompt: 'Hi' });
        return [[...(files[0]?.uint8Array ?? [])], response.timestamp.getTime(), usage.totalTokens];
      },
    });
    const run = await runHandler(draw, null, { crashTest: true });
    expect([run.result, listChunks(run)]).toEqual([[[0, 255], 5, 8], []]);
    expect(JSON.stringify(run.steps)).not.toMatch(/whole prompt|secret/);
  });

  test('refuses a model name, and the context of a plain handler', () => {
    const refusal = expect.objectContaining({ code: 'invalid_argument' });
    expect(() => durableModel('openai/gpt-5' as never, {} as never)).toThrow(refusal);
    expect(() => durableModel(createToolUser(), {} as never)).toThrow(refusal);
  });
});

describe('durableTools()', () => {
  test('runs a tool only once its start is stored', async () => {
    const order: string[] = [];
    const drain = Symbol.for('reeve.stream.drain');
    const agent = durableHandler({
      run(_: null, context) {
        const { step, signal, waitForSignal } = context;
        const stream = (name: string) => {
          const writer = context.stream(name);
          const store = () => Reflect.get(writer, drain)().then(() => order.push('stored'));
          return { write: writer.write, [drain]: store };
        };
        const a = tool({ inputSchema, execute: () => order.push('ran') });
        const tools = durableTools({ a }, { step, signal, waitForSignal, stream });
        const model = durableModel(createToolUser(callTool('a')), context);
        return streamText({ model, tools, prompt: 'Hi', stopWhen }).text as Promise<string>;
      },
    });
    await runHandler(agent, null);
    expect(order).toEqual(['stored', 'ran']);
  });

  test('reports a failed tool, an unknown one and an unwrapped one to the model and the chat', async () => {
    const model = createToolUser(callTool('broken'), callTool('shown'), callTool('unknown'), callTool('own'));
    const execute = jest.fn(async (): Promise<string> => Promise.reject(new RangeError('No such order')));
    const agent = durableHandler({
      async run(_: null, context) {
        const own = tool({ inputSchema, execute: () => context.sleep('nap', '1d').then(() => 'awake') });
        const broken = tool({ inputSchema, execute });
        const tools = { ...durableTools({ broken, shown: broken }, context, { shown: { showError: true } }), own };
        const result = await new ToolLoopAgent({ model: durableModel(model, context), tools }).stream({ prompt: 'Hi' });
        return result.text;
      },
    });
    const run = await runHandler(agent, null, { retries: 3 });
    expect(JSON.parse(run.result ?? '')).toContainEqual({
      type: 'error-text',
      value: expect.stringMatching(/^(RangeError: )?No such order$/),
    });
    expect(execute).toHaveBeenCalledTimes(2);
    const starts = listChunks(run).filter(({ type }) => type === 'tool-start');
    expect(starts.map((chunk) => Reflect.get(chunk, 'toolCallId')).sort()).toEqual(['broken', 'own', 'shown']);
    const outcomes = listChunks(run).filter(({ type }) => type.startsWith('tool-output'));
    expect(outcomes).toHaveLength(4);
    expect(outcomes).toEqual(
      expect.arrayContaining([
        { type: 'tool-output-error', toolCallId: 'broken', errorText: 'An error occurred.' },
        { type: 'tool-output-error', toolCallId: 'shown', errorText: 'No such order' },
        { type: 'tool-output-error', toolCallId: 'unknown', errorText: 'An error occurred.' },
        { type: 'tool-output-available', toolCallId: 'own', output: 'awake' },
      ]),
    );
  });

  test.each([
    ['approve', 1, ['tool-start', 'tool-output-available'], 'refunded'],
    ['reject', 0, ['tool-output-denied', 'start-step'], 'The tool call was not approved. Too much'],
  ])('suspends the task for an approval, and continues after "%s"', async (name, calls, outcome, told) => {
    const execute = jest.fn(async () => 'refunded');
    const model = createToolUser(callTool('refund'));
    const agent = defineAgent(model, { refund: tool({ inputSchema, needsApproval: true, execute }) });
    const waiting = await runHandler(agent, null);
    expect([waiting.outcome, execute.mock.calls.length]).toEqual(['suspended', 0]);

    const wait = listChunks(waiting).at(-1)?.approvalId;
    const signals = [{ name, wait, payload: { reason: 'Too much' }, after: '3d' as const }];
    const run = await runHandler(agent, null, { steps: waiting.steps, signals });
    expect([execute.mock.calls.length, model.doStreamCalls.length]).toEqual([calls, 2]);
    expect([listTypes(run).slice(0, 3), JSON.parse(run.result ?? '')[0].value]).toEqual([
      ['approval-decision', ...outcome],
      expect.stringContaining(told),
    ]);
  });

  test('gives each call its own wait and idempotency key, even if the model repeats the call id', async () => {
    const keys: string[] = [];
    const refund = tool({
      inputSchema: z.object({ cents: z.number() }),
      needsApproval: ({ cents }) => cents > 100,
      execute: (_, call) => keys.push(getToolStep(call).idempotencyKey),
    });
    const cents = [500, 50, 900];
    const model = createModel((round) =>
      round < 3 ? [callTool('refund', { cents: cents[round] }), finish('tool-calls')] : [finish()],
    );
    const run = await runHandler(defineAgent(model, { refund }), null, { signals: [{ name: 'approve' }] });
    const waits = listChunks(run).filter(({ type }) => type === 'approval-wait');
    expect([run.outcome, new Set(keys).size, new Set(waits.map(({ approvalId }) => approvalId)).size]).toEqual([
      'suspended',
      2,
      2,
    ]);
  });

  test('denies a call after approvalTimeout, and hides an output on request', async () => {
    const model = createToolUser(callTool('refund'), callTool('lookup'));
    const tools = {
      refund: tool({ inputSchema, needsApproval: true, execute: () => 'refunded' }),
      lookup: tool({
        inputSchema,
        async *execute() {
          yield* ['first secret', 'last secret'];
        },
      }),
    };
    const agent = durableHandler({
      run: async (_: null, context) =>
        streamText({
          model: durableModel(model, context),
          tools: durableTools(tools, context, { refund: { approvalTimeout: '1h' }, lookup: { showOutput: false } }),
          prompt: 'Hi',
          stopWhen,
        }).text,
    });
    const run = await runHandler(agent, null);
    expect(run.result).toMatch(/Nobody answered in time.*last secret/);
    expect(listChunks(run).filter(({ type }) => type.startsWith('tool-output'))).toEqual([
      { type: 'tool-output-available', toolCallId: 'lookup', output: null },
      { type: 'tool-output-denied', toolCallId: 'refund' },
    ]);
  });

  test('does not call the model again after a cancellation has interrupted a tool', async () => {
    const model = createToolUser(callTool('refund'));
    const agent = defineAgent(model, { refund: tool({ inputSchema, needsApproval: true, execute: () => 1 }) });
    const run = await runHandler(agent, null, { cancelAfter: '1h' });
    expect([run.outcome, model.doStreamCalls.length]).toEqual(['cancelled', 1]);
  });
});

test("a step and a handler can return the AI SDK's messages", async () => {
  const converse = durableHandler({
    name: 'converse',
    async run(_: null, { step }) {
      const ask = async () =>
        (await streamText({ model: createModel(() => [...say('Hi'), finish()]), prompt: 'Hi' }).response).messages;
      const messages = (await step('ask', ask)) as ModelMessage[];
      const shown = (await step('show', (): UIMessage[] => [])) as UIMessage[];
      const value: AsStored<JSONValue> = await step('value', (): JSONValue => [[1]]);
      return { messages, shown, value };
    },
  });
  expect((await runHandler(converse, null)).result?.messages).toMatchObject([{ role: 'assistant' }]);
});

test('a handler fails if the toolApproval setting of AI SDK 7 has left a call unanswered', async () => {
  const onInputAvailable = jest.fn(() => {});
  const refund = tool({ inputSchema, onInputAvailable, execute: async () => 'done' });
  const agent = durableHandler({
    run: async (_: null, context) => {
      // Version 7 calls nothing else of a tool whose approval it requests.
      await durableTools({ refund }, context).refund.onInputAvailable?.({
        input: {},
        toolCallId: 'a',
        messages: [],
        context: {},
      });
      return 'Refunded';
    },
  });
  const { error } = await runHandler(agent, null);
  expect([error?.message, onInputAvailable.mock.calls.length]).toEqual([
    expect.stringMatching(/"refund".*toolApproval/),
    1,
  ]);
});
