import { setImmediate } from 'node:timers/promises';
import { describe, expect, jest, test } from '@jest/globals';
import type { AttemptResult } from '@reeve/attempts/attempt/attempt-result';
import type { AttemptRequests, AttemptSpec } from '@reeve/attempts/attempt/attempt-spec';
import type { DurableAnswer, DurableRequest } from '@reeve/attempts/journal/durable-messages';
import type { Logger } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { JournalEntry } from '@reeve/tasks';
import { RUN_END_ENTRY, UNDOING_ENTRY } from '@reeve/tasks/journal';
import type { Call, CallAnswer, ExchangeReport, FunctionEnd, TryRequest } from '../src/hosts/exchange.ts';
import { HostedAttempt } from '../src/hosts/hosted-attempt.ts';

const NEVER = new Promise<never>(() => {});
const RETRY = { attemptsMax: 3, backoffMs: 0, backoffMaxMs: 0 };
const SPEC = { taskId: 'task', fence: 1, attempt: 1, timeoutMs: 0, repeat: 'repeatable', retriesLeft: 2, run: 0 };
const POLLS_MAX = 1_000;
/** Waits that are due end at once, and the others never. */
const CLOCK_ERROR_MS = 20;

/** What outlives a console. */
class Cluster {
  readonly entries = new Map<string, JournalEntry>();
  readonly signals = ['first', 'second'];
  readonly permits = new Set<number>();
  writes = 0;
  startedAt = Date.now();
  timeoutMs = 0;
  /** The console dies at this write. */
  crash: { readonly write: number; readonly when: 'before' | 'after' } | undefined;
  onWrite: ((entry: JournalEntry) => void) | undefined;
  host: HostedAttempt;
  result: AttemptResult | undefined;

  constructor() {
    this.host = this.#open();
  }

  handOver(): void {
    this.host.close();
    this.host = this.#open();
  }

  #open(): HostedAttempt {
    const journal = async (_: AttemptSpec, request: DurableRequest) => {
      await setImmediate();
      return this.host === host ? this.#answer(request) : NEVER;
    };
    const host: HostedAttempt = new HostedAttempt({
      spec: {
        ...SPEC,
        timeoutMs: this.timeoutMs,
        work: { kind: 'handler', handler: 'order', payload: null },
      } as unknown as AttemptSpec,
      requests: { journal, output: () => {} } as unknown as AttemptRequests,
      startedAt: this.startedAt,
      graceMs: 60_000,
      logger: {} as Logger,
      onChange: () => {},
      onBytes: () => {},
      onEnd: (result) => {
        this.result = result;
      },
    });
    return host;
  }

  #answer(request: DurableRequest): DurableAnswer | Promise<never> {
    const now = Date.now();
    if (request.do === 'load') {
      const loaded = { entries: [...this.entries.values()], run: 0, hasSchema: false, retry: RETRY };
      return { kind: 'done', value: { ...loaded, now, isCancelled: false } };
    }
    if (request.do === 'await_cancel') return NEVER;
    if (request.do === 'wait' && (request.conditions.until ?? Number.POSITIVE_INFINITY) > now + CLOCK_ERROR_MS)
      return NEVER;
    if (request.do === 'acquire') this.permits.add(request.id);
    if (request.do === 'release') this.permits.delete(request.id);
    if (request.do !== 'record' && request.do !== 'receive') return { kind: 'done' };
    this.writes += 1;
    const when = this.crash?.write === this.writes ? this.crash.when : undefined;
    const { entry } = request;
    this.onWrite?.(entry);
    const receive = () => ({ state: 'succeeded', signal: { name: entry.name, payload: this.signals.shift() } });
    if (when !== 'before')
      this.entries.set(entry.name, { ...entry, ...(request.do === 'receive' && receive()) } as JournalEntry);
    if (when === undefined) return { kind: 'done', value: this.entries.get(entry.name) };
    this.handOver();
    return NEVER;
  }
}

type Request = Call extends infer One ? (One extends unknown ? Omit<One, 'id'> : never) : never;
type Script = Generator<readonly Request[], void, CallAnswer>;

/** Follows the protocol as a worker does. A function takes two polls, so that a hand-over can fall into it. */
class ScriptedWorker {
  readonly ran: string[] = [];
  polls = 0;
  readonly #script: Script;
  readonly #calls: Call[] = [];
  readonly #tries = new Map<string, { end: FunctionEnd; endsAt: number; isSent: boolean }>();
  #sent = 0;
  #waiting = 0;

  constructor(script: Script) {
    this.#script = script;
  }

