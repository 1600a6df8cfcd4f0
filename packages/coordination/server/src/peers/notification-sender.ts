import type { Socket } from 'node:net';
import { setInterval } from '@reeve/base/timers';
import { Writer } from '@reeve/wire';
import type { MemberId, Notification } from '@reeve/zab';
import { Checksums } from './checksums.ts';
import { Dialler } from './dialler.ts';
import { writeNotification } from './notification-frame.ts';
import type { PeerContext } from './peer-context.ts';
import type { PeerAddress } from './peer-transport.ts';
import type { AuthenticatedPeer } from './run-handshake.ts';

/** The heartbeat interval. A connection with no echo for a whole interval is reopened. */
const HEARTBEAT_MS = 1_000;
/** Maximum number of unacknowledged frames. */
const UNECHOED_MAX = 8;
const ECHO_BYTES = 4;
const HEARTBEAT_FRAME = Buffer.alloc(4);

export interface NotificationTarget {
  readonly member: MemberId;
  readonly address: PeerAddress;
}

/**
 * Sends this member's election notifications to one other member. Each frame is acknowledged with an echo, so a dead
 * connection is detected in seconds regardless of TCP timeouts. Only the latest notification is kept, and it is resent
 * after a reconnect unless it was acknowledged.
 */
export class NotificationSender {
  readonly end: NotificationTarget;
  readonly #context: PeerContext;
  readonly #dialler: Dialler;
  #socket: Socket | undefined;
  #framing = new Checksums();
  #heartbeatTimer: NodeJS.Timeout | undefined;
  #latest: Buffer | undefined;
  /** Whether the latest notification still has to be written. */
  #isDue = false;
  #unechoed = 0;
  #echoedSinceBeat = 0;

  constructor(context: PeerContext, end: NotificationTarget) {
    this.end = end;
    this.#context = context;
    const onConnected = (peer: AuthenticatedPeer) => this.#open(peer);
    this.#dialler = new Dialler(context, { purpose: 'election', findAddress: () => end.address, onConnected });
    this.#dialler.dial(end.member);
  }

  /** Sends a notification as soon as possible, replacing any unsent one. */
  send(notification: Notification): void {
    const writer = new Writer();
    writeNotification(writer, notification);
    this.#latest = writer.take();
    this.#isDue = true;
    this.#flush();
  }

  /** Skips the backoff, because the other member is known to be up. */
  retryNow(): void {
    this.#dialler.retryNow();
  }

  stop(): void {
    this.#dialler.stop();
    clearInterval(this.#heartbeatTimer);
    const socket = this.#socket;
    this.#socket = undefined;
    socket?.destroy();
  }

  #open({ socket, framing }: AuthenticatedPeer): void {
    this.#socket = socket;
    this.#framing = framing;
    this.#unechoed = 0;
    this.#isDue = this.#latest !== undefined;
    this.#heartbeatTimer = setInterval(() => this.#heartbeat(), HEARTBEAT_MS);
    let bytes = 0;
    socket.on('data', (chunk: Buffer) => {
      bytes += chunk.length;
      this.#echoed(Math.floor(bytes / ECHO_BYTES));
      bytes %= ECHO_BYTES;
    });
    socket.on('error', () => {}).on('end', () => socket.destroy());
    socket.on('close', () => this.#lost(socket));
    socket.resume();
    this.#flush();
  }

  #lost(socket: Socket): void {
    if (this.#socket !== socket) return;
    clearInterval(this.#heartbeatTimer);
    this.#socket = undefined;
    this.#dialler.redial(this.end.member);
  }

  #flush(): void {
    if (this.#socket === undefined || this.#latest === undefined || !this.#isDue) return;
    if (this.#unechoed >= UNECHOED_MAX) return;
    this.#isDue = false;
    this.#write(this.#latest);
  }

  #write(frame: Buffer): void {
    this.#unechoed += 1;
    this.#socket?.write(this.#framing.wrap(frame));
  }

  #echoed(frames: number): void {
    this.#echoedSinceBeat += frames;
    this.#unechoed -= frames;
    if (this.#unechoed === 0 && !this.#isDue) this.#latest = undefined;
    this.#flush();
  }

  #heartbeat(): void {
    const { member } = this.end;
    if (this.#unechoed > 0 && this.#echoedSinceBeat === 0) {
      this.#context.logger.debug({ member }, 'a member is not responding; reconnecting');
      this.#socket?.destroy();
    } else if (this.#unechoed === 0) this.#write(HEARTBEAT_FRAME);
    this.#echoedSinceBeat = 0;
  }
}
