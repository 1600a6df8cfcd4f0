import { describe, expect, test } from '@jest/globals';
import {
  buildTask,
  chooseTagNames,
  failuresAllowed,
  isConditionMet,
  resolve,
  resolveResult,
  type Scope,
  type Step,
  type StepOutcome,
  selectItems,
  toDiagnostics,
  toStepResult,
} from '@reeve/workflows';
import { idOf } from '../../tasks/test/fixtures.ts';

const command = { task: { argv: ['x'] } };
const scope: Scope = {
  input: { folder: 'a', mail: null, evil: '$(rm -rf /); *', big: 'x'.repeat(140_000) },
  steps: new Map<string, StepOutcome>([
    ['list', { kind: 'succeeded', result: { files: ['x', 'y'], text: 'one\r\n\ntwo\n' } }],
    ['skipped', { kind: 'skipped', why: 'condition' }],
    ['silent', { kind: 'succeeded' }],
    ['broken', { kind: 'failed', started: true, diagnostics: { exitCode: 2 } }],
    ['long', { kind: 'succeeded', ...toStepResult(command, { exitCode: 0, stdout: 'end', stdoutTruncated: true }) }],
  ]),
};
const withCode = (code: string) => expect.objectContaining({ code });

function build(step: Step, item?: unknown) {
  const tagNames = chooseTagNames({ steps: { step } });
  return buildTask(step, {
    name: 'go',
    scope,
    tagNames,
    item: item === undefined ? undefined : { index: 3, value: item },
  });
}

describe('resolve()', () => {
  test.each([
    [{ $from: 'list.files.1' }, 'y'],
    [{ deep: [{ $from: 'input.folder' }] }, { deep: ['a'] }],
    [{ $from: 'input.none', default: 7 }, 7],
    [{ $from: 'input.mail', default: 7 }, 7],
    [{ $from: 'skipped', default: [] }, []],
    [{ $from: 'skipped.x', default: { $from: 'input.folder' } }, 'a'],
    [{ $from: 'long.exitCode' }, 0],
    [{ $from: 'steps.broken.exitCode' }, 2],
    [{ $from: 'steps.skipped.outcome' }, 'skipped'],
    [
      { $from: 'Paris', to: 'Rome' },
      { $from: 'Paris', to: 'Rome' },
    ],
    ['$from', '$from'],
  ])('turns %j into %j', (value, found) => expect(resolve(value, scope)).toEqual(found));

  test.each([
    ['list.fils', 'list has the keys files, text'],
    ['list.files.2', 'list.files is a list of length 2'],
    ['input.folder.name', 'input.folder is a string'],
    ['input.folder.length', 'input.folder is a string'],
    ['skipped', 'step skipped was skipped'],
    ['skipped.id', 'step skipped was skipped'],
    ['silent.id', 'step silent returned no result'],
    ['broken.stderr', 'use steps.broken.error'],
    ['schedule.at', 'not started by a schedule'],
    ['long.stdout', 'truncated'],
    ['long', 'truncated'],
  ])('rejects %s', ($from, reason) => expect(() => resolve({ filter: { $from } }, scope)).toThrow(reason));

  test('does not resolve references within substituted values', () => {
    const item = { $from: 'input.folder' };
    expect(resolve({ is: { $from: 'item' } }, { ...scope, item })).toEqual({ is: item });
    expect(build({ task: { handler: 'h' }, each: [] }, item).payload).toEqual(item);
  });
});

test('resolveResult() gives null for a whole step without a result, but rejects a path into it', () => {
  expect(resolveResult({ a: { $from: 'skipped' } }, scope)).toEqual({ a: null });
  expect(resolveResult({ $from: 'silent' }, scope)).toBeUndefined();
  expect(() => resolveResult({ $from: 'skipped.id' }, scope)).toThrow(withCode('reference_missing'));
});

test.each([
  ['…and more\n', []],
  [`…${'x'.repeat(20_000)}`, []],
  [`…${'x'.repeat(8_192)}`, ['stdout']],
  [`…${'語'.repeat(2_730)}`, ['stdout']],
])('toStepResult() recognizes output that an older worker truncated (%#)', (stdout, truncated) => {
  expect(toStepResult(command, { stdout }).truncated).toEqual(truncated);
});

describe.each([
  ['shards', { shards: 2 }, '1', (result: unknown) => [{}, result]],
  ['hosts', { eachHost: true }, 'web.result', (result: unknown) => ({ web: { outcome: 'succeeded', result } })],
])('a command on several %s', (_, options, part, collect) => {
  const all = { task: { ...command.task, ...options } };

  test('fails a reference to truncated output', () => {
    const result = toStepResult(all, collect({ stdout: 'end', stdoutTruncated: true, exitCode: 0 }));
    const steps = new Map<string, StepOutcome>([['all', { kind: 'succeeded', ...result }]]);
    expect(resolve({ $from: `all.${part}.exitCode` }, { steps })).toBe(0);
    expect(() => resolve({ $from: `all.${part}.stdout` }, { steps })).toThrow(withCode('output_truncated'));
  });
});

test('selectItems() refuses the tail of a long output', () => {
  const select = (stdout: string) => {
    const steps = new Map<string, StepOutcome>([['list', { kind: 'succeeded', diagnostics: { stdout } }]]);
    return selectItems({ ...command, each: { $from: 'steps.list.stdout' } }, { steps });
  };
  expect(select('a\nb\n')).toHaveLength(2);
  expect(() => select('a\n'.repeat(4_096))).toThrow('Use list.stdout');
});

