import type { Coordination } from '../../client/index.ts';
import type { ServiceInstance } from '../instance/service-instance.ts';
export interface ServiceListing {
    readonly service: string;
    readonly instances: readonly ServiceInstance[];
    readonly broken: ReadonlyMap<string, string>;
}
export declare function listServices(client: Coordination, root?: string): Promise<readonly string[]>;
export declare function readService(client: Coordination, { service, root }: {
    readonly service: string;
    readonly root?: string | undefined;
}): Promise<ServiceListing>;
