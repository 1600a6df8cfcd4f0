import { expect, test } from '@jest/globals';
import type { Journal } from '@reeve/attempts/journal/journal';
import type { JournalEntry } from '@reeve/tasks';
import { DurableWaits } from '../src/calls/durable-waits.ts';
import { OutcomeOrder } from '../src/engine/outcome-order.ts';
import { Suspender } from '../src/engine/suspender.ts';
import { JournalEntries } from '../src/journal/journal-entries.ts';

const { signal } = new AbortController();
const never = () => new Promise<never>(() => {});

test('waits that ended while the task was not running are delivered in the order of their times', async () => {
  const sentAt: Record<string, number> = { late: 90, approve: 40, reject: 20, expired: 95 };
  const pending: JournalEntry[] = [
    { name: 'late', kind: 'signal', signals: ['late'], state: 'pending', startedAt: 0 },
    { name: 'expired', kind: 'signal', signals: ['expired'], state: 'pending', startedAt: 0, wakeAt: 60 },
    { name: 'patience', kind: 'sleep', state: 'pending', startedAt: 0, wakeAt: 50 },
    { name: 'approve', kind: 'signal', signals: ['approve'], state: 'pending', startedAt: 0, wakeAt: 80 },
    { name: 'reject', kind: 'signal', signals: ['reject'], state: 'pending', startedAt: 0 },
  ];
  const journal: Journal = {
    cancellation: signal,
    now: () => 100,
    load: never,
    wait: never,
    suspend: () => {},
    record: async () => {},
    receive: async (entry) => ({ ...entry, state: 'succeeded' }),
    findSignalTime: async ({ name }) => sentAt[name],
  };
  const waits = new DurableWaits({
    journal,
    entries: new JournalEntries(journal, pending),
    suspender: new Suspender({ journal, onSuspend: () => {} }),
    order: new OutcomeOrder({ recorded: [], afterMicrotasks: setImmediate, pause: never }),
  });
  const delivered: string[] = [];
  await Promise.all(
    pending.map(({ name, signals }) =>
      waits.run({ name, signals, durationMs: undefined }, signal).then(() => delivered.push(name)),
    ),
  );
  expect(delivered).toEqual(['reject', 'approve', 'patience', 'expired', 'late']);
});
