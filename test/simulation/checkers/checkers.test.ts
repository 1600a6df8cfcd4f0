import { describe, expect, test } from '@jest/globals';
import type { TaskId, TaskSpec } from '@reeve/sdk';
import { HistoryBuilder } from './history-builder.ts';

/** Writes a correct history, or with `bug` the same history with one mistake. */
type Scenario = (h: HistoryBuilder, options: { readonly bug: boolean }) => void;

const LATER = { atMs: 1_000, position: 1_000 };
const policy = (attemptsMax: number) => ({ retry: { attemptsMax, backoffMs: 1, backoffMaxMs: 1 } });
const childOf = (parent: string) => ({ parent: parent as TaskId });
const WORKFLOW = { work: { kind: 'handler', handler: 'workflow:flow', payload: {} } } as const;

/** Starts `a` on w1, loses that worker, and returns the fence. */
function startAndLoseWorker(h: HistoryBuilder, details = {}): number {
  const fence = h.assign('a');
  h.attempt('a', fence, { outcome: 'killed', ...details });
  h.loseWorker('w1');
  h.deleteAsPrimary('assignments/w1/a');
  return fence;
}

function runSteps(h: HistoryBuilder, parts: readonly string[]): void {
  for (const [i, part] of parts.entries()) {
    h.submit(`step${i}`, childOf('flow'), { part });
    h.succeed(`step${i}`);
  }
}

/** Runs tasks with the same spec: with `bug` all at once, otherwise one after the other. */
function runLimited(spec: Partial<TaskSpec>, count: number): Scenario {
  return (h, { bug }) => {
    const ids = Array.from({ length: count }, (_, i) => `t${i}`);
    for (const id of ids) h.submit(id, spec);
    const fences = ids.map((id) => (bug ? h.assign(id) : undefined));
    for (const [i, id] of ids.entries()) h.succeed(id, fences[i]);
  };
}

function runWorkflow(brokenSteps: readonly string[]): Scenario {
  return (h, { bug }) => {
    h.submit('flow', WORKFLOW);
    runSteps(h, bug ? brokenSteps : ['first', 'second', 'cleanup']);
    h.finishAsPrimary('flow', { outcome: 'failed' });
  };
}

