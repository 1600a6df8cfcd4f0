import { EventEmitter } from 'node:events';
import type { Stream, World } from '@reeve/simulator';
import type { SimProcess } from './process.ts';

/** The ZooKeeper opcode of a transaction, and its offset in a request frame. */
const MULTI = 14;
const OPCODE_OFFSET = 8;
const LENGTH_BYTES = 4;
const XID_OFFSET = 4;
const WATCH_EVENT_XID = -1;
/** On a link of limited bandwidth, replies arrive in pieces of this size. */
const SEGMENT_BYTES = 16 * 1024;

/** Between two frames that are delivered separately, a process has time for its immediates. */
const FRAME_GAP_MS = 0.05;

/** The faults that are armed on the connections of one process. */
export interface LinkFaults {
  /** Extra latency in each direction. */
  latencyMs: number;
  /** The bandwidth in each direction; unlimited if 0 or absent. Data waits in socket buffers of unlimited size. */
  bytesPerMs?: number;
  /** Whether each incoming frame is delivered by itself. */
  splitsFrames?: boolean;
  /** How many connections the process has opened. */
  connections?: number;
  /** Drops all replies from the next transaction on, and closes the connection `closeAfterMs` later. */
  lostReply?: { readonly closeAfterMs: number } | undefined;
  /** Closes the connection after `replies` more replies; repeats for `connections` connections. */
  cut?: { readonly replies: number; connections: number } | undefined;
  /** New connections are refused until this time. */
  offlineUntilMs?: number;
  /** The latest connection of the process. */
  socket?: SimSocket;
}

const faultsByProcess = new WeakMap<SimProcess, LinkFaults>();

export function linkFaults(process: SimProcess): LinkFaults {
  const faults = faultsByProcess.get(process) ?? { latencyMs: 0 };
  faultsByProcess.set(process, faults);
  return faults;
}

const connectTimes = new WeakMap<World, number[]>();

/** When masters, workers and clients have opened a connection. */
export function listConnectTimes(world: World): number[] {
  const times = connectTimes.get(world) ?? [];
  connectTimes.set(world, times);
  return times;
}

/** The part of `net.Socket` that the client uses, on the simulated network. The port is the id of a coordinator. */
export class SimSocket extends EventEmitter {
  readonly writableLength = 0;
  readonly remoteAddress = '10.0.0.1';
  readonly #process: SimProcess;
  readonly #faults: LinkFaults;
  /** When the last delayed delivery is due in each direction; later ones must not overtake it. */
  readonly #dueMs = { in: -1, out: -1 };
  /** When the link will have transmitted all data so far, in each direction. */
  readonly #freeMs = { in: 0, out: 0 };
  #stream: Stream | undefined;
  #isDestroyed = false;
  #dropsReplies = false;
  #repliesSinceArmed = 0;

