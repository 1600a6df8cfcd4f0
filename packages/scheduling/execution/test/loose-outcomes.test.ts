import { describe, expect, test } from '@jest/globals';
import type { JournalEntry } from '@reeve/tasks';
import { findEarlierRuns, toResumedJournal, toUndoName } from '@reeve/tasks/journal';
import type { Journal } from '../src/durable/journal.ts';
import { JournalEntries } from '../src/durable/journal-entries.ts';
import { LooseOutcomes } from '../src/durable/loose-outcomes.ts';
import { OutcomeOrder } from '../src/durable/outcome-order.ts';

const journal = { now: () => 100, record: async () => {} } as Partial<Journal> as Journal;

function toStep(name: string, order: number, startedAt: number): JournalEntry {
  return { name, kind: 'step', state: 'succeeded', order, startedAt, finishedAt: order * 10 };
}

/** The step `reserve` was undone. `a` and `b` began when it had ended. */
const FAILED_RUN: readonly JournalEntry[] = [
  { ...toStep('reserve', 1, 0), undoable: true },
  toStep('a', 2, 10),
  toStep('b', 3, 10),
  { ...toStep(toUndoName('reserve'), 1, 50), undoes: 'reserve' },
];

/** A pass in which a pause never ends. */
function openPass(loaded: readonly JournalEntry[]) {
  const entries = new JournalEntries(journal, loaded);
  const earlier = findEarlierRuns(loaded);
  const order = new OutcomeOrder({
    recorded: loaded.flatMap((entry) => entry.order ?? []),
    loose: earlier && new LooseOutcomes(entries, journal, earlier),
    inBackground: (write) => void write(),
    afterMicrotasks: setImmediate,
    pause: () => new Promise(() => {}),
  });
  const delivered: string[] = [];
  const step = async (name: string) => {
    const entry = entries.find(name);
    if (entry?.state === 'succeeded') await order.replay(entry);
    else {
      const turn = order.reserve();
      await entries.record(toStep(name, turn.order, 100));
      await turn.wait();
    }
    delivered.push(name);
  };
  /** Calls each step once nothing more can be delivered, as branches with I/O of different durations do. */
  const reachInTurn = async (...names: string[]) => {
    const calls: Promise<void>[] = [];
    for (const name of names) {
      calls.push(step(name));
      await order.until(() => true);
    }
    await Promise.all(calls);
    return delivered;
  };
  return { entries, step, reachInTurn, delivered };
}

describe('the outcomes that followed an undone step', () => {
  test('do not delay that step in the retry, and keep their order if they are reached together', async () => {
    const { step, delivered } = openPass(toResumedJournal(FAILED_RUN));
    await step('reserve');
    await Promise.all([step('b'), step('a')]);
    expect(delivered).toEqual(['reserve', 'a', 'b']);
  });

  test.each([[['b', 'reserve', 'a']], [['reserve', 'b', 'a']], [['a', 'b', 'reserve']]])(
    'are replayed in the order %j of the first pass of the retry',
    async (names) => {
      const first = openPass(toResumedJournal(FAILED_RUN));
      expect(await first.reachInTurn(...names)).toEqual(names);
      expect(await openPass(first.entries.all).reachInTurn(...names.toReversed())).toEqual(names);
    },
  );

  test('follow what an earlier pass has seen without them', async () => {
    const first = openPass(toResumedJournal(FAILED_RUN));
    await first.reachInTurn('reserve', 'b');
    expect(await openPass(first.entries.all).reachInTurn('a', 'b', 'reserve')).toEqual(['reserve', 'b', 'a']);
  });

  test('are awaited at their numbers if they began before it ended', async () => {
    const pass = openPass(toResumedJournal([...FAILED_RUN, toStep('early', 4, 5)]));
    expect(await pass.reachInTurn('reserve', 'early', 'a')).toEqual(['early', 'reserve', 'a']);
  });

  test('do not delay a second retry that does not reach them', async () => {
    const first = openPass(toResumedJournal(FAILED_RUN));
    await first.reachInTurn('a', 'reserve');
    expect(await openPass(toResumedJournal(first.entries.all)).reachInTurn('reserve')).toEqual(['reserve']);
  });
});
