import { lookup } from 'node:dns/promises';
import { BlockList, isIP } from 'node:net';
import { type NetworkInterfaceInfo, networkInterfaces } from 'node:os';

/** How long DNS results are cached. After that, known addresses are still accepted while the lookup runs. */
const DNS_TTL_MS = 60_000;
/** Minimum interval between the DNS lookups triggered by unknown addresses. */
const LOOKUP_INTERVAL_MS = 1_000;

const loopback = toBlockList(['127.0.0.0/8', '::1']);

/** DNS and network interface access, replaceable in tests. */
export interface AddressSources {
  readonly lookup: (host: string) => Promise<readonly string[]>;
  readonly interfaces: () => readonly Pick<NetworkInterfaceInfo, 'address' | 'internal'>[];
}

const system: AddressSources = {
  lookup: async (host) => (await lookup(host, { all: true })).map(({ address }) => address),
  interfaces: () => Object.values(networkInterfaces()).flatMap((found) => found ?? []),
};

/**
 * The allowlist of source addresses for members: the resolved hosts of the `server.N` lines, plus
 * `reeve.peerAddresses`.
 */
export class MemberAllowlist {
  readonly #networks: BlockList;
  readonly #further: readonly string[];
  readonly #sources: AddressSources;
  /** The resolved addresses of each host. */
  readonly #found = new Map<string, readonly string[]>();
  #hosts: readonly string[] = [];
  #own: string | undefined;
  /** Lookups in flight: at most one per host, however many connections arrive. */
  readonly #lookups = new Map<string, Promise<void>>();
  #lookedUpAtMs = Number.NEGATIVE_INFINITY;

  /** @param further additional addresses, host names and networks such as `10.0.0.0/8` */
  constructor(further: readonly string[], sources = system) {
    this.#networks = toBlockList(further.filter(isNetwork));
    this.#further = further.filter((one) => !isNetwork(one));
    this.#sources = sources;
  }

  /** Sets the members' hosts, and waits until this member's own host has been resolved. */
  async follow(hosts: readonly string[], own: string | undefined): Promise<void> {
    this.#hosts = [...new Set([...hosts, ...this.#further])];
    this.#own = own;
    for (const host of this.#found.keys()) if (!this.#hosts.includes(host)) this.#found.delete(host);
    this.#lookUp();
    await this.#lookups.get(own ?? '');
  }

  /** Whether an address is allowed. Resolves the hosts again before rejecting it. */
  async include(address: string): Promise<boolean> {
    const ageMs = performance.now() - this.#lookedUpAtMs;
    const isKnown = this.#has(address);
    if (ageMs > (isKnown ? DNS_TTL_MS : LOOKUP_INTERVAL_MS)) this.#lookUp();
    if (isKnown) return true;
    return await new Promise((resolve) => {
      // Accept as soon as any lookup matches, so that a slow one does not delay the others.
      const acceptIfKnown = () => this.#has(address) && resolve(true);
      void Promise.all([...this.#lookups.values()].map((found) => found.then(acceptIfKnown))).then(() =>
        resolve(false),
      );
    });
  }

  /**
   * The local address to bind when connecting to a host: the one that other members know this member by. Undefined if
   * that address is not local, as behind NAT.
   */
  sourceAddressFor(host: string): string | undefined {
    const own = toBlockList(this.#found.get(this.#own ?? '') ?? []);
    const remote = this.#found.get(host) ?? [];
    if (remote.some((address) => has(loopback, address))) return undefined;
    const families = new Set(remote.map(isIP));
    const callers = this.#sources.interfaces().filter(({ address, internal }) => !internal && has(own, address));
    return callers.find(({ address }) => families.size === 0 || families.has(isIP(address)))?.address;
  }

  #has(address: string): boolean {
    const found = toBlockList([...this.#found.values()].flat());
    if (has(this.#networks, address) || has(found, address)) return true;
    return has(loopback, address) && [...this.#found.values()].flat().some((known) => has(loopback, known));
  }

  #lookUp(): void {
    this.#lookedUpAtMs = performance.now();
    for (const host of this.#hosts) {
      if (isIP(host) !== 0) this.#found.set(host, [host]);
      else if (!this.#lookups.has(host)) this.#lookups.set(host, this.#find(host));
    }
  }

  async #find(host: string): Promise<void> {
    try {
      const found = await this.#sources.lookup(host);
      if (this.#hosts.includes(host)) this.#found.set(host, found);
    } catch {
      // DNS may be temporarily unavailable. Keep the previous result.
    } finally {
      this.#lookups.delete(host);
    }
  }
}

/** Whether the text is an IP address or CIDR network rather than a host name. */
export function isNetwork(text: string): boolean {
  const [address = '', bits, ...rest] = text.split('/');
  const bitsMax = { 4: 32, 6: 128 }[isIP(address)];
  if (bitsMax === undefined || rest.length > 0) return false;
  return bits === undefined || (/^\d{1,3}$/.test(bits) && Number(bits) <= bitsMax);
}

function toBlockList(texts: readonly string[]): BlockList {
  const networks = new BlockList();
  for (const text of texts) {
    const [address = '', bits] = text.split('/');
    const family = addressFamily(address);
    if (bits === undefined) networks.addAddress(address.replace(/%.*$/, ''), family);
    else networks.addSubnet(address, Number(bits), family);
  }
  return networks;
}

/** IPv4 addresses also match in their IPv4-mapped IPv6 form. */
function has(networks: BlockList, address: string): boolean {
  return isIP(address) !== 0 && networks.check(address.replace(/%.*$/, ''), addressFamily(address));
}

function addressFamily(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 4 ? 'ipv4' : 'ipv6';
}
