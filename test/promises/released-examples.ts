import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { beforeAll, describe, expect, test } from '@jest/globals';
import { startProcess, temporaryDirectory } from '@reeve/testkit';
import { inWordsOf } from '../e2e/documentation/output.ts';
import { type Example, examplesIn } from '../e2e/documentation/page.ts';
import { runExample } from '../e2e/documentation/run-example.ts';
import { reeve } from '../e2e/fleet.ts';
import type { releases } from './releases.ts';
import { HANDLERS_ENV } from './stored-data.ts';

/** Defines a test for each documented example of some releases. */
export function describeExamples(some: typeof releases): void {
  describe.each(some)('examples documented in $release (if this fails, see CONTRIBUTING.md)', ({ directory }) => {
    let connect: string;

    beforeAll(async () => {
      const box = ['--port', '0', '--data-dir', join(temporaryDirectory(), 'data'), '--masters', '1', '--workers', '1'];
      const argv = reeve('up', '--json', ...box, '--handlers', join(directory, 'handlers.mjs'));
      const up = await startProcess(argv, { env: HANDLERS_ENV, ready: /"connect".*\n/, readyDeadlineMs: 60_000 });
      connect = (JSON.parse(up.stdout) as { connect: string }).connect;
    }, 90_000);

    test.each(examplesIn('examples', readFileSync(join(directory, 'examples.md'), 'utf8')))(
      '$title',
      async (example) => {
        const { code, printed } = await runExample(adaptExample(example, connect), connect);
        expect(inWordsOf(example.output ?? '', printed)).toBe(example.output);
        expect(code).toBe(0);
      },
      90_000,
    );
  });
}

/** Points the example at the test's cluster. Standard error is discarded, because messages for people may change. */
function adaptExample(example: Example, connect: string): Example {
  const source = example.source.replaceAll('127.0.0.1:2181', connect);
  return { ...example, source: example.language === 'sh' ? `exec 2>/dev/null\n${source}` : source };
}
