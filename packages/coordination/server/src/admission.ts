import type { Socket } from 'node:net';
import type { CoordinatorConfig } from './config/config.ts';
import type { Totals } from './monitoring/traffic.ts';
import type { RateLimitedLog } from './rate-limited-log.ts';

export interface AdmissionOptions {
  readonly config: Pick<CoordinatorConfig, 'connectionsPerAddressMax' | 'connectionsMax'>;
  readonly throttledLog: RateLimitedLog;
  readonly totals: Totals;
}

/** Enforces the total and per-address connection limits. */
export class Admission {
  readonly #config: AdmissionOptions['config'];
  readonly #throttledLog: RateLimitedLog;
  readonly #totals: Totals;
  readonly #perAddress = new Map<string, number>();
  /** Addresses over their limit, so that each is logged once instead of on every attempt. */
  readonly #refused = new Set<string>();
  #connections = 0;

  constructor({ config, throttledLog, totals }: AdmissionOptions) {
    this.#config = config;
    this.#throttledLog = throttledLog;
    this.#totals = totals;
  }
  /** Counts a new connection, or closes it and returns `false` if it exceeds a limit. */
  admits(socket: Socket): boolean {
    const address = socket.remoteAddress ?? '';
    const { connectionsPerAddressMax, connectionsMax } = this.#config;
    const ofAddress = this.#perAddress.get(address) ?? 0;
    if (exceeds(ofAddress, connectionsPerAddressMax) || exceeds(this.#connections, connectionsMax)) {
      this.#refuse(socket, address);
      return false;
    }
    this.#connections += 1;
    this.#perAddress.set(address, ofAddress + 1);
    socket.once('close', () => this.#forget(address));
    return true;
  }

  #refuse(socket: Socket, address: string): void {
    socket.on('error', () => {});
    socket.destroy();
    this.#totals.connectionsRejected += 1;
    if (this.#refused.has(address)) return;
    this.#refused.add(address);
    const { connectionsPerAddressMax, connectionsMax } = this.#config;
    const facts = { address, connectionsPerAddressMax, connectionsMax };
    this.#throttledLog.warn(
      { event: 'connection_limit_reached', ...facts },
      'too many connections; closing new ones (maxClientCnxns, maxCnxns)',
    );
  }

  #forget(address: string): void {
    this.#connections -= 1;
    this.#refused.delete(address);
    const left = (this.#perAddress.get(address) ?? 1) - 1;
    if (left === 0) this.#perAddress.delete(address);
    else this.#perAddress.set(address, left);
  }
}

/** Whether one more connection would exceed the limit. 0 means no limit. */
function exceeds(count: number, limit: number): boolean {
  return limit > 0 && count >= limit;
}