  constructor(process: SimProcess, port: number) {
    super();
    this.#process = process;
    this.#faults = linkFaults(process);
    this.#faults.socket = this;
    this.#faults.connections = (this.#faults.connections ?? 0) + 1;
    if (process.name !== 'admin') listConnectTimes(process.world).push(process.world.timeline.nowMs);
    process.after(process.world.network.delayMs(), () => this.#connect(port));
  }

  write(bytes: Uint8Array): boolean {
    const frames = Buffer.from(bytes);
    const stream = this.#stream;
    // The simulated coordinators take only whole frames.
    for (const piece of this.#faults.bytesPerMs ? splitAt(frames, frameOffsets(frames)) : [frames])
      this.#delay('out', () => stream?.send(piece), piece.length);
    const { lostReply } = this.#faults;
    if (
      lostReply !== undefined &&
      frameOffsets(frames).some((at) => frames.readInt32BE(at + OPCODE_OFFSET) === MULTI)
    ) {
      this.#faults.lostReply = undefined;
      this.dropRepliesAndClose(lostReply.closeAfterMs);
    }
    return true;
  }

  destroy(): void {
    const stream = this.#stream;
    this.#isDestroyed = true;
    this.#stream = undefined;
    this.#delay('out', () => stream?.end());
  }

  destroySoon(): void {
    this.destroy();
  }

  unref(): this {
    return this;
  }

  dropRepliesAndClose(afterMs: number): void {
    this.#dropsReplies = true;
    this.#process.world.timeline.after(afterMs, () => this.#receive('close'));
  }

  #connect(port: number): void {
    if (this.#isDestroyed) return;
    const { world, place } = this.#process;
    const take = (bytes: Buffer) => this.#take(bytes);
    const isOffline = world.timeline.nowMs < (this.#faults.offlineUntilMs ?? 0);
    this.#stream = isOffline ? undefined : world.connect({ place, take, over: () => this.#receive('close') }, port);
    if (this.#stream === undefined) this.emit('error', new Error('connect ECONNREFUSED'));
    else this.emit('connect');
  }

  /** Delivers the frames of a chunk up to the one at which a `cut` strikes. */
  #take(bytes: Buffer): void {
    const { cut } = this.#faults;
    if (this.#dropsReplies) return;
    if (cut === undefined || cut.connections === 0) return this.#receive('data', bytes);
    const lostFrom = frameOffsets(bytes).find((at) => {
      if (bytes.readInt32BE(at + XID_OFFSET) !== WATCH_EVENT_XID) this.#repliesSinceArmed += 1;
      return this.#repliesSinceArmed > cut.replies;
    });
    if (lostFrom !== 0) this.#receive('data', bytes.subarray(0, lostFrom));
    if (lostFrom === undefined) return;
    cut.connections -= 1;
    this.dropRepliesAndClose(1);
  }

  #receive(event: 'data' | 'close', bytes?: Buffer): void {
    for (const piece of bytes === undefined ? [bytes] : this.#split(bytes))
      this.#delay('in', () => this.#process.enter(() => this.#isDestroyed || this.emit(event, piece)), piece?.length);
  }

  #split(bytes: Buffer): Buffer[] {
    if (this.#faults.bytesPerMs) return toSegments(bytes);
    return this.#faults.splitsFrames ? splitAt(bytes, frameOffsets(bytes)) : [bytes];
  }

  #delay(direction: 'in' | 'out', deliver: () => void, bytes = 0): void {
    const { timeline } = this.#process.world;
    const { bytesPerMs } = this.#faults;
    this.#freeMs[direction] = Math.max(this.#freeMs[direction], timeline.nowMs) + (bytesPerMs ? bytes / bytesPerMs : 0);
    const gapMs = this.#faults.splitsFrames && direction === 'in' ? FRAME_GAP_MS : 0;
    const latencyMs = this.#faults.latencyMs + gapMs + (this.#freeMs[direction] - timeline.nowMs);
    if (latencyMs === 0 && this.#dueMs[direction] < timeline.nowMs) return deliver();
    // The small step keeps the order where floating-point sums would tie or swap.
    this.#dueMs[direction] = Math.max(this.#dueMs[direction] + (gapMs || 0.001), timeline.nowMs + latencyMs);
    timeline.after(this.#dueMs[direction] - timeline.nowMs, deliver);
  }
}

/** Where each frame of a chunk begins. Chunks hold whole frames. */
function frameOffsets(bytes: Buffer): number[] {
  const offsets: number[] = [];
  for (let at = 0; at < bytes.length; at += LENGTH_BYTES + bytes.readInt32BE(at)) offsets.push(at);
  return offsets;
}

function toSegments(bytes: Buffer): Buffer[] {
  const offsets = Array.from({ length: Math.ceil(bytes.length / SEGMENT_BYTES) }, (_, at) => at * SEGMENT_BYTES);
  return splitAt(bytes, offsets);
}

function splitAt(bytes: Buffer, offsets: readonly number[]): Buffer[] {
  return offsets.map((offset, at) => bytes.subarray(offset, offsets[at + 1]));
}
