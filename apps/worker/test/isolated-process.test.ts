import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, jest, test } from '@jest/globals';
import { deferred, silent } from '@reeve/base';
import { type AttemptResult, type AttemptSpec, type ExecutorHost, HandlerCatalog } from '@reeve/execution';
import type { TaskId } from '@reeve/tasks';
import { atTestEnd, eventually, temporaryDirectory } from '@reeve/testkit';
import { IsolatedProcess } from '../src/executors/isolated-process.ts';
import { RunnerSupervisor } from '../src/executors/runner-supervisor.ts';
import { IGNORED_EVENTS } from './pool-events.ts';
import { build, fixture } from './pool-harness.ts';

const TEST_MS = 60_000;
/** More than a runner keeps before it writes its reports to the pipe. */
const SHORT = 40;

jest.setTimeout(TEST_MS);

async function startSlot() {
  const ready = deferred();
  const ends = new Map<AttemptSpec, AttemptResult>();
  const returned: AttemptSpec[] = [];
  const host: ExecutorHost = {
    requests: IGNORED_EVENTS.requests,
    handlers: new HandlerCatalog(),
    queueLength: 0,
    slotsMax: 1,
    handlersLoaded: () => ready.resolve(),
    finished: (spec, result) => ends.set(spec, result),
    returned: (specs) => returned.push(...specs),
    waitChanged() {},
    wake() {},
  };
  const settings = { modules: [fixture('handlers.mjs')], resultBytesMax: 1_000, graceMs: 200 };
  const executor = { hasProcess: true, startProcess() {} };
  const supervisor = new RunnerSupervisor({ settings, logger: silent, runners: build }, host, () => executor);
  const slot = new IsolatedProcess(supervisor, { onDuration() {}, onExit() {}, requestFreshProcess: () => false });
  atTestEnd(() => supervisor.stop());
  await ready.promise;
  return { slot, ends, returned };
}

/**
 * A runner has ended short attempts, blocks in another and has one more before it, while this process has read nothing of
 * that: it stands still, as a worker does on a busy machine.
 */
async function fallBehind(resultLength: number) {
  const { slot, ends, returned } = await startSlot();
  const log = join(temporaryDirectory(), 'ran');
  const push = (id: string, does?: string) => {
    const work = { kind: 'handler', handler: 'act', payload: { log, id, does } } as const;
    const given = { workerId: 'w', queue: 'default', attempt: 1, fence: 1, timeoutMs: 0, redriven: 0, queuedMs: 0 };
    const execution: AttemptSpec = { ...given, taskId: `task-${slot.length}` as TaskId, work, repeat: 'repeatable' };
    slot.push(execution, 0);
    return execution;
  };
  const short = Array.from({ length: SHORT }, (_, at) => push(`${at}`.padEnd(resultLength, '.')));
  const [blocking, last] = [push('blocking', 'block'), push('last')];
  slot.process.flush();
  const blocks = () => existsSync(log) && readFileSync(log, 'utf8').includes('blocking');
  for (const end = performance.now() + TEST_MS / 2; !blocks() && performance.now() < end; );
  /** Looks after the slot, as a pool does, until these have ended; says how. */
  const endsOf = async (executions: readonly AttemptSpec[]) => {
    const haveEnded = () => {
      slot.sweep(performance.now());
      return executions.every((execution) => ends.has(execution));
    };
    await eventually(haveEnded, { what: 'the attempts have ended' });
    return executions.map((execution) => ends.get(execution));
  };
  return { slot, short, blocking, last, returned, endsOf };
}

const succeeded = Array.from({ length: SHORT }, () => ({ kind: 'succeeded' }));

describe.each([
  ['short results', 0],
  ['results that fill the ledger', 950],
])('a slot that has not read the reports of its runner, with %s,', (_, resultLength) => {
  test('takes back only what has not started', async () => {
    const { slot, short, last, returned, endsOf } = await fallBehind(resultLength);
    expect(slot.reclaim()).toEqual([last]);
    expect(await endsOf(short)).toMatchObject(succeeded);
    expect(returned).toEqual([]);
  });

  test('cancels the attempt that runs, and none before it', async () => {
    const { slot, short, blocking, last, returned, endsOf } = await fallBehind(resultLength);
    slot.abort(blocking, 'cancelled');
    expect(await endsOf([...short, blocking])).toMatchObject([...succeeded, { error: { code: 'cancelled' } }]);
    expect(returned).toEqual([last]);
  });

  test('stops whatever runs', async () => {
    const { slot, short, blocking, endsOf } = await fallBehind(resultLength);
    slot.reclaim();
    slot.abort(blocking, 'draining');
    expect(await endsOf([...short, blocking])).toMatchObject([...succeeded, { kind: 'failed' }]);
  });
});
