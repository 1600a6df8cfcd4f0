import { spawnSync } from 'node:child_process';
import { expect, test } from '@jest/globals';
import { eventually, startProcess } from '@reeve/testkit';

const node = process.execPath;

test('startProcess() resolves when the ready line appears', async () => {
  const ready = /listening on (\d+)/;
  const started = await startProcess([node, '-e', 'console.log("listening on 7"); setInterval(() => {}, 1000)'], {
    ready,
  });
  expect((await started.line(ready))[1]).toBe('7');
  expect(started.running).toBe(true);
  await started.stop();
  expect(started.running).toBe(false);
});

test('startProcess() fails at once, with the output, if the process exits first', async () => {
  const starting = startProcess([node, '-e', 'console.error("no disk"); process.exit(3)'], { ready: /never/ });
  await expect(starting).rejects.toMatchObject({ code: 'process_failed', message: expect.stringContaining('no disk') });
});

test('the answer callback replies to each output line', async () => {
  const script = `require('node:readline').createInterface({ input: process.stdin })
    .on('line', (line) => { console.log('heard ' + line); process.exit(); });
    console.log('how much?');`;
  const answer = (line: string) => (line === 'how much?' ? '42' : undefined);
  await (await startProcess([node, '-e', script], { answer })).line(/heard 42/);
});

test('a missing program exits with 127', async () => {
  const missing = await startProcess(['/does/not/exist']);
  expect(await missing.exited).toEqual({ code: 127, signal: null });
});

test('kill() also kills child processes', async () => {
  const script = `
    const { spawn } = require('node:child_process');
    spawn(process.execPath, ['-e', 'console.log("child"); setInterval(() => {}, 1000)'], { stdio: 'inherit' });
    setInterval(() => {}, 1000);`;
  const parent = await startProcess([node, '-e', script]);
  await parent.line(/child/);
  parent.kill('SIGKILL');
  // The output closes only when the child, which shares the pipe, has exited too.
  expect((await parent.exited).signal).toBe('SIGKILL');
});

test('a process does not outlive a test that is killed', async () => {
  const testkit = new URL('../dist/index.js', import.meta.url).href;
  const script = `
    import { startProcess } from '${testkit}';
    const other = await startProcess(['true'], {});
    await other.exited;
    const child = await startProcess([process.execPath, '-e', 'setInterval(() => {}, 1000)']);
    console.log('child ' + child.pid);`;
  const killed = await startProcess([node, '--input-type=module', '-e', script]);
  const [, child] = await killed.line(/child (\d+)/);
  killed.kill('SIGKILL');
  await eventually(() => stateOf(Number(child)) === 'gone', { what: 'the child is killed as well' });
});

/** A killed process whose parent has exited may remain a zombie. */
function stateOf(pid: number): 'gone' | 'alive' {
  const status = spawnSync('ps', ['-o', 'stat=', '-p', String(pid)], { encoding: 'utf8' }).stdout.trim();
  return status === '' || status.startsWith('Z') ? 'gone' : 'alive';
}
