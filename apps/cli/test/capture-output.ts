import { Writable } from 'node:stream';
import { colorsFor } from '@reeve/command/output/colors';
import { Output } from '@reeve/command/output/output';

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
