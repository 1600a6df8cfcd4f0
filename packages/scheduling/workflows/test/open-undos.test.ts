import { describe, expect, test } from '@jest/globals';
import {
  type FamilyEntry,
  FamilyRecord,
  type JournalEntry,
  LEFTOVERS_ENTRY,
  type TaskId,
  type TaskStatus,
} from '@reeve/tasks';
import { findOpenUndos, type LeftWork, listSettledTasks, type UndoRecords } from '../src/open-undos.ts';
import type { Workflow } from '../src/workflow.ts';

type Task = NonNullable<ReturnType<UndoRecords['tasks']['get']>>;

/**
 * `gone`: no action repeats anything. `open`: a fallback is blocked, a resume keeps the work, and a retry that starts it over
 * warns or is left out. `repeated`: a resume warns too. `unproven`: retries warn, and nothing is blocked.
 */
type Verdict = 'gone' | 'unproven' | 'open' | 'repeated';

const [WORK, UNDO, LATER] = ['work', 'undo', 'later'] as unknown as [TaskId, TaskId, TaskId];
const PARENT_END = 10;

/** The end of a run whose attempts ended with these codes. */
function toStatus(...codes: readonly string[]): TaskStatus {
  const history = codes.slice(0, -1).map((code, at) => ({ attempt: at + 1, code, workerId: 'w', endedAt: 0 }));
  const code = codes.at(-1) ?? 'cancelled';
  const common = { attempts: codes.length, history: history.slice(-10), finishedAt: 1 };
  return code === 'ok'
    ? { ...common, outcome: 'succeeded' }
    : { ...common, outcome: 'failed', error: { code, message: code } };
}

const THREW = 'handler_failed';
const ran = (...codes: readonly string[]): Task => ({
  kind: 'plain',
  run: 0,
  status: toStatus(...codes),
  finishedZxid: 1,
});
const retried = (task: Task): Task => ({ ...task, run: 1, wasHarmless: true, finishedZxid: PARENT_END + 1 });
const durable = (task: Task): Task => ({ ...task, kind: 'durable' });
const link = (key: string, taskId: TaskId, run = 0): FamilyEntry => ({ kind: 'child', key, taskId, run });
const end = (step: string, state: string) => ({ kind: 'end', step, run: 0, state }) as FamilyEntry;
const step = (name: string, fields: Partial<JournalEntry> = {}): JournalEntry => ({
  name,
  kind: 'step',
  state: 'succeeded',
  startedAt: 0,
  ...fields,
});
const undoable = (name: string, fields: Partial<JournalEntry> = {}) => step(name, { undoable: true, ...fields });
const undo = (name: string, fields: Partial<JournalEntry> = {}) =>
  step(`reeve:undo ${name}`, { undoes: name, ...fields });

interface Family {
  readonly workflow?: Workflow;
  readonly entries?: readonly JournalEntry[];
  readonly links?: readonly FamilyEntry[];
  readonly tasks?: Readonly<Record<string, Task | undefined>>;
  /** What the task `work` has left. */
  readonly left?: LeftWork | undefined;
  readonly end?: string;
}

function toRecords({ workflow, entries = [], links = [], tasks = {}, left, end: code = THREW }: Family): UndoRecords {
  const stored = Object.entries(tasks).flatMap(([id, task]) => (task ? [[id as TaskId, task] as const] : []));
  const record = new FamilyRecord({ run: Math.max(0, ...links.map(({ run }) => run)) }, links);
  return {
    workflow,
    entries,
    record,
    tasks: new Map(stored),
    leftWork: new Map(left && [[WORK, left]]),
    status: toStatus(code),
    finishedZxid: PARENT_END,
  };
}

const find = (family: Family) => findOpenUndos(toRecords(family));

function judge(family: Family): Verdict {
  const { own, unproven } = find(family);
  if (own.length === 0) return unproven.length === 0 ? 'gone' : 'unproven';
  return own.some(({ mayRunAgain }) => mayRunAgain) ? 'repeated' : 'open';
}

