import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, jest, test } from '@jest/globals';
import { eventually, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';
import { parseFailure } from '../json-output.ts';

// Each test starts several processes.
jest.setTimeout(60_000);

let address = '';

beforeAll(async () => {
  const box = ['--port', '0', '--data-dir', join(temporaryDirectory(), 'data'), '--masters', '1', '--workers', '1'];
  const up = await startProcess(reeve('up', '--no-history', '--json', ...box), {
    ready: /"connect".*\n/,
    readyDeadlineMs: 60_000,
  });
  address = (JSON.parse(up.stdout) as { connect: string }).connect;
}, 90_000);

async function run(...words: readonly string[]) {
  const child = new TestProcess(reeve('schedules', ...words), {
    env: { REEVE_CONNECT: address, NO_COLOR: '1', TZ: 'UTC' },
  });
  const { code } = await child.exited;
  return { code, stdout: child.stdout, stderr: child.stderr };
}

const NIGHTLY = ['put', 'nightly', '--cron', '30 2 * * *', '--zone', 'Europe/Berlin', '--', 'echo', 'done'];

describe('reeve schedules', () => {
  test('put says when it is due, in the zone and in UTC, and changes nothing the second time', async () => {
    const { stdout } = await run(...NIGHTLY);
    const [first, head, ...ticks] = stdout.trimEnd().split('\n');
    expect(first).toBe('nightly created: 30 2 * * *  Europe/Berlin');
    expect(head).toMatch(/^Europe\/Berlin +UTC$/);
    expect(ticks).toHaveLength(5);
    expect(ticks[0]).toMatch(/ 02:30 {2}.* 0[01]:30 {2}in /);
    expect((await run(...NIGHTLY)).stdout).toMatch(/^nightly unchanged/);
  });

  test('run, backfill, pause and delete do what they say', async () => {
    await run(...NIGHTLY);
    expect(await run('run', 'nightly', '--wait')).toMatchObject({ code: 0, stdout: 'done\n' });
    const span = ['--from', '2026-03-28', '--to', '2026-03-30'];
    const dry = await run('backfill', 'nightly', ...span, '--dry-run');
    expect(dry.stdout.replaceAll(/ {2}\S+$/gm, '')).toBe('Sat 2026-03-28 02:30\nSun 2026-03-29 03:30\n');
    expect((await run('backfill', 'nightly', ...span, '--parallel', '2')).stdout).toBe(dry.stdout);
    const wrong = { '2026-03-28': 'start', '2999-01-01': 'future' };
    for (const [to, message] of Object.entries(wrong)) {
      const refused = await run('backfill', 'nightly', '--from', '2026-03-28', '--to', to);
      expect(refused).toMatchObject({ code: 2, stdout: '', stderr: expect.stringContaining(message) });
    }
    expect((await run('pause', 'nightly', '-m', 'the disk is full')).stdout).toContain('the disk is full');
    expect((await run('list')).stdout).toMatch(/nightly .* paused .*the disk is full\n/);
    expect((await run('resume', 'nightly')).stdout).toMatch(/^nightly {2}next /);
    expect(await run('delete', 'nightly', 'other')).toEqual({
      code: 3,
      stdout: 'nightly  deleted\n',
      stderr: expect.stringMatching(/"other".*"reeve schedules list"/s),
    });
  });

  test('apply follows a file, and --prune takes away only what came from it', async () => {
    const file = join(temporaryDirectory(), 'schedules.yaml');
    const write = (...names: readonly string[]) =>
      writeFileSync(file, names.map((name) => `${name}: {every: 1d, late: 1h, task: {argv: [ls]}}\n`).join(''));
    const results = async (...words: readonly string[]) => {
      const { stdout } = await run('apply', file, '--json', ...words);
      const reports = stdout.split('\n').flatMap((line) => (line === '' ? [] : [JSON.parse(line)]));
      return Object.fromEntries(reports.map(({ name, result }) => [name, result]));
    };
    await run('put', 'by-hand', '--every', '1d', '--', 'ls');
    write('a', 'b');
    expect(await results('--dry-run')).toEqual({ a: 'created', b: 'created' });
    expect(await results()).toEqual({ a: 'created', b: 'created' });
    await run('pause', 'a');
    write('a', 'c');
    expect(await results()).toEqual({ a: 'unchanged', b: 'left', c: 'created' });
    expect(await results('--prune')).toEqual({ a: 'unchanged', b: 'deleted', c: 'unchanged' });
    write();
    expect(parseFailure(await run('apply', file, '--prune', '--json'))).toMatchObject({
      exitCode: 5,
      code: 'refused',
      advice: expect.stringContaining('--source'),
    });
    expect((await run('list')).stdout).toMatch(/^a .*paused.*\nby-hand .*\nc /m);
    await run('delete', 'a', 'c', 'by-hand');
  });

  test('import crontab says what each line became, and changes nothing the second time', async () => {
    const file = join(temporaryDirectory(), 'ada.crontab');
    // As an editor of Windows saves it.
    const lines = ['MAILTO=ada', 'GREETING="hi  there"', '@daily cat; echo "$GREETING"%50\\%', '@reboot agent'];
    writeFileSync(file, `\ufeff${lines.join('\r\n')}\r\n`, 'utf16le');
    const first = await run('import', 'crontab', file, '--zone', 'Europe/Berlin');
    expect(
      first.stdout
        .trimEnd()
        .split('\n')
        .map((line) => line.trim().split(/ {2,}/)),
    ).toEqual([
      ['LINE', 'SCHEDULE', 'RESULT', 'NEXT', 'WHEN', 'COMMAND'],
      ['1', 'MAILTO', 'skipped', '-', expect.stringContaining('reeve tasks get')],
      ['3', 'cat', 'created', expect.stringMatching(/^in /), '@daily', 'cat; echo "$GREETING"'],
      ['4', '@reboot', 'skipped', '-', expect.stringContaining('@reboot')],
    ]);
    expect(first.stderr).toMatch(/Europe\/Berlin.*\n.*crontab/);
    expect(await run('run', 'cat', '--wait')).toMatchObject({ code: 0, stdout: '50%\nhi  there\n' });
    expect((await run('import', 'crontab', file, '--zone', 'Europe/Berlin')).stdout).toMatch(/ cat +unchanged /);

    const other = join(temporaryDirectory(), 'bob.crontab');
    writeFileSync(other, '@hourly cat\n');
    const taken = { code: 5, stderr: expect.stringContaining('--prefix') };
    expect(await run('import', 'crontab', other)).toMatchObject(taken);
    expect((await run('import', 'crontab', other, '--prefix', 'bob-')).stdout).toMatch(/ bob-cat +created /);
    writeFileSync(other, '@hourly cat\n* * * cat\n0 0 */2 * mon cat\n');
    expect(await run('import', 'crontab', other)).toMatchObject({
      code: 2,
      stderr: expect.stringMatching(/line 2: .*\n.*line 3 \(0 0 \*\/2 \* mon\): /),
    });
    await run('delete', 'cat', 'bob-cat');
  });

  test.each([
    [
      'the task that is in the way',
      ['--', 'sleep', '1000'],
      /running .* skipped .* because task [0-9a-f-]{36} is running on /,
    ],
    [
      'who is missing',
      ['--queue', 'nobody', '--', 'ls'],
      /waiting .* task [0-9a-f-]{36} is waiting: no worker serves queue /,
    ],
    ['why the last task failed', ['--', 'no-such-command'], /failed .* command not found/],
  ])('list names %s', async (what, words, note) => {
    // The tasks of one name run one after the other, also when it is made anew.
    const name = what.replaceAll(' ', '-');
    await run('put', name, '--every', '1s', ...words);
    const told = async () => note.test((await run('list')).stdout);
    await eventually(told, { what: `the list says ${note}`, deadlineMs: 30_000 });
    await run('delete', name);
  });

  test.each([
    [['--cron', '30', '2', 'file', 'file', '--', 'x'], 'in quotes'],
    [['--cron', '0 0 30 2 *', '--', 'x'], 'never fires'],
    [['--cron', '@daily', '--zone', 'CET', '--', 'x'], 'Europe/Berlin'],
    [['--cron', '@daily', '--from', 'soon', '--', 'x'], '2026-12-31'],
    [['--cron', '@daily', '--from', '2030-01-02', '--to', '2030-01-01', '--', 'x'], 'must be after'],
    [['--cron', '“30 2 * * *”', '--', 'x'], 'remove the quotes'],
    [['--every', '2y', '--', 'x'], 'cron expression'],
    [['--every', '1h'], 'requires a task'],
    [['--', 'x'], 'requires --cron'],
  ])('put %j is refused with advice', async (words, advice) => {
    expect(await run('put', 'wrong', ...words)).toMatchObject({ code: 2, stderr: expect.stringContaining(advice) });
  });
});
