import { describe, expect, test } from '@jest/globals';
import { type CrontabSchedule, readCrontab } from '@reeve/schedules';
import * as fc from 'fast-check';

const TIME_ZONE = 'Europe/Berlin';
const lines = (...some: readonly string[]) => some.join('\n');
const read = (text: string) => readCrontab(text, { timeZone: TIME_ZONE });

/** The only schedule of a crontab. */
function only(text: string): CrontabSchedule {
  const { schedules, wrong } = read(text);
  expect({ wrong, schedules }).toMatchObject({ wrong: [], schedules: [expect.anything()] });
  return schedules[0] as CrontabSchedule;
}

describe('readCrontab() parses', () => {
  test.each<[string, string, object]>([
    [
      'mixed whitespace',
      '  0\t9  * *\tmon-fri \t  ls  -l ',
      { cron: '0 9 * * mon-fri', task: { argv: [], shell: 'ls  -l' } },
    ],
    ['@daily', '@daily ls', { cron: '@daily' }],
    ['a wildcard in a list', '*,5 *,1 * * *,7 ls', { cron: '*,5 *,1 * * *,7' }],
    ['a duplicate day', '0 9 * * sun,mon-wed,2,7 ls', { cron: '0 9 * * sun,mon-wed,2,7' }],
    ['a leading "-"', '-0 9 * * * ls', { cron: '0 9 * * *' }],
    ['a trailing comment, which the shell handles', '@daily ls # all', { task: { shell: 'ls # all' } }],
    ['"\\%" is the character', String.raw`@daily date +\%F\%T`, { task: { shell: 'date +%F%T' } }],
    ['"%" begins the input', '@daily cat%a%b', { task: { shell: "cat <<'END'\na\nb\nEND" } }],
    [
      'input that contains the here-document delimiter',
      '@daily cat%END%',
      { task: { shell: "cat <<'ENDE'\nEND\nENDE" } },
    ],
    ['"\\%" in the input', String.raw`@daily cat%100\%`, { task: { shell: "cat <<'END'\n100%\nEND" } }],
    [
      'input for two commands',
      "@daily cat; echo 'x'%a",
      { task: { shell: `/bin/sh -c 'cat; echo '\\''x'\\''' <<'END'\na\nEND` } },
    ],
    ['another shell', 'SHELL=/bin/bash\n@daily ls | wc', { task: { argv: ['/bin/bash', '-c', 'ls | wc'] } }],
    ['a home', 'HOME=/srv/app\n@daily ./run', { task: { shell: './run', cwd: '/srv/app', env: { HOME: '/srv/app' } } }],
    ['a zone', 'CRON_TZ=America/New_York\n@daily ls', { timeZone: 'America/New_York', task: { shell: 'ls' } }],
    ['random delays', 'RANDOM_DELAY=10\n@daily ls', { spreadMs: 600_000 }],
    ['Windows line endings', 'A=1\r\n@daily ls\r\n', { task: { shell: 'ls', env: { A: '1' } } }],
  ])('%s', (_, text, schedule) => {
    expect(only(text)).toMatchObject(schedule);
  });

  test.each([
    ['A=b', 'b'],
    ['A = b c ', 'b c'],
    ['A="b c "', 'b c '],
    ["'A' = ' b'", ' b'],
    ['A=$HOME/bin:$PATH', '$HOME/bin:$PATH'],
    ['A=b # no comment', 'b # no comment'],
    ['A=', ''],
    ["A=it's", "it's"],
  ])('%s', (variable, value) => {
    expect(only(`${variable}\n@daily ls`).task.env).toEqual({ A: value });
  });

  test('variables, which apply to the lines below them', () => {
    const { schedules } = read(lines('@daily a', 'A=1', '@daily b', 'A=2', '@daily c'));
    expect(schedules.map(({ task }) => task.env?.A)).toEqual([undefined, '1', '2']);
  });
});

describe('the name of an imported schedule', () => {
  test.each([
    ['/usr/local/bin/backup-db.sh --all', 'backup-db'],
    ['cd /srv/app && bin/rake db:clean > /dev/null 2>&1', 'rake-db-clean'],
    ['certbot renew --quiet', 'certbot-renew'],
    ['PATH=/x:$PATH sudo -u app nice -n 10 /opt/sync.py hourly', 'sync-hourly'],
    ['flock -n /tmp/lock -c "/opt/report weekly"', 'report-weekly'],
    ['timeout 5m /usr/bin/php /srv/artisan schedule:run', 'artisan-schedule-run'],
    ['python3 -m jobs.clean', 'jobs.clean'],
    ['test -x /opt/x || exit 0; /opt/x/run', 'exit'],
    ['/bin/sh -c "cd /x; ./go now"', 'go-now'],
    ['[ -d /x ] && { /opt/tidy; }', 'tidy'],
    ['bash', 'bash'],
    ['"$SCRIPT"', 'script'],
    ['备份', 'job'],
  ])('%s: %s', (command, name) => {
    expect(only(`@daily ${command}`).name).toBe(name);
  });

  test.each([
    ['# Nächtliche Größen', 'nachtliche-grossen'],
    ['# explains at length what is done here and why it is', 'run'],
    ['# one of\n# two lines', 'run'],
    ['# apart\n', 'run'],
    ['# 0 5 * * * /opt/old', 'run'],
    ['#A=1', 'run'],
    ['# -----', 'run'],
  ])('%j above it: %s', (comment, name) => {
    expect(only(`${comment}\n@daily /opt/run`).name).toBe(name);
  });

  test('is unique, and is not taken from a heading of several entries', () => {
    const { schedules } = read(lines('# Backups', '@daily /opt/a', '@daily /opt/b', '@weekly /opt/b'));
    expect(schedules.map(({ name }) => name)).toEqual(['a', 'b', 'b-2']);
  });
});

