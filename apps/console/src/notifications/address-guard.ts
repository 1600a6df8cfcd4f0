import { type LookupAddress, lookup } from 'node:dns';
import { isIP } from 'node:net';
import { promisify } from 'node:util';
import { CodedError } from '@reeve/base';
import { Networks } from '../http/networks.ts';

/** Resolves a host name to its IP addresses. */
export type Resolve = (host: string) => Promise<readonly LookupAddress[]>;

/** A webhook URL points to a private address that is not allowed. */
export class AddressRefusedError extends CodedError<{
  readonly code: 'address_refused';
  readonly host: string;
  readonly address: string;
}> {}

/**
 * Non-public ranges from the IANA registries: loopback, private networks, cloud metadata services, and IPv6 forms that
 * embed an IPv4 address.
 */
const NOT_PUBLIC = [
  ...['0.0.0.0/8', '10.0.0.0/8', '100.64.0.0/10', '127.0.0.0/8', '169.254.0.0/16', '172.16.0.0/12', '192.0.0.0/24'],
  ...['192.0.2.0/24', '192.168.0.0/16', '198.18.0.0/15', '198.51.100.0/24', '203.0.113.0/24', '224.0.0.0/3'],
  ...[
    '::/96',
    '::ffff:0:0:0/96',
    '64:ff9b::/96',
    '64:ff9b:1::/48',
    '100::/64',
    '2001::/23',
    '2001:db8::/32',
    '2002::/16',
  ],
  ...['3fff::/20', '5f00::/16', 'fc00::/7', 'fe80::/9', 'ff00::/8'],
];

const resolveAll = promisify(lookup);

/**
 * Guards against server-side request forgery. Any submitter can set a webhook URL, and the console may reach networks
 * that the submitter cannot. So only public addresses and those in `--notify-to` are allowed.
 */
export class AddressGuard {
  readonly #names: ReadonlySet<string>;
  readonly #allowed: Networks;
  readonly #notPublic = new Networks(NOT_PUBLIC);
  readonly #resolve: Resolve;

  /** @param allowed host names, IP addresses, and networks such as `10.0.0.0/8` */
  constructor(allowed: readonly string[], resolve: Resolve = (host) => resolveAll(host, { all: true })) {
    this.#names = new Set(allowed.map((host) => host.toLowerCase()));
    this.#allowed = new Networks(allowed.filter((host) => isIP(host.split('/')[0] ?? '') !== 0));
    this.#resolve = resolve;
  }

  /**
   * Resolves and checks the host of a URL. Connect only to the returned addresses: a second lookup could differ.
   *
   * @throws AddressRefusedError
   */
  async resolveAllowed({ hostname }: URL): Promise<readonly LookupAddress[]> {
    const host = hostname.replace(/^\[(.*)\]$/, '$1').replace(/\.$/, '');
    const family = isIP(host);
    const found = family === 0 ? await this.#resolve(host) : [{ address: host, family }];
    const refused = this.#names.has(host) ? undefined : found.find((one) => !this.#isAllowed(one));
    if (refused === undefined) return found;
    const { address } = refused;
    const which = address === host ? host : `${host} (${address})`;
    const message = `Webhook host ${which} is not a public address. To allow it, start the console with --notify-to ${host}`;
    throw new AddressRefusedError({ code: 'address_refused', host, address }, message);
  }

  #isAllowed({ address }: LookupAddress): boolean {
    return this.#allowed.has(address) || !this.#notPublic.has(address);
  }
}
