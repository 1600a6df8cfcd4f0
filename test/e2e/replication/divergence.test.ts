import { readdirSync, readFileSync, rmSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { crc32 } from 'node:zlib';
import { expect, test } from '@jest/globals';
import {
  type EnsembleMember,
  eventually,
  expectEvents,
  fourLetterWord,
  RawClient,
  startReeveEnsemble,
} from '@reeve/testkit';
import { runReeve } from './run-reeve.ts';

const FIRST_SLICE = { length: 32, crc: 36, body: 40 } as const;

/** Changes one letter in a stopped member's snapshot and keeps the file valid, as faulty memory would have. */
function flipByte({ dataDirectory }: EnsembleMember, text: string): void {
  const file = join(dataDirectory, readdirSync(dataDirectory).find((name) => name.startsWith('snapshot.')) ?? '');
  const bytes = readFileSync(file);
  const slice = bytes.subarray(FIRST_SLICE.body, FIRST_SLICE.body + bytes.readUInt32BE(FIRST_SLICE.length));
  const at = slice.indexOf(text);
  slice.writeUInt8(slice.readUInt8(at) ^ 1, at);
  bytes.writeUInt32BE(crc32(slice), FIRST_SLICE.crc);
  writeFileSync(file, bytes);
}

function readDataFiles({ dataDirectory }: EnsembleMember): readonly (readonly [string, number])[] {
  const names = readdirSync(dataDirectory).filter((name) => /^(snapshot|log)\./.test(name));
  return names.map((name) => [name, statSync(join(dataDirectory, name)).size]);
}

function awaitBlocked({ port }: EnsembleMember): Promise<unknown> {
  const isBlocked = async () => (await fourLetterWord(port, 'srvr')).includes('Blocked: diverged');
  return eventually(isBlocked, { what: 'the member stops serving', deadlineMs: 60_000 });
}

test('a member with a flipped byte stops serving, stays out after a restart, and rejoins with an empty disk', async () => {
  expectEvents('replica_diverged');
  const ensemble = await startReeveEnsemble({ faults: 'none' });
  const reeve = (...words: readonly string[]) => runReeve(ensemble.connect, ...words);
  const leader = await ensemble.leader();
  const damaged = ensemble.members.find((member) => member !== leader) as EnsembleMember;
  await (await RawClient.open(damaged.port)).create('/balance', 'one hundred');
  expect(await reeve('coordinator', 'compare')).toEqual({ code: 0, text: expect.stringMatching(/^same: all 3 /) });

  await damaged.stop(30_000);
  flipByte(damaged, 'hundred');
  await damaged.launch();
  await awaitBlocked(damaged);
  const [compared, checked] = await Promise.all([
    reeve('coordinator', 'compare', '--json'),
    reeve('status', '--check'),
  ]);
  expect([compared.code, JSON.parse(compared.text)]).toMatchObject([
    1,
    { status: 'different', stopped: [{ address: damaged.address }] },
  ]);
  expect(checked).toEqual({
    code: 2,
    text: expect.stringContaining(`${damaged.address} has stopped: its data differs`),
  });

  await damaged.stop();
  const files = readDataFiles(damaged);
  expect(await (await RawClient.open(leader.port)).create('/later')).toMatchObject({ error: 'ok' });
  await damaged.launch();
  await awaitBlocked(damaged);
  await damaged.stop();
  expect(readDataFiles(damaged)).toEqual(files);

  rmSync(damaged.dataDirectory, { recursive: true });
  await damaged.start();
  expect(await (await RawClient.open(damaged.port)).data('/balance')).toBe('one hundred');
  expect(await reeve('coordinator', 'compare')).toMatchObject({ code: 0 });
}, 120_000);
