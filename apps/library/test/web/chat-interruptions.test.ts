import { afterEach, beforeEach, describe, expect, jest, test } from '@jest/globals';
import { codeOf, deferred } from '@reeve/base';
import { convertToModelMessages, type UIMessage, validateUIMessages } from 'ai';
import * as fc from 'fast-check';
import type { ChatLookup, ChatRequest } from '../../src/ai.ts';
import { FakeConsole, toRefusal, toTaskId, toToken, toWaits } from './fake-console.ts';
import { openChat } from './open-chat.ts';

const INTERRUPTED = 'The tool call was interrupted. It may have taken effect.';
const NOT_STARTED = 'The tool call did not run, because the answer ended first.';
const INTERRUPTIONS = ['stop', 'offline stop', 'offline', 'unmount', 'expiry', 'refusal', 'reload'] as const;
const ACTIONS = ['send', 'regenerate', 'edit'] as const;
const KINDS = ['text', 'plain', 'preliminary', 'failing', 'retried', 'approved', 'denied'] as const;

/** An event of the stream, and what the model has to hear about its part if the task ends after it. */
type Moment = readonly [event: object, fact?: readonly [id: string, told: string]];

function toMoments(kind: (typeof KINDS)[number], at: number): Moment[] {
  const id = `${kind}${at}`;
  const write = (step: string, value: object, told?: string): Moment => {
    const event = { type: 'chunk', stream: 'chat', step: `${id} ${step}`, value };
    return told === undefined ? [event] : [event, [id, told]];
  };
  if (kind === 'text') {
    const deltas = ['a', 'ab'].map((told) => write('', { type: 'text-delta', id, delta: told.at(-1) }, told));
    return [write('', { type: 'text-start', id }, ''), ...deltas, write('', { type: 'text-end', id })];
  }
  const call = { toolCallId: id, toolName: 'refund' };
  const start = write('run', { type: 'tool-start', toolCallId: id }, INTERRUPTED);
  const output = { type: 'tool-output-available', toolCallId: id, output: 'done' };
  const done = write('run', output, 'done');
  const wait = write('request', { type: 'approval-wait', toolCallId: id, approvalId: id }, 'denied');
  const decide = (told: string) =>
    write('decision', { type: 'approval-decision', approvalId: id, approved: told !== 'denied' }, told);
  const rest: Record<typeof kind, Moment[]> = {
    plain: [start, done],
    preliminary: [start, write('run', { ...output, output: 'half', preliminary: true }), done],
    failing: [start, write('error', { type: 'tool-output-error', toolCallId: id, errorText: 'broken' }, 'broken')],
    retried: [start, [{ type: 'reset', stream: 'chat', step: `${id} run` }, [id, NOT_STARTED]], start, done],
    approved: [wait, [toWaits(id)], [toWaits()], decide(NOT_STARTED), start, done],
    denied: [wait, [toWaits(id)], decide('denied'), write('decision', { type: 'tool-output-denied', toolCallId: id })],
  };
  return [
    write('model', { type: 'tool-input-start', ...call }),
    write('model', { type: 'tool-input-available', ...call, input: {} }, NOT_STARTED),
    ...rest[kind],
  ];
}

function describeAnswers(messages: readonly UIMessage[]): unknown[] {
  return messages
    .flatMap(({ role, parts }) => (role === 'assistant' ? parts : []))
    .map((part) => {
      if (!('toolCallId' in part)) return 'text' in part && part.text;
      return part.state === 'output-denied' ? 'denied' : (part.errorText ?? part.output ?? part.state);
    });
}

