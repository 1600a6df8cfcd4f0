import { connect, type Socket } from 'node:net';

export const MESSAGE_BYTES = 200;

/** The first byte of a message. The store syncs `submit`, `assign` and `finish`, and answers each with `ack`. */
export const KIND = { hello: 0, submit: 1, assign: 2, finish: 3, ack: 4 } as const;

export type Kind = (typeof KIND)[keyof typeof KIND];

/** `value` is the submit time of a timed task, or 0. In a `hello`, it is the kind that the sender subscribes to. */
export type Receive = (kind: Kind, value: number) => void;

/** A socket that carries the floor's fixed-size messages. */
export class FloorLink {
  readonly #socket: Socket;

  constructor(socket: Socket, receive: Receive) {
    this.#socket = socket;
    let unread: Buffer = Buffer.alloc(0);
    // The benchmark ends by killing the other side, and notices an earlier exit itself.
    socket.setNoDelay().on('error', () => {});
    socket.on('data', (chunk: Buffer) => {
      unread = unread.length === 0 ? chunk : Buffer.concat([unread, chunk]);
      for (; unread.length >= MESSAGE_BYTES; unread = unread.subarray(MESSAGE_BYTES)) {
        receive(unread[0] as Kind, unread.readDoubleLE(1));
      }
    });
  }

  /** Connects to the store, and resolves once the store forwards messages of this kind. */
  static subscribe(port: number, subscribed: Kind, receive: Receive): Promise<FloorLink> {
    return new Promise((resolve, reject) => {
      const socket = connect(port, '127.0.0.1').once('error', reject);
      const link = new FloorLink(socket, (kind, value) => (kind === KIND.hello ? resolve(link) : receive(kind, value)));
      link.send(KIND.hello, subscribed);
    });
  }

  send(kind: Kind, value = 0): void {
    const message = Buffer.alloc(MESSAGE_BYTES);
    message[0] = kind;
    message.writeDoubleLE(value, 1);
    this.#socket.write(message);
  }

  close(): void {
    this.#socket.destroy();
  }
}
