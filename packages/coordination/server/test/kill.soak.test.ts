import { appendFileSync, readdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { describe, expect, test } from '@jest/globals';
import { eventually, RawClient, seededRandom, TEST_SEED, temporaryDirectory } from '@reeve/testkit';
import { CrashWriter } from './crash-writer.ts';
import { killed, launched, rounds, type Serving, type ServingConfig, serving } from './serving.ts';

const WRITERS = 4;
const killRounds = rounds('REEVE_KILL_ROUNDS', 12);
const LOAD_MS_MAX = 400;

/** Uses tiny snapshots and log segments, so that crashes hit every phase of creating and purging them. */
function config(dataDirectory: string): ServingConfig {
  return { dataDirectory, snapshotEntries: 150, segmentBytesMax: 64 * 1024 };
}

describe('a coordinator that is killed', () => {
  test(
    'at any point keeps every acknowledged write, and no partial one',
    async () => {
      const random = seededRandom(TEST_SEED);
      const dataDirectory = temporaryDirectory();
      const all = Array.from({ length: WRITERS }, (_, i) => new CrashWriter(`/c${i}`, random));
      let written = 0;
      for (let round = 0; round < killRounds; round += 1) {
        const server = await serving(config(dataDirectory));
        await expectKept(server, all);
        const loads = all.map((writer) => writer.write());
        await pause(random() * LOAD_MS_MAX);
        await killed(server);
        await Promise.all(loads);
        written += all.reduce((sum, { history }) => sum + history.length - 1, 0);
      }
      const server = await serving(config(dataDirectory));
      await expectKept(server, all);
      await killed(server);
      console.info(`seed ${TEST_SEED}: ${killRounds} kills, ${written} writes acknowledged`);
      expect(written).toBeGreaterThan(0);
    },
    20_000 + killRounds * 10_000,
  );
});

/** Also checks that sessions and their ephemeral znodes survived. */
async function expectKept({ port, recovered }: Serving, all: readonly CrashWriter[]): Promise<void> {
  for (const writer of all) {
    expect(recovered.lastZxid).toBeGreaterThanOrEqual(writer.acknowledgedZxid);
    await writer.connect(port);
    await writer.verify();
  }
}

describe('a coordinator whose log', () => {
  async function writtenLog(): Promise<{ directory: string; file: string; zxid: number }> {
    const directory = temporaryDirectory();
    const server = await serving(config(directory));
    const client = await RawClient.open(server.port);
    let zxid = 0;
    for (let i = 0; i < 20; i += 1) zxid = (await client.create(`/n${i}`)).zxid;
    await client.destroy();
    await killed(server);
    const log = readdirSync(directory).find((name) => /^log\.[0-9a-f]+$/.test(name));
    return { directory, file: join(directory, log as string), zxid };
  }

  test('ends in a torn write truncates it, reports that and starts', async () => {
    const { directory, file, zxid } = await writtenLog();
    const bytes = readFileSync(file);
    // A batch's header and the start of its body. Trailing zeros count as unwritten space, so the body has none.
    appendFileSync(file, Buffer.concat([bytes.subarray(32, 64), Buffer.alloc(36, 0xff)]));
    const server = await serving(config(directory));
    expect(server.recovered).toMatchObject({ lastZxid: zxid, tornBytes: 68 });
    const warning = `"file":"${file}","offset":${bytes.length},"bytes":68`;
    await eventually(() => server.child.stderr.includes(warning), { what: 'the cut is logged' });
    expect(statSync(file).size).toBe(bytes.length);
    const client = await RawClient.open(server.port);
    expect(await client.exists('/n19')).toBe(true);
    expect((await client.create('/more')).error).toBe('ok');
    await client.destroy();
    await killed(server);
    expect((await serving(config(directory))).recovered.lastZxid).toBeGreaterThan(zxid);
  });

  test('has a corrupt byte in the middle refuses to start and reports the offset', async () => {
    const { directory, file } = await writtenLog();
    const bytes = readFileSync(file);
    const middle = Math.floor(bytes.length / 2);
    bytes[middle] = (bytes[middle] as number) ^ 1;
    writeFileSync(file, bytes);
    const child = await launched(config(directory));
    expect(await child.exited).toEqual({ code: 1, signal: null });
    expect(child.stderr).toMatch(new RegExp(`log_corrupt: ${file}.*byte \\d+`));
    expect(readFileSync(file).equals(bytes)).toBe(true);
  });
});
