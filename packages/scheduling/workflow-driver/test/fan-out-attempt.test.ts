import { describe, expect, jest, test } from '@jest/globals';
import { deferred } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { Suspender } from '@reeve/durable/engine/suspender';
import { buildSpec } from '@reeve/sdk/requests';
import { childId } from '@reeve/sdk-core/children/child-tasks';
import type { BroadcastHosts, ChildAnswer, ChildRequest } from '@reeve/sdk-core/in-handler';
import { parseFanOutKind, type TaskId, type TaskStatus, toCascadeReason, type WakeConditions } from '@reeve/tasks';
import { parseFanOutRun } from '@reeve/workflows';
import { FanOutAttempt } from '../src/fan-out-attempt.ts';
import { FakeRecord } from './fake-record.ts';

const WORKFLOW_ID = '01900000-0000-7000-8000-000000000000' as TaskId;
type Submit = Extract<ChildRequest, { do: 'submit_step' }>;
type Fate = Pick<TaskStatus, 'outcome' | 'result' | 'error' | 'cancellation'> | 'hangs';

const journal = {
  now: () => Date.now(),
  wait: ({ until = 0 }: WakeConditions, signal?: AbortSignal) =>
    sleep(Math.max(0, until - Date.now()), signal && { signal }).catch(() => {}),
};

/** A fake cluster that keeps its tasks and the checkpoint across attempts. */
class Cluster {
  readonly submitted: Submit[] = [];
  hosts: BroadcastHosts = { hosts: ['a', 'b'], skipped: [] };
  run = 0;
  runningMax = 0;
  /** The descendants of a cancelled part that are still cleaning up. */
  stopping: readonly TaskId[] = [];
  fate: (item: string) => Fate = (item) => ({ outcome: 'succeeded', result: item });
  readonly #tasks = new Map<string, { status?: TaskStatus; end: Promise<TaskStatus>; cancel: () => void }>();
  #saved: unknown;
  /** How often the only part was resumed. If it is defined, parts are durable. */
  resumptions: number | undefined;
  freshRun: number | undefined;
  readonly #record = new FakeRecord();

  start(request: object, suspender?: Suspender) {
    const { work } = JSON.parse(JSON.stringify(buildSpec(request as never, 0)));
    const controller = new AbortController();
    const attempt = new FanOutAttempt({
      owner: { taskId: WORKFLOW_ID, run: this.run },
      record: this.#record.open({ run: this.run, freshRun: this.freshRun }),
      run: parseFanOutRun(parseFanOutKind(work.handler) ?? 'hosts', work.payload),
      ask: (question) => this.#answer(question),
      log: () => undefined,
      progress: () => undefined,
      saved: this.#saved,
      save: async (state) => {
        this.#saved = state;
        return 'saved';
      },
      resultBytesMax: 256 * 1024,
      journal,
      ...(suspender && { suspender }),
      signal: controller.signal,
    });
    return { attempt, result: attempt.run(), abort: () => controller.abort() };
  }

  async #answer(request: ChildRequest): Promise<ChildAnswer> {
    if (request.do === 'list_hosts') return { kind: 'done', value: this.hosts };
    if (request.do === 'submit_step')
      return this.#record.link(request, { taskId: this.#submit(request), run: this.run });
    const answer = this.#record.serve(request, { run: this.run });
    if (answer !== undefined) return answer;
    if (request.do === 'list_stopping') return { kind: 'done', value: this.stopping };
    if (request.do === 'finished' && this.stopping.includes(request.taskId)) return new Promise(() => {});
    if (request.do === 'resume_step') {
      if (this.resumptions === undefined) this.#rerun(request.taskId);
      else this.resumptions = request.taskRun;
      this.#record.entries.push(...request.entries);
      return { kind: 'done', value: true };
    }
    const task = 'taskId' in request ? this.#tasks.get(request.taskId) : undefined;
    if (task === undefined) return { kind: 'failed', facts: { code: 'task_unknown' }, message: 'Unknown task' };
    if (request.do === 'cancel') task.cancel();
    return {
      kind: 'done',
      value:
        request.do === 'finished'
          ? await task.end
          : {
              kind: this.resumptions === undefined ? 'plain' : 'durable',
              run: this.resumptions ?? 0,
              status: task.status,
            },
    };
  }

  #rerun(taskId: TaskId): void {
    const status = { outcome: 'succeeded', result: 'again', attempts: 1, finishedAt: 0 } as const;
    this.#tasks.set(taskId, { status, end: Promise.resolve(status), cancel: () => {} });
  }

  #submit(request: Submit): TaskId {
    const taskId = childId({ taskId: WORKFLOW_ID, run: this.run }, request.mark);
    if (this.#tasks.has(taskId)) return taskId;
    this.submitted.push(request);
    const fate = this.fate(request.task.tags?.item ?? '');
    let finish: (outcome: Exclude<Fate, 'hangs'>) => void = () => undefined;
    const end = new Promise<TaskStatus>((resolve) => {
      finish = (outcome) => resolve(Object.assign(task, { status: { ...outcome, attempts: 1, finishedAt: 0 } }).status);
    });
    const task = { end, cancel: () => finish({ outcome: 'cancelled' }) };
    this.#tasks.set(taskId, task);
    const running = [...this.#tasks.values()].filter(({ status }) => status === undefined).length;
    this.runningMax = Math.max(this.runningMax, running);
    if (fate !== 'hangs') setImmediate(() => finish(fate));
    return taskId;
  }
}

