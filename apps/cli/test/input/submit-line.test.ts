import { Readable } from 'node:stream';
import { describe, expect, test } from '@jest/globals';
import { CliCommand } from '../../src/commands/action.ts';
import { addSubmit, buildRequest, requireFileOnly, type SubmitLine } from '../../src/commands/submit/submit-command.ts';

const line = (parts: Partial<SubmitLine>): SubmitLine => ({ raw: {}, words: [], command: undefined, ...parts });
const stdin = (text = '') => Readable.from([text]);

describe('submit', () => {
  test.each<[Partial<SubmitLine>, object]>([
    [{ words: ['resize'] }, { handler: 'resize', payload: null }],
    [
      { words: ['resize'], raw: { payload: '{"w":1}' } },
      { handler: 'resize', payload: { w: 1 } },
    ],
    [
      { words: ['a'], raw: { backoffMax: 5 } },
      { handler: 'a', backoffMaxMs: 5 },
    ],
    [{ command: ['ls', '-l'] }, { argv: ['ls', '-l'] }],
    [
      { command: ['ls'], raw: { cwd: '/tmp', env: { A: '1' } } },
      { argv: ['ls'], cwd: '/tmp', env: { A: '1' } },
    ],
    [{ raw: { shell: 'ls | wc' } }, { argv: [], shell: 'ls | wc' }],
    [
      { command: ['/tmp'], raw: { shell: 'ls "$0"' } },
      { argv: ['/tmp'], shell: 'ls "$0"' },
    ],
    [
      { words: ['a'], raw: { queue: 'q', priority: 1, delay: 2, timeout: 3, retries: 4, backoff: 5, id: 'i' } },
      { handler: 'a', queue: 'q', priority: 1, delayMs: 2, timeoutMs: 3, retries: 4, backoffMs: 5, id: 'i' },
    ],
    [
      { words: ['a'], raw: { key: ['customer:42'] } },
      { handler: 'a', keys: ['customer:42'] },
    ],
    [
      { words: ['a'], raw: { on: { zone: 'a' }, memory: 2_048 } },
      { handler: 'a', on: { zone: 'a' }, memoryMb: 2_048 },
    ],
    [
      { words: ['a'], raw: { tag: { customer: '42' } } },
      { handler: 'a', tags: { customer: '42' } },
    ],
    [
      { words: ['a'], raw: { retryOf: 'i' } },
      { handler: 'a', retryOf: 'i' },
    ],
    [
      { words: ['a'], raw: { unique: '42' } },
      { handler: 'a', unique: { key: '42' } },
    ],
    [
      {
        words: ['a'],
        raw: { unique: '42', uniqueThen: 'refuse', uniqueFor: 5, uniqueScope: 'all', uniqueWhile: 'waiting' },
      },
      // biome-ignore lint/suspicious/noThenProperty: the option has this name, and is never a function.
      { handler: 'a', unique: { key: '42', then: 'refuse', forMs: 5, scope: 'all', while: 'waiting' } },
    ],
    [
      { words: ['a'], raw: { once: true } },
      { handler: 'a', repeat: 'once' },
    ],
  ])('builds one request from %j', async (parts, request) => {
    expect(await buildRequest(line(parts), stdin())).toEqual({
      ...('handler' in request ? { payload: null } : {}),
      ...request,
    });
  });

  test('reads the payload from standard input for "-"', async () => {
    expect(await buildRequest(line({ words: ['a'], raw: { payload: '-' } }), stdin('[1, 2]'))).toMatchObject({
      payload: [1, 2],
    });
  });

  test.each<[Partial<SubmitLine>, string]>([
    [{}, 'Nothing to submit'],
    [{ words: ['a', 'b'] }, 'Unexpected argument "b"'],
    [{ words: ['a'], command: ['ls'] }, 'Cannot submit both'],
    [{ command: [] }, 'Missing command after "--"'],
    [{ command: ['ls'], raw: { payload: '1' } }, '--payload applies only to handlers'],
    [{ words: ['a'], raw: { cwd: '/' } }, '--cwd applies only to commands'],
    [{ words: ['a'], raw: { once: true, retries: 1 } }, 'cannot be combined'],
    [{ words: ['a'], raw: { uniqueFor: 5 } }, 'require a deduplication key'],
    [{ words: ['a'], raw: { unique: 'k', uniqueWithin: 5 } }, '--unique-within requires'],
    [{ words: ['a'], raw: { payload: '{a}' } }, '--payload is not JSON'],
    [{ words: ['a'], raw: { payload: '-' } }, 'standard input is not JSON'],
  ])('rejects %j: %s', async (parts, message) => {
    await expect(buildRequest(line(parts), stdin())).rejects.toMatchObject({
      code: 'usage',
      message: expect.stringContaining(message),
    });
  });
});

test('--from rejects every flag that it would otherwise ignore', () => {
  const program = new CliCommand(async () => {});
  addSubmit(program);
  const applies = /^--(from|wait|wait-timeout|connect|root|namespace|json|log-level|auth|tls.*)$/;
  const perTask = program.commands[0]?.options.filter(({ long = '' }) => !applies.test(long)) ?? [];
  expect(perTask.map(({ long }) => long)).toContain('--tag');
  for (const option of perTask) {
    const raw = { from: 'tasks.ndjson', [option.attributeName()]: option.negate ? false : 'set' };
    expect(() => requireFileOnly(line({ raw }))).toThrow(`${option.long} cannot be combined with --from`);
  }
  expect(requireFileOnly(line({ raw: { from: 'tasks.ndjson', wait: true } }))).toBe('tasks.ndjson');
});