  async poll(cluster: Cluster, { losesResponse = false } = {}): Promise<void> {
    this.polls += 1;
    const listed = [...this.#tries].filter(([, { isSent }]) => !isSent);
    const tries = listed.map(([id, { end, endsAt }]) => ({
      id,
      from: 0,
      writes: [],
      ...(this.polls >= endsAt && { end }),
    }));
    const report: ExchangeReport = { calls: this.#calls.slice(this.#sent), waiting: [this.#waiting], tries };
    const { host } = cluster;
    host.receive(report);
    for (let turns = 0; turns < 50 && host.answer(report) === undefined; turns += 1) await setImmediate();
    if (losesResponse || cluster.host !== host) return;
    this.#sent = this.#calls.length;
    for (const [, state] of listed) state.isSent = this.polls >= state.endsAt;
    const { resend, answers = [], tries: requests = [] } = host.answer(report) ?? {};
    if (resend) this.#reset();
    for (const request of requests) this.#run(request);
    for (const answer of answers) {
      this.#tries.clear();
      for (const request of this.#script.next(answer).value ?? [])
        this.#calls.push({ ...request, id: this.#calls.length + 1 });
      this.#waiting = this.#calls.length;
    }
  }

  #reset(): void {
    this.#sent = 0;
    for (const state of this.#tries.values()) state.isSent = false;
  }

  #run({ id }: TryRequest): void {
    const known = this.#tries.get(id);
    if (known === undefined) this.ran.push(id);
    const isFailing = id === '1 flaky' || id.endsWith('broken');
    const end = isFailing ? { error: { name: 'OSError', message: 'No route' } } : { result: id };
    this.#tries.set(id, { end, endsAt: this.polls + 2, ...known, isSent: false });
  }
}

const step = (name: string, more = {}) => ({ do: 'step', name, ...more }) as const;

function* order(): Script {
  const reserved = yield [step('reserve', { undo: true, options: { keys: ['stock:main'] } })];
  const flaky = yield [step('flaky')];
  const signal = yield [{ do: 'signal', name: 'approve' }];
  const both = yield [step('a', { inAll: true }), step('b', { inAll: true }), { do: 'all', items: [4, 5] }];
  const broken = yield [step('broken', { options: { retries: 0 } })];
  const result = [reserved.value, flaky.value, signal.value, both.value, broken.error?.code];
  yield [{ do: 'end', end: { result } }];
}

async function run(script: Script, cluster: Cluster, before: (poll: number) => object | undefined = () => undefined) {
  const worker = new ScriptedWorker(script);
  while (cluster.result === undefined && worker.polls < POLLS_MAX) await worker.poll(cluster, before(worker.polls));
  return worker;
}

describe('HostedAttempt runs each try once and consumes one signal', () => {
  const check = (cluster: Cluster, { ran }: ScriptedWorker) => {
    const result = ['1 reserve', '2 flaky', { name: 'approve', payload: 'first' }, ['1 a', '1 b'], 'step_failed'];
    expect(cluster.result).toEqual({ kind: 'succeeded', result, startedAt: expect.any(Number) });
    expect(ran).toEqual(['1 reserve', '1 flaky', '2 flaky', '1 a', '1 b', '1 broken']);
    expect(cluster.signals).toEqual(['second']);
    expect([...cluster.permits]).toEqual([]);
  };

  test.each(['hand-over', 'lost response'])('with a %s at any poll', async (fault) => {
    const { polls } = await run(order(), new Cluster());
    expect(polls).toBeGreaterThan(10);
    for (let at = 0; at < polls; at += 1) {
      const cluster = new Cluster();
      const disturb = () => (fault === 'hand-over' ? void cluster.handOver() : { losesResponse: true });
      check(cluster, await run(order(), cluster, (poll) => (poll === at ? disturb() : undefined)));
    }
  });

  test.each(['before', 'after'] as const)('if the console dies %s any write', async (when) => {
    const undisturbed = new Cluster();
    await run(order(), undisturbed);
    expect(undisturbed.writes).toBeGreaterThan(7);
    for (let write = 1; write <= undisturbed.writes; write += 1) {
      const cluster = Object.assign(new Cluster(), { crash: { write, when } });
      check(cluster, await run(order(), cluster));
    }
  });

  test('if every poll reaches another console', async () => {
    const cluster = new Cluster();
    const moveOn = () => void cluster.handOver();
    check(cluster, await run(order(), cluster, moveOn));
  });
});

test('HostedAttempt sends the recorded outcomes with the start, so that a replay needs no poll for them', async () => {
  const cluster = new Cluster();
  await run(order(), cluster);
  cluster.handOver();
  await cluster.host.loaded;
  const [start] = cluster.host.answer({ calls: [], waiting: [0], tries: [] })?.answers ?? [];
  expect(start?.value).toHaveProperty('recorded', [
    { name: 'reserve', kind: 'step', value: '1 reserve' },
    { name: 'flaky', kind: 'step', value: '2 flaky' },
    { name: 'approve', kind: 'signal', value: { name: 'approve', payload: 'first' } },
    { name: 'a', kind: 'step', value: '1 a' },
    { name: 'b', kind: 'step', value: '1 b' },
  ]);
  cluster.host.close();
});

test('HostedAttempt fails for good if the handler passes on the failure of a step', async () => {
  function* script(): Script {
    const { id } = yield [step('broken', { options: { retries: 0 } })];
    yield [{ do: 'end', end: { error: { message: 'ignored', call: id } } }];
  }
  const cluster = new Cluster();
  await run(script(), cluster);
  const error = { code: 'step_failed', cause: { name: 'OSError', message: 'No route' } };
  expect(cluster.result).toMatchObject({ kind: 'failed', retry: 'never', error });
});

function* cleansUp(): Script {
  yield [step('lock')];
  yield [step('unlock')];
  yield [{ do: 'end', end: { error: { message: 'A passing fault' } } }];
}

test("HostedAttempt keeps the handler's error if recording its end takes longer than the timeout", async () => {
  jest.useFakeTimers({ doNotFake: ['nextTick', 'setImmediate', 'queueMicrotask'], advanceTimers: true });
  try {
    const cluster = Object.assign(new Cluster(), { timeoutMs: 3_600_000 });
    cluster.onWrite = ({ name }) => jest.advanceTimersByTime(name === RUN_END_ENTRY ? cluster.timeoutMs : 0);
    cluster.handOver();
    await run(cleansUp(), cluster);
    expect(cluster.entries.has(RUN_END_ENTRY)).toBe(true);
    expect(cluster.result).toMatchObject({ error: { code: 'handler_failed', message: 'A passing fault' } });
  } finally {
    jest.useRealTimers();
  }
});

test.each(['step', 'task'])('HostedAttempt continues the timeout of a %s after a hand-over', async (limited) => {
  const HOUR_MS = 3_600_000;
  const cluster = new Cluster();
  if (limited === 'task') Object.assign(cluster, { timeoutMs: HOUR_MS, startedAt: Date.now() - HOUR_MS });
  cluster.handOver();
  const calls = [{ id: 1, ...step('slow', limited === 'step' ? { options: { timeout: HOUR_MS } } : {}) }];
  const report = {
    calls,
    waiting: [1],
    tries: [{ id: '1 slow', from: 0, writes: [], ...(limited === 'step' && { timedOut: true as const }) }],
  };
  cluster.host.receive(report);
  while (cluster.host.answer(report) === undefined && cluster.result === undefined) await setImmediate();
  expect(cluster.host.answer(report)?.tries).toMatchObject([{ id: '1 slow', stop: 'timed_out' }]);
  cluster.host.receive({
    ...report,
    tries: [{ id: '1 slow', from: 0, writes: [], end: { error: { message: 'Stopped' } } }],
  });
  cluster.host.close();
});

test.each([
  ['records a result that arrives after the timeout', {}, { value: 'paid' }],
  ['fails a step that its worker has timed out', { timedOut: true }, { error: { cause: { code: 'timed_out' } } }],
] as const)('HostedAttempt %s', async (_, fields, outcome) => {
  const cluster = new Cluster();
  const exchange = async (report: ExchangeReport) => {
    cluster.host.receive(report);
    while (cluster.host.answer(report) === undefined) await setImmediate();
    return cluster.host.answer(report);
  };
  const calls = [{ id: 1, ...step('pay', { options: { timeout: 1, retries: 0 } }) }];
  const asked = await exchange({ calls, waiting: [1], tries: [] });
  // A timer of the step would fire before this one.
  await sleep(2);

  const tries = [{ id: '1 pay', from: 0, writes: [], end: { result: 'paid' }, ...fields }];
  const answer = await exchange({ calls: [], waiting: [1], tries });

  expect([asked, answer]).toMatchObject([{ tries: [{ timeoutMs: 1 }] }, { answers: [outcome] }]);
  cluster.host.close();
});

test('HostedAttempt hands a task back if an undo cannot read the result of its step', async () => {
  const cluster = new Cluster();
  const times = { startedAt: 0, finishedAt: 0 };
  const failure = { error: { code: 'handler_failed', message: 'Declined' } };
  cluster.entries.set('seat', { name: 'seat', kind: 'step', state: 'succeeded', order: 1, undoable: true, ...times });
  cluster.entries.set(UNDOING_ENTRY, {
    name: UNDOING_ENTRY,
    kind: 'step',
    state: 'succeeded',
    value: failure,
    ...times,
  });
  cluster.handOver();
  const report = { calls: [{ id: 1, ...step('seat', { undo: true }) }], waiting: [], tries: [] };
  cluster.host.receive(report);
  while (cluster.host.answer(report) === undefined) await setImmediate();
  const id = cluster.host.answer(report)?.tries?.[0]?.id ?? '';
  cluster.host.receive({ ...report, tries: [{ id, from: 0, writes: [], end: { cannotRead: 'the seat' } }] });
  while (cluster.result === undefined) await setImmediate();
  expect(JSON.stringify(cluster.result)).toContain('"missingChange":"reeve:type of the seat"');
  expect([...cluster.entries.values()].filter(({ state }) => state === 'failed')).toEqual([]);
});
