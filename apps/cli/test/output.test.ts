import { getEventListeners } from 'node:events';
import { Writable } from 'node:stream';
import { expect, test } from '@jest/globals';
import picocolors from 'picocolors';
import { Output } from '../src/output/output.ts';

/** Output to a reader that is behind after each line, and then says this. */
function slowlyRead(error?: Error): Output {
  const stdout = new Writable({ highWaterMark: 1, write: (_data, _encoding, done) => setImmediate(done, error) });
  const colors = picocolors.createColors(false);
  return new Output({ format: 'text', colors, stdout, stderr: new Writable(), columns: undefined });
}

test('nothing is left of waiting for a slow reader, however often that happens', async () => {
  const output = slowlyRead();
  for (let line = 0; line < 20; line += 1) await output.line('a line');
  expect(getEventListeners(output.gone, 'abort')).toEqual([]);
});

test('a reader that goes away ends the wait for it, and is no error', async () => {
  const output = slowlyRead(Object.assign(new Error('broken pipe'), { code: 'EPIPE' }));
  await output.line('a line');
  expect(output.gone.aborted).toBe(true);
});