/** An application whose first task is on `server`. Later tasks succeed at once. */
function createApp() {
  const [server, later] = [new FakeConsole(), new FakeConsole()];
  later.send({ type: 'finished', outcome: 'succeeded' });
  const requests: UIMessage[][] = [];
  const network = {
    isOffline: false,
    losesResponse: false,
    serial: 0,
    expected: '',
    loading: Promise.resolve(),
    sending: Promise.resolve(),
    retried: undefined as FakeConsole | undefined,
  };
  const options = {
    fetch: (async (input, init) => {
      if (network.isOffline) throw new TypeError('fetch failed');
      const isFirst = new Headers(init?.headers).get('authorization')?.includes(toTaskId(1));
      return (isFirst ? (network.retried ?? server) : later).fetch(input, init);
    }) as typeof fetch,
    async send({ messages, expectLatest }: ChatRequest) {
      await network.sending;
      network.expected = expectLatest;
      if (expectLatest.split('@')[0] !== (requests.length === 0 ? 'none' : toTaskId(requests.length)))
        throw new Error('duplicate');
      requests.push(messages);
      if (network.losesResponse && requests.length === 1) throw new TypeError('502');
      return toToken(requests.length);
    },
    resume: async (_: ChatLookup) => {
      await network.loading;
      const messages = requests.at(-1);
      return messages && { token: toToken(requests.length, network.serial), messages };
    },
  };
  return { server, requests, network, open: (messages?: UIMessage[]) => openChat(server, options, messages) };
}

const pass = (ms = 1) => jest.advanceTimersByTimeAsync(ms);

beforeEach(async () => {
  await import('ai');
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'] });
});
afterEach(() => void jest.useRealTimers());

interface Scenario {
  readonly moments: readonly Moment[];
  /** The number of events that the page sees, and that the task writes. */
  readonly seen: number;
  readonly written: number;
  readonly interruption: (typeof INTERRUPTIONS)[number];
  readonly action: (typeof ACTIONS)[number];
  readonly outcome: string;
}

async function check({ moments, seen, written, interruption, action, outcome }: Scenario): Promise<void> {
  const { server, requests, network, open } = createApp();
  const events = moments.map(([event]) => event);
  let page = open();
  void page.attached.sendMessage({ text: 'One' });
  server.send(...events.slice(0, seen));
  await pass();
  network.isOffline = interruption.startsWith('offline');
  if (interruption === 'expiry') {
    network.serial = 1;
    server.refuse = ({ token }) => (token === toToken(1) ? toRefusal(401, 'no_key') : undefined);
  }
  if (interruption === 'refusal') server.refuse = () => toRefusal(403, 'not_allowed');
  if (network.isOffline || interruption === 'expiry' || interruption === 'refusal') server.disconnect();
  if (interruption === 'refusal') {
    await pass(6_000);
    server.refuse = () => undefined;
  }
  if (interruption === 'unmount' || interruption === 'reload') await page.chat.stop();
  if (interruption === 'reload') {
    page = open(requests[0]);
    void page.chat.resumeStream();
  }
  const { chat, attached } = page;
  if (interruption.endsWith('stop')) void attached.stop();
  const messageId = chat.messages[0]?.id as string;
  if (action === 'regenerate') void attached.regenerate();
  else void attached.sendMessage({ text: 'Two', ...(action === 'edit' && { messageId }) });
  await pass();
  expect(requests).toHaveLength(1);

  server.send(...events.slice(seen, written), { type: 'finished', outcome });
  network.isOffline = false;
  await pass(20_000);
  const facts = [...new Map(moments.slice(0, written).flatMap(([, fact]) => (fact ? [fact] : [])))];
  const kept = facts.filter(([id, told]) => action === 'send' || !(id.startsWith('text') || told === 'denied'));
  const messages = requests[1] ?? [];
  expect([requests.length, chat.status, chat.error, server.readers]).toEqual([2, 'ready', undefined, 0]);
  expect(describeAnswers(messages)).toEqual(kept.map(([, told]) => told));
  expect(messages.map(({ role }) => role[0]).join('')).toBe(action === 'send' ? 'uau' : kept.length > 0 ? 'ua' : 'u');
  expect(chat.messages.slice(0, messages.length)).toEqual(messages);
  await validateUIMessages({ messages });
  const prompt = JSON.stringify(await convertToModelMessages(messages, { ignoreIncompleteToolCalls: true }));
  expect(prompt.includes(INTERRUPTED)).toBe(kept.some(([, told]) => told === INTERRUPTED));
}

