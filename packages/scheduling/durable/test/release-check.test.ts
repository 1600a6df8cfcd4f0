import { describe, expect, test } from '@jest/globals';
import { failed } from '@reeve/attempts/attempt/attempt-result';
import { encodeRecord, type JournalEntry, SPEC_DEFAULTS, type TaskId, type TaskSpec } from '@reeve/tasks';
import { UNDOING_ENTRY } from '@reeve/tasks/journal';
import { ABORTED, toInterrupted } from '../src/calls/durable-waits.ts';
import { type JournalHead, toCheckedJournal } from '../src/release-check/checked-journal.ts';
import { judgeReplay, type ObservedReplay } from '../src/release-check/judge-replay.ts';
import { type RecordedCall, toRecordedCalls } from '../src/release-check/recorded-calls.ts';
import { ReleaseScope, type ReleaseScopeOptions } from '../src/release-check/release-scope.ts';
import { ReportBuilder } from '../src/release-check/report-builder.ts';
import { toUnchecked, toVerdict } from '../src/release-check/verdict.ts';

const call = (name: string, order?: number): RecordedCall => ({
  kind: order === undefined ? 'sleep' : 'step',
  id: name,
  name,
  order,
  isExpected: true,
});

/** A replay that has made these recorded calls one after the other, and then `next`, a new step. */
function judge(
  recorded: readonly RecordedCall[],
  names: string,
  more: Partial<ObservedReplay> & { next?: string } = {},
) {
  const made = names.split(' ');
  const outcome = Math.max(0, ...recorded.filter(({ id }) => made.includes(id)).map(({ order = 0 }) => order));
  const position = { calls: made.length, outcome };
  const reached = new Map(made.map((name, calls) => [name, { calls, outcome: 0 }]));
  const newCalls = more.next === undefined ? [] : [{ kind: 'step', name: more.next, at: position } as const];
  return judgeReplay({ recorded, reached, position, newCalls, end: 'waiting', isUndoing: false, ...more }).kind;
}

describe('judgeReplay()', () => {
  const [a, b, c, nap] = [call('a', 1), call('b', 2), call('c', 3), call('nap')];
  const thrown = failed('handler_failed', 'no', 'policy');

  test('reports a new step only at a place that the task has passed', () => {
    expect(judge([a, b], 'a b', { next: 'new' })).toBe('unchanged');
    expect(judge([a, b], 'a', { next: 'new' })).toBe('new_call');
    expect(judge([a, b, c], 'a c', { next: 'new' })).toBe('step_skipped');
  });

  test('places a wait without an outcome by the order of the records', () => {
    expect(judge([a, nap], 'a', { next: 'new' })).toBe('new_call');
    expect(judge([a, nap, b], 'a b', { next: 'new' })).toBe('call_skipped');
  });

  test('blames an error or a hang on the new code only if the task had got further', () => {
    expect(judge([a, b], 'a', { end: thrown })).toBe('would_fail');
    expect(judge([a, b], 'a b', { end: thrown })).toBe('throws_later');
    expect(judge([a, b], 'a', { end: 'busy' })).toBe('hangs');
    expect(judge([a, b], 'a b', { end: 'busy' })).toBe('unchanged');
    expect(judge([a, b], 'a', { end: failed('deferred', 'later', 'later') })).toBe('unchecked');
  });

  test('asks of a task that is undoing only that it reaches the steps to undo', () => {
    const recorded = [{ ...a, isUndoable: true }];
    expect(judge(recorded, 'a', { isUndoing: true, end: thrown })).toBe('unchanged');
    expect(judge(recorded, 'other', { isUndoing: true })).toBe('undo_unreached');
  });

  test('expects neither closed waits, nor the calls of an earlier run, nor the entries of the engine', () => {
    const entry = { kind: 'signal', state: 'pending', startedAt: 0 } as const;
    const entries = [
      { ...entry, name: 'closed', closed: true, after: 0 },
      { ...entry, name: 'old' },
      { ...entry, name: 'reeve:order of children 0', value: { refund: [null] } },
    ] as const;
    const recorded = toRecordedCalls([...entries, 'refund'], entries);
    expect(judge(recorded, 'other', { next: 'new' })).toBe('unchanged');
  });
});

