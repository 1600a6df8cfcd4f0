import { type LookupAddress, type LookupOptions, lookup } from 'node:dns';

type LookupCallback = (error: NodeJS.ErrnoException | null, address: string | LookupAddress[], family?: number) => void;

/**
 * Rotates through the addresses of a host name, least recently tried first. One address may accept connections without
 * ever serving them.
 */
export class NameAddresses {
  /** Addresses already tried, most recent last. */
  #tried: readonly string[] = [];
  #count = 1;
  readonly #lookup: typeof lookup;

  /** @param resolve the DNS lookup function; defaults to the system resolver */
  constructor(resolve: typeof lookup = lookup) {
    this.#lookup = resolve;
  }

  /** The number of addresses returned by the last lookup. */
  get count(): number {
    return this.#count;
  }

  readonly lookup = (name: string, options: LookupOptions, found: LookupCallback): void => {
    this.#lookup(name, { ...options, all: true }, (error, addresses) => {
      const [first, ...others] = error === null ? this.#leastRecentlyTriedFirst(addresses) : [];
      if (first === undefined) return found(error, []);
      this.#count = addresses.length;
      this.markTried(first.address);
      if (options.all === true) found(null, [first, ...others]);
      else found(null, first.address, first.family);
    });
  };

  /** Records an attempt on this address. The socket may have fallen back to it from earlier addresses. */
  markTried(address: string): void {
    this.#tried = [...this.#tried.filter((other) => other !== address), address];
  }

  #leastRecentlyTriedFirst(addresses: readonly LookupAddress[]): readonly LookupAddress[] {
    this.#tried = this.#tried.filter((tried) => addresses.some(({ address }) => address === tried));
    const rank = ({ address }: LookupAddress) => this.#tried.indexOf(address);
    return [...addresses].sort((a, b) => rank(a) - rank(b));
  }
}