describe('a system crontab', () => {
  const entry = '5 3 * * * www-data /srv/clean-up --all';

  test.each([
    ['by a common user name', entry, 'www-data'],
    ['by its heading', '# m h dom mon dow user command\n5 3 * * * ada /srv/clean-up --all', 'ada'],
  ])('is detected %s', (_, text, user) => {
    const schedule = { name: 'clean-up', user, task: { shell: '/srv/clean-up --all' } };
    expect(read(text)).toMatchObject({ form: 'system', schedules: [schedule] });
  });

  test('is not detected if a command has no user', () => {
    expect(read(lines(entry, '@daily /opt/x')).form).toBe('user');
    expect(read('@daily backup all').form).toBe('user');
  });

  test.each([
    'nginx -s reload',
    'postgres -D /data',
    'nginx > /dev/null',
    'nginx 2>&1',
    'nginx && echo ok',
    '7z a x',
    'w',
  ])('is not detected from the command %s', (command) => expect(only(`0 3 * * * ${command}`).command).toBe(command));

  test('is not detected from a comment that mentions user names', () => {
    expect(only('# export each username\n@daily backup all').command).toBe('backup all');
  });

  test('rejects an entry without a user', () => {
    expect(readCrontab('@daily nginx -s reload', { timeZone: TIME_ZONE, form: 'system' }).wrong).toHaveLength(1);
  });

  test('can be selected explicitly', () => {
    const { schedules } = readCrontab('@daily backup all', { timeZone: TIME_ZONE, form: 'system' });
    expect(schedules).toMatchObject([{ user: 'backup', name: 'all' }]);
  });

  test('has its run-parts entries skipped', () => {
    const { schedules, leftOut } = read('17 * * * * root cd / && run-parts --report /etc/cron.hourly');
    expect([schedules, leftOut]).toEqual([[], [expect.objectContaining({ line: 1, text: '17 * * * * run-parts' })]]);
  });
});

test('readCrontab() reports skipped lines', () => {
  const { leftOut, wrong } = read(lines('MAILTO=ada', 'MAILTO=""', '@reboot /opt/agent', '# @reboot x'));
  expect(wrong).toEqual([]);
  expect(leftOut.map(({ line, text }) => [line, text])).toEqual([
    [1, 'MAILTO'],
    [3, '@reboot'],
  ]);
});

test.each([
  ['0 5 * * *', 'expected NAME=value'],
  ['ls -l', 'expected NAME=value'],
  ['0 0 */2 * MON ls', 'daemons disagree'],
  ['5/15 * * * * ls', 'write a range such as "5-59/15"'],
  ['61 * * * * ls', 'expected range 0-59'],
  ['~ 2 * * * ls', 'minute "~"'],
  ['A="b', 'closing quote is missing'],
  ['A="b" # c', 'comments on their own line'],
  ['0 0 3 * * * ls', 'sixth time field'],
  ['0 0 3 * * ? ls', 'sixth time field'],
  ['0 0 3 * * MON-FRI ls', 'sixth time field'],
  ['0 3 * * * 2027 ls', 'sixth time field'],
  ['0 3 * * * daemon /opt/run', '--form'],
  ['CRON_TZ=CET', 'Europe/Berlin'],
])('readCrontab() rejects %s: %s', (text, reason) => {
  const { schedules, wrong } = read(text);
  expect([schedules, wrong]).toEqual([
    [],
    [expect.objectContaining({ line: 1, reason: expect.stringContaining(reason) })],
  ]);
});

test('readCrontab() handles any text and produces valid, unique names', async () => {
  const piece = fc.constantFrom(
    '0 5 * * * ',
    '@daily ',
    '#',
    '%',
    '\\',
    '"',
    "'",
    '=',
    '\n',
    '\r\n',
    '\t',
    'A',
    'root ',
    '/',
    '&& ',
    'ü',
    '-',
  );
  await fc.assert(
    fc.property(fc.array(fc.oneof(piece, fc.string({ unit: 'binary', maxLength: 5 })), { maxLength: 40 }), (pieces) => {
      const text = pieces.join('');
      const { schedules, leftOut, wrong } = read(text);
      const names = schedules.map(({ name }) => name);
      expect(names.filter((name) => !/^[a-z0-9._-]{1,128}$/.test(name))).toEqual([]);
      expect(new Set(names).size).toBe(names.length);
      const places = [...schedules, ...leftOut, ...wrong].map(({ line }) => line);
      expect(new Set(places).size).toBe(places.length);
      expect(read(text)).toEqual({ form: expect.anything(), schedules, leftOut, wrong });
    }),
    { numRuns: 250 },
  );
});
