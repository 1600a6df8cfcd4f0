import { once } from 'node:events';
import { connect, type Socket } from 'node:net';
import { anyRequest, handshake, mutated } from './fuzz-frames.ts';

/** Counts of what the fuzzers sent. */
export interface FuzzCounts {
  connections: number;
  frames: number;
}

const FRAMES_MAX = 150;
const RELUCTANCE = 0.1;
/** How long a connection stays open after its last bytes. Some frames are never completed. */
const LINGER_MS = 80;

/** Opens connections in sequence and sends valid, mutated and random frames. */
export class FuzzClient {
  readonly #port: number;
  readonly #random: () => number;
  readonly #counts: FuzzCounts;

  constructor(port: number, random: () => number, counts: FuzzCounts) {
    this.#port = port;
    this.#random = random;
    this.#counts = counts;
  }

  async runUntil(done: () => boolean): Promise<void> {
    while (!done()) await this.#connection();
  }

  async #connection(): Promise<void> {
    const socket = connect({ host: '127.0.0.1', port: this.#port, noDelay: true });
    const closed = new Promise<void>((resolve) => socket.once('close', () => resolve()));
    socket.on('error', () => {});
    this.#counts.connections += 1;
    // Some connections never read their responses.
    if (this.#random() > RELUCTANCE) socket.resume();
    await Promise.race([once(socket, 'connect').catch(() => undefined), closed]);
    await this.#send(socket);
    const impatience = setTimeout(() => socket.destroy(), this.#random() * LINGER_MS);
    if (this.#random() < 0.3) socket.end();
    await closed;
    clearTimeout(impatience);
  }

  async #send(socket: Socket): Promise<void> {
    const random = this.#random;
    const opening = handshake(random);
    const parts = [random() < 0.1 ? mutated(opening, random) : opening];
    const frames = Math.floor(random() * FRAMES_MAX);
    // Some connections get few mutations, so that they stay open longer.
    const wrong = random() < 0.5 ? 0.01 : 0.2;
    for (let xid = 1; xid <= frames; xid += 1) {
      const frame = anyRequest(xid, random);
      parts.push(random() < wrong ? mutated(frame, random) : frame);
    }
    this.#counts.frames += frames;
    for (const piece of pieces(Buffer.concat(parts), random)) {
      if (socket.destroyed) return;
      socket.write(piece);
      if (random() < 0.2) await new Promise(setImmediate);
    }
  }
}

function* pieces(bytes: Buffer, random: () => number): Generator<Buffer> {
  const most = random() < 0.3 ? 20 : 20_000;
  for (let at = 0; at < bytes.length;) {
    const end = at + 1 + Math.floor(random() * most);
    yield bytes.subarray(at, end);
    at = end;
  }
}