describe('findOpenUndos()', () => {
  const leftover = step(LEFTOVERS_ENTRY, { value: ['a'] });

  test.each<[string, Verdict, readonly JournalEntry[], string?]>([
    ['succeeded', 'open', [undoable('a')]],
    ['succeeded, like its task', 'open', [undoable('a')], 'ok'],
    ['was undone', 'gone', [undoable('a'), undo('a')]],
    ['only threw', 'gone', [step('a', { state: 'failed' })]],
    ['was interrupted and then threw', 'open', [undoable('a', { state: 'failed' })]],
    ['was lost', 'open', [undoable('a', { state: 'pending' })]],
    ['has a failed undo', 'open', [undoable('a'), undo('a', { state: 'failed' })]],
    ['follows an undone step', 'repeated', [undoable('s'), undoable('a'), undo('a', { state: 'failed' }), undo('s')]],
    ['was rewound and then threw', 'repeated', [leftover, step('a', { state: 'failed' })]],
    ['was rewound, succeeded and was undone', 'gone', [leftover, undoable('a'), undo('a')]],
  ])('a durable step that %s is %s', (...row) => {
    const [, verdict, entries, code = THREW] = row;
    expect(judge({ entries, end: code })).toBe(verdict);
  });

  const CHILD = 'reeve:child a';
  const undos = {
    'never ran': [undoable(CHILD)],
    'was not needed': [undoable(CHILD), step(`reeve:undo ${CHILD}`)],
    failed: [undoable(CHILD), undo(CHILD, { state: 'failed' })],
    succeeded: [undoable(CHILD, { value: { finishedAt: 1 } }), undo(CHILD)],
    'succeeded in an earlier run': [step(CHILD, { state: 'pending', generation: 1 })],
  };

  test.each<[string, keyof typeof undos, Verdict, Task | undefined]>([
    ['succeeded', 'never ran', 'open', ran('ok')],
    ['succeeded', 'succeeded', 'gone', ran('ok')],
    ['succeeded', 'succeeded in an earlier run', 'gone', ran('ok')],
    ['never began', 'never ran', 'gone', ran()],
    ['only threw', 'never ran', 'gone', ran(THREW, THREW)],
    ['threw in two runs', 'never ran', 'gone', retried(ran(THREW))],
    ['threw more often than its history holds', 'never ran', 'repeated', ran(...Array<string>(12).fill(THREW))],
    ['timed out and then threw', 'never ran', 'repeated', ran('timed_out', THREW)],
    ['was stopped and then threw', 'never ran', 'repeated', ran('worker_stopped', THREW)],
    ['was interrupted in an earlier run', 'never ran', 'repeated', { ...ran(THREW), run: 1 }],
    ['was lost', 'never ran', 'repeated', ran('worker_lost')],
    ['crashed', 'never ran', 'repeated', ran('handler_exited')],
    ['is durable and failed', 'was not needed', 'gone', durable(ran('timed_out'))],
    ['threw again by id', 'was not needed', 'gone', retried(ran(THREW))],
    ['succeeded by id', 'was not needed', 'open', retried(ran('ok'))],
    ['is durable and succeeded by id', 'was not needed', 'open', durable(retried(ran('ok')))],
    ['is running by id', 'was not needed', 'open', { kind: 'plain', run: 1 }],
    ['succeeded again by id', 'succeeded', 'repeated', retried(ran('ok'))],
    ['succeeded again by id', 'succeeded in an earlier run', 'repeated', retried(ran('ok'))],
    ['is deleted', 'never ran', 'open', undefined],
    ['is deleted', 'was not needed', 'unproven', undefined],
    ['is deleted', 'succeeded', 'unproven', undefined],
  ])('a child that %s, and whose undo %s, is %s', (_, state, verdict, work) => {
    expect(judge({ entries: undos[state], links: [link('a', WORK)], tasks: { work } })).toBe(verdict);
  });

  describe.each(['durable', 'workflow'] as const)('a %s child', (kind) => {
    test.each<[string, keyof typeof undos, readonly Verdict[], Task]>([
      ['failed', 'never ran', ['gone', 'unproven', 'repeated'], ran(THREW)],
      ['was lost', 'never ran', ['gone', 'unproven', 'repeated'], ran('worker_lost')],
      ['is being cancelled by force', 'never ran', ['open', 'open', 'repeated'], { kind, run: 0 }],
      ['timed out', 'failed', ['gone', 'unproven', 'repeated'], ran('timed_out')],
      ['failed again by id', 'was not needed', ['gone', 'unproven', 'repeated'], retried(ran(THREW))],
      ['failed by id', 'succeeded in an earlier run', ['gone', 'gone', 'repeated'], retried(ran(THREW))],
    ])('that %s, and whose undo %s, is %j with no, completed or interrupted work', (_, state, verdicts, work) => {
      const family = { entries: undos[state], links: [link('a', WORK)], tasks: { work: { ...work, kind } } };
      const left = [undefined, 'completed', 'interrupted'] as const;
      expect(left.map((one) => judge({ ...family, left: one }))).toEqual(verdicts);
    });
  });

  test.each<[object, object, Verdict]>([
    [{ exitCode: 7 }, { exitCode: 7 }, 'gone'],
    [{ exitCode: 7 }, { signal: 'SIGKILL' }, 'repeated'],
    [{ message: 'pay exited with code 7' }, { exitCode: 7 }, 'repeated'],
  ])('a command that ended with %j and then %j is %s', (first, last, verdict) => {
    const status = toStatus('command_failed', 'command_failed');
    const history = status.history?.map((one) => ({ ...one, ...first })) ?? [];
    const work = { ...ran(), status: { ...status, history, error: { code: 'command_failed', message: '', ...last } } };
    expect(judge({ entries: undos['never ran'], links: [link('a', WORK)], tasks: { work } })).toBe(verdict);
  });

  const task = { handler: 'h' };
  const workflow = { version: 3, steps: { a: { task }, u: { undoes: 'a', task }, n: { task } } } as Workflow;

  describe.each(['', '[0]'])('the task a%s of a workflow', (item) => {
    const [own, undone] = [link(`a${item}`, WORK), link(`u${item}`, UNDO)];
    const isUndone = [own, undone, end('u', 'succeeded')];

    test.each<[string, Verdict, readonly FamilyEntry[], Family['tasks']]>([
      ['succeeded', 'open', [own], { work: ran('ok') }],
      ['never began', 'gone', [own], { work: ran() }],
      ['was lost', 'repeated', [own], { work: ran('worker_lost') }],
      ['was interrupted and then threw', 'repeated', [own], { work: ran('timed_out', THREW) }],
      ['was undone', 'gone', isUndone, { work: ran('ok'), undo: ran('ok') }],
      ['has a failed undo', 'open', [own, undone], { work: ran('ok'), undo: ran(THREW) }],
      ['succeeded by id after its undo', 'open', isUndone, { work: retried(ran('ok')), undo: ran('ok') }],
      ['timed out by id after its undo', 'repeated', isUndone, { work: retried(ran('timed_out')), undo: ran('ok') }],
      ['threw by id after its undo', 'gone', isUndone, { work: retried(ran(THREW)), undo: ran('ok') }],
      [
        'was replaced and then retried by id',
        'repeated',
        [...isUndone, link(`a${item}`, LATER, 1)],
        { work: retried(ran('ok')), undo: ran('ok'), later: ran() },
      ],
      ['was deleted without an undo', 'repeated', [own], {}],
      ['was deleted with its undo', 'unproven', isUndone, {}],
      ['was deleted with its failed undo', 'open', [own, undone, end('u', 'failed')], {}],
      ['was started over', 'repeated', [{ kind: 'leftover', step: 'a', run: 1 }], {}],
    ])('that %s is %s', (_, verdict, links, tasks = {}) => {
      expect(judge({ workflow, links, tasks })).toBe(verdict);
    });

    test.each<[string, readonly TaskId[], Family['tasks']]>([
      ['was undone', [UNDO, WORK], { work: ran('timed_out'), undo: ran('ok') }],
      ['has a failed undo', [], { work: ran('timed_out'), undo: ran(THREW) }],
      ['was retried by id since', [UNDO], { work: retried(ran('timed_out')), undo: ran('ok') }],
    ])('that %s settles %j, and no later task', (_, expected, tasks = {}) => {
      const links = [...isUndone, link(`a${item}`, LATER, 1)];
      expect([...listSettledTasks(toRecords({ workflow, links, tasks }))]).toEqual(expected);
    });

    test.each<[string, Verdict, Verdict, readonly FamilyEntry[], Task]>([
      ['failed', 'open', 'repeated', [own], ran(THREW)],
      ['was undone', 'gone', 'gone', isUndone, ran(THREW)],
      ['failed by id after its undo', 'gone', 'repeated', isUndone, retried(ran(THREW))],
    ])('that is durable and %s is %s, or %s if work in it was interrupted', (_, safe, inDoubt, links, work) => {
      const family = { workflow, links, tasks: { work: durable(work), undo: ran('ok') } };
      expect([judge(family), judge({ ...family, left: 'interrupted' })]).toEqual([safe, inDoubt]);
    });
  });

  test.each<[string, readonly boolean[], Family]>([
    ['failed step', [true], { workflow, links: [link('n', WORK)], tasks: { work: durable(ran(THREW)) } }],
    ['succeeded step', [false], { workflow, links: [link('n', WORK)], tasks: { work: durable(ran('ok')) } }],
    ['succeeded step with an undo', [], { workflow, links: [link('a', WORK)], tasks: { work: durable(ran('ok')) } }],
    ['failed child', [true], { links: [link('a', WORK)], tasks: { work: durable(ran(THREW)) } }],
    ['succeeded child', [false], { links: [link('a', WORK)], tasks: { work: durable(ran('ok')) } }],
    ['undone child', [], { entries: undos.succeeded, links: [link('a', WORK)], tasks: { work: durable(ran('ok')) } }],
  ])('the undos inside a %s are due: %j', (_, expected, family) => {
    expect(find(family).inside.map(({ isDue }) => isDue)).toEqual(expected);
  });
});
