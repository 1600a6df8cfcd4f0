import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { temporaryDirectory } from '@reeve/testkit';
import { alike, inWordsOf } from '../documentation/output.ts';
import { examplesIn } from '../documentation/page.ts';
import { succeedsInNamespaces, Terminal } from '../terminal.ts';

const checkout = fileURLToPath(new URL('../../..', import.meta.url));
const page = readFileSync(join(checkout, 'docs/operations/three-machines.md'), 'utf8');
const examples = examplesIn('three-machines.md', page.replaceAll('10.0.0.', '127.0.0.'));

const EXAMPLE_MS_MAX = 150_000;

/** Simulates three bare Debian machines. `machines/bin` has stand-ins for the commands that the guide uses. */
const MACHINES = `ip link set lo up && mount -t tmpfs tmpfs "$WORLD" && mkdir "$WORLD/home" && cd "$WORLD/home" &&
switch-on a 127.0.0.1 && switch-on b 127.0.0.2 && switch-on c 127.0.0.3`;
const ANOTHER_B = 'rm -r "$WORLD/127.0.0.2" && switch-on b 127.0.0.2';
const NOTHING_SAID = { code: 0, printed: '', remarks: '' };

const world = temporaryDirectory();
const env = {
  CHECKOUT: checkout,
  WORLD: world,
  HOME: `${world}/home`,
  NO_COLOR: '1',
  PATH: `${fileURLToPath(new URL('../machines/bin', import.meta.url))}:${process.env.PATH}`,
};

const isPermitted = succeedsInNamespaces(MACHINES, env);
if (!isPermitted)
  process.stderr.write('SKIPPED: machines of their own need root and Linux, with iproute2 and systemd\n');

(isPermitted ? describe : describe.skip)('the page about three machines', () => {
  let terminal: Terminal;

  beforeAll(async () => {
    terminal = new Terminal(env, EXAMPLE_MS_MAX);
    expect(await terminal.type(MACHINES)).toEqual(NOTHING_SAID);
  }, 60_000);

  test.each(examples)(
    '$title prints the documented output',
    async ({ source, output }) => {
      if (source.startsWith('setup $b')) expect(await terminal.type(ANOTHER_B)).toEqual(NOTHING_SAID);
      const { code, printed, remarks } = await terminal.type(source);
      const expected = alike(output ?? printed);
      // A missing machine changes the exit code.
      const isDegraded = output?.includes('degraded') ?? false;
      expect({ printed: inWordsOf(expected, alike(printed)), code, remarks }).toEqual({
        printed: expected,
        code: isDegraded ? 1 : 0,
        remarks,
      });
    },
    EXAMPLE_MS_MAX + 10_000,
  );

  test(
    "the cluster also survives the loss of the leader's machine",
    async () => {
      const { printed } = await terminal.type('npx reeve coordinator status');
      const [, leader] = /healthy: leader (\S+):2281,/.exec(printed) ?? [];
      const lines = `ssh root@${leader} poweroff; npx reeve submit greet --payload '{"name": "Eve"}' --wait`;
      expect(await terminal.type(lines)).toMatchObject({ code: 0, printed: expect.stringMatching(/^"hello Eve, /) });
    },
    EXAMPLE_MS_MAX + 10_000,
  );
});
