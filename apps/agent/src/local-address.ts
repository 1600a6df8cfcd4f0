import { createSocket } from 'node:dgram';
import { once } from 'node:events';

/**
 * Returns the local address that routes to the coordinators, which their other clients can probably reach too.
 * Connecting a UDP socket sends no packets.
 *
 * @param connect `host:port[,host:port…]`
 */
export async function localAddress(connect: string): Promise<string> {
  const [first = ''] = connect.split(',');
  const end = first.lastIndexOf(':');
  const host = first.slice(0, end).replace(/^\[|\]$/g, '');
  const port = Number.parseInt(first.slice(end + 1), 10);
  const socket = createSocket(host.includes(':') ? 'udp6' : 'udp4');
  try {
    const connected = once(socket, 'connect');
    socket.connect(port, host);
    await connected;
    return socket.address().address;
  } finally {
    socket.close();
  }
}
