import type { Socket } from 'node:net';
import { Duplex } from 'node:stream';
import type { Random } from '@reeve/base';

export interface SlowSocketOptions {
  readonly random: Random;
  /** The bandwidth in each direction: at most this many bytes per event loop iteration. */
  readonly bytesPerTurnMax: number;
}

/**
 * One end of an in-memory connection that behaves like a socket with a full send buffer. It accepts a write in parts,
 * and reads each part from the caller's buffer only when it sends it.
 */
export class SlowSocket extends Duplex {
  readonly remoteAddress = '127.0.0.1';
  readonly remotePort = 1;
  /** Changes the bytes that this end sends. `offset` is their position in the stream. */
  tamper: ((bytes: Buffer, offset: number) => void) | undefined;
  readonly #options: SlowSocketOptions;
  #peer: SlowSocket = this;
  #pending: { readonly bytes: Buffer; sent: number; readonly done: () => void } | undefined;
  #offset = 0;
  #wantsData = true;
  #turn: NodeJS.Immediate | undefined;

  constructor(options: SlowSocketOptions, peer?: SlowSocket) {
    super({ highWaterMark: 16 * 1024 });
    this.#options = options;
    if (peer === undefined) return;
    this.#peer = peer;
    peer.#peer = this;
  }

  destroySoon(): void {
    this.end(() => this.destroy());
  }

  override _write(bytes: Buffer, _encoding: string, done: () => void): void {
    this.#pending = { bytes, sent: 0, done };
    this.#sendSoon();
  }

  override _read(): void {
    this.#wantsData = true;
    this.#peer.#sendSoon();
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearImmediate(this.#turn);
    this.#pending = undefined;
    this.#peer.push(null);
    done(error);
  }

  #sendSoon(): void {
    if (this.#pending === undefined) return;
    this.#turn ??= setImmediate(() => {
      this.#turn = undefined;
      this.#send();
    });
  }

  #send(): void {
    const { random, bytesPerTurnMax } = this.#options;
    const peer = this.#peer;
    let budget = Math.ceil(random() ** 2 * bytesPerTurnMax);
    while (budget > 0 && this.#pending !== undefined && peer.#wantsData) {
      const pending = this.#pending;
      const part = Buffer.from(pending.bytes.subarray(pending.sent, pending.sent + budget));
      this.tamper?.(part, this.#offset);
      this.#offset += part.length;
      pending.sent += part.length;
      budget -= part.length;
      if (!peer.destroyed && part.length > 0) peer.#wantsData = peer.push(part);
      if (pending.sent < pending.bytes.length) continue;
      this.#pending = undefined;
      pending.done();
    }
    if (peer.#wantsData) this.#sendSoon();
  }
}

/** Returns the two ends of a slow connection, typed as the sockets that they replace. */
export function slowSocketPair(options: SlowSocketOptions): readonly [Socket & SlowSocket, Socket & SlowSocket] {
  const one = new SlowSocket(options);
  return [one as Socket & SlowSocket, new SlowSocket(options, one) as Socket & SlowSocket];
}
