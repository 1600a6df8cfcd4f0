import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { type Engine, startProcess, startReeveCoordinator, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

const SECRET = 'hunter2';

let engine: Engine;

beforeAll(async () => {
  engine = await startReeveCoordinator();
}, 30_000);

/** Runs a command. `AT` in its arguments and variables is replaced by the coordinator's address. */
async function run(words: readonly string[], env: Readonly<Record<string, string>> = {}) {
  const placed = (text: string) => text.replace('AT', engine.address);
  const variables = Object.entries({ REEVE_CONNECT: 'AT', ...env }).map(([name, value]) => [name, placed(value)]);
  const child = new TestProcess(reeve(...words.map(placed)), { env: Object.fromEntries(variables) });
  const { code } = await child.exited;
  return { code, said: `${child.stdout}${child.stderr}` };
}

function fileWith(text: string): string {
  const file = join(temporaryDirectory(), 'file');
  writeFileSync(file, text);
  return file;
}

describe('a usage error does not echo possible secrets', () => {
  test.each<readonly [says: string, words: readonly string[], env: Readonly<Record<string, string>>]>([
    ['--auth', ['status', '--auth', SECRET], {}],
    ['--auth', ['status', `--auth=${SECRET}`, '--log-level', 'debug'], {}],
    ['--auth', ['status', '--auth', `a\n${SECRET}`], {}],
    ['--auht', ['status', `--auht=digest:me:${SECRET}`], {}],
    ['REEVE_AUTH', ['status'], { REEVE_AUTH: SECRET }],
    ['--from-auth', ['migrate', '--from', 'AT', '--to', 'AT', '--from-auth', SECRET], {}],
    ['pass credentials in', ['status', '--connect', `me:${SECRET}@AT`], {}],
    ['pass credentials in', ['status'], { REEVE_CONNECT: `zk://me:${SECRET}@AT` }],
    ['--env', ['submit', '--env', SECRET, '--', 'true'], {}],
    ['--payload is not JSON', ['submit', 'x', '--payload', `{"password": ${SECRET}}`], {}],
    ['is not KEY=VALUE', ['config', 'set', 'password=', SECRET], {}],
    ['ACL entry', ['znode', 'create', '/x', '--acl', `digest:me:${SECRET}`], {}],
    ['probe', ['service', 'register', 's', '--address', 'AT', '--probe', `ftp://me:${SECRET}@AT`], {}],
    ['Cannot run "mysql…"', ['lock', 'x', '--', `mysql -p${SECRET}`], {}],
  ])('%s: %j %j', async (says, words, env) => {
    const { code, said } = await run(words, env);
    expect(code).not.toBe(0);
    expect(said).toContain(says);
    expect(said).not.toContain(SECRET);
  });

  test('an error about a file does not echo its line', async () => {
    for (const words of [
      ['status', '--auth', `@${fileWith(SECRET)}`],
      ['submit', '--from', fileWith(`{"handler": "x", "payload": {"token": ${SECRET}}}`)],
    ]) {
      expect((await run(words)).said).not.toContain(SECRET);
    }
  });
});

test('a worker logs the program of a failed command, but not its arguments', async () => {
  const worker = await startProcess(reeve('worker', '--commands', '--connect', engine.address), {
    ready: /started, connected to/,
  });
  await startProcess(reeve('master', '--connect', engine.address), { ready: /started, connected to/ });
  const lines = [
    [['--shell', `: ${SECRET}; exit 3`], 'The shell command exited with code 3'],
    [['--', 'ls', `/${SECRET}`], '"ls" exited with code 2'],
    [['--', `no-such-program ${SECRET}`], '"no-such-program…" could not be started'],
    [['--', `TOKEN=${SECRET}`, 'ls'], '"TOKEN…" could not be started'],
  ] as const;
  await Promise.all(lines.map(([words]) => run(['submit', '--wait', ...words])));
  const log = worker.stderr.replaceAll('\\"', '"');
  for (const [, told] of lines) expect(log).toContain(told);
  expect(log).not.toContain(SECRET);
}, 60_000);

/** A shell line that searches the command lines and environments of a task's ancestors, except process 1. */
const lookFor = (text: string) =>
  `p=$PPID; while [ "$p" -gt 1 ]; do for f in environ cmdline; do grep -qa '${text}' /proc/$p/$f && echo "in $f of $p"; done; p=$(ps -o ppid= -p $p | tr -d ' '); done; echo looked`;

describe('reeve up', () => {
  const start = async (words: readonly string[], env: Readonly<Record<string, string>>) => {
    const data = join(temporaryDirectory(), 'data');
    const up = await startProcess(
      reeve('up', '--no-history', '--port', '0', '--data-dir', data, '--masters', '1', ...words),
      {
        env,
        ready: /Reeve is up/,
        readyDeadlineMs: 60_000,
      },
    );
    const [, address = ''] = await up.line(/up at (\S+):/);
    return async (line: string) => {
      const child = new TestProcess(reeve('submit', '--connect', address, '--wait', '--shell', line), {});
      await child.exited;
      return child.stdout;
    };
  };

  test.each([
    ['a variable', [], { REEVE_AUTH: `digest:me:${SECRET}` }],
    ['an option', ['--auth', `digest:me:${SECRET}`], {}],
  ])(
    'hides a password given by %s from tasks',
    async (_, words, env) => {
      const shell = await start(words, env);
      // The pattern is written so that the search does not match itself.
      expect(await shell(lookFor(`${SECRET.slice(0, -1)}[2]`))).toBe('looked\n');
    },
    90_000,
  );

  (process.getuid?.() === 0 ? test : test.skip)(
    'runs tasks as another user, who can read nothing of ours',
    async () => {
      const shell = await start(['--run-as', 'nobody'], {});
      expect(await shell('id -un; cat /proc/$(ps -o ppid= -p $PPID)/environ || echo refused')).toBe(
        'nobody\nrefused\n',
      );
    },
    90_000,
  );
});