describe('toCheckedJournal()', () => {
  const HEAD = { taskId: 'task' as TaskId, specZxid: 25, lastAttemptEndedAt: 0, isCancelled: false };

  const step = { name: 'a', kind: 'step', state: 'pending', after: 0, startedAt: 0 } as const;
  const interrupted = toInterrupted(step, 1);
  const undoing = { ...step, name: UNDOING_ENTRY, value: { error: ABORTED, isCancelled: false } };

  test.each([
    ['a cancellation has interrupted a step', true, [interrupted], true],
    ['a final error has interrupted a step', false, [interrupted], false],
    ['the request has not reached the handler', true, [step], false],
    ['the request has come during the undo of a failure', true, [interrupted, undoing], false],
  ])('tells whether to replay a cancellation if %s', (_, isCancelled, entries, expected) => {
    const stat = { czxid: 10, mzxid: 10, ctime: 0 };
    const znodes = entries.map((entry) => ({ isEntry: true, data: Buffer.from(encodeRecord('step', entry)), stat }));
    const journal = { record: { submittedAt: 0, firstRun: 0, run: 0 }, czxid: 1 };
    const head = { ...HEAD, journal, run: 0, retried: undefined, isCancelled };
    expect(toCheckedJournal(head, { znodes, awaited: undefined })?.isCancelled).toBe(expected);
  });

  const listExpected = (
    { run, loadedRun, retried }: Pick<JournalHead, 'run'> & { loadedRun: number; retried?: JournalHead['retried'] },
    states: JournalEntry['state'][],
  ) => {
    const znodes = states.map((state, at) => ({
      isEntry: true,
      data: Buffer.from(
        encodeRecord('step', { name: `s${at + 1}`, kind: 'step', state, after: at, order: at + 1, startedAt: 0 }),
      ),
      stat: { czxid: 10 * (at + 1), mzxid: 10 * (at + 1), ctime: 0 },
    }));
    const journal = { record: { submittedAt: 0, firstRun: 0, run: loadedRun }, czxid: 1 };
    const head = { ...HEAD, journal, run, retried };
    const { calls = [] } = toCheckedJournal(head, { znodes, awaited: undefined }) ?? {};
    return calls.filter(({ isExpected }) => isExpected).map(({ name }) => name);
  };

  test('expects every call of a first run', () => {
    expect(listExpected({ run: 0, loadedRun: 0 }, ['succeeded', 'succeeded', 'succeeded'])).toEqual(['s1', 's2', 's3']);
  });

  test('expects of a retry that has not begun the calls that stay in place, with the failed one', () => {
    expect(listExpected({ run: 1, loadedRun: 0 }, ['succeeded', 'failed'])).toEqual(['s1', 's2']);
    const retried = { cuts: [{ run: 1, at: 3, failuresFrom: 3, repeat: ['s3'] }] };
    expect(listExpected({ run: 1, loadedRun: 0, retried }, Array(3).fill('succeeded'))).toEqual(['s1', 's2']);
  });
});

