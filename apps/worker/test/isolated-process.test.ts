import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { describe, expect, jest, test } from '@jest/globals';
import { deferred, silent } from '@reeve/base';
import { type AttemptResult, type AttemptSpec, type ExecutorHost, HandlerCatalog } from '@reeve/execution';
import type { TaskId } from '@reeve/tasks';
import { atTestEnd, eventually, temporaryDirectory } from '@reeve/testkit';
import { IsolatedProcess } from '../src/executors/isolated-process.ts';
import { RunnerSupervisor } from '../src/executors/runner-supervisor.ts';
import { IGNORED_EVENTS } from './pool/pool-events.ts';
import { build, fixture } from './pool/pool-harness.ts';

const TEST_MS = 60_000;
/** More than one batch of reports. */
const SHORT = 40;

jest.setTimeout(TEST_MS);

async function startProcess() {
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
    slotsChanged() {},
    wake() {},
  };
  const settings = { modules: [fixture('handlers.mjs')], resultBytesMax: 1_000, graceMs: 200 };
  const executor = { hasProcess: true, startProcess() {} };
  const supervisor = new RunnerSupervisor({ settings, logger: silent, runners: build }, host, () => executor);
  const isolated = new IsolatedProcess(supervisor, { onDuration() {}, onExit() {}, requestFreshProcess: () => false });
  atTestEnd(() => supervisor.stop());
  await ready.promise;
  return { isolated, ends, returned };
}

/**
 * Lets a runner finish short attempts and block in the next one, with one more queued, while this process reads no
 * report. A worker on an overloaded machine falls behind in this way.
 */
async function fallBehind(resultLength: number) {
  const { isolated, ends, returned } = await startProcess();
  const log = join(temporaryDirectory(), 'ran');
  const push = (id: string, does?: string) => {
    const work = { kind: 'handler', handler: 'act', payload: { log, id, does } } as const;
    const given = { workerId: 'w', queue: 'default', attempt: 1, fence: 1, timeoutMs: 0, run: 0, queuedMs: 0 };
    const spec: AttemptSpec = { ...given, taskId: `task-${isolated.length}` as TaskId, work, repeat: 'repeatable' };
    isolated.push(spec, 0);
    return spec;
  };
  const short = Array.from({ length: SHORT }, (_, at) => push(`${at}`.padEnd(resultLength, '.')));
  const [blocking, last] = [push('blocking', 'block'), push('last')];
  isolated.process.flush();
  const blocks = () => existsSync(log) && readFileSync(log, 'utf8').includes('blocking');
  for (const end = performance.now() + TEST_MS / 2; !blocks() && performance.now() < end;);
  /** Sweeps, as the supervisor does, until these attempts have finished. Returns their results. */
  const endsOf = async (specs: readonly AttemptSpec[]) => {
    const haveEnded = () => {
      isolated.sweep(performance.now());
      return specs.every((spec) => ends.has(spec));
    };
    await eventually(haveEnded, { what: 'the attempts finish' });
    return specs.map((spec) => ends.get(spec));
  };
  return { isolated, short, blocking, last, returned, endsOf };
}

const succeeded = Array.from({ length: SHORT }, () => ({ kind: 'succeeded' }));

describe.each([
  ['short results', 0],
  ['results that fill the ledger', 950],
])('IsolatedProcess with unread reports of %s', (_, resultLength) => {
  test('reclaim() returns only unstarted attempts', async () => {
    const { isolated, short, last, returned, endsOf } = await fallBehind(resultLength);
    expect(isolated.reclaim()).toEqual([last]);
    expect(await endsOf(short)).toMatchObject(succeeded);
    expect(returned).toEqual([]);
  });

  test('abort() cancels the running attempt and no earlier one', async () => {
    const { isolated, short, blocking, last, returned, endsOf } = await fallBehind(resultLength);
    isolated.abort(blocking, 'cancelled');
    expect(await endsOf([...short, blocking])).toMatchObject([...succeeded, { error: { code: 'cancelled' } }]);
    expect(returned).toEqual([last]);
  });

  test('abort() stops the running attempt after a reclaim', async () => {
    const { isolated, short, blocking, endsOf } = await fallBehind(resultLength);
    isolated.reclaim();
    isolated.abort(blocking, 'draining');
    expect(await endsOf([...short, blocking])).toMatchObject([...succeeded, { kind: 'failed' }]);
  });
});
