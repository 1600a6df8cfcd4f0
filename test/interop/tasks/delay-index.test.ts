import { expect, test } from '@jest/globals';
import { connect } from '@reeve/client';
import { runMaster } from '@reeve/master';
import { TaskChangesStore, TaskStore } from '@reeve/task-store';
import { Layout, newTaskId, SPEC_DEFAULTS } from '@reeve/tasks';
import { atTestEnd, engineKinds, eventually, startFaultProxy } from '@reeve/testkit';
import { LASTING_MS } from '../client/session-times.ts';

test.each(engineKinds)(
  'on $name, a master notices the delayed tasks that changed during a disconnection',
  async ({ start }) => {
    const engine = await start();
    const proxy = await startFaultProxy(engine.port);
    const client = await connect({ servers: engine.address, sessionTimeoutMs: LASTING_MS });
    atTestEnd(() => client.close());
    const master = await runMaster({ connect: proxy.address, sessionTimeoutMs: LASTING_MS, indexPageRowsMin: 1 });
    atTestEnd(() => master.stop());
    const awaitCounts = (expected: string) =>
      eventually(
        () =>
          master
            .report()
            .term?.queues.map(({ ready, delayed }) => `${ready} ready, ${delayed} delayed`)
            .join() === expected,
        { what: expected },
      );
    const layout = new Layout();
    const newId = () => newTaskId(Date.now(), crypto.getRandomValues(new Uint8Array(10)));
    const [started, deleted, unchanged] = [newId(), newId(), newId()];
    const work = { kind: 'handler', handler: 'echo', payload: null } as const;
    const spec = { work, ...SPEC_DEFAULTS, submittedAt: Date.now(), notBefore: Date.now() + 3_600_000 };
    await new TaskStore(client, layout).submit([started, deleted, unchanged].map((taskId) => ({ taskId, spec })));
    await awaitCounts('0 ready, 3 delayed');
    await proxy.refuse();
    await eventually(() => master.role === 'away', { what: 'the master is disconnected' });
    await new TaskChangesStore(client, layout).start([started]);
    await client.delete(layout.task(deleted));
    await proxy.accept();
    await awaitCounts('1 ready, 1 delayed');
    expect(master.report().term?.unread).toBe(0);
  },
  60_000,
);