const failure = { outcome: 'failed', error: { code: 'handler_failed', message: 'disk full' } } as const;

describe('FanOutAttempt with shards', () => {
  test('runs each shard with the unchanged payload, within the parallel limit', async () => {
    const cluster = new Cluster();
    const payload = { query: { $from: 'item' } };
    const { result } = cluster.start({ handler: 'reindex', payload, shards: 5, parallel: 2, retries: 3 });
    expect(await result).toEqual({ kind: 'succeeded', result: ['0', '1', '2', '3', '4'] });
    expect(cluster.submitted.map(({ shard }) => shard)).toEqual([0, 1, 2, 3, 4].map((index) => ({ index, count: 5 })));
    expect(cluster.submitted[4]?.task).toMatchObject({ handler: 'reindex', payload, retries: 3 });
    expect(cluster.runningMax).toBe(2);
  });

  test('runs all shards after a failure, and only the failed one in a retry', async () => {
    const cluster = new Cluster();
    const request = { handler: 'reindex', shards: 4, parallel: 1 };
    const succeed = cluster.fate;
    cluster.fate = (item) => (item === '1' ? failure : succeed(item));
    expect(await cluster.start(request).result).toMatchObject({ kind: 'failed', error: { code: 'step_failed' } });
    cluster.run = 1;
    expect(await cluster.start(request).result).toEqual({ kind: 'succeeded', result: ['0', 'again', '2', '3'] });
    expect(cluster.submitted).toHaveLength(4);
  });

  test('cancels the shards of an earlier attempt, and starts no others', async () => {
    const cluster = new Cluster();
    const request = { handler: 'reindex', shards: 9, parallel: 2 };
    cluster.fate = () => 'hangs';
    const first = cluster.start(request);
    await new Promise(setImmediate);
    first.abort();
    const second = cluster.start(request);
    second.attempt.cancel();
    await expect(first.result).rejects.toMatchObject({ name: 'AbortError' });
    expect(await second.result).toMatchObject({ kind: 'failed', error: { code: 'cancelled' } });
    expect(cluster.submitted).toHaveLength(2);
  });

  test('ends after its cancellation without waiting for the children of its shards', async () => {
    const cluster = new Cluster();
    cluster.fate = () => 'hangs';
    cluster.stopping = [childId({ taskId: WORKFLOW_ID, run: 0 }, { key: 'grandchild' })];
    const { attempt, result } = cluster.start({ handler: 'reindex', shards: 2 });
    await new Promise(setImmediate);
    attempt.cancel();
    expect(await result).toMatchObject({ kind: 'failed', error: { code: 'cancelled' } });
  });

  test('drops the output of commands that exceeds one result, and fails for such results of handlers', async () => {
    const result = { exitCode: 0, stdout: 'x'.repeat(8_000), stderr: '' };
    const run = (request: object) =>
      Object.assign(new Cluster(), { fate: () => ({ outcome: 'succeeded', result }) }).start({
        ...request,
        shards: 40,
      });
    expect(await run({ argv: ['ls'] }).result).toEqual({ kind: 'succeeded', result: Array(40).fill({ exitCode: 0 }) });
    expect(await run({ handler: 'h' }).result).toMatchObject({ kind: 'failed', error: { code: 'result_invalid' } });
  });
});

describe('FanOutAttempt with eachHost', () => {
  const request = { argv: ['./prune.sh'], eachHost: true, on: { zone: 'x' } };

  test('pins one task to each host, and ignores hosts that join before a later attempt', async () => {
    const cluster = new Cluster();
    cluster.hosts = { hosts: ['a', 'b'], skipped: ['drained'] };
    const hosts = { a: { outcome: 'succeeded', result: 'a' }, b: { result: 'b' }, drained: { outcome: 'skipped' } };
    expect(await cluster.start(request).result).toMatchObject({ kind: 'succeeded', result: hosts });
    cluster.hosts = { hosts: ['b', 'late'], skipped: [] };
    expect(await cluster.start(request).result).toMatchObject({ kind: 'succeeded', result: hosts });
    expect(cluster.submitted.map(({ task }) => task)).toMatchObject(
      ['a', 'b'].map((host) => ({ on: { zone: 'x', 'reeve.host': host }, startWithinMs: 300_000 })),
    );
  });

  test('fails with the outcome of each host if one expires', async () => {
    const cluster = new Cluster();
    cluster.fate = (host) => ({ outcome: host === 'b' ? 'expired' : 'succeeded' });
    const hosts = { a: { outcome: 'succeeded' }, b: { outcome: 'expired' } };
    expect(await cluster.start(request).result).toMatchObject({
      kind: 'failed',
      error: { code: 'step_failed', hosts },
    });
  });

  test('fails if no host can run the task', async () => {
    const cluster = Object.assign(new Cluster(), { hosts: { hosts: [], skipped: ['a'] } });
    expect(await cluster.start(request).result).toMatchObject({ kind: 'failed', error: { code: 'no_hosts' } });
  });
});

