import { Chat } from '@ai-sdk/react';
import { expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { durableHandler } from '@reeve/sdk';
import { stepCountIs, streamText, tool, type UIMessage, validateUIMessages } from 'ai';
import { z } from 'zod';
import { durableModel, durableTools, ReeveChatTransport, type ReeveChatTransportOptions } from '../../src/ai.ts';
import { runHandler } from '../../src/testing.ts';
import { CONSOLE, FakeConsole, toRefusal, toTaskId, toToken, toWaits, until } from './fake-console.ts';
import { callTool, createModel, finish, type Part, say } from './mock-model.ts';
import { openChat } from './open-chat.ts';

const SUCCEEDED = { type: 'finished', outcome: 'succeeded' };
const CANCELLED = { type: 'finished', outcome: 'cancelled' };
const chunks = (step: string, ...values: readonly unknown[]) =>
  values.map((value) => ({ type: 'chunk', stream: 'chat', step, value }));
const text = (step: string, ...deltas: readonly string[]) => chunks(step, { type: 'start-step' }, ...say(...deltas));
const askApproval = (id: string) =>
  chunks(
    id,
    { type: 'tool-input-available', toolCallId: id, toolName: 'refund', input: {} },
    { type: 'approval-wait', toolCallId: id, approvalId: id },
  );

test("the chat builds the same message from a durable agent's stream as from the AI SDK's own", async () => {
  const first: Part[] = [
    { type: 'reasoning-start', id: '0' },
    { type: 'reasoning-delta', id: '0', delta: 'Hm' },
    { type: 'reasoning-end', id: '0', providerMetadata: { mock: { signature: 's' } } },
    { type: 'source', sourceType: 'url', id: 's', url: 'https://example.com', title: 'Example' },
    { type: 'file', mediaType: 'image/png', data: new Uint8Array(100_000).fill(200) },
    { type: 'tool-input-start', id: 'search', toolName: 'search' },
    { type: 'tool-input-delta', id: 'search', delta: '{}' },
    { type: 'tool-input-end', id: 'search' },
    callTool('search'),
    finish('tool-calls'),
  ];
  const model = createModel((round) => (round === 0 ? first : [...say('Found ', 'it'), finish()]));
  const tools = { search: tool({ title: 'Search', inputSchema: z.object({}), execute: () => '"😀\n'.repeat(30_000) }) };
  const settings = { prompt: 'Hi', stopWhen: stepCountIs(3) };
  const agent = durableHandler({
    run: async (_: null, context) =>
      streamText({ ...settings, model: durableModel(model, context), tools: durableTools(tools, context) }).text,
  });
  const server = new FakeConsole();
  server.send(...chunks('all', ...((await runHandler(agent, null)).streams?.chat ?? [])), SUCCEEDED);
  const { chat } = openChat(server);
  await chat.sendMessage({ text: 'Hi' });

  const sendMessages = async () => streamText({ ...settings, model, tools }).toUIMessageStream({ sendSources: true });
  const direct = new Chat({ transport: { sendMessages, reconnectToStream: async () => null } });
  await direct.sendMessage({ text: 'Hi' });
  const withoutIds = (message?: UIMessage) => message?.parts.map((part) => ({ ...part, id: undefined }));
  expect(withoutIds(chat.lastMessage)).toEqual(withoutIds(direct.lastMessage));
  expect([chat.status, chat.lastMessage?.id, chat.lastMessage?.parts.length]).toEqual(['ready', toTaskId(1), 7]);
});

test.each(['sendMessage', 'resumeStream'] as const)(
  'after %s(), a reset removes only the void parts',
  async (start) => {
    const server = new FakeConsole();
    const { chat, show } = openChat(server);
    const asked = start === 'sendMessage' ? 'Hi / ' : '';
    void (start === 'sendMessage' ? chat.sendMessage({ text: 'Hi' }) : chat.resumeStream());
    server.send(...text('one', 'Kept'));
    for (const wrong of ['Wrong', 'Again']) {
      server.send(
        ...text('two', wrong),
        ...chunks('two', { type: 'tool-input-start', toolCallId: 'x', toolName: 'x' }),
      );
      await until(() => show() === `${asked}Kept|${wrong}|input-streaming`);
      server.send({ type: 'reset', stream: 'chat', step: 'two' });
      await until(() => show() === `${asked}Kept` && chat.status === 'streaming');
    }
    server.send(...text('two', 'Ri', 'ght'), SUCCEEDED);
    await until(() => chat.status === 'ready');
    expect([show(), server.reads.length, server.writes]).toEqual([`${asked}Kept|Right`, 1, []]);
  },
);

test('an approval appears when its wait is open, and a double click sends one signal', async () => {
  const server = new FakeConsole();
  const { chat, attached, show } = openChat(server);
  void chat.resumeStream();
  server.send(...askApproval('a'), ...text('other', 'Meanwhile'));
  await until(() => show() === 'input-available|Meanwhile');
  server.send(toWaits('a'));
  await until(() => show() === 'approval-requested|Meanwhile');
  await Promise.all([true, true, false].map((approved) => attached.addToolApprovalResponse({ id: 'a', approved })));
  expect(show()).toBe('approval-responded|Meanwhile');

  const decision = { type: 'approval-decision', approvalId: 'a', approved: true };
  server.send(
    ...chunks('a', decision, { type: 'tool-output-available', toolCallId: 'a', output: 1 }),
    ...askApproval('b'),
    toWaits('b'),
  );
  await until(() => show() === 'output-available|Meanwhile|approval-requested');
  await attached.addToolApprovalResponse({ id: 'a', approved: true });
  expect(server.writes).toMatchObject([['/signals/approve', { wait: { name: 'a', startedAt: 1 } }]]);

  server.send({ type: 'finished', outcome: 'cancelled' });
  const reloaded = openChat(server);
  await Promise.all([reloaded.chat.resumeStream(), until(() => chat.status === 'ready')]);
  expect(show()).toBe('output-available|Meanwhile|output-denied');
  for (const { messages } of [chat, reloaded.chat]) {
    expect(messages[0]?.parts[0]).toMatchObject({ approval: { id: 'a', approved: true } });
    await validateUIMessages({ messages });
  }
});

test('stop() cancels the task, even one that is still being submitted, and an unmount does not', async () => {
  const server = new FakeConsole();
  const token = deferred<string>();
  const { chat, attached } = openChat(server, { send: () => token.promise });
  const unmounted = openChat(server).chat;
  void unmounted.resumeStream();
  await until(() => server.readers === 1);
  await unmounted.stop();
  expect([server.readers, server.writes]).toEqual([0, []]);

  void chat.sendMessage({ text: 'Hi' });
  await until(() => chat.status === 'submitted');
  const stopped = attached.stop();
  token.resolve(toToken(2));
  await stopped;
  expect([chat.status, server.writes]).toEqual(['ready', [['/cancel', {}]]]);
  server.send(CANCELLED);
  await until(() => server.readers === 0);
});

test('stop() ends an approved tool call that has no outcome yet, so that the next turn can send it', async () => {
  const server = new FakeConsole();
  server.send(...askApproval('a'), toWaits('a'));
  const { chat, attached, show } = openChat(server);
  void chat.resumeStream();
  await until(() => show() === 'approval-requested');
  await attached.addToolApprovalResponse({ id: 'a', approved: true });
  await attached.stop();
  const decision = { type: 'approval-decision', approvalId: 'a', approved: true };
  server.send(...chunks('a', decision, { type: 'tool-start', toolCallId: 'a' }), CANCELLED);
  await until(() => show() === 'output-error');
  await validateUIMessages({ messages: chat.messages });
});

test('a failed task is an error of the chat, which keeps the text so far', async () => {
  const server = new FakeConsole();
  server.send(...text('one', 'So far'), { type: 'finished', outcome: 'failed', error: { code: 'step_failed' } });
  const { chat, show } = openChat(server);
  await chat.sendMessage({ text: 'Hi' });
  expect([show(), chat.status]).toEqual(['Hi / So far', 'error']);
  expect(chat.error).toMatchObject({ code: 'task_failed', facts: { reason: 'step_failed' } });
});

test('a turn that continues an answer, as after a client-side tool, gets a message of its own', async () => {
  const server = new FakeConsole();
  server.send(...text('one', 'Second'), SUCCEEDED);
  const { chat, show } = openChat(server, {}, [
    { id: 'old', role: 'assistant', parts: [{ type: 'text', text: 'First' }] },
  ]);
  await chat.sendMessage();
  await until(() => chat.status === 'ready' && chat.messages.length === 2);
  expect(show()).toBe('First / Second');
});

test('resuming outlasts an error of the application, and does nothing without a task', async () => {
  const resume = jest
    .fn<ReeveChatTransportOptions['resume']>()
    .mockRejectedValueOnce(new TypeError('502'))
    .mockResolvedValue(undefined);
  const { chat } = openChat(new FakeConsole(), { resume });
  await chat.resumeStream();
  expect([chat.status, chat.messages, resume.mock.calls.length]).toEqual(['ready', [], 2]);
});

test.each(['at once', 'during the approval', 'after a reload'])(
  'a second question that is refused %s leaves the answer attached',
  async (when) => {
    const server = new FakeConsole();
    server.send(...askApproval('a'), toWaits('a'), { type: 'state', state: 'waiting' });
    const send = jest.fn<ReeveChatTransportOptions['send']>().mockRejectedValue(new Error('task_duplicate'));
    if (when !== 'after a reload') send.mockResolvedValueOnce(toToken(1));
    const { chat, attached, errors, show } = openChat(server, { send });
    void (when === 'after a reload' ? chat.resumeStream() : attached.sendMessage({ text: 'One' }));
    if (when !== 'at once') await until(() => show().includes('approval-requested'));
    await attached.sendMessage({ text: 'Two' });
    await until(() => chat.status === 'streaming' && show().includes('approval-requested'));
    await attached.addToolApprovalResponse({ id: 'a', approved: true });
    server.send(...text('two', 'More'));
    await until(() => show().includes('approval-responded|More'));
    expect([errors.length, chat.messages.filter(({ role }) => role === 'assistant').length]).toEqual([1, 1]);
    await attached.stop();
    expect(server.writes.map(([path]) => path)).toEqual(['/signals/approve', '/cancel']);
    expect(errors[0]).toMatchObject({ code: 'task_duplicate' });
    server.send(CANCELLED);
    await until(() => server.readers === 0);
  },
);

test('a resume that finds nothing leaves the answer attached', async () => {
  const server = new FakeConsole();
  server.send(...text('one', 'One'));
  const resume = jest
    .fn<ReeveChatTransportOptions['resume']>()
    .mockResolvedValueOnce({ token: toToken(1), messages: [] });
  const { chat, show } = openChat(server, { resume });
  void chat.resumeStream();
  await until(() => show() === 'One');
  await chat.resumeStream();
  server.send(...text('two', 'Two'));
  await until(() => show() === 'One|Two' && chat.status === 'streaming');
  await chat.stop();
});

const REFUNDED = chunks(
  'refund',
  { type: 'tool-input-available', toolCallId: 'a', toolName: 'refund', input: {} },
  { type: 'tool-output-available', toolCallId: 'a', output: 1 },
);

/** Has a first answer with a refund, and reads the answer to the next request from a second console. */
async function openAnsweredChat(end: object, options: Partial<ReeveChatTransportOptions>) {
  const [first, next] = [new FakeConsole(), new FakeConsole()];
  first.send(...REFUNDED, ...text('one', 'Old'), end);
  const send = jest.fn<ReeveChatTransportOptions['send']>().mockResolvedValueOnce(toToken(1));
  const fetch: FakeConsole['fetch'] = (input, init) => {
    const isFirst = new Headers(init?.headers).get('authorization')?.endsWith(toToken(1));
    return (isFirst ? first : next).fetch(input, init);
  };
  const opened = openChat(first, { fetch, send: send.mockResolvedValue(toToken(2)), ...options });
  await opened.attached.sendMessage({ text: 'Hi' });
  return { ...opened, next, send };
}

test('regenerate() retries the task of a failed answer once, and keeps the answer if that fails', async () => {
  const retry = jest.fn(async (_: object) => toToken(1, 1)).mockRejectedValueOnce(new Error('502'));
  const { attached, next, send, show } = await openAnsweredChat({ type: 'finished', outcome: 'failed' }, { retry });
  await attached.regenerate();
  expect(show()).toBe('Hi / output-available|Old');
  next.send(...REFUNDED, ...text('one', 'New'), SUCCEEDED);
  await Promise.all([attached.regenerate(), attached.regenerate()]);
  expect([show(), send.mock.calls.length]).toEqual(['Hi / output-available|New', 1]);
  expect(retry.mock.calls).toEqual(Array(2).fill([{ chatId: 'chat', taskId: toTaskId(1) }]));
});

test.each(['regenerate', 'edit'])('a new task for a request to %s gets the finished tool calls', async (action) => {
  const retry = async () => toToken(1);
  const { chat, attached, next, send, show } = await openAnsweredChat(SUCCEEDED, { retry });
  next.send(...text('one', 'New'), SUCCEEDED);
  const messageId = chat.messages[0]?.id as string;
  await (action === 'edit' ? attached.sendMessage({ text: 'Hi', messageId }) : attached.regenerate());
  expect(show()).toBe('Hi / output-available / New');
  expect(send.mock.lastCall?.[0].messages).toEqual(chat.messages.slice(0, 2));
});

test('a transport that is not attached says so, also in the log, before it submits', async () => {
  const log = jest.spyOn(console, 'error').mockImplementation(() => {});
  const send = jest.fn(async () => toToken(1));
  const chat = new Chat({
    transport: new ReeveChatTransport({ console: CONSOLE, send, resume: async () => undefined }),
  });
  await chat.sendMessage({ text: 'Hi' });
  expect([chat.error?.message, send.mock.calls]).toEqual([expect.stringContaining('transport.attach('), []]);
  expect(log.mock.calls).toEqual([[chat.error]]);
  log.mockRestore();
});

test('a question reads an answer whose token was refused with a new token', async () => {
  const server = new FakeConsole();
  server.send({ type: 'finished', outcome: 'succeeded' });
  server.refuse = ({ token }) => (token === toToken(1) ? toRefusal(403, 'not_allowed') : undefined);
  const send = jest.fn(async () => toToken(send.mock.calls.length));
  const resume = async () => (send.mock.calls.length === 0 ? undefined : { token: toToken(1, 1), messages: [] });
  const { chat, attached } = openChat(server, { send, resume });
  await attached.sendMessage({ text: 'One' });
  expect(chat.status).toBe('error');
  await attached.sendMessage({ text: 'Two' });
  expect([chat.error, send.mock.calls.length]).toEqual([undefined, 2]);
});

test('no turn builds on an answer whose stream the API key may not read', async () => {
  const server = new FakeConsole();
  server.send({ type: 'unavailable', code: 'not_allowed' });
  const send = jest.fn(async () => toToken(1));
  const { chat, attached } = openChat(server, { send });
  for (const text of ['One', 'Two']) {
    await attached.sendMessage({ text });
    expect(chat.error?.message).toContain('"reveal" right');
  }
  expect(send).toHaveBeenCalledTimes(1);
});
