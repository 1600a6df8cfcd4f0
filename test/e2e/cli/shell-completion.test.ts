import { execFileSync } from 'node:child_process';
import { chmodSync, existsSync, mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { createServer } from 'node:net';
import { delimiter, join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { afterAll, beforeAll, describe, expect, test } from '@jest/globals';
import { connect } from '@reeve/client';
import { atTestEnd, eventually, startProcess, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

const handlers = fileURLToPath(new URL('../fixtures/cli-handlers.mjs', import.meta.url));
/** A name that every shell would expand unless it is quoted. */
const ODD = `it's $HOME: "a" \`b\` !1 *`;
/** Completion waits half a second for names, which a loaded machine can exceed. This makes it half a minute. */
const SLOW_TIMERS = {
  NODE_OPTIONS:
    "--import=data:text/javascript,if(process.argv[2]==='__complete'){const{setTimeout}=globalThis;globalThis.setTimeout=(run,ms)=>setTimeout(run,60*ms)}",
};
let address = '';

beforeAll(async () => {
  const dataDir = join(temporaryDirectory(), 'data');
  const argv = reeve('up', '--no-history', '--port', '0', '--data-dir', dataDir, '--workers', '1', '--masters', '1');
  const up = await startProcess([...argv, '--handlers', handlers], {
    ready: /Reeve is up at \S+:/,
    readyDeadlineMs: 60_000,
  });
  address = /up at (\S+):/.exec(up.stdout)?.[1] ?? '';
  const client = await connect({ servers: address });
  const paths = ['/odd', `/odd/${ODD}`, '/reeve/locks', '/reeve/locks/night:ly'];
  for (const path of paths) await client.create(path, Buffer.from('found it'));
  await client.close();
  await run(['submit', 'add', '--queue', 'mail']);
  await run(['config', 'set', 'shop/max=3', 'shop/min=1']);
  await run(['queue', 'put', 'par:cels', 'a']);
  await run(['schedules', 'put', 'nightly', '--cron', '@daily', '--', 'ls']);
}, 90_000);

async function run(words: readonly string[], env = {}): Promise<TestProcess> {
  const child = new TestProcess(reeve(...words), { env: { ...env, REEVE_CONNECT: address } });
  expect({ ...(await child.exited), stderr: child.stderr }).toMatchObject({ code: 0 });
  return child;
}

describe('names from the running cluster', () => {
  const uuid = expect.stringMatching(/^[0-9a-f-]{36}$/);
  test.each<[string, readonly unknown[]]>([
    ['submit ', ['add', 'fail', 'untilCancelled']],
    ['submit --queue ', ['default', 'mail']],
    ['tasks list --queue=', ['--queue=default', '--queue=mail']],
    ['worker --queues mail ', ['default', 'mail']],
    ['tasks get ', [uuid]],
    ['tasks list --before ', [uuid]],
    ['config get ', ['shop/max', 'shop/min']],
    ['config delete shop/max ', ['shop/min']],
    ['config set ', ['shop/max=', 'shop/min=']],
    ['queue take ', ['par:cels']],
    ['schedules pause ', ['nightly']],
    ['lock --shared ', ['night:ly']],
    ['znode get /odd/', [`/odd/${ODD}`]],
  ])('are offered after "reeve %s"', async (line, names) => {
    const { stdout } = await run(['__complete', 'zsh', ...line.split(' ')], SLOW_TIMERS);
    const [, ...rows] = stdout.trimEnd().split('\n');
    expect(rows.map((row) => row.split('\t')[0])).toEqual(names);
  });

  test('are fetched from the address on the command line, and omitted silently if it is unreachable', async () => {
    const mute = createServer(() => {}).listen(0, '127.0.0.1');
    atTestEnd(() => void mute.close());
    await eventually(() => mute.listening, { what: 'the unresponsive server listens' });
    const asked = new Promise((resolve) => mute.once('connection', resolve));
    const { port } = mute.address() as { port: number };
    const { stdout, stderr } = await run(['__complete', 'zsh', 'znode', 'get', '-c', `127.0.0.1:${port}`, '/']);
    await asked;
    expect({ stdout, stderr }).toEqual({ stdout: 'open\n', stderr: '' });
  });
});

/** Returns the documented line that installs completion for a shell. */
function installing(shell: string): string {
  const manual = readFileSync(new URL('../../../docs/reference/configuration.md', import.meta.url), 'utf8');
  return new RegExp(`^(echo .*) # ${shell}$`, 'm').exec(manual)?.[1] ?? '';
}

const isInstalled = (name: string) =>
  (process.env.PATH ?? '').split(delimiter).some((folder) => existsSync(join(folder, name)));

// `script` gives a shell a terminal.
describe.each(['bash', 'zsh', 'fish'].filter((shell) => isInstalled(shell) && isInstalled('script')))('%s', (shell) => {
  let terminal: TestProcess;

  beforeAll(async () => {
    const home = temporaryDirectory();
    const bin = join(home, 'bin');
    mkdirSync(bin);
    // Without this directory, fish generates completions for the whole system.
    mkdirSync(join(home, '.local/share/fish/generated_completions'), { recursive: true });
    writeFileSync(join(bin, 'reeve'), `#!/bin/sh\nexec '${reeve().join("' '")}' "$@"\n`);
    chmodSync(join(bin, 'reeve'), 0o755);
    const PATH = `${bin}${delimiter}${process.env.PATH}`;
    const env = { ...SLOW_TIMERS, PATH, HOME: home, TERM: 'xterm', REEVE_CONNECT: address, NO_COLOR: '1' };
    execFileSync(shell, ['-c', installing(shell)], { env: { ...process.env, ...env } });
    terminal = new TestProcess(['script', '-qec', `${shell} -i`, '/dev/null'], { env, answer: () => undefined });
    await terminal.line(/\S/);
  }, 60_000);

  // A shell writes to its home directory until it has exited.
  afterAll(async () => {
    const isOver = () => {
      if (terminal.running) terminal.write('\u0015exit\r');
      return !terminal.running;
    };
    await eventually(isOver, { what: `${shell} ends`, deadlineMs: 20_000 });
  }, 30_000);

  /** Types a line that contains a tab, and waits for the expected output. */
  const type = (line: string, answer: RegExp) => {
    const seen = terminal.stdout.length;
    const typed = async () => {
      terminal.write(line);
      return eventually(() => answer.test(terminal.stdout.slice(seen)), { what: `${answer}`, deadlineMs: 8_000 });
    };
    return eventually(typed, { what: `${line} comes to ${answer}: ${terminal.stdout}`, deadlineMs: 40_000 });
  };

  test('completes a command and its option', () => type('reeve stat\t--js\t', /"masters":1/));

  test('quotes a completed name correctly', () => type('reeve znode get /odd/i\t', /found it/));

  test('completes a name with a colon', () => type('reeve queue stats par:\t--json', /"queue":"par:cels"/));
});