test.each(INTERRUPTIONS)(
  "the next request agrees with the task's stream after %s at any event",
  async (interruption) => {
    const answers = fc.shuffledSubarray([...KINDS], { minLength: KINDS.length });
    const choices = fc.record({
      ahead: fc.nat(6),
      action: fc.constantFrom(...ACTIONS),
      outcome: fc.constantFrom('cancelled', 'failed'),
    });
    const seed = INTERRUPTIONS.indexOf(interruption);
    const moments = (await fc.sample(answers, { seed, numRuns: 1 })).flat().flatMap(toMoments);
    const chosen = await fc.sample(choices, { seed, numRuns: moments.length + 1 });
    for (const [seen, { ahead, ...choice }] of chosen.entries())
      await check({ moments, seen, written: seen + ahead, interruption, ...choice });
  },
  60_000,
);

test('a stopped answer that does not end fails the next request, and appears once it has ended', async () => {
  const { server, requests, open } = createApp();
  const { chat, attached, show } = open();
  const events = toMoments('plain', 0).map(([event]) => event);
  void attached.sendMessage({ text: 'One' });
  server.send(...events.slice(0, -1));
  await pass();
  void attached.stop();
  await pass();
  expect(chat.status).toBe('ready');
  void attached.regenerate();
  await pass(31_000);
  expect([requests.length, chat.status, show()]).toEqual([1, 'error', 'One / input-available']);
  expect(chat.error).toMatchObject({ code: 'deadline_exceeded' });
  server.send(...events.slice(-1), { type: 'finished', outcome: 'cancelled' });
  await pass();
  expect([show(), server.writes.length]).toEqual(['One / output-available', 1]);
});

test('an answer whose stream is gone fails one request, and its open call counts as started', async () => {
  const { server, requests, open } = createApp();
  const { chat, attached } = open();
  void attached.sendMessage({ text: 'One' });
  server.send(
    ...toMoments('plain', 0)
      .map(([event]) => event)
      .slice(0, 2),
  );
  await pass();
  await chat.stop();
  server.send({ type: 'unavailable', code: 'stream_expired' });
  await attached.regenerate();
  expect([requests.length, chat.error]).toMatchObject([1, { code: 'stream_expired' }]);
  await attached.regenerate();
  expect(describeAnswers(requests[1] ?? [])).toEqual([INTERRUPTED]);
});

const FAILED = { type: 'finished', outcome: 'failed' };
const toEvents = (kind: (typeof KINDS)[number]) => toMoments(kind, 0).map(([event]) => event);

/** Resolves when the page has sent its request, or has given up. */
async function act({ chat, attached }: ReturnType<typeof openChat>, action: (typeof ACTIONS)[number]): Promise<void> {
  const messageId = chat.messages[0]?.id as string;
  if (action === 'regenerate') void attached.regenerate();
  else void attached.sendMessage({ text: 'Two', ...(action === 'edit' && { messageId }) });
  await pass(1_000);
}

