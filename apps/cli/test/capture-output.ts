import { Writable } from 'node:stream';
import { colorsFor } from '../src/output/colors.ts';
import { Output } from '../src/output/output.ts';

/** An output whose streams are pipes. `written` collects their text. */
export function captureOutput(format: Output['format'] = 'text') {
  const written = { stdout: '', stderr: '' };
  const collect = (name: keyof typeof written) =>
    new Writable({
      write(data, _encoding, done) {
        written[name] += String(data);
        done();
      },
    });
  const streams = { stdout: collect('stdout'), stderr: collect('stderr') };
  const output = new Output({ ...streams, format, colors: colorsFor({ isTTY: false, env: {} }), columns: undefined });
  return { output, written };
}
