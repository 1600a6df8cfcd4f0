import { describe, expect, test } from '@jest/globals';
import {
  changedSpec,
  decodeAssignment,
  decodeHistoryRecord,
  decodePrimary,
  decodeRecord,
  decodeSpec,
  decodeStatus,
  decodeUnique,
  decodeWorker,
  encodeAssignment,
  encodeHistoryRecord,
  encodePrimary,
  encodeRecord,
  encodeSpec,
  encodeStatus,
  encodeWorker,
  type Records,
  SPEC_DEFAULTS,
  type TaskId,
  type TaskSpec,
  type TaskStatus,
} from '@reeve/tasks';
import { idOf, specOf, workerOf } from './fixtures.ts';

const command: TaskSpec = specOf({
  work: { kind: 'command', argv: ['ls', '-l'], cwd: '/tmp', env: { A: 'b' }, shell: 'exec "$@"' },
  queue: 'nightly',
  priority: -1000,
  notBefore: 1_700_000_000_000,
  timeoutMs: 5,
  repeat: 'once',
  retry: { attemptsMax: 3, backoffMs: 10, backoffMaxMs: 20 },
});

const handler: TaskSpec = specOf({
  queue: 'mail',
  priority: 1000,
  keys: ['customer:42', 'serial:invoice 7'],
  unique: { key: '42', hash: '0123456789abcdef0123456789abcdef01234567', scope: 'all', forMs: 300_000 },
  on: { disk: 'ssd', zone: 'a' },
  memoryMb: 2_048,
  fairnessKey: 'acme',
  tags: { customer: '42', region: 'eu' },
  trace: { traceparent: '00-4bf92f3577b34da6a3ce929d0e0e4736-00f067aa0ba902b7-01', as: 'child' },
  retainMs: { succeeded: 0 },
  retryOf: '0198f2a1-7c3e-7d10-8a51-3f0c9d2e4b17' as TaskId,
  timeoutMs: 5,
  retry: { attemptsMax: 3, backoffMs: 10, backoffMaxMs: 20 },
});

const failed: TaskStatus = {
  outcome: 'failed',
  error: { code: 'command_failed', message: 'exit 1', exitCode: 1, stdout: '', stderr: 'no' },
  attempts: 3,
  workerId: 'w',
  startedAt: 1,
  finishedAt: 2,
};

const bytes = (value: unknown) => Buffer.from(JSON.stringify(value));

describe('record codec', () => {
  test.each([
    ['specification of a handler', specOf({}), encodeSpec, decodeSpec],
    ['specification of a handler with everything', handler, encodeSpec, decodeSpec],
    ['specification of a handler with tags', specOf({ tags: { customer: '42' }, by: 'ada' }), encodeSpec, decodeSpec],
    ['specification of a command', command, encodeSpec, decodeSpec],
    ['assignment', { attempt: 1, workersLost: 0, repeat: 'once' }, encodeAssignment, decodeAssignment],
    [
      'assignment that leaves nothing',
      { attempt: 1, workersLost: 0, repeat: 'once', left: 'nothing' },
      encodeAssignment,
      decodeAssignment,
    ],
    [
      'cancelled assignment',
      { attempt: 2, workersLost: 1, repeat: 'repeatable', cancel: 'requested' },
      encodeAssignment,
      decodeAssignment,
    ],
    ['success', { outcome: 'succeeded', result: { a: [1] }, attempts: 1, finishedAt: 9 }, encodeStatus, decodeStatus],
    ['failure', failed, encodeStatus, decodeStatus],
    ['end of a child', { ...failed, parent: idOf(1) }, encodeStatus, decodeStatus],
    [
      'retry record',
      { attempts: 2, workersLost: 1, notBefore: 7, lastError: { code: 'x', message: 'y' } },
      (record: Records['retry']) => encodeRecord('retry', record),
      (data: Buffer) => decodeRecord('retry', data),
    ],
    ['worker', workerOf({}), encodeWorker, decodeWorker],
    ['worker with memory', workerOf({ labels: { zone: 'a' }, memoryMb: 512 }), encodeWorker, decodeWorker],
    ['primary', { masterId: 'm', host: 'h', pid: 1, since: 2 }, encodePrimary, decodePrimary],
  ] as const)('%s comes back as it was', (_, value, encode, decode) => {
    expect(decode((encode as (value: unknown) => Buffer)(value))).toEqual(value);
  });

  test('writes the version and omits defaults', () => {
    expect(JSON.parse(encodeSpec(specOf({ submittedAt: 3 })).toString())).toEqual({
      v: 4,
      work: { kind: 'handler', handler: 'echo', payload: null },
      submittedAt: 3,
    });
  });

  test('drops fields that a later release added', () => {
    const raw = { v: 2, masterId: 'm', host: 'h', pid: 1, since: 2, colour: 'green' };
    expect(decodePrimary(bytes(raw))).toEqual({ masterId: 'm', host: 'h', pid: 1, since: 2 });
  });
});

