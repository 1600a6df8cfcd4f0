import { setImmediate } from 'node:timers/promises';
import { expect, test } from '@jest/globals';
import type { ChildAnswer, ChildPlacement } from '@reeve/sdk-core/in-handler';
import { ChildCalls } from '../src/hosts/child-calls.ts';
import type { Call } from '../src/hosts/exchange.ts';

const LARGE = 'x'.repeat(1_000);

function open(ask: () => Promise<ChildAnswer>) {
  const memory = { bytes: 0, peak: 0 };
  const host = new ChildCalls({
    ask,
    seal: () => 'child',
    unseal: () => ({ taskId: 'child', how: 'submitted' }) as unknown as ChildPlacement,
    onBytes: (bytes) => {
      memory.bytes += bytes;
      memory.peak = Math.max(memory.peak, memory.bytes);
    },
    onChange: () => {},
    limits: { callBytesMax: 2_500, answerBytesMax: 2_500 },
  });
  return { host, memory };
}

test('ChildCalls answers every wait, and holds only the results that fit its limit', async () => {
  const { host, memory } = open(async () => ({ kind: 'done', value: LARGE }));
  let waiting = Array.from({ length: 20 }, (_, at) => at + 1);
  let calls = waiting.map((id): Call => ({ id, do: 'finished', child: 'child' }));
  for (let polls = 0; polls < 20; polls += 1) {
    host.receive({ calls, waiting, tries: [] });
    await setImmediate();
    const answers = host.answer({ calls, waiting, tries: [] }, 1e6)?.answers ?? [];
    waiting = waiting.filter((id) => !answers.some((answer) => answer.id === id && answer.value === LARGE));
    calls = [];
  }
  expect([waiting, memory.bytes]).toEqual([[], 0]);
  expect(memory.peak).toBeLessThan(5_000);
});

test('ChildCalls refuses a call beyond the bytes that may be open', () => {
  const { host } = open(() => new Promise(() => {}));
  const calls = [1, 2, 3].map((id): Call => ({ id, do: 'submit', nth: id, task: { payload: LARGE } }));
  const report = { calls, waiting: [1, 2, 3], tries: [] };
  host.receive(report);
  expect(host.answer(report, 1e6)).toMatchObject({ answers: [{ id: 3, error: { code: 'invalid_argument' } }] });
});
