import type { ServiceInstance } from './service-instance.ts';
export interface ChangeableFields {
    readonly metadata?: Readonly<Record<string, unknown>> | undefined;
    readonly labels?: Readonly<Record<string, string>> | undefined;
    readonly weight?: number | undefined;
}
export interface NewInstance extends ChangeableFields {
    readonly service: string;
    readonly id?: string | undefined;
    readonly address: string;
    readonly port?: number | undefined;
    readonly sslPort?: number | undefined;
    readonly uriSpec?: string | undefined;
}
export declare function newInstance(input: NewInstance, registeredAt: number): ServiceInstance;
export declare function changedInstance(instance: ServiceInstance, input: ChangeableFields): ServiceInstance;