describe.each(ACTIONS)('a request to %s', (action) => {
  async function openFailedChat() {
    const app = createApp();
    const page = app.open();
    app.server.send(...toEvents('approved').slice(0, 4), FAILED);
    await page.attached.sendMessage({ text: 'One' });
    expect(describeAnswers(page.chat.messages)).toEqual(['denied']);
    return { ...app, page };
  }

  test.each([
    [0, 'done'],
    [1, INTERRUPTED],
  ])('reads an answer again that was retried elsewhere, and lacks %i events', async (missing, told) => {
    const { page, network, requests } = await openFailedChat();
    const events = toEvents('approved');
    network.retried = new FakeConsole();
    network.retried.send(...events.slice(0, events.length - missing), { ...FAILED, finishedAt: 7 });
    await act(page, action);
    expect(network.expected).toBe(`${toTaskId(1)}@7`);
    expect(describeAnswers(requests[1] ?? [])).toEqual([told]);
  });

  test('is refused while such a retry runs, and the page follows it', async () => {
    const { page, network, requests } = await openFailedChat();
    network.retried = new FakeConsole();
    network.retried.send(...toEvents('approved'), { type: 'state', state: 'running' });
    await act(page, action);
    expect([requests.length, page.errors.at(-1)]).toMatchObject([1, { code: 'task_duplicate' }]);
    expect([page.chat.status, describeAnswers(page.chat.messages)]).toEqual(['streaming', ['done']]);
    await page.chat.stop();
  });

  test('is refused each time in a tab that has missed a turn', async () => {
    const { page, open, requests } = await openFailedChat();
    await act(open(page.chat.messages), 'send');
    for (const _ of [1, 2]) {
      await act(page, action);
      expect([requests.length, page.chat.error]).toMatchObject([2, { code: 'key_taken' }]);
    }
  });

  test('is refused if another turn has run between its lookup and its submit', async () => {
    const { page, open, requests, network } = await openFailedChat();
    const [other, sending] = [open(page.chat.messages), deferred()];
    network.sending = sending.promise;
    await act(page, action);
    network.sending = Promise.resolve();
    await act(other, 'send');
    sending.resolve();
    await pass(1_000);
    expect([requests.length, page.chat.error?.message]).toEqual([2, 'duplicate']);
  });

  test('is shown by a page that returns while the request is on its way', async () => {
    const { page, open, requests, network } = await openFailedChat();
    const sending = deferred();
    network.sending = sending.promise;
    await act(page, action);
    void page.chat.stop();
    const returned = open(requests[0]);
    void returned.chat.resumeStream();
    await pass(1_000);
    sending.resolve();
    await pass(1_000);
    expect(returned.chat.messages.map(({ id }) => id)).toEqual([
      ...(requests[1] ?? []).map(({ id }) => id),
      toTaskId(2),
    ]);
  });

  test.each(['before', 'after'])('that fails %s its page returns shows its error there', async (when) => {
    const { page, open, requests, network } = await openFailedChat();
    const sending = deferred();
    network.sending = sending.promise;
    await act(page, action);
    void page.chat.stop();
    if (when === 'before') sending.reject(new Error('502'));
    await pass(1_000);
    const returned = open();
    void returned.chat.resumeStream();
    await pass(1_000);
    sending.reject(new Error('502'));
    await pass(1_000);
    expect([requests.length, returned.render().error?.message]).toEqual([1, '502']);
    expect(returned.show()).toBe(`One / output-denied${action === 'send' ? ' / Two' : ''}`);
  });

  test('continues the whole conversation in a page that was restored from a cache', async () => {
    const { page, open, requests } = await openFailedChat();
    await act(page, 'send');
    const restored = open(requests[0]);
    await restored.chat.resumeStream();
    expect(restored.chat.messages).toEqual(page.chat.messages);
    await act(restored, action);
    expect([requests.length, restored.errors]).toEqual([3, []]);
  });

  test('drops no turn in such a page before it has resumed, and needs no reload', async () => {
    const { page, open, requests, network } = await openFailedChat();
    await act(page, 'send');
    const restored = open(requests[0]);
    const loading = deferred();
    network.loading = loading.promise;
    void restored.chat.resumeStream();
    await act(restored, action);
    loading.resolve();
    await pass(1_000);
    const codes = restored.errors.map(codeOf);
    expect([requests.length, codes]).toEqual(action === 'send' ? [3, []] : [2, ['key_taken']]);
    expect(restored.chat.messages.slice(0, 4)).toEqual(page.chat.messages);
    if (action === 'send') expect(requests[2]?.slice(0, -1)).toEqual(page.chat.messages);
    await act(restored, action);
    expect([requests.length, restored.chat.error]).toEqual([action === 'send' ? 4 : 3, undefined]);
  });

  test.each(['lookup', 'stream'])('stays submitted if it is made during the %s of a resuming page', async (phase) => {
    const { open, server, requests, network } = await openFailedChat();
    const [loading, reading, sending] = [deferred(), deferred(), deferred()];
    const { fetch } = server;
    Object.assign(network, { loading: loading.promise, sending: sending.promise });
    Object.assign(server, {
      fetch: (...request: Parameters<typeof fetch>) => reading.promise.then(() => fetch(...request)),
    });
    const reloaded = open(requests[0]);
    void reloaded.chat.resumeStream();
    if (phase === 'stream') loading.resolve();
    await pass();
    await act(reloaded, action);
    for (const next of [loading, reading, sending]) {
      expect(reloaded.chat.status).toBe('submitted');
      next.resolve();
      await pass(1_000);
    }
    expect([reloaded.chat.status, reloaded.errors, requests.length]).toEqual(['ready', [], 2]);
    if (action === 'send') expect(describeAnswers(requests[1] ?? [])).toEqual(['denied']);
  });

  test('is refused after a lost response, until the page is loaded again', async () => {
    const { server, open, network, requests } = createApp();
    network.losesResponse = true;
    server.send(...toEvents('plain'), FAILED);
    const page = open();
    await page.attached.sendMessage({ text: 'One' });
    await act(page, action);
    expect([requests.length, page.chat.error]).toMatchObject([1, { code: 'key_taken' }]);
    const reloaded = open(requests[0]);
    await reloaded.chat.resumeStream();
    await act(reloaded, action);
    expect(describeAnswers(requests[1] ?? [])).toEqual(['done']);
  });
});

