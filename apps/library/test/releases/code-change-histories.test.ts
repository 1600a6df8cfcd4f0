/** Generated histories of one task: its runs fail, are cancelled or are cut off, on code with and without a change. */
import { once } from 'node:events';
import { afterAll, expect, jest, test } from '@jest/globals';
import { type DurableHandlerContext, durableHandler, type JournalEntry, type StepContext } from '@reeve/sdk';
import * as fc from 'fast-check';
import { VirtualTask } from '../../src/testing/virtual-task.ts';
import { runHandler } from '../../src/testing.ts';
import { planFor, toRetried } from '../retries/manual-retry.ts';

interface Calls {
  step(name: string): Promise<unknown>;
  /** Resolves to the name of the step that the change selects. */
  choose(): Promise<'old' | 'new'>;
  sleep(): Promise<unknown>;
}

const SHAPES = {
  async plain({ step, choose, sleep }: Calls) {
    await step('reserve');
    await step(await choose());
    await sleep();
    await step('ship');
  },
  async behindCaughtFailure({ step, choose, sleep }: Calls) {
    await step('reserve');
    await step('check').catch(rethrowCancellation);
    await step(await choose());
    await sleep();
    await step('ship');
  },
  async inFallback({ step, choose, sleep }: Calls) {
    await step('reserve');
    try {
      await step('check');
    } catch (error) {
      rethrowCancellation(error);
      await step(await choose());
    }
    await sleep();
    await step('ship');
  },
  async inCleanUp({ step, choose, sleep }: Calls) {
    await step('reserve');
    try {
      await step('check');
      await sleep();
      await step('ship');
    } catch (error) {
      await step(await choose());
      throw error;
    }
  },
  async inFinally({ step, choose, sleep }: Calls) {
    await step('reserve');
    try {
      await step('check');
    } finally {
      await step(await choose());
    }
    await sleep();
    await step('ship');
  },
  async beforeItsCleanUp({ step, choose, sleep }: Calls) {
    await step('reserve');
    const cleanUp = await choose();
    try {
      await sleep();
      await step('ship');
    } catch (error) {
      await step(cleanUp);
      throw error;
    }
  },
  async besideOtherCleanUp({ step, choose, sleep }: Calls) {
    try {
      await step('reserve');
      await step(await choose());
      await sleep();
      await step('ship');
    } finally {
      await step('check');
    }
  },
  async inParallel({ step, choose, sleep }: Calls) {
    await Promise.all([step('reserve').then(choose).then(step), step('check').then(sleep)]);
    await step('ship');
  },
};

function rethrowCancellation(error: unknown): void {
  if ((error as { code?: string }).code === 'aborted') throw error;
}

/** One stay of the task on a worker. A finished task is retried first. */
interface Stay {
  readonly hasCall: boolean;
  /** What happens in each step. `branch` stands for both `old` and `new`. */
  readonly faults: Readonly<Record<string, 'none' | 'failure' | 'cancellation' | 'force' | 'crash'>>;
  readonly endsInSleep?: boolean;
  readonly beginsCancelled?: boolean;
}

interface History {
  readonly shape: keyof typeof SHAPES;
  readonly undoable: readonly string[];
  readonly stays: readonly Stay[];
}

const opened = jest.spyOn(VirtualTask.prototype, 'openJournal');
afterAll(() => void opened.mockRestore());

/** Unlike the `steps` of a run, these entries are in their recorded order. */
const readJournal = () => (opened.mock.contexts.at(-1) as VirtualTask).steps;

interface Task {
  readonly begun: ReadonlySet<string>;
  readonly entries?: readonly JournalEntry[];
  readonly isCancelled?: boolean;
  readonly isFinished?: boolean;
  readonly isHandedBack?: boolean;
}

async function advance(task: Task, stay: Stay, { shape, undoable }: History): Promise<Task> {
  const begun = new Set(task.begun);
  const cancellation = new AbortController();
  if (task.entries && (stay.beginsCancelled || (task.isCancelled && !task.isFinished))) cancellation.abort();
  const describe = () => ({ begun: new Set(begun), entries: readJournal(), isCancelled: cancellation.signal.aborted });
  let cutOff: Task | undefined;
  const toRole = (name: string) => (name === 'old' || name === 'new' ? 'branch' : name);
  const execute = async (name: string, { signal }: StepContext) => {
    begun.add(name);
    const fault = stay.faults[toRole(name)];
    if (fault === 'failure') throw new Error('down');
    if (fault === 'force' || fault === 'crash') cutOff ??= { ...describe(), isFinished: fault === 'force' };
    if (fault === 'cancellation' && !cancellation.signal.aborted)
      await Promise.all([once(signal, 'abort'), cancellation.abort()]);
  };
  const toCalls = ({ step, changed, sleep }: DurableHandlerContext): Calls => ({
    step: (name) => step(name, (own) => execute(name, own), undoable.includes(toRole(name)) ? { undo: () => {} } : {}),
    choose: async () => (stay.hasCall && (await changed('pricing')) ? 'new' : 'old'),
    sleep: () => sleep('nap', '1d'),
  });
  opened.mockClear();
  const handler = durableHandler({ run: (_: null, context) => SHAPES[shape](toCalls(context)) });
  const { outcome, waitingFor } = await runHandler(handler, null, {
    graceMs: 10,
    signal: cancellation.signal,
    ...(task.entries && { steps: task.isFinished ? toRetried(task.entries) : task.entries }),
    ...(stay.endsInSleep && { stopAfter: '1h' }),
  });
  const isHandedBack = waitingFor?.missingChange !== undefined;
  return cutOff ?? { ...describe(), isFinished: outcome !== 'suspended', isHandedBack };
}

async function check(history: History): Promise<void> {
  let task: Task = { begun: new Set() };
  // The change is deployed once.
  const stays = history.stays.toSorted((a, b) => Number(a.hasCall) - Number(b.hasCall));
  for (const stay of [...stays, { hasCall: true, faults: {} }]) {
    if (task.isFinished && planFor(task.entries ?? []).refused !== undefined) return;
    task = await advance(task, stay, history);
    if (stay.hasCall) expect(task).not.toMatchObject({ isHandedBack: true });
    expect([...task.begun]).not.toEqual(expect.arrayContaining(['old', 'new']));
  }
  expect(task.isFinished).toBe(true);
}

const fault = fc.oneof(
  { weight: 5, arbitrary: fc.constant('none') },
  { weight: 4, arbitrary: fc.constantFrom('failure', 'failure', 'cancellation', 'force', 'crash') },
);
const rarely = fc.constantFrom(false, false, false, true);
const stay = fc.record({
  hasCall: fc.boolean(),
  faults: fc.record({ reserve: fault, check: fault, branch: fault, ship: fault }),
  endsInSleep: rarely,
  beginsCancelled: rarely,
});

test.each(Object.keys(SHAPES) as History['shape'][])(
  'a task never runs both branches, and code with the call never hands it back: %s',
  async (shape) => {
    const history = fc.record({
      shape: fc.constant(shape),
      undoable: fc.subarray(['reserve', 'check']),
      stays: fc.array(stay, { minLength: 1, maxLength: 4 }),
    });
    await fc.assert(fc.property(history, check), { numRuns: 50 });
  },
  120_000,
);