test('selectItems() takes the elements of a list or the lines of a string', () => {
  const values = (each: unknown) => selectItems({ ...command, each }, scope).map(({ value }) => value);
  expect(values({ $from: 'list.files' })).toEqual(['x', 'y']);
  expect(values({ $from: 'list.text' })).toEqual(['one', 'two']);
  expect(values('…and more\nsecond')).toEqual(['…and more', 'second']);
  expect(() => values({ $from: 'silent' })).toThrow(withCode('reference_missing'));
  expect(() => values({ $from: 'list' })).toThrow(withCode('no_list'));
  expect(() => values(Array.from({ length: 10_001 }))).toThrow(withCode('too_wide'));
});

test('failuresAllowed() computes a percentage exactly', () => {
  const allowed = (failuresMax: number | string) => failuresAllowed({ task: {}, failuresMax }, 100);
  expect([0, 3, '0%', '7%', '29%', '57%', '100%'].map(allowed)).toEqual([0, 3, 0, 7, 29, 57, 100]);
});

test.each([
  ['yes\n', { equals: 'yes' }, true],
  ['yes', { equals: 'no' }, false],
  ['true\n', { equals: true }, true],
  ['12\n', { equals: 12 }, true],
  ['12\n', { above: 11, below: 13 }, true],
  ['12\n', { above: 12 }, false],
  ['\n', { below: 1 }, false],
  ['many', { above: 0 }, false],
  ['0.00\n', { equals: 0 }, true],
  ['   12\n', { equals: 12 }, true],
  ['\n', { equals: 0 }, false],
  ['0.00', { equals: '0' }, false],
  ['9007199254740993', { equals: 2 ** 53 }, false],
  [12, { equals: { $from: 'input.none', default: '12.0\n' } }, true],
  [12, { equals: 12 }, true],
  [12, { equals: '12' }, false],
  [null, { equals: null }, true],
  ['null', { equals: null }, false],
  [{ a: [1] }, { equals: { a: [1] } }, true],
  [null, { exists: true }, false],
  [undefined, { exists: false }, true],
  [undefined, { below: 1 }, false],
] as const)('isConditionMet() of %j and %j is %s', (input, condition, isMet) => {
  expect(isConditionMet({ value: { $from: 'input' }, ...condition }, { ...scope, input })).toBe(isMet);
});

test('isConditionMet() allows a missing path only with "exists", or into a skipped step', () => {
  expect(isConditionMet({ value: { $from: 'input.no' }, exists: false }, scope)).toBe(true);
  expect(isConditionMet({ value: { $from: 'skipped.ok' }, equals: true }, scope)).toBe(false);
  expect(isConditionMet({ value: 'a', equals: { $from: 'input.folder' } }, scope)).toBe(true);
  expect(() => isConditionMet({ value: { $from: 'list.ok' }, equals: true }, scope)).toThrow(
    withCode('reference_missing'),
  );
});

describe('buildTask()', () => {
  test('resolves the input of a nested workflow, but not its own references', () => {
    const workflow = { steps: { a: { task: { handler: 'h', payload: { $from: 'input.folder' } } } } };
    const task = { handler: 'workflow:inner', payload: { workflow, input: { $from: 'list.files' } } };
    expect(build({ task }).payload).toEqual({ workflow, input: ['x', 'y'] });
  });

  test('converts envFrom values to strings', () => {
    const envFrom = { FILES: 'list.files', TEXT: 'list.text', NO: 'skipped', MAIL: 'input.mail' };
    expect(build({ task: { argv: ['x'], env: { A: '1' } }, envFrom })).toEqual({
      argv: ['x'],
      env: { A: '1', FILES: '["x","y"]', TEXT: 'one\r\n\ntwo', NO: '', MAIL: '' },
      tags: { step: 'go' },
    });
  });

  test('turns each reference in a string field into exactly one string', () => {
    const evil = { $from: 'input.evil' };
    const task = { argv: ['ls', evil], env: { A: evil }, keys: [{ $concat: ['customer:', { $from: 'item' }] }] };
    expect(build({ task, each: [] }, 42)).toMatchObject({
      argv: ['ls', '$(rm -rf /); *'],
      env: { A: '$(rm -rf /); *' },
      keys: ['customer:42'],
    });
  });

  test.each(['input.mail', 'input.big'])('rejects %s as an argument', ($from) => {
    expect(() => build({ task: { argv: ['rm', { $from }] } })).toThrow(withCode('value_invalid'));
  });

  test('accepts "shell" without "argv" in a stored workflow', () => {
    expect(build({ task: { shell: 'true' } })).toEqual({ argv: [], shell: 'true', tags: { step: 'go' } });
  });

  test('gives each item its own unique key', () => {
    const key = (unique: unknown, item: string) =>
      JSON.stringify(build({ task: { handler: 'h', unique }, each: [] }, item).unique);
    for (const unique of ['k', { key: 'k' }, { key: { $from: 'input.folder' } }]) {
      expect(key(unique, 'a')).not.toBe(key(unique, 'b'));
      expect(key(unique, 'a')).toBe(key(unique, 'a'));
    }
    expect(key({ $from: 'item' }, 'a')).toBe('"a"');
  });

  test('keeps tags named "step" and "item"', () => {
    const tags = { step: 'mine', item: 'sku-7' };
    expect(build({ task: { handler: 'h', tags }, each: [] }, 'a').tags).toEqual({
      ...tags,
      'reeve.step': 'go',
      'reeve.item': '3',
    });
  });
});

test.each([
  [{ outcome: 'succeeded' }, undefined],
  [{ outcome: 'failed', error: { code: 'handler_failed', message: 'boom' } }, 'boom'],
  [{ outcome: 'lost' }, 'lost'],
] as const)('toDiagnostics() gives %j the error %j', (status, error) => {
  expect(toDiagnostics(command, idOf(1), { ...status, attempts: 1, finishedAt: 0 }).error).toBe(error);
});