describe('a page that is still loading', () => {
  /** The chat's only task waits for an approval, or has failed after its tool call. */
  async function openLoadingPage(phase: 'waiting' | 'ended', messages?: 'stored') {
    const app = createApp();
    const waiting = [...toEvents('approved').slice(0, 4), { type: 'state', state: 'waiting' }];
    app.server.send(...(phase === 'waiting' ? waiting : [...toEvents('plain'), FAILED]));
    app.requests.push([{ id: 'one', role: 'user', parts: [{ type: 'text', text: 'One' }] }]);
    const loading = deferred();
    app.network.loading = loading.promise;
    const page = app.open(messages && app.requests[0]);
    void page.chat.resumeStream();
    await pass();
    const load = async () => {
      loading.resolve();
      await pass(1_000);
    };
    return { ...app, page, loading, load };
  }

  test.each([undefined, 'stored'] as const)('with %s messages keeps a refused question last', async (messages) => {
    const { page, load } = await openLoadingPage('waiting', messages);
    await act(page, 'send');
    await load();
    expect([page.show(), page.errors.map(codeOf)]).toEqual(['One / approval-requested / Two', ['task_duplicate']]);
    expect([page.chat.status, page.render().error]).toMatchObject(['streaming', { code: 'task_duplicate' }]);
    page.attached.clearError();
    expect(page.render().error).toBeUndefined();
    await page.chat.stop();
  });

  test.each([undefined, 'stored'] as const)('with %s messages adds a question to the chat', async (messages) => {
    const { page, load, requests } = await openLoadingPage('ended', messages);
    await act(page, 'send');
    await load();
    expect([page.errors, requests[1]?.length, describeAnswers(requests[1] ?? [])]).toEqual([[], 3, ['done']]);
  });

  test('is loaded by its next question if it could not resume', async () => {
    const { page, loading, network, requests } = await openLoadingPage('ended');
    loading.reject(new TypeError('502'));
    await pass(120_000);
    network.loading = Promise.resolve();
    await act(page, 'send');
    expect([page.errors.length, requests[1]?.length, describeAnswers(requests[1] ?? [])]).toEqual([1, 3, ['done']]);
  });

  test.each(['waiting', 'ended'] as const)('shows its %s answer after a request that was invalid', async (phase) => {
    const { page, load } = await openLoadingPage(phase);
    await expect(page.attached.regenerate()).rejects.toThrow('not found');
    await load();
    expect(page.show()).toBe(`One / ${phase === 'waiting' ? 'approval-requested' : 'output-available'}`);
    await page.chat.stop();
  });

  test('sends a question although it is unmounted right after it', async () => {
    const { page, load, requests } = await openLoadingPage('ended');
    await act(page, 'send');
    void page.chat.stop();
    await load();
    expect([requests[1]?.length, describeAnswers(requests[1] ?? [])]).toEqual([3, ['done']]);
  });

  test('keeps a question that was stopped', async () => {
    const { page, load, requests } = await openLoadingPage('ended');
    await act(page, 'send');
    const stopping = page.attached.stop();
    await load();
    await stopping;
    expect([page.show(), requests.length]).toEqual(['One / output-available / Two', 1]);
  });
});
