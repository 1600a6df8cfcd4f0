import { expect, jest, test } from '@jest/globals';
import { seededRandom, TEST_SEED } from '@reeve/testkit';
import type { MultiReadOptions, ReadPart, ReadResult, Stat } from '../src/coordination.ts';
import { readMany } from '../src/read-many.ts';

const LARGE = 200_000;
const DATA = Buffer.alloc(LARGE);
const MIB = 1024 * 1024;

/** Answers requests in order, one per event loop iteration. A result's `mzxid` is the number of its request. */
class Server {
  peakBytes = 0;
  totalBytes = 0;
  requests = 0;
  sizeReads = 0;
  #bytes = 0;
  #last: Promise<unknown> = Promise.resolve();
  readonly #sizeOf: (path: string) => number;
  readonly #kind: 'reeve' | 'zookeeper';

  constructor(kind: 'reeve' | 'zookeeper', sizeOf: (path: string) => number) {
    this.#kind = kind;
    this.#sizeOf = sizeOf;
  }

  async exists(path: string): Promise<Stat> {
    this.sizeReads += 1;
    return { dataLength: this.#sizeOf(path) } as Stat;
  }

  async multiRead(parts: readonly ReadPart[], options: MultiReadOptions = {}): Promise<readonly ReadResult[]> {
    const limit = (this.#kind === 'reeve' && options.truncateAfterBytes) || Number.POSITIVE_INFINITY;
    if (options.truncateAfterBytes === 1)
      return [
        { ok: false, code: 'no_node' },
        { ok: false, code: limit === 1 ? 'runtime_inconsistency' : 'no_node' },
      ];
    this.requests += 1;
    let bytes = 0;
    const results = parts.map(({ path }): ReadResult => {
      if (bytes > limit) return { ok: false, code: 'runtime_inconsistency' };
      bytes += this.#sizeOf(path);
      const stat = { mzxid: this.requests, czxid: Number(path.split('/').at(-1)) } as Stat;
      return { ok: true, data: DATA.subarray(0, this.#sizeOf(path)), stat };
    });
    this.totalBytes += bytes;
    this.#bytes += bytes;
    this.peakBytes = Math.max(this.peakBytes, this.#bytes);
    this.#last = this.#last.then(() => new Promise(setImmediate));
    await this.#last;
    this.#bytes -= bytes;
    return results;
  }
}

const range = (count: number) => Array.from({ length: count }, (_, at) => at);
const partsIn = (folder: string, count: number) =>
  range(count).map((at): ReadPart => ({ op: 'getData', path: `${folder}/${at}` }));
const toStats = (results: readonly ReadResult[]) => results.map((result) => (result as { stat: Stat }).stat);

test.each(['reeve', 'zookeeper'] as const)(
  'readMany() on %s reads znodes of any size in order, and neighbours with one name atomically',
  async (kind) => {
    const random = seededRandom(TEST_SEED);
    for (const largeShare of [0, 0.01, 0.3, 1]) {
      const groups = range(300).map((name) => range(1 + Math.floor(random() * 5)).map((at) => `/f${at}/${name}`));
      const sizes = new Map(groups.flat().map((path) => [path, random() < largeShare ? LARGE : 100]));
      const parts = [...sizes.keys()].map((path): ReadPart => ({ op: 'getData', path }));
      const stats = toStats(await readMany(new Server(kind, (path) => sizes.get(path) ?? 0), parts));
      expect(stats.map(({ czxid }) => czxid)).toEqual(groups.flatMap((group, name) => group.map(() => name)));
      const requests = stats.map(({ mzxid }) => mzxid);
      expect(requests).toEqual(requests.toSorted((a, b) => a - b));
      expect(new Set(stats.map(({ czxid, mzxid }) => `${czxid} ${mzxid}`)).size).toBe(groups.length);
    }
  },
);

test('readMany() reads 500 small znodes in nine concurrent requests, once it knows their size', async () => {
  const server = new Server('reeve', () => 200);
  await readMany(server, partsIn('/a', 20));
  const reading = readMany(server, partsIn('/a', 500));
  expect(server.requests).toBe(1 + 9);
  expect(await reading).toHaveLength(500);
  expect(server.sizeReads).toBe(0);
});

test('the first readMany() of a kind on zookeeper is bounded by bytes, and only that one reads sizes', async () => {
  const server = new Server('zookeeper', (path) => (Number(path.split('/').at(-1)) < 700 ? 100 : LARGE));
  expect(await readMany(server, partsIn('/a', 800))).toHaveLength(800);
  expect(server.peakBytes).toBeLessThan(MIB);
  await readMany(server, partsIn('/a', 100));
  expect(server.sizeReads).toBe(800);
});

test.each(['reeve', 'zookeeper'] as const)('concurrent calls of readMany() on %s share one window', async (kind) => {
  const server = new Server(kind, () => LARGE);
  await readMany(server, partsIn('/a', 9));
  server.peakBytes = 0;
  await Promise.all(range(20).map(() => readMany(server, partsIn('/a', 30))));
  expect(server.peakBytes).toBeLessThan(MIB);
});

test('readMany() bounds the bytes in flight when znodes are a thousand times as large as expected', async () => {
  let size = 200;
  const server = new Server('reeve', () => size);
  await readMany(server, partsIn('/a', 500));
  size = LARGE;
  await Promise.all(range(4).map(() => readMany(server, partsIn('/a', 500))));
  expect(server.peakBytes).toBeLessThan(8 * MIB);
  expect(server.totalBytes).toBeLessThan(1.05 * 4 * 500 * LARGE);
});

test('readMany() sends concurrent requests again after large znodes have cut a reply short', async () => {
  const server = new Server('reeve', (path) => {
    const at = Number(path.split('/').at(-1));
    if (at === 3_000) server.peakBytes = 0;
    return at === 100 || at === 101 ? LARGE : 100;
  });
  expect(await readMany(server, partsIn('/a', 5_000))).toHaveLength(5_000);
  expect(server.peakBytes).toBe(9 * 60 * 100);
});

test('a short readMany() takes turns with a long one', async () => {
  const server = new Server('reeve', (path) => (path.startsWith('/large') ? LARGE : 100));
  const long = readMany(server, partsIn('/large', 500));
  await readMany(server, partsIn('/small', 50));
  expect(server.totalBytes).toBeLessThan(2 * MIB);
  expect(await long).toHaveLength(500);
});

test('readMany() stops after bytesMax', async () => {
  const results = await readMany(new Server('reeve', () => LARGE), partsIn('/a', 500), { bytesMax: MIB });
  expect(results).toHaveLength(6);
});

test('a readMany() that waits for its turn can time out or be aborted', async () => {
  const silent = new Server('reeve', () => 100);
  await readMany(silent, partsIn('/b', 20));
  silent.multiRead = () => new Promise<never>(() => {});
  void readMany(silent, partsIn('/a', 20));
  await new Promise(setImmediate);
  await expect(readMany(silent, partsIn('/a', 20), { timeoutMs: 1 })).rejects.toMatchObject({
    code: 'deadline_exceeded',
  });
  const controller = new AbortController();
  const aborted = readMany(silent, partsIn('/a', 20), { signal: controller.signal });
  controller.abort();
  await expect(aborted).rejects.toMatchObject({ code: 'aborted' });
});

test('a failed request frees its share of the window', async () => {
  const server = new Server('reeve', () => 100);
  await readMany(server, partsIn('/b', 20));
  jest.spyOn(server, 'multiRead').mockRejectedValueOnce(new RangeError('refused'));
  await expect(readMany(server, partsIn('/a', 100))).rejects.toThrow('refused');
  expect(await readMany(server, partsIn('/a', 100))).toHaveLength(100);
});