describe('ReleaseScope', () => {
  const release = {
    handlers: ['checkout', 'mail'],
    runOptions: { checkout: { durable: true, start: { queue: 'shop' } } },
  } as const;
  const classify = (task: string, options: Partial<ReleaseScopeOptions> & Pick<TaskSpec, 'on' | 'pinnedTo'> = {}) => {
    const [handler = '', queue = 'default', begun] = task.split(' ');
    const work = { kind: 'handler', handler, payload: null } as const;
    const spec = { ...SPEC_DEFAULTS, ...options, queue, work, submittedAt: 0 };
    const decision = new ReleaseScope({ release, workers: [], ...options }).classify(spec, { hasJournal: !!begun });
    return typeof decision === 'string' ? decision : decision.kind;
  };

  test.each([
    ['checkout elsewhere', 'replay'],
    ['mail default', 'ignore'],
    ['mail default begun', 'handler_not_durable'],
    ['gone default', 'handler_missing'],
    ['gone shop begun', 'handler_missing'],
    ['gone elsewhere begun', 'ignore'],
  ])('classifies "%s" as %s', (task, expected) => expect(classify(task)).toBe(expected));

  test('tells the workers that the release replaces from those of other applications', () => {
    const replaced = { handlers: ['mail', 'gone'], queues: ['default', 'extra'] };
    expect(classify('gone extra', { workers: [replaced] })).toBe('handler_missing');
    const foreign = { handlers: ['resize'], queues: ['default'] };
    expect(classify('resize default', { workers: [replaced, foreign] })).toBe('served_elsewhere');
  });

  test('gives a task without a handler to the fallback, unless that is plain and the task has begun', () => {
    const plain = { release: { handlers: ['*'], runOptions: {} } };
    expect([classify('gone default', plain), classify('gone default begun', plain)]).toEqual([
      'ignore',
      'handler_missing',
    ]);
    expect(classify('gone', { release: { handlers: ['*'], runOptions: { '*': { durable: true } } } })).toBe('replay');
  });

  test('applies the selection, and refuses a misspelled handler', () => {
    expect(classify('checkout shop', { queues: ['default'] })).toBe('ignore');
    expect(classify('gone', { ignore: ['gone'] })).toBe('ignore');
    expect(classify('gone', { only: ['checkout'] })).toBe('ignore');
    expect(() => classify('checkout', { only: ['chekout'] })).toThrow('no handler "chekout"');
  });

  test('counts a task that stays on its release', () => {
    expect(classify('checkout default begun', { pinnedTo: 'v1' })).toBe('pinned');
    expect(classify('gone default begun', { on: { release: 'v1' } })).toBe('pinned');
  });
});

describe('ReportBuilder', () => {
  const task = (n: number) => ({ handler: 'checkout', taskId: `task-${n}` });

  test('groups the steps of a loop, keeps three examples, and lists good results first', () => {
    const builder = new ReportBuilder();
    for (let n = 0; n < 5; n += 1) builder.add(task(n), toVerdict('new_call', `would run "item-${n}"`));
    builder.add(task(5), toVerdict('unchanged', 'replay unchanged'));
    const { handlers, ...totals } = builder.build();
    expect(totals).toEqual({ outcome: 'findings', tasks: 6, findings: 5, unchecked: 0, ignored: 0 });
    expect(handlers[0]?.groups).toMatchObject([
      { severity: 'ok', count: 1, message: 'replays unchanged' },
      { count: 5, message: 'would run "item-0" (or similar)', examples: ['task-0', 'task-1', 'task-2'] },
    ]);
  });

  test.each([
    ['pinned', 'are pinned to the release "v1"', 'are pinned to the release "v2"'],
    ['pinned', 'are pinned to the release "0a1b2c3d"', 'are pinned to the release "4e5f6a7b"'],
    ['change_missing', 'would wait at changed("tax-1")', 'would wait at changed("tax-2")'],
  ] as const)('keeps the names of releases and changes apart: %s, %s', (kind, first, second) => {
    const builder = new ReportBuilder();
    for (let n = 0; n < 5; n += 1) builder.add(task(n), toVerdict(kind, n < 3 ? first : second));
    expect(builder.build().handlers[0]?.groups).toMatchObject([
      { count: 3, message: first },
      { count: 2, message: second },
    ]);
  });

  test('names no release for the pinned tasks beyond the limit of groups', () => {
    const builder = new ReportBuilder();
    for (let n = 0; n < 25; n += 1) builder.add(task(n), toVerdict('pinned', `are pinned to the release "v${n}"`));
    expect(builder.build().handlers[0]?.groups[0]).toMatchObject({ count: 5, message: 'are pinned to other releases' });
  });

  test('bounds the groups of a handler, and loses no task', () => {
    const builder = new ReportBuilder();
    for (let n = 1; n <= 100; n += 1) builder.add(task(n), toUnchecked('x'.repeat(n)));
    const report = builder.build();
    expect(report).toMatchObject({ outcome: 'incomplete', unchecked: 100 });
    expect(report.handlers[0]?.groups).toHaveLength(21);
  });
});