const SCENARIOS: readonly [rule: string, mistake: string, Scenario][] = [
  [
    'progress',
    'a task that never finishes',
    (h, { bug }) => {
      h.submit('a');
      if (!bug) h.succeed('a');
    },
  ],
  [
    'task-lost',
    'an acknowledged submit that stored nothing',
    (h, { bug }) => {
      h.call({ method: 'submit', taskId: 'a' }, () => bug || h.submit('a'));
      if (!bug) h.succeed('a');
    },
  ],
  [
    'task-lost',
    'a task that is deleted before it finishes',
    (h, { bug }) => {
      h.submit('a');
      if (!bug) h.succeed('a');
      h.deleteAsPrimary('tasks/00/a');
    },
  ],
  [
    'one-writer',
    'a write of a deposed primary',
    (h, { bug }) => {
      h.submit('a');
      if (bug) h.elect('m2');
      h.succeed('a');
    },
  ],
  [
    'one-writer',
    'a write of the primary without its fence',
    (h, { bug }) => {
      h.submit('a');
      h.succeed('a', bug ? h.commit('m1', { op: 'create', path: '/reeve/assignments/w1/a', data: {} }) : undefined);
    },
  ],
  [
    'one-assignment',
    'an assignment of a task that is in a batch',
    (h, { bug }) => {
      h.submit('a');
      h.assignInBatch('a');
      if (!bug) h.deleteAsPrimary('batches/w1/1-1');
      h.succeed('a', h.assign('a', 'w2'), 'w2');
      if (bug) h.deleteAsPrimary('batches/w1/1-1');
    },
  ],
  [
    'live-assignment',
    'an assignment that is taken from a live worker',
    (h, { bug }) => {
      h.submit('a');
      h.assign('a', 'w2');
      if (!bug) h.loseWorker('w2');
      h.deleteAsPrimary('assignments/w2/a');
      h.succeed('a');
    },
  ],
  [
    'finished-once',
    'a repeated write that ends the next assignment',
    (h, { bug }) => {
      h.submit('a', policy(5));
      const first = h.assign('a');
      h.fail('a', first);
      const second = h.assign('a');
      h.fail('a', bug ? first : second);
      h.succeed('a');
      h.deleteAsPrimary('retries/00/a');
    },
  ],
  [
    'finished-once',
    'a status from a worker without the assignment',
    (h, { bug }) => {
      h.submit('a');
      h.succeed('a', bug ? h.commit('m1') : undefined);
    },
  ],
  [
    'finished-once',
    'an attempt of a finished task',
    (h, { bug }) => {
      h.submit('a');
      h.succeed('a');
      if (bug) h.attempt('a', h.commit('m1'));
    },
  ],
  [
    'at-most-once',
    'a second start after a lost worker',
    (h, { bug }) => {
      h.submit('a', bug ? { repeat: 'once' } : {});
      startAndLoseWorker(h);
      h.succeed('a', h.assign('a', 'w2'), 'w2');
    },
  ],
  [
    'fence',
    'two attempts with one fence',
    (h, { bug }) => {
      h.submit('a');
      const fence = h.assign('a');
      if (bug) h.attempt('a', fence);
      h.succeed('a', fence);
    },
  ],
  [
    'overlap',
    'attempts that overlap although no process was paused',
    (h, { bug }) => {
      h.submit('a');
      startAndLoseWorker(h, { end: LATER, wasPaused: !bug });
      h.succeed('a', h.assign('a', 'w2'), 'w2');
    },
  ],
  [
    'result',
    'the result of an attempt that threw',
    (h, { bug }) => {
      h.submit('a');
      const fence = h.assign('a');
      h.attempt('a', fence, { outcome: bug ? 'threw' : 'returned' });
      h.finish('a', { outcome: 'succeeded', result: `fence ${fence}` });
    },
  ],
  [
    'retry-policy',
    'a retry beyond the policy',
    (h, { bug }) => {
      h.submit('a', policy(bug ? 1 : 2));
      h.fail('a', h.assign('a'));
      h.succeed('a');
      h.deleteAsPrimary('retries/00/a');
    },
  ],
  [
    'retry-policy',
    'a failure with retries left',
    (h, { bug }) => {
      h.submit('a', policy(bug ? 2 : 1));
      const fence = h.assign('a');
      h.attempt('a', fence, { outcome: 'threw' });
      h.finish('a', { outcome: 'failed', error: { code: 'handler_failed', message: `fence ${fence}` } });
    },
  ],
  [
    'retry-policy',
    'a repeatable task that is lost with its first worker',
    (h, { bug }) => {
      h.submit('a', bug ? {} : { repeat: 'once' });
      startAndLoseWorker(h);
      h.finishAsPrimary('a', { outcome: 'lost', attempts: 1 });
    },
  ],
  [
    'delay',
    'a start before the delay is over',
    (h, { bug }) => {
      h.submit('a', { submittedAt: 100, notBefore: bug ? 2_100 : 101 });
      h.succeed('a');
    },
  ],
  [
    'checkpoint',
    'an acknowledged checkpoint that the next attempt does not receive',
    (h, { bug }) => {
      h.submit('a');
      const first = startAndLoseWorker(h, { saved: LATER });
      const second = h.assign('a', 'w2');
      h.attempt('a', second, { restoredFence: bug ? undefined : first });
      h.finish('a', { outcome: 'succeeded', result: `fence ${second}` }, 'w2');
    },
  ],
  ['key-limit', 'two assigned tasks of a serial key', runLimited({ keys: ['serial:1'] }, 2)],
  ['key-limit', 'three assigned tasks of a key with limit 2', runLimited({ keys: ['pair:1'] }, 3)],
  ['queue-limit', 'three assigned tasks of a queue with limit 2', runLimited({ queue: 'limited' }, 3)],
  [
    'unique',
    'two unfinished tasks with one unique key',
    (h, { bug }) => {
      const spec = { unique: { key: 'k', hash: 'h' } };
      h.submit('a', spec);
      if (!bug) h.succeed('a');
      h.submit('b', spec);
      if (bug) h.succeed('a');
      h.succeed('b');
    },
  ],
  [
    'serial-order',
    'serial tasks that finish out of order',
    (h, { bug }) => {
      h.submit('a', { keys: ['serial:1'] }, { order: 0 });
      h.submit('b', { keys: ['serial:1'] }, { order: 1 });
      for (const id of bug ? ['b', 'a'] : ['a', 'b']) h.succeed(id);
    },
  ],
  [
    'retry',
    'one retry() that begins two runs',
    (h, { bug }) => {
      h.submit('a');
      h.succeed('a');
      h.call({ method: 'retry', taskId: 'a' }, () => {
        for (let runs = bug ? 2 : 1; runs > 0; runs -= 1) {
          h.reopen('a');
          h.succeed('a');
        }
      });
    },
  ],
  [
    'retry',
    'an acknowledged retry() that begins no run',
    (h, { bug }) => {
      h.submit('a');
      h.succeed('a');
      h.call({ method: 'retry', taskId: 'a', ...(!bug && { error: 'key_taken' }) });
    },
  ],
  [
    'retry-refused',
    'task_not_finished for a finished task',
    (h, { bug }) => {
      h.submit('a');
      if (bug) h.succeed('a');
      h.call({ method: 'retry', taskId: 'a', error: 'task_not_finished' });
      if (!bug) h.succeed('a');
    },
  ],
  [
    'cancel',
    'a cancel() that ends a later run',
    (h, { bug }) => {
      h.submit('a');
      h.call({ method: 'cancel', taskId: 'a' });
      h.finishAsPrimary('a', { outcome: 'cancelled' });
      h.call({ method: 'retry', taskId: 'a' }, () => h.reopen('a'));
      if (!bug) h.call({ method: 'cancel', taskId: 'a' });
      h.finishAsPrimary('a', { outcome: 'cancelled' });
    },
  ],
  [
    'stale-status',
    'the status of a task that the caller has deleted',
    (h, { bug }) => {
      const status = { outcome: 'failed', finishedAt: 7, attempts: 1 } as const;
      const erase = () => h.deleteAsPrimary('tasks/00/a', 'statuses/00/a');
      h.submit('a');
      h.finishAsPrimary('a', status);
      if (bug) h.call({ method: 'delete', taskId: 'a' }, erase);
      else erase();
      h.call({ method: 'finished', taskId: 'a', status });
    },
  ],
  [
    'stale-status',
    'the status of the run before a retry()',
    (h, { bug }) => {
      const status = { outcome: 'failed', finishedAt: 7, attempts: 1 } as const;
      h.submit('a');
      h.finishAsPrimary('a', status);
      if (!bug) h.call({ method: 'finished', taskId: 'a', status });
      h.call({ method: 'retry', taskId: 'a' }, () => h.reopen('a'));
      if (bug) h.call({ method: 'finished', taskId: 'a', status });
      h.succeed('a');
    },
  ],
  [
    'call-hangs',
    'a finished() that never returns',
    (h, { bug }) => {
      const call = { method: 'finished', taskId: 'a' } as const;
      if (bug) h.hangingCall(call);
      else h.call({ ...call, error: 'task_unknown' });
    },
  ],
  [
    'leftover',
    'a retry record that outlives its task',
    (h, { bug }) => {
      h.submit('a', policy(2));
      h.fail('a', h.assign('a'));
      h.succeed('a');
      if (!bug) h.deleteAsPrimary('retries/00/a');
    },
  ],
  [
    'children',
    'a child that is submitted twice',
    (h, { bug }) => {
      h.submit('a', {}, { children: 2 });
      const parentFence = h.assign('a');
      for (const [i, part] of [0, bug ? 0 : 1].entries()) {
        h.submit(`child${i}`, childOf('a'), { part, parentFence });
        h.succeed(`child${i}`);
      }
      h.succeed('a', parentFence);
    },
  ],
  [
    'retention',
    'a child that is deleted while its parent runs',
    (h, { bug }) => {
      h.submit('a', {}, { children: 1 });
      const parentFence = h.assign('a');
      h.submit('child', childOf('a'), { part: 0, parentFence });
      h.succeed('child');
      if (!bug) h.succeed('a', parentFence);
      h.deleteAsPrimary('tasks/00/child', 'statuses/00/child');
      if (bug) h.succeed('a', parentFence);
    },
  ],
  ['workflow', 'a workflow without its clean-up step', runWorkflow(['first', 'second'])],
  ['workflow', 'steps out of order', runWorkflow(['second', 'first', 'cleanup'])],
  ['workflow', 'a step after the clean-up', runWorkflow(['first', 'cleanup', 'second'])],
  ['workflow', 'a step with two tasks', runWorkflow(['first', 'first', 'second', 'cleanup'])],
  [
    'schedule',
    'a tick that is submitted twice',
    (h, { bug }) => {
      for (const [i, at] of [1_000, bug ? 1_000 : 2_000].entries()) {
        h.submit(`tick${i}`, { schedule: { name: 's', at, lateMs: 0, missed: 0, reason: 'tick' } }, { ticks: 2 });
        h.succeed(`tick${i}`);
      }
    },
  ],
];

function brokenRules(scenario: Scenario, options: { readonly bug: boolean }): string[] {
  const history = new HistoryBuilder();
  scenario(history, options);
  return history.brokenRules();
}

describe('the checkers of the task simulator', () => {
  test.each(SCENARIOS)('%s reports %s, and accepts the corrected history', (rule, _, scenario) => {
    expect(brokenRules(scenario, { bug: true })).toContain(rule);
    expect(brokenRules(scenario, { bug: false })).toEqual([]);
  });
});
