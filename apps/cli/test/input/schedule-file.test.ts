import { describe, expect, test } from '@jest/globals';
import { readSchedules } from '../../src/input/schedule-file.ts';

const ls = { argv: ['ls'] };
const read = (text: string, warnings: string[] = []) => readSchedules(text, 'f', (warning) => warnings.push(warning));
const withTask = (task: string) => `a:\n  every: 1h\n  task:\n    ${task}`;
const withPayload = (payload: string) => withTask(`{handler: h, payload: ${payload}}`);
const BOMB = Array.from(
  { length: 9 },
  (_, n) => `x-${n}: &n${n} [${(n === 0 ? 'a,' : `*n${n - 1} ,`).repeat(10)}]`,
).join('\n');

describe('readSchedules()', () => {
  test.each<[string, string, object]>([
    [
      'with cron expressions as they are',
      'a:\n  cron: 30 2 * * *\n  task: {argv: [ls]}',
      { cron: '30 2 * * *', task: ls },
    ],
    [
      'with durations as text',
      'a: {every: 1h30m, late: 5m, task: {argv: [ls]}}',
      { everyMs: 5_400_000, lateMs: 300_000, task: ls },
    ],
    [
      'with the field names of the SDK',
      '{"a": {"everyMs": 5000, "task": {"argv": ["ls"], "timeoutMs": 9}}}',
      { everyMs: 5000, task: { ...ls, timeoutMs: 9 } },
    ],
    [
      'indented by tabs, as JSON may be',
      '{\n\t"a": {\n\t\t"cron": "@daily",\n\t\t"task": {"argv": ["ls"]}}}',
      { cron: '@daily', task: ls },
    ],
    ['with CR line endings', '# jobs\ra:\r  cron: "@daily"\r  task: {argv: [ls]}', { cron: '@daily', task: ls }],
    ['as a list', '- name: a\n  cron: "@daily"\n  task: {argv: [ls]}', { cron: '@daily', task: ls }],
    ['below one key', 'schedules:\n  a: {cron: "@daily", task: {argv: [ls]}}', { cron: '@daily', task: ls }],
    [
      'with shared defaults',
      'x-all: &all {queue: reports}\na:\n  cron: "@daily"\n  task: {<<: *all, argv: [ls]}',
      { cron: '@daily', task: { ...ls, queue: 'reports' } },
    ],
    [
      'with arguments and variables that look like numbers',
      'a: {cron: "@daily", task: {argv: [sleep, 1.10], env: {PORT: 8080, EMPTY: , ON: true}}}',
      { cron: '@daily', task: { argv: ['sleep', '1.10'], env: { PORT: '8080', EMPTY: '', ON: 'true' } } },
    ],
    [
      'with payload keys that look like options',
      'a: {cron: "@daily", task: {handler: h, payload: {env: 1, argv: [true], title: “Hi”}}}',
      { cron: '@daily', task: { handler: 'h', payload: { env: 1, argv: [true], title: '“Hi”' } } },
    ],
    [
      'with aliased digits, numeric keys and a standard tag',
      'x-args: &args [echo, 01, 1.10]\na: {cron: "@daily", task: {argv: *args, env: {01: !!str 2}, tags: {v: 3.10}}}',
      { cron: '@daily', task: { argv: ['echo', '01', '1.10'], env: { '01': '2' }, tags: { v: '3.10' } } },
    ],
    [
      'in which own keys override merged ones',
      'x-p: &p {queue: p, retries: 1}\nx-q: &q {queue: q, priority: 2}\na: {cron: "@daily", task: {retries: 3, <<: [*p, *q], argv: [ls]}}',
      { cron: '@daily', task: { ...ls, queue: 'p', retries: 3, priority: 2 } },
    ],
  ])('reads a file %s', async (_, text, request) => {
    expect(await read(text)).toEqual({ a: request });
  });

  test.each([
    ['a:\n  cron: * * * * *', 'f: line 2 needs quotes'],
    ['a:\n  every:\u00a01h\n  task: {argv: [ls]}', 'line 2 has a no-break space'],
    ['a:\n  cron: @daily', 'f: line 2 needs quotes'],
    ['a:\n\tcron: x', 'f: line 2 is not valid YAML: Tabs'],
    ['a: {every: 1h, task: {argv: [ls]}}\na: {}', 'f: line 2 repeats the key "a"'],
    ['a: {every: 1h, task: {argv: [ls]}}\n---\na: {every: 1h, task: {argv: [ls]}}', 'a is defined twice'],
    ['a: {every: 1h, handler: h}', 'a has "handler", which belongs under "task"'],
    ['a: {every: 1h}', 'a requires a "task"'],
    ['a: {every: 1h, task: {argv: [ls], delay: 5s}}', 'a schedule cannot use'],
    ['a: {every: 1h, task: {handler: h, payload: 12345678901234567890}}', 'put it in quotes'],
    ['a: {cron: 0 0 30 2 *, task: {argv: [ls]}}', 'never fires'],
    ['a:\n  cron: “30 2 * * *”\n  task: {argv: [ls]}', 'f: line 2 has typographic quotes'],
    ['a:\n  cron: "@daily"\n  task: {argv: [“ls -l”]}', 'f: line 3 has typographic quotes'],
    ['a:\r\n\u00a0 cron: "@daily"', 'f: line 2 is indented with no-break spaces'],
    ['a: {cron: 0 9 * * 1–5, task: {argv: [ls]}}', 'typographic dash'],
    ['a:\ncron: "@daily"', 'f: a must be a mapping'],
    ['- cron: x', 'schedule 1 requires a string "name"'],
    ['just words', 'f must contain a mapping or a list'],
    [withTask('shell: ! grep -q ERROR log'), 'line 4 has a value that starts with "!"'],
    [withPayload('!Ref x'), 'reads as a tag'],
    [withPayload('!!binary aGk='), 'reads as a tag'],
    [withTask('argv: [find, *.png]'), 'line 4 has "*.png"'],
    [withTask('<<: 3'), 'can merge only a mapping'],
    [withPayload('{{ name }}'), 'key that is not text'],
    [withPayload('&loop [*loop ]'), 'alias of itself'],
    [BOMB, 'use fewer aliases'],
    [withPayload('{zip: 01234}'), 'number 01234, which is read as 1234'],
    [withPayload('.inf'), 'number .inf, which is read as null'],
    [withPayload('.nan'), 'put it in quotes'],
    ['a: {every: 1h, from: 20900101, task: {argv: [ls]}}', 'write a date such as'],
  ])('rejects %j: %s', async (text, message) => {
    await expect(read(text)).rejects.toMatchObject({
      code: 'input_invalid',
      message: expect.stringContaining(message),
    });
  });

  test.each([
    [
      'a: {every: 3600, task: {argv: [ls]}}',
      'f: a has "every: 3600" without a unit, which is read as milliseconds (3.6 s)',
    ],
    [withTask('{argv: [ls], timeout: 30}'), '"timeout: 30"'],
    [
      withTask('{handler: "workflow:w", payload: {workflow: {steps: {s: {task: {shell: ls, timeout: 30}}}}}}'),
      'step s has "timeout: 30"',
    ],
    [withPayload('{version: 3.10}'), 'line 4 has the number 3.10, which is read as 3.1'],
    [withPayload('+4915112345678'), 'read as 4915112345678'],
    ['x-ray: {every: 1h, task: {argv: [ls]}}', '"x-ray" was skipped'],
  ])('warns about %j', async (text, warning) => {
    const warnings: string[] = [];
    await read(text, warnings);
    expect(warnings).toEqual([expect.stringContaining(warning)]);
  });

  test('accepts many uses of one anchor, and JSON numbers, without a warning', async () => {
    const warnings: string[] = [];
    const uses = Array.from({ length: 120 }, (_, n) => `s${n}: {every: 1h, task: *task }`);
    expect(Object.keys(await read(['x-task: &task {argv: [ls]}', ...uses].join('\n'), warnings))).toHaveLength(120);
    await read('{"a": {"everyMs": 5000, "task": {"handler": "h", "payload": 1.0}}}', warnings);
    expect(warnings).toEqual([]);
  });

  test('lists every invalid schedule', async () => {
    const text = 'a: {every: 5}\nb: {every: 1h, task: {argv: [ls]}}\nc: 5';
    await expect(read(text)).rejects.toThrow(/^f: a .*\nf: c /);
  });
});
