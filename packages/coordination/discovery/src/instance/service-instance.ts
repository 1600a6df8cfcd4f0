import { bracketIpv6 } from '@reeve/base';

/**
 * `up`: accepts calls. `draining`: shutting down, and accepts no new calls. `down`: failing its health check, or
 * disabled by its owner.
 */
export type InstanceState = 'up' | 'draining' | 'down';

/** A registered instance of a service. */
export interface ServiceInstance {
  readonly service: string;
  /** Unique within the service. */
  readonly id: string;
  /** A host name or an IP address. */
  readonly address: string;
  readonly port?: number | undefined;
  readonly sslPort?: number | undefined;
  /** Application data: an object from Reeve, any JSON payload from Curator, or `null`. */
  readonly metadata: unknown;
  /** Labels that clients can select on, such as `{ zone: 'a' }`. */
  readonly labels: Readonly<Record<string, string>>;
  /** The load-balancing weight. The default is 1. */
  readonly weight: number;
  /** The load that the instance reports, as active requests or a comparable measure. */
  readonly load?: number | undefined;
  readonly state: InstanceState;
  /** The registration time, in milliseconds since the epoch on the instance's clock. */
  readonly registeredAt: number;
  /** A URI template, such as `{scheme}://{address}:{port}`. Expand it with `uriOf`. */
  readonly uriSpec?: string | undefined;
  /** `DYNAMIC` instances are ephemeral. `STATIC` and `PERMANENT` instances outlive their session. */
  readonly serviceType: ServiceType;
}

/** Curator's `ServiceType`. */
export type ServiceType = (typeof SERVICE_TYPES)[number];

/** All of Curator's service types. */
export const SERVICE_TYPES = ['DYNAMIC', 'STATIC', 'PERMANENT', 'DYNAMIC_SEQUENTIAL'] as const;

/** Formats an instance as `address:port`, with brackets around an IPv6 address. */
export function endpointOf({ address, port, sslPort }: Pick<ServiceInstance, 'address' | 'port' | 'sslPort'>): string {
  const host = bracketIpv6(address);
  const chosen = port ?? sslPort;
  return chosen === undefined ? host : `${host}:${chosen}`;
}
