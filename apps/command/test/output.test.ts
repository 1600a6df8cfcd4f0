import { getEventListeners } from 'node:events';
import { Writable } from 'node:stream';
import { expect, test } from '@jest/globals';
import { colorsFor } from '../src/output/colors.ts';
import { Output } from '../src/output/output.ts';

/** An output whose reader applies backpressure on every line, and optionally fails. */
function slowlyRead(error?: Error): Output {
  const stdout = new Writable({ highWaterMark: 1, write: (_data, _encoding, done) => setImmediate(done, error) });
  const colors = colorsFor({ isTTY: false, env: {} });
  return new Output({ format: 'text', colors, stdout, stderr: new Writable(), columns: undefined });
}

test('Output leaks no listeners while waiting for a slow reader', async () => {
  const output = slowlyRead();
  for (let line = 0; line < 20; line += 1) await output.line('a line');
  expect(getEventListeners(output.gone, 'abort')).toEqual([]);
});

test('Output treats a closed pipe as the end of output, not as an error', async () => {
  const output = slowlyRead(Object.assign(new Error('broken pipe'), { code: 'EPIPE' }));
  await output.line('a line');
  expect(output.gone.aborted).toBe(true);
});
