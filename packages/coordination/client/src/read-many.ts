import { ignoreCodes } from '@reeve/base';
import type { Coordination, MultiReadOptions, ReadPart, ReadResult, RequestOptions } from './coordination.ts';
import { ReadWindow, WINDOW_BYTES } from './read-window.ts';

/** The intended size of one reply. */
const REPLY_BYTES = 128 * 1024;
/** A Reeve coordinator ends a reply after this size, if the znodes are larger than expected. */
const REPLY_BYTES_MAX = 256 * 1024;
/** Other servers do not, so this many znodes of 256 KiB must fit into the client's default reply limit of 16 MiB. */
const PARTS_MAX = 60;
/** This many znodes can be read atomically, whatever their size. */
const ATOMIC_PARTS_MAX = 8;
/** Maximum concurrent requests per call. 500 small znodes take one round trip. */
const REQUESTS_IN_FLIGHT = 9;
/** The header and stat of a result, and the length prefix of a name. */
const RESULT_BYTES = 81;
const NAME_BYTES = 4;

/** Options of `readMany`. The timeout applies to each request, so a long read that makes progress does not fail. */
export interface ReadManyOptions extends RequestOptions, Pick<MultiReadOptions, 'firstLines'> {
  /** Names a set of znodes of similar size, whose earlier replies size the requests. Default: the first znode's parent. */
  readonly kind?: string;
  /** Maximum number of znodes per request. Default: 60. Raise it only for znodes that cannot be large. */
  readonly partsMax?: number;
  /** Stops after about this many bytes, and returns the results so far. */
  readonly bytesMax?: number;
}

type Reader = Pick<Coordination, 'multiRead' | 'exists'>;

const windows = new WeakMap<Reader, ReadWindow>();

/**
 * Reads any number of znodes of any size, without holding up the client's other requests. All such reads of a client
 * share a window of 512 KiB. After a lost connection, the read continues with the first znode that is missing.
 *
 * The znodes are read in the order of `parts`, but not atomically. Exceptions are a read of up to eight znodes, and
 * neighbours with the same name, such as `/orders/7` and `/invoices/7`.
 */
export function readMany(
  client: Reader,
  parts: readonly ReadPart[],
  options: ReadManyOptions = {},
): Promise<readonly ReadResult[]> {
  if (parts.length === 0) return Promise.resolve([]);
  if (parts.length <= Math.min(ATOMIC_PARTS_MAX, options.partsMax ?? PARTS_MAX))
    return client.multiRead(parts, options);
  return new BulkRead(client, parts, options).run();
}

/** Returns the bytes per znode that `readMany` expects of a kind, or undefined if it has read none. */
export function estimateDataBytes(client: Reader, kind: string): number | undefined {
  return windows.get(client)?.estimate(`getData ${kind}`);
}

interface Reply {
  /** Without the operations that the server skipped. */
  readonly results: readonly ReadResult[];
  readonly bytes: number;
}

interface SentRequest {
  readonly end: number;
  readonly expectedBytes: number;
  readonly reply: Promise<Reply>;
}

/** One call of `readMany`. */
class BulkRead {
  readonly #client: Reader;
  readonly #parts: readonly ReadPart[];
  readonly #options: ReadManyOptions;
  readonly #window: ReadWindow;
  readonly #kind: string;
  readonly #results: ReadResult[] = [];
  /** The data sizes of the first parts, if nothing else bounds the replies. */
  #sizes: number[] | undefined;
  #sent: SentRequest[] = [];
  #requestsMax = REQUESTS_IN_FLIGHT;
  /** The bytes received, plus those expected of the requests in flight. */
  #bytes = 0;
  /** Set if a reply ended within the first atomic group, which is then requested alone. */
  #isGroupOversized = false;

  constructor(client: Reader, parts: readonly ReadPart[], options: ReadManyOptions) {
    this.#client = client;
    this.#parts = parts;
    this.#options = options;
    this.#window = windows.getOrInsertComputed(client, () => new ReadWindow());
    const { op, path } = parts[0] as ReadPart;
    this.#kind = `${op} ${options.kind ?? path.slice(0, path.lastIndexOf('/'))}`;
  }

