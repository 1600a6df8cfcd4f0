import type { CommittedTxn } from '@reeve/simulator';
import { Layout } from '@reeve/tasks';
import { opName, ops, Reader, replyHeader, requestHeader, SPECIAL_XIDS, watchEvent } from '@reeve/wire';

export const FIGURES = [
  'client requests',
  'master requests',
  'worker requests',
  'watch events',
  'znode reads',
  'znode writes',
  'request bytes',
  'response bytes',
  'log bytes',
  'synced writes',
  'stored znodes',
  'stored bytes',
] as const;

type Figure = (typeof FIGURES)[number];
export type Counts = Record<Figure, number>;
export type ProcessName = 'client' | 'master' | 'worker';

const LENGTH_BYTES = 4;

/** These znodes are rewritten by a timer, however many tasks run. */
const STATISTICS: ReadonlySet<string> = new Set([new Layout().counts]);

/** Receives the bytes of one connection, in chunks of whole frames. */
export interface Tap {
  sent(bytes: Buffer): void;
  received(bytes: Buffer): void;
}

/** Counts the traffic and the log of one coordinator, except for pings and statistics, which follow the clock. */
export class Meter {
  /** Receives a line for each request, event and sync that is counted. */
  trace: ((line: string) => void) | undefined;
  readonly #counts = Object.fromEntries(FIGURES.map((figure) => [figure, 0])) as Counts;
  /** The length of the path and the data of each znode. */
  readonly #sizes = new Map<string, number>();
  #syncedAtMs = -1;

  read(): Counts {
    return { ...this.#counts, 'stored znodes': this.#sizes.size };
  }

  tap(name: ProcessName): Tap {
    const ignoredXids = new Set<number>([SPECIAL_XIDS.ping]);
    const sent = readFrames((frame, bytes) => {
      const { xid, type } = requestHeader.decode(frame);
      const op = opName(type);
      if (op === undefined || op === 'ping') return;
      const request: object = ops[op].request.decode(frame);
      const parts: readonly { readonly op?: string; readonly path?: string }[] = [request].flat();
      const paths = parts.flatMap(({ path }) => path ?? []);
      if (paths.some((path) => STATISTICS.has(path))) return void ignoredXids.add(xid);
      this.#counts[`${name} requests`] += 1;
      this.#counts[ops[op].kind === 'write' ? 'znode writes' : 'znode reads'] += paths.length;
      this.#counts['request bytes'] += bytes;
      this.trace?.(`${name} → ${bytes} B: ${parts.map((part) => `${part.op ?? op} ${part.path ?? ''}`).join(', ')}`);
    });
    const received = readFrames((frame, bytes) => {
      const { xid } = replyHeader.decode(frame);
      if (ignoredXids.has(xid)) return;
      if (xid === SPECIAL_XIDS.notification) {
        const { type, path } = watchEvent.decode(frame);
        if (STATISTICS.has(path)) return;
        this.#counts['watch events'] += 1;
        this.trace?.(`${name} ← ${bytes} B: ${type} ${path}`);
      }
      this.#counts['response bytes'] += bytes;
    });
    return { sent, received };
  }

  /** A single coordinator commits the transactions of one sync at the same instant. */
  commit({ payload, logged: { txn } }: CommittedTxn, nowMs: number): void {
    const parts = txn.kind === 'multi' ? txn.parts : [txn];
    if (parts.some((part) => 'path' in part && STATISTICS.has(part.path))) return;
    for (const part of parts) {
      if (part.kind === 'delete') this.#resize(part.path, undefined);
      else if ('data' in part) this.#resize(part.path, Buffer.byteLength(part.path) + (part.data?.length ?? 0));
    }
    this.#counts['log bytes'] += payload.length;
    if (nowMs === this.#syncedAtMs) return;
    this.#syncedAtMs = nowMs;
    this.#counts['synced writes'] += 1;
    this.trace?.('synced write');
  }

  #resize(path: string, bytes: number | undefined): void {
    this.#counts['stored bytes'] += (bytes ?? 0) - (this.#sizes.get(path) ?? 0);
    if (bytes === undefined) this.#sizes.delete(path);
    else this.#sizes.set(path, bytes);
  }
}

/** Returns a function that splits chunks into frames. It skips the first frame, which is the handshake. */
function readFrames(onFrame: (frame: Reader, bytes: number) => void): (chunk: Buffer) => void {
  let isHandshake = true;
  return (chunk) => {
    for (let start = 0, end = 0; start < chunk.length; start = end) {
      end = start + LENGTH_BYTES + chunk.readInt32BE(start);
      if (!isHandshake) onFrame(new Reader().reset(chunk.subarray(start + LENGTH_BYTES, end)), end - start);
      isHandshake = false;
    }
  };
}
