import { beforeAll, expect, jest, test } from '@jest/globals';
import { silent } from '@reeve/base';
import { type Client, connect } from '@reeve/client';
import type { Reeve, RunContext, TaskHandle } from '@reeve/sdk';
import { encodeGrantedAssignment, encodeSpec, Layout, SPEC_DEFAULTS } from '@reeve/tasks';
import { atTestEnd, eventually } from '@reeve/testkit';
import { newTaskId } from '../src/index.ts';
import { startReeve } from '../src/testing.ts';
import { runWorker } from '../src/worker.ts';

jest.setTimeout(60_000);

const layout = new Layout();
const handlers = {
  echo: (_: unknown, { fence }: RunContext) => fence,
  chain: async (_: unknown, { submit }: RunContext) => {
    const taskIds = [];
    for (let n = 0; n < 8; n += 1) {
      const child = await submit('echo');
      await child.result();
      taskIds.push(child.taskId);
    }
    return taskIds;
  },
};

let reeve: Reeve;
let client: Client;
let address: string;

beforeAll(async () => {
  const started = await startReeve({ handlers, concurrency: 20 });
  atTestEnd(started.stop);
  ({ reeve, connect: address } = started);
  client = await connect({ servers: address });
  atTestEnd(() => client.close());
});

/** The fence is the zxid of the assignment. */
async function wasGranted(task: TaskHandle): Promise<boolean> {
  return (await task.result()) === (await client.exists(layout.task(task.taskId)))?.czxid;
}

/** Keeps up the demand for `echo` until `isDone`. */
function underDemand(isDone: () => Promise<boolean>) {
  const check = async () => {
    const tasks = await reeve.submitAll(Array.from({ length: 5 }, () => ({ handler: 'echo' })));
    await Promise.all(tasks.map((task) => task.finished()));
    return isDone();
  };
  return eventually(check, { what: 'a task has used the slot grant', deadlineMs: 50_000 });
}

test('a lone submit assigns its task, and watch() reports the submit first', async () => {
  const changes = reeve.watch()[Symbol.asyncIterator]();
  await changes.next();
  let task: TaskHandle | undefined;
  await underDemand(async () => {
    task = await reeve.submit('echo');
    return wasGranted(task);
  });
  const kinds: string[] = [];
  for await (const change of { [Symbol.asyncIterator]: () => changes }) {
    if ('taskId' in change && change.taskId === task?.taskId) kinds.push(change.kind);
    if (kinds.includes('finished')) break;
  }
  expect(kinds.slice(-3)).toEqual(['waiting', 'assigned', 'finished']);
});

test('the children of a chain assign themselves', async () => {
  await underDemand(async () => {
    const taskIds = (await (await reeve.submit('chain')).result()) as string[];
    return wasGranted(reeve.task(taskIds.at(-1) as string));
  });
});

test('a worker without a free slot hands a granted task back instead of queueing it', async () => {
  const [started, released] = [Promise.withResolvers<void>(), Promise.withResolvers<void>()];
  const hold = () => {
    started.resolve();
    return released.promise;
  };
  const events: unknown[] = [];
  const logger = { ...silent, info: (facts: object) => events.push((facts as { event?: string }).event) };
  const busy = await runWorker({
    connect: address,
    logger,
    handlers: { hold, echo: () => 'queued' },
    concurrency: 1,
    signals: [],
  });
  atTestEnd(() => busy.stop());
  await reeve.submit('hold');
  await started.promise;
  const taskId = newTaskId();
  const work = { kind: 'handler', handler: 'echo', payload: null } as const;
  const data = encodeSpec({ ...SPEC_DEFAULTS, work, submittedAt: Date.now() });
  await client.multi([
    { op: 'create', path: layout.assignment(busy.workerId, taskId), data: encodeGrantedAssignment(data) },
    { op: 'create', path: layout.task(taskId), data },
  ]);
  const result = await reeve.task(taskId).result();
  released.resolve();
  expect(result).not.toBe('queued');
  // A queued task would be handed back too, but later and with a log line.
  expect(events).not.toContain('tasks_handed_back');
});