  async run(): Promise<readonly ReadResult[]> {
    if (this.#isUnbounded) {
      this.#window.hasReplyLimit ??= await probeReplyLimit(this.#client, this.#options);
      if (!this.#window.hasReplyLimit) this.#sizes = [];
    }
    while (this.#sent.length > 0 || this.#hasMore) {
      if (this.#sizes !== undefined && this.#hasMore) await this.#readSizesAhead(this.#sizes);
      while (this.#hasMore && this.#sent.length < this.#requestsMax && this.#window.isOpen) this.#send();
      if (this.#sent.length === 0) await this.#window.wait(() => this.#send(), this.#options);
      const request = this.#sent.shift() as SentRequest;
      this.#receive(request, await request.reply);
    }
    return this.#results;
  }

  /** Whether the znodes may be large, and no earlier reply shows their size. */
  get #isUnbounded(): boolean {
    const mayBeLarge =
      (this.#options.partsMax ?? PARTS_MAX) <= PARTS_MAX && this.#parts.some(({ op }) => op === 'getData');
    return this.#window.estimate(this.#kind) === undefined && mayBeLarge;
  }

  /** Reads the sizes of all parts that the next requests can contain. */
  async #readSizesAhead(sizes: number[]): Promise<void> {
    const end = this.#next + (REQUESTS_IN_FLIGHT - this.#sent.length) * PARTS_MAX;
    sizes.push(...(await readDataSizes(this.#client, this.#parts.slice(sizes.length, end), this.#options)));
  }

  /** The first part that is neither read nor requested. */
  get #next(): number {
    return this.#sent.at(-1)?.end ?? this.#results.length;
  }

  get #hasMore(): boolean {
    const { bytesMax = Number.POSITIVE_INFINITY } = this.#options;
    return this.#next < this.#parts.length && (this.#bytes < bytesMax || this.#isGroupOversized);
  }

  #send(): void {
    const window = this.#window;
    const start = this.#next;
    const fitting = this.#isGroupOversized ? 1 : this.#countFitting(start);
    const wanted = Math.min(this.#parts.length, start + Math.min(fitting, this.#options.partsMax ?? PARTS_MAX));
    const groupEnd = this.#findGroupEnd(start);
    const end = Math.max(groupEnd, this.#findGroupStart(wanted, start));
    const expectedBytes = this.#expectBytes(start, end);
    this.#isGroupOversized = false;
    this.#bytes += expectedBytes;
    window.hold(expectedBytes);
    const options = end === groupEnd ? this.#options : { ...this.#options, truncateAfterBytes: REPLY_BYTES_MAX };
    const reply = this.#client
      .multiRead(this.#parts.slice(start, end), options)
      .then((results) => this.#measure(results));
    const release = () => window.release(expectedBytes);
    reply.then(release, release);
    this.#sent.push({ end, expectedBytes, reply });
  }

  /** Returns how many parts from `start` on fit into one reply. */
  #countFitting(start: number): number {
    if (this.#sizes === undefined) return Math.floor(REPLY_BYTES / (this.#window.estimate(this.#kind) ?? 1));
    let count = 0;
    while (count < PARTS_MAX && this.#expectBytes(start, start + count + 1) <= REPLY_BYTES) count += 1;
    return count;
  }

  #expectBytes(start: number, end: number): number {
    if (this.#sizes !== undefined)
      return this.#sizes.slice(start, end).reduce((sum, size) => sum + size + RESULT_BYTES, 0);
    const partBytes = this.#window.estimate(this.#kind);
    return partBytes === undefined ? WINDOW_BYTES : Math.ceil(partBytes * (end - start));
  }

  #measure(all: readonly ReadResult[]): Reply {
    // The server never skips the first operation.
    const skipped = all.findIndex((result, at) => at > 0 && isSkipped(result));
    const results = skipped < 0 ? all : all.slice(0, skipped);
    let bytes = RESULT_BYTES * results.length;
    for (const result of results) {
      if ('data' in result) bytes += result.data?.length ?? 0;
      else if ('children' in result) for (const name of result.children) bytes += NAME_BYTES + name.length;
    }
    if (results.length > 0) this.#window.learn(this.#kind, bytes / results.length);
    return { results, bytes };
  }

  #receive({ end, expectedBytes }: SentRequest, { results, bytes }: Reply): void {
    const start = this.#results.length;
    const readEnd = start + results.length;
    const keptEnd = readEnd === end ? end : this.#findGroupStart(readEnd, start);
    for (let at = start; at < keptEnd; at += 1) this.#results.push(results[at - start] as ReadResult);
    this.#bytes += bytes - expectedBytes;
    if (keptEnd === end) {
      // Otherwise one large znode would leave thousands of small ones behind it with a round trip per request.
      this.#requestsMax = Math.min(REQUESTS_IN_FLIGHT, this.#requestsMax + 1);
      return;
    }
    // The later requests were answered before the skipped znodes are read, so keeping them would break the order.
    for (const request of this.#sent) this.#bytes -= request.expectedBytes;
    this.#sent = [];
    this.#requestsMax = 1;
    this.#isGroupOversized = keptEnd === start;
  }

  /** Returns the end of the atomic group that begins at `start`. */
  #findGroupEnd(start: number): number {
    let end = start + 1;
    while (end - start < ATOMIC_PARTS_MAX && this.#continuesGroup(end)) end += 1;
    return end;
  }

  /** Returns the start of the atomic group that contains the part `at`, but at least `min`. */
  #findGroupStart(at: number, min: number): number {
    for (let start = at; at - start < ATOMIC_PARTS_MAX; start -= 1) {
      if (start <= min || !this.#continuesGroup(start)) return start;
    }
    return at;
  }

  #continuesGroup(at: number): boolean {
    const path = this.#parts[at]?.path;
    return path !== undefined && this.#parts[at - 1]?.path.endsWith(path.slice(path.lastIndexOf('/'))) === true;
  }
}

/** Two reads of a znode that does not exist, so that the reply is small on any server. */
const PROBE: readonly ReadPart[] = [
  { op: 'getData', path: '/reeve-reply-limit-probe' },
  { op: 'getData', path: '/reeve-reply-limit-probe' },
];

/** Whether the server has skipped an operation because the reply had reached its size. */
function isSkipped(result: ReadResult | undefined): boolean {
  return result?.ok === false && result.code === 'runtime_inconsistency';
}

/** Tests whether the server applies `truncateAfterBytes`. Apache ZooKeeper ignores it. */
async function probeReplyLimit(client: Reader, options: RequestOptions): Promise<boolean> {
  const [, second] = await client.multiRead(PROBE, { ...options, truncateAfterBytes: 1 });
  return isSkipped(second);
}

/** Returns the bytes of data that each operation would read. A listing, or a znode that cannot be read, has none. */
function readDataSizes(
  client: Reader,
  parts: readonly ReadPart[],
  options: RequestOptions,
): Promise<readonly number[]> {
  return Promise.all(
    parts.map(async ({ op, path }) => {
      const stat = op === 'getData' ? await client.exists(path, options).catch(ignoreCodes('no_auth')) : undefined;
      return stat?.dataLength ?? 0;
    }),
  );
}
