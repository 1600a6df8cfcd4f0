import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { startProcess, temporaryDirectory } from '@reeve/testkit';
import { inWordsOf } from './documentation/output.ts';
import { examplesIn } from './documentation/page.ts';
import { runExample } from './documentation/run-example.ts';
import { reeve } from './fleet.ts';
import { programKey } from './program-key.ts';

const page = readFileSync(new URL('../../docs/guides/http-api.md', import.meta.url), 'utf8');
// The first says where the console is: here that is another place.
const [, ...examples] = examplesIn('http.md', page);

interface Up {
  readonly connect: string;
  readonly console: string;
}

describe('the page about the HTTP API', () => {
  let address = '';
  let place: Readonly<Record<string, string>> = {};

  beforeAll(async () => {
    const box = ['--port', '0', '--data-dir', join(temporaryDirectory(), 'data'), '--masters', '1', '--workers', '1'];
    const up = await startProcess(reeve('up', '--json', ...box), { ready: /"connect".*\n/, readyDeadlineMs: 60_000 });
    const { connect, console } = JSON.parse(up.stdout) as Up;
    address = connect;
    place = { API: `${new URL(console).origin}/api/v1`, KEY: await programKey(connect, 'me') };
  }, 90_000);

  test.each(examples)(
    '$title prints what it says',
    async (example) => {
      const { code, printed } = await runExample(example, address, place);
      const expected = example.output ?? '(a fence "text" with what it prints must come after it)\n';
      expect(inWordsOf(expected, printed)).toBe(expected);
      expect(code).toBe(0);
    },
    120_000,
  );
});
