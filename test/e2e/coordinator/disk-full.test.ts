import { appendFileSync, rmSync, statfsSync, writeFileSync } from 'node:fs';
import { expect, test } from '@jest/globals';
import { type Client, ClientError, connect } from '@reeve/client';
import { eventually, fourLetterWord, freePort, startProcess, temporaryDirectory } from '@reeve/testkit';
import { reeve } from '../fleet.ts';

const FILE_SYSTEM = '6m';
const FILLER_BYTES = 2_000_000;
/** Less than the reserve of this file system, and enough for a few more znodes. */
const LEFT_FREE_BYTES = 300_000;
const FIRST_ZNODES = 12;
const TEST_MS = 60_000;

// Mounts a small file system that only this process and its children can see.
const SCRIPT = `
  mount -t tmpfs -o size=${FILE_SYSTEM} tmpfs "$0"
  head -c ${FILLER_BYTES} /dev/zero > "$0/filler"
  exec "$@"`;

/** The command that creates a mount namespace, with or without root. */
const unshare = process.getuid?.() === 0 ? ['unshare', '-m'] : ['unshare', '-rm'];

const createZnode = (client: Client, n: number) => client.create(`/n${n}`, Buffer.alloc(64 * 1024, n % 256));

/** Creates further znodes until one is rejected. Returns their total number and the error code. */
async function fill(client: Client): Promise<{ kept: number; code: string }> {
  for (let kept = FIRST_ZNODES; ; kept += 1) {
    try {
      await createZnode(client, kept);
    } catch (error) {
      if (!(error instanceof ClientError)) throw error;
      if (error.code === 'not_read_only' || error.code === 'quota_exceeded') return { kept, code: error.code };
      // The outcome of the write that hit the full disk is unknown, so check it.
      if ((await client.exists(`/n${kept}`)) === undefined) kept -= 1;
    }
  }
}

test.each([
  ['with its reserve used up', '', 'quota_exceeded'],
  ['without a reserve', 'diskReserveInMb=0', 'not_read_only'],
])(
  'a coordinator %s rejects writes, serves reads, reports its disk, and recovers when space is freed',
  async (_, setting, expected) => {
    const directory = temporaryDirectory();
    const port = await freePort();
    const config = `${temporaryDirectory()}/zoo.cfg`;
    const settings = [`dataDir=${directory}/data`, `clientPort=${port}`, 'clientPortAddress=127.0.0.1', setting];
    writeFileSync(config, [...settings, 'admin.enableServer=false'].join('\n'));
    // The data directory, with the owner's credential, exists only in the coordinator's mount namespace.
    const words = reeve('coordinator', '--config', config, '--allow-anonymous');
    const coordinator = await startProcess([...unshare, 'sh', '-ec', SCRIPT, directory, ...words], {
      ready: /coordinator started/,
    });
    const client = await connect({ servers: `127.0.0.1:${port}` });
    for (let n = 0; n < FIRST_ZNODES; n += 1) await createZnode(client, n);
    const filler = `/proc/${coordinator.pid}/root${directory}/filler`;
    const { bavail, frsize } = statfsSync(filler);
    appendFileSync(filler, Buffer.alloc(bavail * frsize - LEFT_FREE_BYTES));
    const isCritical = async () => /^Pressure: disk critical/m.test(await fourLetterWord(port, 'srvr'));
    // Writes could use up so small a reserve between two measurements of the disk.
    if (expected === 'quota_exceeded')
      await eventually(isCritical, { what: 'the disk is measured', deadlineMs: 20_000 });
    const { kept, code } = await fill(client);
    expect(code).toBe(expected);
    await eventually(isCritical, { what: 'the full disk is reported', deadlineMs: 20_000 });
    expect((await client.getData(`/n${kept - 1}`)).data).toEqual(Buffer.alloc(64 * 1024, (kept - 1) % 256));
    rmSync(filler);
    const writes = async () => client.create('/again-', Buffer.from('x'), { mode: 'persistent_sequential' });
    await eventually(writes, { what: 'writes are accepted again', deadlineMs: 20_000 });
    await client.close();
    await coordinator.stop();
  },
  TEST_MS,
);
