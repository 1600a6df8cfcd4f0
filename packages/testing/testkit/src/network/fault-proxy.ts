import { once } from 'node:events';
import { connect, createServer, type Server, type Socket } from 'node:net';
import type { Random } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { seededRandom } from '../seeded-random.ts';
import { atTestEnd } from '../test-end.ts';
import { TEST_SEED } from '../test-settings.ts';
import { freePort } from './free-port.ts';

export type Direction = 'to_server' | 'to_client';

interface Pair {
  readonly client: Socket;
  readonly server: Socket;
  /** Delayed chunks, per direction. */
  readonly late: Readonly<Record<Direction, (() => void)[]>>;
  /** Bytes that may still pass, in both directions together, before the proxy resets the connection. */
  budget: number;
  /** The directions that have used up their bandwidth for now. */
  readonly busy: Set<Direction>;
}

/** The address that a proxy listens on. */
export interface ProxyAddress {
  readonly host: string;
  readonly port: number;
}

/** A TCP proxy that injects network faults between a client and a server on 127.0.0.1. */
export class FaultProxy {
  readonly port: number;
  readonly #target: number;
  readonly #host: string;
  readonly #pairs = new Set<Pair>();
  readonly #stalled = new Set<Direction>();
  #server: Server | undefined;
  #delayMs = 0;
  #bytesPerSecond = Number.POSITIVE_INFINITY;
  #budget: () => number = () => Number.POSITIVE_INFINITY;
  #accepted = 0;

  constructor(targetPort: number, { host, port }: ProxyAddress) {
    this.#target = targetPort;
    this.#host = host;
    this.port = port;
  }

  /** `host:port`, for a connect string. */
  get address(): string {
    return `${this.#host}:${this.port}`;
  }

  /** The number of connections accepted so far. */
  get accepted(): number {
    return this.#accepted;
  }

  /** The number of open connections. */
  get open(): number {
    return this.#pairs.size;
  }

  /** The number of chunks that are currently delayed. */
  get heldBack(): number {
    return [...this.#pairs].reduce((sum, { late }) => sum + late.to_server.length + late.to_client.length, 0);
  }

  /** Accepts connections. */
  async accept(): Promise<void> {
    if (this.#server !== undefined) return;
    this.#server = createServer((client) => this.#admit(client)).listen(this.port, this.#host);
    await once(this.#server, 'listening');
  }

  /** Closes every connection with a reset and refuses new ones until `accept`. */
  async refuse(): Promise<void> {
    const server = this.#server;
    this.#server = undefined;
    if (server === undefined) return;
    const closed = once(server, 'close');
    server.close();
    this.cut();
    await closed;
  }

  /** Resets every connection; new ones are accepted. */
  cut(): void {
    for (const pair of [...this.#pairs]) this.#drop(pair);
  }

  /** Buffers traffic in the given directions (default: both) until `resume`. Connections stay open. */
  stall(...directions: readonly Direction[]): void {
    for (const direction of directions.length === 0 ? (['to_server', 'to_client'] as const) : directions) {
      this.#stalled.add(direction);
    }
    for (const pair of this.#pairs) this.#regulate(pair);
  }

  /** Resumes forwarding, buffered data first. */
  resume(): void {
    this.#stalled.clear();
    for (const pair of this.#pairs) this.#regulate(pair);
  }

  /** Delays every chunk by `delayMs` in both directions. 0 turns the delay off. */
  delay(delayMs: number): void {
    this.#delayMs = delayMs;
  }

  /** Limits each direction of each connection. The sender's socket fills up, as on a slow link. */
  throttle(bytesPerSecond: number): void {
    this.#bytesPerSecond = bytesPerSecond;
  }

  /**
   * Resets each new connection after a random number of bytes between 1 and `bytesMax`, usually in the middle of a
   * frame. `bytesMax: 0` turns this off.
   */
  cutRandomly({ seed = TEST_SEED, bytesMax }: { seed?: number; bytesMax: number }): void {
    const random: Random = seededRandom(seed);
    this.#budget = bytesMax === 0 ? () => Number.POSITIVE_INFINITY : () => 1 + Math.floor(random() * bytesMax);
  }

  #admit(client: Socket): void {
    this.#accepted += 1;
    const server = connect(this.#target, '127.0.0.1');
    const late = { to_server: [], to_client: [] };
    const pair: Pair = { client, server, late, budget: this.#budget(), busy: new Set() };
    this.#pairs.add(pair);
    client.setNoDelay(true);
    server.setNoDelay(true);
    client.on('data', (chunk: Buffer) => this.#pass(pair, { way: 'to_server', chunk }));
    server.on('data', (chunk: Buffer) => this.#pass(pair, { way: 'to_client', chunk }));
    for (const socket of [client, server]) {
      socket.on('error', () => this.#drop(pair));
      socket.on('close', () => this.#drop(pair));
    }
    this.#regulate(pair);
  }

  #pass(pair: Pair, { way, chunk }: { way: Direction; chunk: Buffer }): void {
    // The budget is used up. The connection is reset once its last bytes are written.
    if (pair.budget < 0) return;
    const to = way === 'to_server' ? pair.server : pair.client;
    const passed = chunk.length <= pair.budget ? chunk : chunk.subarray(0, pair.budget);
    pair.budget -= chunk.length;
    this.#occupy(pair, way, (chunk.length / this.#bytesPerSecond) * 1000);
    const send = () => {
      if (to.destroyed) return;
      to.write(passed, () => {
        if (pair.budget < 0) this.#drop(pair);
      });
    };
    const late = pair.late[way];
    if (this.#delayMs === 0 && late.length === 0) return send();
    late.push(send);
    // Each timer sends the oldest chunk, so order is kept when the delay changes.
    setTimeout(() => late.shift()?.(), this.#delayMs);
  }

  /** Stops reading for the time that a chunk takes. Less than a timer's resolution is free. */
  #occupy(pair: Pair, way: Direction, ms: number): void {
    if (ms < 1) return;
    pair.busy.add(way);
    this.#regulate(pair);
    setTimeout(() => {
      pair.busy.delete(way);
      this.#regulate(pair);
    }, ms);
  }

  /** Pausing a socket fills the sender's TCP window, as a silent network does. */
  #regulate(pair: Pair): void {
    if (this.#stalled.has('to_server') || pair.busy.has('to_server')) pair.client.pause();
    else pair.client.resume();
    if (this.#stalled.has('to_client') || pair.busy.has('to_client')) pair.server.pause();
    else pair.server.resume();
  }

  #drop(pair: Pair): void {
    if (!this.#pairs.delete(pair)) return;
    reset(pair.client);
    reset(pair.server);
  }
}

// libuv refuses to reset a socket that is shutting down, and then never closes it.
function reset(socket: Socket): void {
  if (socket.writableEnded) socket.destroy();
  else socket.resetAndDestroy();
}

/** Starts a proxy for `targetPort` on 127.0.0.1. It is closed after the test file. */
export async function startFaultProxy(targetPort: number, address?: ProxyAddress): Promise<FaultProxy> {
  // Avoid ephemeral ports: the system could give one to another process while the proxy refuses connections.
  const proxy = new FaultProxy(targetPort, address ?? { host: '127.0.0.1', port: await freePort() });
  await proxy.accept();
  atTestEnd(() => proxy.refuse());
  return proxy;
}
