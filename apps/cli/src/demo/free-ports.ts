import { randomInt } from 'node:crypto';
import getPort from 'get-port';

/** Below the ephemeral port range, so that no outgoing connection takes a port while its coordinator is down. */
const PORT_MIN = 10_000;
const PORT_MAX = 32_767;

/** Number of random ports to try before letting the system choose. */
const TRIES = 100;

export function freePorts(host: string, count: number): Promise<readonly number[]> {
  const some = () => Array.from({ length: TRIES }, () => randomInt(PORT_MIN, PORT_MAX + 1));
  return Promise.all(Array.from({ length: count }, () => getPort({ host, port: some() })));
}
