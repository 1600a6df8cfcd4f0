import { execFileSync } from 'node:child_process';
import { writeFileSync } from 'node:fs';
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { Readable } from 'node:stream';
import { describe, expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { countTasks, readTasks } from '../../src/input/lines.ts';
import { openRepeatable } from '../../src/input/repeatable-input.ts';

const { signal } = new AbortController();

/** Counts and then reads the tasks of a file or of standard input, as `--from` does. */
async function readAll(file: string, text = '', warnings: string[] = []) {
  const input = await openRepeatable(file, { stdin: Readable.from([Buffer.from(text)]), signal });
  try {
    const count = await countTasks(input, (warning) => warnings.push(warning));
    const tasks: unknown[] = [];
    for await (const task of readTasks(input)) tasks.push(task);
    return { count, tasks };
  } finally {
    await input.close();
  }
}

function writeTasks(bytes: string | Buffer): string {
  const file = join(temporaryDirectory(), 'tasks.ndjson');
  writeFileSync(file, bytes);
  return file;
}

describe('--from validates and then reads its input', () => {
  const text = '{"handler":"a"}\n\n{"handler":"b"}\r\n';
  const expected = { count: 2, tasks: [{ handler: 'a' }, { handler: 'b' }] };

  test('from a file', async () => expect(await readAll(writeTasks(text))).toEqual(expected));

  test('from standard input', async () => expect(await readAll('-', text)).toEqual(expected));

  test('and refuses two spellings of one option', async () => {
    const reading = readAll('-', '{"handler":"a","timeout":"2s","timeoutMs":5}');
    await expect(reading).rejects.toThrow('both "timeout" and "timeoutMs"');
  });

  test('from a named pipe', async () => {
    const pipe = join(temporaryDirectory(), 'pipe');
    execFileSync('mkfifo', [pipe]);
    const [read] = await Promise.all([readAll(pipe), writeFile(pipe, text)]);
    expect(read).toEqual(expected);
  });
});

describe('--from rejects invalid input before submitting', () => {
  test('with the number and the problem of each invalid line', async () => {
    const lines = [
      '{"argv":["true"]}',
      '{"argv":["true"],"priority":5000}',
      '',
      '{"argv":["true"],"queue":"my queue"}',
      '{"argv":["true"],"retries":-1}',
      '{"argv":["true"],"once":true,"retries":2}',
      '{"argv":["true"],"id":"42"}',
      '{"argv":[]}',
      'nonsense',
    ];
    const failure = await readAll('-', lines.join('\n')).catch((error: Error) => error.message.split('\n'));
    expect(failure).toEqual([
      expect.stringMatching(/^standard input: line 2: `priority` .* got 5000/),
      expect.stringMatching(/^standard input: line 4: Invalid queue name "my queue"/),
      expect.stringMatching(/^standard input: line 5: `retries` .* got -1/),
      expect.stringMatching(/^standard input: line 6: An at-most-once task cannot have retries/),
      expect.stringMatching(/^standard input: line 7: Invalid task id "42"/),
      expect.stringMatching(/^standard input: line 8: The command is empty/),
      expect.stringMatching(/^standard input: line 9 is not JSON/),
    ]);
  });

  test('and lists at most 20 lines', async () => {
    const failure = await readAll('-', '{}\n'.repeat(50)).catch((error: Error) => error.message.split('\n'));
    expect(failure).toHaveLength(21);
    expect(failure).toContain('and 30 more invalid lines');
  });

  test('when the file does not exist', async () => {
    await expect(readAll('/no/such/file')).rejects.toMatchObject({
      code: 'usage',
      message: expect.stringContaining('/no/such/file'),
    });
  });
});

test('--from warns once per field about a duration without a unit', async () => {
  const warnings: string[] = [];
  const lines = ['{"handler":"h","payload":{"delay":1}}', '{"argv":["a"],"timeout":30}', '{"argv":["b"],"timeout":30}'];
  expect(await readAll('-', lines.join('\n'), warnings)).toMatchObject({ tasks: [{}, { timeoutMs: 30 }, {}] });
  expect(warnings).toEqual([expect.stringContaining('line 2 has "timeout: 30"')]);
});
