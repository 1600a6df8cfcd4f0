import { hostname } from 'node:os';

/** The default data of lock znodes: JSON with this process's `host` and `pid`. */
export function selfDescription(): Uint8Array {
  return Buffer.from(JSON.stringify({ host: hostname(), pid: process.pid }));
}
