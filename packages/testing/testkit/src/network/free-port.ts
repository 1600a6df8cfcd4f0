import { randomInt } from 'node:crypto';
import { connect } from 'node:net';
import getPort from 'get-port';

/** Below the ephemeral range, so that no outgoing connection takes the port while its server is down. */
const PORT_MIN = 10_000;
const PORT_MAX = 32_767;

/** The number of candidates to try before falling back to an ephemeral port. */
const TRIES = 100;

/** Returns a TCP port that was just free on 127.0.0.1. Prefer port 0 if the server can report its port. */
export function freePort(): Promise<number> {
  const some = Array.from({ length: TRIES }, () => randomInt(PORT_MIN, PORT_MAX + 1));
  return getPort({ host: '127.0.0.1', port: some });
}

/** Whether something accepts connections on this port of 127.0.0.1. */
export function accepts(port: number): Promise<boolean> {
  return new Promise((resolve) => {
    const socket = connect(port, '127.0.0.1');
    socket.once('close', () => resolve(false));
    socket.once('error', () => undefined);
    socket.once('connect', () => {
      resolve(true);
      socket.destroy();
    });
  });
}
