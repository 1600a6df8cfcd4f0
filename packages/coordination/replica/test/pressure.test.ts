import { describe, expect, test } from '@jest/globals';
import type { WritePriority } from '@reeve/base/write-priority';
import type { ClassifyWrite } from '@reeve/replica';
import { CAPACITY_PATH, OPEN_ACL } from '@reeve/wire';
import { TestEnsemble, type TestMember } from './test-ensemble.ts';

const CAPACITY = 1_000_000;
const VALUE = Buffer.alloc(10_000);

/** Paths are `/<owner>/<priority>-<number>`. */
const classifyWrite: ClassifyWrite = ({ path }, measure) => {
  const [, owner, priority] = path.split(/[/-]/);
  if (priority === undefined || priority === 'essential') return undefined;
  return { priority: priority as WritePriority, ownerBytes: measure(`/${owner}`) ?? 0 };
};

/** An ensemble whose smallest member is a follower, and a client at the other follower. */
function setUp() {
  const ensemble = new TestEnsemble(3, { classifyWrite });
  const [small, other] = ensemble.followers as [TestMember, TestMember];
  const measure = ({ replica }: TestMember, capacityBytes: number, usage = 0) =>
    replica.step({ kind: 'measured', resources: { capacityBytes, usage } }, ensemble.now);
  for (const member of ensemble.members) measure(member, member === small ? CAPACITY : 100 * CAPACITY);
  ensemble.pass(2000);
  const client = ensemble.connect(other, { timeoutMs: 40_000 });
  ensemble.seen(client);
  const errors = (arrivals: ReturnType<typeof ensemble.seen>) =>
    arrivals.map((one) => ('error' in one ? one.error : ''));
  const create = (path: string, flags = 2) => ({ path, data: VALUE, acl: OPEN_ACL, flags });
  for (const owner of ['/a', '/b', '/c']) ensemble.ask(client, 'create', { ...create(owner, 0), data: null });
  /** Sends all writes before the first is applied, and returns the outcome of the last. */
  const write = (prefix: string, count = 1) => {
    for (let i = 0; i < count; i += 1) ensemble.send(client, 'create', create(`${prefix}-`));
    ensemble.rest();
    return errors(ensemble.seen(client)).at(-1);
  };
  const usage = () => ensemble.leader.replica.status().memoryBytes / CAPACITY;
  return { ensemble, small, client, measure, write, usage, errors };
}

describe('back-pressure', () => {
  test('stops a pipelined flood at the capacity of the smallest member', () => {
    const { write, usage } = setUp();
    expect(write('/a/new', 300)).toBe('quota_exceeded');
    expect(usage()).toBeGreaterThanOrEqual(1);
    expect(usage()).toBeLessThan(1.03);
  });

  test('refuses the largest owner first, and leaves room after a second flood', () => {
    const { write } = setUp();
    write('/a/new', 200);
    expect([write('/a/new'), write('/b/new')]).toEqual(['quota_exceeded', 'ok']);
    for (let i = 0; i < 40; i += 1) write('/b/new');
    expect([write('/b/new'), write('/c/new')]).toEqual(['quota_exceeded', 'ok']);
  });

  test('refuses writes in the order of their priority, and never an essential one', () => {
    const { write, usage } = setUp();
    write('/a/new', 200);
    expect(write('/a/follow_up')).toBe('ok');
    expect(write('/a/follow_up', 50)).toBe('throttled_op');
    expect([write('/a/preferred'), write('/a/result')]).toEqual(['quota_exceeded', 'ok']);
    expect(write('/a/result', 50)).toBe('throttled_op');
    expect(usage()).toBeLessThan(1.32);
    expect(write('/a/essential', 50)).toBe('ok');
  });

  test('accepts writes that add nothing, and new work again after deletes', () => {
    const { ensemble, client, write, errors } = setUp();
    write('/a/new', 200);
    const path = '/a/new-0000000000';
    const set = (data: Buffer) => errors(ensemble.ask(client, 'setData', { path, data, version: -1 }));
    expect([set(Buffer.alloc(20_000)), set(VALUE)]).toEqual([['quota_exceeded'], ['ok']]);
    // A repeated submit learns that its first try succeeded.
    const again = ensemble.ask(client, 'create', { path, data: VALUE, acl: OPEN_ACL, flags: 0 });
    expect(errors(again)).toEqual(['node_exists']);
    for (let i = 0; i < 5; i += 1) ensemble.ask(client, 'delete', { path: `/a/new-000000000${i}`, version: -1 });
    expect(write('/a/new')).toBe('ok');
  });

  test("refuses new work while a follower's disk is full, but not after that follower has gone down", () => {
    const { ensemble, small, measure, write } = setUp();
    measure(small, CAPACITY, 1.3);
    ensemble.pass(2000);
    expect([write('/a/new'), write('/a/essential')]).toEqual(['quota_exceeded', 'ok']);
    ensemble.kill(small);
    ensemble.pass(12_000);
    expect(write('/a/new')).toBe('ok');
    expect(write('/a/new', 200)).toBe('quota_exceeded');
  });

  test('remembers the capacity of a leader that has gone down', () => {
    const { ensemble, measure } = setUp();
    measure(ensemble.leader, CAPACITY / 2);
    ensemble.pass(4000);
    ensemble.kill(ensemble.leader);
    ensemble.pass(12_000);
    expect(ensemble.leader.replica.memory.capacityBytes).toBe(CAPACITY / 2);
  });

  test('raises the capacity at every member when the smallest one grows', () => {
    const { ensemble, small, measure } = setUp();
    measure(small, 2 * CAPACITY);
    ensemble.pass(4000);
    for (const { replica } of ensemble.members) expect(replica.memory.capacityBytes).toBe(2 * CAPACITY);
  });

  test('ignores the disk and the capacity of a removed member that keeps running', () => {
    const { ensemble, small, client, measure, write, errors } = setUp();
    measure(small, CAPACITY, 1.3);
    ensemble.pass(2000);
    expect(write('/a/new')).toBe('quota_exceeded');
    ensemble.ask(client, 'auth', { type: 0, scheme: 'digest', auth: Buffer.from('super:test') });
    const change = { joiningServers: '', leavingServers: String(small.id), newMembers: '', curConfigId: -1 };
    expect(errors(ensemble.ask(client, 'reconfig', change))).toEqual(['ok']);
    ensemble.pass(6000);
    expect(small.replica.status().mode).toBe('observer');
    expect(write('/a/new', 200)).toBe('ok');
  });

  test('serves the smallest capacity at every member', () => {
    const { ensemble, client } = setUp();
    const [answer] = ensemble.ask(client, 'getData', { path: CAPACITY_PATH, watch: false });
    expect(answer).toMatchObject({ body: { data: Buffer.from(String(CAPACITY)) } });
  });
});
