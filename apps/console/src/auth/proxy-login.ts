import type { IncomingHttpHeaders } from 'node:http';
import { Networks } from '../http/networks.ts';

/** An authenticating reverse proxy that passes the user's name in a header. */
export interface ProxyOptions {
  /** The proxy's IP addresses or networks. */
  readonly addresses: readonly string[];
  readonly header: string;
}

/** Rejects commas: if the header was sent twice, it is unclear which value is the proxy's. */
const NAME = /^(?=.*\S)[^,\p{Cc}]{1,256}$/u;

/** Reads the user's name from a trusted proxy. */
export class ProxyLogin {
  readonly #proxies: Networks;
  readonly #header: string;

  constructor({ addresses, header }: ProxyOptions) {
    this.#proxies = new Networks(addresses);
    this.#header = header.toLowerCase();
  }

  /** Returns the user's name. The header is ignored unless the request comes from the proxy. */
  readUser({ headers, ip = '' }: { readonly headers: IncomingHttpHeaders; readonly ip?: string }): string | undefined {
    const value = headers[this.#header];
    if (typeof value !== 'string' || !this.#proxies.has(ip)) return undefined;
    // Node.js decodes headers as Latin-1, but proxies send UTF-8.
    const name = Buffer.from(value, 'latin1').toString().trim();
    return NAME.test(name) ? name : undefined;
  }
}
