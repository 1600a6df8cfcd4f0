import { spawnSync } from 'node:child_process';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { eventually, startReeveCoordinator, TestProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

/** Starts a program as process 1, as in a container without an init. */
const CONTAINED = ['unshare', '--pid', '--fork', '--mount-proc', '--kill-child'];
const [unshare = '', ...options] = CONTAINED;
const isPermitted = spawnSync(unshare, [...options, 'true']).status === 0;

/** Orphans a short-lived process, and waits until it has been reaped. */
const LEAVES_ONE = `
(setsid sh -c 'echo $$ > "$0"' "$0" &)
until [ -s "$0" ]; do sleep 0.02; done
while kill -0 "$(cat "$0")" 2>/dev/null; do sleep 0.02; done
grep -qa 'hunter[2]' /proc/1/environ && echo shown
echo buried
trap 'echo stopped; exit' TERM
while :; do sleep 0.02; done`;

(isPermitted ? test : test.skip)(
  'as PID 1, reeve reads standard input',
  () => {
    const argv = [...options, ...reeve('submit', '--from', '-', '--json')];
    const { status, stderr } = spawnSync(unshare, argv, { input: '{}\n', encoding: 'utf8' });
    // An empty input would be valid, so this error shows that the line was read.
    expect([status, JSON.parse(stderr)]).toMatchObject([2, { error: { code: 'input_invalid' } }]);
  },
  60_000,
);

(isPermitted ? test : test.skip)(
  'as PID 1, reeve reaps zombies, hides its password and stops on SIGTERM',
  async () => {
    const { address } = await startReeveCoordinator({ tickMs: 500 });
    const command = [
      'lock',
      'one',
      '--connect',
      address,
      '--',
      'sh',
      '-c',
      LEAVES_ONE,
      join(temporaryDirectory(), 'pid'),
    ];
    const container = new TestProcess([...CONTAINED, ...reeve(...command)], {
      env: { REEVE_AUTH: 'digest:me:hunter2' },
    });
    await container.line(/buried/);
    const one = Number(spawnSync('ps', ['-o', 'pid=', '--ppid', `${container.pid}`], { encoding: 'utf8' }).stdout);
    process.kill(one, 'SIGTERM');
    await eventually(() => !container.running, { what: 'the container exits' });
    expect(container.stdout).toBe('buried\nstopped\n');
    expect(await container.exited).toEqual({ code: 130, signal: null });
  },
  60_000,
);
