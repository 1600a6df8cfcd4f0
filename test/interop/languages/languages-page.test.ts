import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { startProcess, temporaryDirectory } from '@reeve/testkit';
import { inWordsOf } from '../../e2e/documentation/output.ts';
import { examplesIn } from '../../e2e/documentation/page.ts';
import { runExample } from '../../e2e/documentation/run-example.ts';
import { reeve } from '../../e2e/fleet.ts';
import { programKey } from '../../e2e/program-key.ts';

const NAME = 'guides/integrations/other-languages.md';
const page = readFileSync(new URL(`../../../docs/${NAME}`, import.meta.url), 'utf8');
// The first says where the console is: here that is another place.
const [, ...examples] = examplesIn(NAME, page);

describe('the page about workers in other languages', () => {
  let address = '';
  let link = '';

  beforeAll(async () => {
    const box = ['--port', '0', '--data-dir', join(temporaryDirectory(), 'data'), '--masters', '1', '--workers', '1'];
    const running = await startProcess(reeve('up', '--no-history', '--json', ...box), {
      ready: /"connect".*\n/,
      readyDeadlineMs: 60_000,
    });
    const up = JSON.parse(running.stdout) as { readonly connect: string; readonly console: string };
    address = up.connect;
    link = `${new URL(up.console).origin}/#key=${await programKey(address)}`;
  }, 90_000);

  test.each(examples)(
    '$title prints what it says',
    async (example) => {
      const { code, printed } = await runExample(example, address, {
        REEVE_CONSOLE: link,
        CGO_ENABLED: '0',
        GOTOOLCHAIN: 'local',
      });
      expect(inWordsOf(example.output ?? '', printed)).toBe(example.output);
      expect(code).toBe(0);
    },
    120_000,
  );
});
