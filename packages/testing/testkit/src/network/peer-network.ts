import { invariant } from '@reeve/base';
import { type Direction, type FaultProxy, startFaultProxy } from './fault-proxy.ts';

/** A member and its peer ports on 127.0.0.1. */
export interface Peer {
  readonly id: number;
  readonly ports: readonly number[];
}

/** A direction between two members, by id. */
export interface Way {
  readonly from: number;
  readonly to: number;
}

/** The connections that `from` opened to `to`, one proxy for each port. */
interface Link extends Way {
  readonly proxies: readonly FaultProxy[];
}

/**
 * Injects faults between the members of an ensemble. Each member reaches each peer through a proxy on its own loopback
 * address, which needs Linux's 127/8 loopback. Client connections do not pass through it.
 */
export class PeerNetwork {
  readonly #links: readonly Link[];

  private constructor(links: readonly Link[]) {
    this.#links = links;
  }

  /** Starts the proxies. Call it before the members start. The proxies are closed after the test file. */
  static async between(peers: readonly Peer[]): Promise<PeerNetwork> {
    const ways = peers.flatMap((from) => peers.filter((to) => to !== from).map((to) => ({ from: from.id, to })));
    const links = ways.map(async ({ from, to }): Promise<Link> => {
      const host = addressOf({ from, to: to.id });
      const proxies = await Promise.all(to.ports.map((port) => startFaultProxy(port, { host, port })));
      return { from, to: to.id, proxies };
    });
    return new PeerNetwork(await Promise.all(links));
  }

  /** Resets every connection between two members, and refuses new ones. */
  async cut(one: number, other: number): Promise<void> {
    const proxies = this.#links.filter(joins(one, other)).flatMap((link) => link.proxies);
    await Promise.all(proxies.map((proxy) => proxy.refuse()));
  }

  /** Cuts a member off from all others. */
  async isolate(id: number): Promise<void> {
    const others = new Set(this.#links.map(({ to }) => to).filter((to) => to !== id));
    await Promise.all([...others].map((other) => this.cut(id, other)));
  }

  /** Silently stalls all traffic in one direction, whichever member opened the connection. */
  silence({ from, to }: Way): void {
    this.#each({ from, to }, (proxy, direction) => proxy.stall(direction));
  }

  /** Delays the traffic between two members in both directions. */
  delay(one: number, other: number, { delayMs }: { readonly delayMs: number }): void {
    for (const { proxies } of this.#links.filter(joins(one, other))) for (const proxy of proxies) proxy.delay(delayMs);
  }

  /** Limits the bandwidth of every connection between members. `heal` leaves this limit in place. */
  throttle(bytesPerSecond: number): void {
    for (const proxy of this.#links.flatMap(({ proxies }) => proxies)) proxy.throttle(bytesPerSecond);
  }

  /** Removes every fault and delivers buffered data. */
  async heal(): Promise<void> {
    for (const proxy of this.#links.flatMap(({ proxies }) => proxies)) {
      proxy.delay(0);
      proxy.resume();
      await proxy.accept();
    }
  }

  #each(way: Way, does: (proxy: FaultProxy, direction: Direction) => void): void {
    const links = this.#links.filter(joins(way.from, way.to));
    invariant(links.length > 0, `there is a link from member ${way.from} to member ${way.to}`);
    for (const { from, proxies } of links) {
      for (const proxy of proxies) does(proxy, from === way.from ? 'to_server' : 'to_client');
    }
  }
}

/** Returns the address at which one member reaches another: 127.11.<from>.<to>. */
export function addressOf({ from, to }: Way): string {
  return `127.11.${from}.${to}`;
}

function joins(one: number, other: number): (link: Link) => boolean {
  return ({ from, to }) => (from === one && to === other) || (from === other && to === one);
}
