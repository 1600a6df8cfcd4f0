import type { Socket } from 'node:net';
import { FrameSplitter, WireError } from '@reeve/wire';
import type { MemberId, Notification } from '@reeve/zab';
import type { RateLimitedLog } from '../rate-limited-log.ts';
import { NOTIFICATION_BYTES_MAX, readNotification } from './notification-frame.ts';
import type { AuthenticatedPeer } from './run-handshake.ts';

const ECHO_BYTES = 4;
/** Maximum size of the echoes that the sender may leave unread. */
const UNREAD_BYTES_MAX = 64 * 1024;

/** Receives election notifications, over one connection per member. */
export class NotificationInbox {
  readonly #throttledLog: RateLimitedLog;
  readonly #onNotification: (notification: Notification) => void;
  readonly #sockets = new Map<MemberId, Socket>();

  constructor(throttledLog: RateLimitedLog, onNotification: (notification: Notification) => void) {
    this.#throttledLog = throttledLog;
    this.#onNotification = onNotification;
  }

  /** Adds a connection, replacing any earlier one from the same member. */
  add({ peer, socket, rest }: AuthenticatedPeer): void {
    this.#sockets.get(peer)?.destroy();
    this.#sockets.set(peer, socket);
    const splitter = new FrameSplitter(NOTIFICATION_BYTES_MAX);
    const take = (chunk: Buffer) => this.#take(chunk, splitter, { peer, socket });
    socket.on('data', take);
    socket.on('error', () => {}).on('end', () => socket.destroy());
    socket.on('close', () => {
      if (this.#sockets.get(peer) === socket) this.#sockets.delete(peer);
    });
    if (rest.length > 0) take(rest);
    socket.resume();
  }

  stop(): void {
    for (const socket of this.#sockets.values()) socket.destroy();
  }

  #take(chunk: Buffer, splitter: FrameSplitter, { peer, socket }: Pick<AuthenticatedPeer, 'peer' | 'socket'>): void {
    if (socket.destroyed) return;
    let frames = 0;
    try {
      splitter.push(chunk, (bytes, start, end) => {
        frames += 1;
        if (end > start) this.#onNotification(readNotification(bytes.subarray(start, end), peer));
      });
    } catch (error) {
      if (!(error instanceof WireError)) throw error;
      this.#throttledLog.warn(
        { event: 'member_vote_invalid', member: peer, ...error.facts },
        `invalid vote from a member, connection closed: ${error.message}`,
      );
      return void socket.destroy();
    }
    if (socket.writableLength > UNREAD_BYTES_MAX) return void socket.destroy();
    if (frames > 0) socket.write(Buffer.alloc(frames * ECHO_BYTES));
  }
}
