import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from '@jest/globals';
import { connect } from '@reeve/sdk';
import { atTestEnd, startProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

test('reeve up --watch reloads changed and new handlers', async () => {
  const directory = temporaryDirectory();
  const file = join(directory, 'handlers.ts');
  writeFileSync(file, "export const first = (): string => 'old';\n");
  const box = ['--port', '0', '--data-dir', join(directory, 'data'), '--masters', '1', '--workers', '1'];
  const words = reeve('up', '--no-history', '--json', ...box, '--watch', '--handlers', file);
  const up = await startProcess(words, { ready: /"connect".*\n/, readyDeadlineMs: 60_000 });
  const client = await connect({ connect: JSON.parse(up.stdout).connect });
  atTestEnd(() => client.close());
  expect(await (await client.submit('first')).result()).toBe('old');
  writeFileSync(file, "export const first = (): string => 'newer';\nexport const second = first;\n");
  // The task waits until a worker has the handler.
  expect(await (await client.submit('second')).result({ timeoutMs: 30_000 })).toBe('newer');
  expect(await (await client.submit('first')).result()).toBe('newer');
  expect(up.stderr).toContain('handlers_changed');
}, 90_000);
