import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { startReeve } from '@reeve/library/testing';
import { newTaskId, type Reeve, type TaskHandle } from '@reeve/sdk';
import { atTestEnd, eventually, startProcess, type TestProcess, temporaryDirectory } from '@reeve/testkit';
import { startConsole, type TestConsole } from '../../e2e/console-stage.ts';
import { reeve as command } from '../../e2e/fleet.ts';
import { type Language, languages, startLimitingProxy, toPythonSdk } from './languages.ts';

// Long enough for a first build of the Go worker.
jest.setTimeout(300_000);

let reeve: Reeve;
let history: TestProcess;
let consoles: readonly TestConsole[];

beforeAll(async () => {
  const cluster = await startReeve();
  atTestEnd(cluster.stop);
  ({ reeve } = cluster);
  const words = ['--connect', cluster.connect, '--port', '0', '--data-dir', temporaryDirectory(), '--json'];
  history = await startProcess(command('history', ...words), { ready: /"address"/, readyDeadlineMs: 60_000 });
  consoles = [await startConsole(cluster.connect), await startConsole(cluster.connect)];
});

/** The length of each result, or the error. */
async function finish(tasks: readonly TaskHandle[]) {
  const statuses = await Promise.all(tasks.map((task) => task.finished()));
  return statuses.map(({ result, error }) => (error ? `${error.code}: ${error.message}` : `${result}`.length));
}

const workers = [...languages, toPythonSdk('reeve_tasks with processes', { PROCESSES: '1' })];

describe.each(workers)('a worker in $name', (language: Language) => {
  let program: Awaited<ReturnType<Language['prepare']>>;

  beforeAll(async () => {
    program = await language.prepare();
  });

  async function start(port: number, slots = 8) {
    const queue = `q${newTaskId()}`;
    const link = `http://127.0.0.1:${port}/#key=${consoles[0]?.key}`;
    const env = { ...program.env, NAME: 'w', QUEUE: queue, REEVE_CONSOLE: link, LEASE_MS: '15000', SLOTS: `${slots}` };
    const worker = await startProcess(program.argv, { env });
    const submit = (payloads: readonly object[], options = {}) =>
      reeve.submitAll(payloads.map((payload) => ({ handler: 'sized', payload, queue, retries: 0, ...options })));
    const stop = async () => {
      worker.kill('SIGTERM');
      expect(await worker.exited).toEqual({ code: 0, signal: null });
      expect(worker.stderr.match(/is registered/g)).toHaveLength(1);
    };
    return { queue, submit, stop };
  }

  test.each([
    ['answers 413', '413', /413.*client_max_body_size/],
    ['resets the connection', 'reset', /Check the limits.*proxy/],
  ] as const)('fails only the tasks whose value a proxy refuses, when it %s', async (_, refusal, cause) => {
    const worker = await start(await startLimitingProxy(consoles.slice(0, 1), { bytesMax: 50_000, refusal }));
    const large = [{ result: 2e6 }, { result: 1e5 }, { save: 2e6 }, { save: 6e4 }, { chunk: 6e4 }];
    const fitting = Array(6).fill({ result: 3e4, save: 3e4, chunk: 3e4 });
    const outcomes = await finish(await worker.submit([...large, ...fitting]));
    const codes = ['result_invalid', 'result_invalid', 'state_invalid', 'state_invalid', 'stream_invalid'];
    const errors = codes.map((code) => expect.stringMatching(new RegExp(`^${code}: .*${cause.source}`)));
    expect(outcomes).toEqual([...errors, ...Array(6).fill(3e4)]);
    await worker.stop();
  });

  test('fails only the tasks whose value is nested too deeply, and keeps a lone surrogate', async () => {
    const worker = await start(consoles[0]?.port ?? 0);
    const submit = (payloads: readonly object[]) => worker.submit(payloads, { handler: 'nested' });
    const deep = ['result', 'state', 'chunk'].flatMap((as) => [1_001, 10_001].map((levels) => ({ as, levels })));
    const error = expect.stringMatching(
      language.deepValueError ?? /^handler_failed: .*JSON: .*(nested more than 1000|recursion)/,
    );
    expect(await finish(await submit(deep))).toEqual(deep.map(() => error));
    const padding = JSON.parse(`${'['.repeat(995)}${']'.repeat(995)}`) as unknown;
    const fitting = await submit([0, 1_000].map((levels) => ({ as: 'result', levels, padding })));
    expect(await Promise.all(fitting.map(async (task) => `${await task.result()}`))).toEqual(['a\ud800b', 'a\ud800b']);
    await worker.stop();
  });

  test('runs other tasks while the blob store is silent, and stops the timeout of a result that waits', async () => {
    const worker = await start(consoles[0]?.port ?? 0, 2);
    await finish(await worker.submit([{ result: 1 }]));
    const [runAt, padding] = [Date.now() + 1_500, 'x'.repeat(4e5)];
    const downloading = await worker.submit(Array(3).fill({ result: 7, padding }), { runAt });
    history.kill('SIGSTOP');
    atTestEnd(() => history.kill('SIGCONT'));
    const waiting = await worker.submit([{ result: 4e5 }, { save: 1e5, result: 2 }, { save: 4e5, result: 3 }], {
      timeoutMs: 2_000,
    });
    // This one outlasts their timeout.
    const patient = await reeve.submit('patient', {}, { queue: worker.queue, timeoutMs: 5_000, retries: 0 });
    expect(await finish(await worker.submit([{ result: 5 }, { result: 2e5 }]))).toEqual([5, 2e5]);
    expect(await patient.finished()).toMatchObject({ error: { code: 'timed_out' } });
    history.kill('SIGCONT');
    expect(await finish([...waiting, ...downloading])).toEqual([4e5, 2, 3, 7, 7, 7]);
    await worker.stop();
  });

  test('transfers large values through a load balancer that alternates between consoles', async () => {
    const worker = await start(await startLimitingProxy(consoles, { bytesMax: 5e6, refusal: '413' }));
    const payloads = [{ result: 2e6 }, { result: 1, padding: 'x'.repeat(2e6) }, { save: 1e6, resumes: true }];
    expect(await finish(await worker.submit(payloads, { retries: 1, backoffMs: 1 }))).toEqual([2e6, 1, 1e6]);
    await worker.stop();
  });

  test('submits idempotently, returns the id of a joined task, and reports a full queue and its deadline', async () => {
    const worker = await start(consoles[0]?.port ?? 0);
    const submit = async (options: object, link?: string) =>
      (await reeve.submit('submit', { options, link }, { queue: worker.queue })).result();
    const unique = { key: worker.queue };
    const holder = await reeve.submit('none', null, { unique });
    expect(await submit({ unique })).toEqual({ id: holder.taskId });

    const silent = await startLimitingProxy([], { bytesMax: 0, refusal: 'silence' });
    const unknown = (await submit({}, `http://127.0.0.1:${silent}/#key=none`)) as { readonly id: string };
    expect(unknown).toEqual({ code: 'deadline_exceeded', id: expect.any(String) });
    const [{ id }, queue] = [unknown, `full-${worker.queue}`];
    expect(await submit({ id, queue })).toEqual({ id });

    await consoles[0]?.ask(`/queues/${queue}`, { maxBacklog: 1 }, 'PATCH');
    const isFull = async () => ((await submit({ queue })) as { readonly code?: string }).code === 'queue_full';
    await eventually(isFull, { what: 'a submit reports the full queue', deadlineMs: 30_000 });
    expect(await submit({ id, queue })).toEqual({ id });
    await worker.stop();
  });
});
