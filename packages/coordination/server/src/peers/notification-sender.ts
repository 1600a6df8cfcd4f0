import type { Socket } from 'node:net';
import { type Backoff, backoffMs } from '@reeve/base';
import { setInterval, setTimeout } from '@reeve/base/timers';
import { Writer } from '@reeve/wire';
import type { MemberId, Notification } from '@reeve/zab';
import { Checksums } from './checksums.ts';
import { writeNotification } from './notification-frame.ts';
import { PeerCall } from './peer-call.ts';
import type { PeerContext } from './peer-context.ts';
import type { PeerAddress } from './peer-transport.ts';
import type { AuthenticatedPeer, Failure } from './run-handshake.ts';

/** Reconnect backoff. It starts short because the member may be about to start. */
const retry: Backoff = { baseMs: 20, factor: 1.5, ceilingMs: 1_000, jitter: 0.2 };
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
  #call: PeerCall | undefined;
  #retry: NodeJS.Timeout | undefined;
  #failures = 0;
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
    this.#connect();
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
    if (this.#retry === undefined) return;
    this.#failures = 0;
    this.#connect();
  }

  stop(): void {
    clearTimeout(this.#retry);
    clearInterval(this.#heartbeatTimer);
    this.#call?.cancel();
    const socket = this.#socket;
    this.#socket = undefined;
    socket?.destroy();
  }

  #connect(): void {
    clearTimeout(this.#retry);
    this.#retry = undefined;
    const { member, address } = this.end;
    const callee = { member, address, purpose: 'election', failures: this.#failures } as const;
    this.#call = new PeerCall(this.#context, callee, {
      known: (peer) => this.#open(peer),
      failed: (failure) => this.#failed(failure),
    });
  }

  #failed({ kind, reason }: Failure): void {
    const { member, address } = this.end;
    const facts = { member, ...address, reason };
    if (kind === 'lost') this.#context.logger.debug(facts, 'cannot reach a member; retrying');
    else
      this.#context.throttledLog.warn(
        { event: 'member_handshake_failed', ...facts },
        'cannot connect to a member; retrying',
      );
    this.#scheduleRetry();
  }

  #scheduleRetry(): void {
    this.#call = undefined;
    this.#failures += 1;
    this.#retry = setTimeout(() => this.#connect(), backoffMs(retry, this.#failures, Math.random));
  }

  #open({ socket, framing }: AuthenticatedPeer): void {
    this.#call = undefined;
    this.#failures = 0;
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
    this.#scheduleRetry();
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