describe('the retry of a FanOutAttempt', () => {
  test('resumes a durable shard once, also if it fails again and the attempt is repeated', async () => {
    const cluster = Object.assign(new Cluster(), { fate: () => failure, resumptions: 0 });
    for (const run of [0, 1, 1]) await Object.assign(cluster, { run }).start({ handler: 'bill', shards: 1 }).result;
    expect([cluster.submitted.length, cluster.resumptions]).toEqual([1, 1]);
  });

  test('does not replace a durable shard if it is cancelled while it looks the shard up', async () => {
    const cluster = Object.assign(new Cluster(), { fate: () => failure, resumptions: 0 });
    const request = { handler: 'bill', shards: 1 };
    await cluster.start(request).result;
    const { attempt, result } = Object.assign(cluster, { run: 1 }).start(request);
    await Promise.resolve();
    attempt.cancel();
    await result;
    expect([cluster.submitted.length, cluster.resumptions]).toEqual([1, 1]);
  });

  test('reuses a shard after any number of retries, but not after a fresh one', async () => {
    const cluster = new Cluster();
    const counts: number[] = [];
    for (const run of [{ run: 0 }, { run: 30 }, { run: 31, freshRun: 31 }]) {
      await Object.assign(cluster, run).start({ handler: 'bill', shards: 1 }).result;
      counts.push(cluster.submitted.length);
    }
    expect(counts).toEqual([1, 1, 2]);
  });
});

test('FanOutAttempt starts no further shard after its own cancellation has ended one', async () => {
  jest.useFakeTimers();
  try {
    const cluster = new Cluster();
    cluster.fate = () => ({ outcome: 'cancelled', cancellation: { reason: toCascadeReason(WORKFLOW_ID) } });
    const { attempt, result } = cluster.start({ handler: 'bill', shards: 3, parallel: 1 });
    await jest.advanceTimersByTimeAsync(100);
    attempt.cancel();
    expect(await result).toMatchObject({ error: { code: 'cancelled' } });
    expect(cluster.submitted).toHaveLength(1);
  } finally {
    jest.useRealTimers();
  }
});

test('FanOutAttempt cancels the part of a host that has left for longer than its start deadline', async () => {
  jest.useFakeTimers();
  try {
    const cluster = Object.assign(new Cluster(), {
      fate: () => 'hangs' as const,
      hosts: { hosts: ['a'], skipped: [] },
    });
    const { result } = cluster.start({ handler: 'prune', eachHost: true, startWithinMs: 5_000 });
    await jest.advanceTimersByTimeAsync(60_000);
    expect(await Promise.race([result, 'unfinished'])).toBe('unfinished');
    cluster.hosts = { hosts: [], skipped: [] };
    await jest.advanceTimersByTimeAsync(10_000);
    expect(await result).toMatchObject({ error: { hosts: { a: { outcome: 'cancelled' } } } });
  } finally {
    jest.useRealTimers();
  }
});

test('FanOutAttempt suspends a broadcast, and counts the absence of a host across its resumptions', async () => {
  jest.useFakeTimers({ now: 0 });
  try {
    const cluster = Object.assign(new Cluster(), {
      fate: () => 'hangs' as const,
      hosts: { hosts: ['a'], skipped: [] },
    });
    const resume = async () => {
      const suspension = deferred<WakeConditions>();
      const suspender = new Suspender({ journal, onSuspend: suspension.resolve });
      const { result, abort } = cluster.start({ handler: 'prune', eachHost: true }, suspender);
      await jest.advanceTimersByTimeAsync(3_000);
      return Promise.race([result, suspension.promise]).finally(abort);
    };
    let end = await resume();
    expect(end).toMatchObject({ until: 75_000 });
    cluster.hosts = { hosts: [], skipped: [] };
    while ('until' in end && Date.now() < 600_000) {
      jest.setSystemTime(end.until);
      end = await resume();
    }
    expect(end).toMatchObject({ error: { hosts: { a: { outcome: 'cancelled' } } } });
    expect(Date.now()).toBeGreaterThan(375_000);
  } finally {
    jest.useRealTimers();
  }
});
