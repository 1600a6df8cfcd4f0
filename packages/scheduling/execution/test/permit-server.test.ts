import { expect, test } from '@jest/globals';
import { silent } from '@reeve/base';
import type { PermitStore, StoredPermit } from '@reeve/task-store';
import { type KeyHold, Layout, type StepWait } from '@reeve/tasks';
import { idOf } from '../../tasks/test/fixtures.ts';
import { PermitServer } from '../src/journals/permit-server.ts';
import { Lateness } from '../src/session/lateness.ts';

const NOW = 50_000;
const settle = () => new Promise((resolve) => setImmediate(resolve));

/** A server whose permits are in memory. The test acts as the primary. */
function open(resumed?: readonly StepWait[]) {
  const stored = new Map<string, StoredPermit & { at: number }>();
  const watchers = new Map<string, () => void>();
  const holds: KeyHold[] = [];
  const write = ({ path, version, record }: StoredPermit, at = NOW) => {
    if (stored.get(path)?.version !== version) return;
    stored.set(path, { path, version: version + 1, record, at });
    watchers.get(path)?.();
  };
  const store: Pick<PermitStore, 'watch' | 'create' | 'update' | 'delete'> = {
    watch: async (path, onChange) => watchers.set(path, onChange) && stored.get(path),
    create: async (_, permit) => void stored.set(permit.path, { ...permit, version: 0, at: NOW }),
    update: async (permit) => write(permit),
    delete: async (_, { path, holds: own = [] }) => {
      holds.push(...own);
      stored.delete(path);
    },
  };
  const server = new PermitServer({
    taskId: idOf(1),
    workerId: 'w',
    fence: 7,
    taskKeys: undefined,
    resumed,
    layout: new Layout(),
    store: store as PermitStore,
    lateness: new Lateness(),
    clock: { now: () => NOW },
    logger: silent,
    sessionOver: new AbortController().signal,
  });
  const granted: string[] = [];
  let id = 0;
  return {
    server,
    granted,
    holds,
    list: () => [...stored.values()].map(({ record }) => `${record.step} ${record.state}`),
    acquire: (step: string, keys = ['api:acme']) => {
      id += 1;
      void server.acquire({ do: 'acquire', id, step, keys }).then(({ kind }) => kind === 'done' && granted.push(step));
    },
    grant: (step: string, at = NOW) => {
      const permit = [...stored.values()].find(({ record }) => record.step === step) as StoredPermit;
      write({ ...permit, record: { ...permit.record, state: 'granted', startWithinMs: 250 } }, at);
    },
  };
}

test('PermitServer puts 8 steps with the same keys in line, and others pass the rest', async () => {
  const { acquire, grant, list } = open();
  for (let n = 0; n < 20; n += 1) acquire(`s${n}`);
  acquire('other', ['api:globex']);
  await settle();
  expect(list().slice(7)).toEqual(['s7 waiting', 'other waiting']);
  grant('s0');
  await settle();
  expect(list().slice(9)).toEqual(['s8 waiting']);
});

test('PermitServer pauses waiting steps with the places that they had before a suspension', async () => {
  const wait = { step: 'old', keys: ['api:acme'], cost: { 'api:acme': 1 }, since: 123 };
  const { server, acquire, list } = open([wait]);
  acquire('old');
  acquire('new');
  expect(await server.pause([1, 2])).toEqual([wait, { ...wait, step: 'new', since: NOW }]);
  expect(list()).toEqual(['old paused', 'new paused']);
});

test('PermitServer refuses a pause that crosses a grant', async () => {
  const { server, acquire, grant, granted, list } = open();
  acquire('one');
  acquire('two');
  await settle();
  grant('one');
  expect(await server.pause([1, 2])).toBeUndefined();
  server.resume();
  await settle();
  expect([granted, list()]).toEqual([['one'], ['one granted', 'two waiting']]);
});

test('PermitServer asks again for a grant that arrives late', async () => {
  const { acquire, grant, granted, list } = open();
  acquire('one');
  await settle();
  grant('one', NOW - 300);
  await settle();
  expect([granted, list()]).toEqual([[], ['one waiting']]);
});

test('PermitServer holds only the named keys of a released step', async () => {
  const { server, acquire, holds, list } = open();
  acquire('one', ['api:acme', 'llm:acme']);
  await settle();
  server.release(1, { hold: { key: 'llm', delayMs: 500 } });
  await settle();
  expect([holds, list()]).toEqual([[{ key: 'llm:acme', until: NOW + 500 }], []]);
});

test('PermitServer refuses invalid keys, which another SDK may send', async () => {
  const answer = await open().server.acquire({ do: 'acquire', id: 1, step: 'one', keys: ['acme'] });
  expect(answer).toMatchObject({ kind: 'refused', code: 'step_invalid' });
});