describe('invalid records', () => {
  test.each([
    ['null data', null, 'record_invalid', 'it has no data'],
    ['no JSON', Buffer.from('hello'), 'record_invalid', /not JSON/],
    ['100,000 levels', Buffer.from('['.repeat(100_000)), 'record_invalid', 'it has more than 3000 levels'],
    ['a list', bytes([1]), 'record_invalid', 'it is not a JSON object'],
    ['no version', bytes({ work: {} }), 'record_invalid', 'its version is undefined'],
    ['a later version', bytes({ v: 5 }), 'record_newer', 'it has version 5, and this release supports 4'],
    ['a missing field', bytes({ v: 1, submittedAt: 1 }), 'record_invalid', /^work: /],
    ['a field of another type', bytes({ ...raw(), priority: 'high' }), 'record_invalid', /^priority: /],
    ['a priority out of range', bytes({ ...raw(), priority: 1001 }), 'record_invalid', /^priority: /],
    ['a queue with a slash', bytes({ ...raw(), queue: 'a/b' }), 'record_invalid', /^queue: /],
    [
      'no attempts at all',
      bytes({ ...raw(), retry: { attemptsMax: 0, backoffMs: 0, backoffMaxMs: 0 } }),
      'record_invalid',
      /^retry/,
    ],
  ] as const)('%s: a coded error says what is wrong', (_, data, code, issue) => {
    let error: unknown;
    try {
      decodeSpec(data);
    } catch (thrown) {
      error = thrown;
    }
    expect(error).toMatchObject({ facts: { code, record: 'spec', issue: expect.anything() } });
    expect((error as { facts: { issue: string } }).facts.issue).toMatch(issue);
  });
});

function raw() {
  return { v: 1, work: { kind: 'handler', handler: 'echo', payload: 1 }, submittedAt: 1, retry: SPEC_DEFAULTS.retry };
}

test('changedSpec() keeps version 2, which only specs may have', () => {
  const moved = changedSpec(bytes({ ...raw(), v: 2 }), { queue: 'other' });
  expect(JSON.parse(moved.toString())).toMatchObject({ v: 2, queue: 'other' });
  expect(decodeSpec(moved).queue).toBe('other');
});

describe('optional fields of a spec', () => {
  test.each([
    ['parent', 'order-42'],
    ['unique', { key: 'k', hash: 'short' }],
    ['keys', 'customer:42'],
    ['tags', { customer: 42 }],
    ['memoryMb', null],
  ])('decodeSpec() names an invalid %s', (name, value) => {
    expect(() => decodeSpec(bytes({ ...raw(), [name]: value }))).toThrow(`spec record: ${name}`);
  });

  test('decodeSpec() drops unknown fields at every level', () => {
    const unique = { key: 'k', hash: 'a'.repeat(40) };
    const decoded = decodeSpec(bytes({ ...raw(), colour: 'green', unique: { ...unique, colour: 'red' } }));
    expect(decoded).toStrictEqual({ ...SPEC_DEFAULTS, work: raw().work, submittedAt: 1, unique });
  });

  test('decodeSpec() keeps a tag named __proto__ on a child', () => {
    const tags = Object.fromEntries([['__proto__', 'x']]);
    expect(Object.keys(decodeSpec(bytes({ ...raw(), tags, parent: idOf(1) })).tags ?? {})).toEqual(['__proto__']);
  });
});

test('decodeStatus() validates nested causes and drops their unknown fields', () => {
  const withCause = (cause: object) => ({ ...failed, error: { code: 'x', message: 'y', cause } });
  const decode = (cause: object) => decodeStatus(bytes({ v: 1, ...withCause(cause) }));
  const inner = { message: 'b' };
  expect(decode({ message: 'a', errors: [{ ...inner, colour: 'red' }] })).toEqual(
    withCause({ message: 'a', errors: [inner] }),
  );
  expect(() => decode({ message: 'a', cause: { message: 1 } })).toThrow('error.cause.cause.message: ');
});

test('decodeHistoryRecord() reads both kinds of erasure', () => {
  const decode = (record: object) => decodeHistoryRecord('erasure', bytes({ v: 1, ...record }));
  for (const record of [{ taskIds: [idOf(1)] }, { namespace: 'shop' }]) expect(decode(record)).toEqual(record);
  expect(decode({ namespace: 'a/b' })).toBeUndefined();
});

test('decodeRecord() keeps the report of each task', () => {
  const tasks = { [idOf(1)]: { fraction: 0.5, note: 'half', at: 7 } };
  expect(decodeRecord('progress', bytes({ v: 1, tasks }))).toEqual({ tasks });
});

test.each([1, 3])('the record of a process with protocol %i is refused', (v) => {
  const withProtocol = (data: Buffer) => bytes({ ...JSON.parse(String(data)), v });
  const refusal = expect.objectContaining({ code: 'protocol_mismatch' });
  expect(() => decodeWorker(withProtocol(encodeWorker(workerOf({}))))).toThrow(refusal);
  expect(() => decodePrimary(withProtocol(encodePrimary({ masterId: 'm', host: 'h', pid: 1, since: 2 })))).toThrow(
    refusal,
  );
  const server = encodeHistoryRecord({ address: 'a', host: 'h', pid: 1, startedAt: 0, database: 'sqlite' });
  expect([server, withProtocol(server)].map((data) => decodeHistoryRecord('server', data)?.pid)).toEqual([
    1,
    undefined,
  ]);
});

test.each([
  [{ takenUntil: 5 }, 5],
  [{ takenUntil: 5, storedUntil: 7 }, 7],
])('decodeUnique() ends the throttle of %j at %i', (throttle, storedUntil) => {
  const taskId = idOf(1);
  expect(decodeUnique(bytes({ v: 1, taskId, ...throttle }))).toEqual({ taskId, storedUntil });
});
