export type InstanceState = "up" | "draining" | "down";
export interface ServiceInstance {
    readonly service: string;
    readonly id: string;
    readonly address: string;
    readonly port?: number | undefined;
    readonly sslPort?: number | undefined;
    readonly metadata: unknown;
    readonly labels: Readonly<Record<string, string>>;
    readonly weight: number;
    readonly load?: number | undefined;
    readonly state: InstanceState;
    readonly registeredAt: number;
    readonly uriSpec?: string | undefined;
    readonly serviceType: ServiceType;
}
export type ServiceType = (typeof SERVICE_TYPES)[number];
export declare const SERVICE_TYPES: readonly [
    "DYNAMIC",
    "STATIC",
    "PERMANENT",
    "DYNAMIC_SEQUENTIAL"
];
export declare function endpointOf({ address, port, sslPort }: Pick<ServiceInstance, "address" | "port" | "sslPort">): string;
