import type { Socket } from 'node:net';
import type { MemberId, Notification } from '@reeve/zab';
import { type InvalidInput, MessageReader } from './message-reader.ts';
import { NOTIFICATION_BYTES_MAX, readNotification } from './notification-frame.ts';
import type { AuthenticatedPeer } from './run-handshake.ts';

const ECHO_BYTES = 4;
/** Maximum size of the echoes that the sender may leave unread. */
const UNREAD_BYTES_MAX = 64 * 1024;

export interface InboxListener {
  notified(notification: Notification): void;
  /** Called before a connection is closed because of its input. */
  invalid(peer: MemberId, error: InvalidInput): void;
}

/** Receives election notifications, over one connection per member. */
export class NotificationInbox {
  readonly #listener: InboxListener;
  readonly #sockets = new Map<MemberId, Socket>();

  constructor(listener: InboxListener) {
    this.#listener = listener;
  }

  /** Adds a connection, replacing any earlier one from the same member. */
  add({ peer, socket, framing, rest }: AuthenticatedPeer): void {
    this.#sockets.get(peer)?.destroy();
    this.#sockets.set(peer, socket);
    let unechoed = 0;
    const reader = new MessageReader(framing, NOTIFICATION_BYTES_MAX, (bytes, start, end) => {
      unechoed += 1;
      if (end > start) this.#listener.notified(readNotification(bytes.subarray(start, end), peer));
    });
    const take = (chunk: Buffer): void => {
      if (socket.destroyed) return;
      const error = reader.push(chunk);
      if (error !== undefined) this.#listener.invalid(peer, error);
      if (error !== undefined || socket.writableLength > UNREAD_BYTES_MAX) return void socket.destroy();
      if (unechoed > 0) socket.write(Buffer.alloc(unechoed * ECHO_BYTES));
      unechoed = 0;
    };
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
}
