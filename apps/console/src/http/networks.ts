import { BlockList, isIP } from 'node:net';

/** A set of IP addresses and networks, such as `10.0.0.0/8`. */
export class Networks {
  readonly #list = new BlockList();

  constructor(networks: readonly string[]) {
    for (const network of networks) {
      const [address = '', bits] = network.split('/');
      const family = ipFamily(address);
      if (bits === undefined) this.#list.addAddress(address, family);
      else this.#list.addSubnet(address, Number(bits), family);
    }
  }

  /** An IPv4-mapped IPv6 address matches its IPv4 address. */
  has(address: string): boolean {
    const [plain = ''] = address.split('%');
    return isIP(plain) !== 0 && this.#list.check(plain, ipFamily(plain));
  }
}

function ipFamily(address: string): 'ipv4' | 'ipv6' {
  return isIP(address) === 6 ? 'ipv6' : 'ipv4';
}
