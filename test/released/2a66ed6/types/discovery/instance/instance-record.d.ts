import { type ServiceInstance } from './service-instance.ts';
export type ReadRecord = {
    readonly ok: true;
    readonly instance: ServiceInstance;
} | {
    readonly ok: false;
    readonly reason: string;
};
export declare function encodeInstance(instance: ServiceInstance): Buffer;
export interface RecordPlace {
    readonly service: string;
    readonly id: string;
}
export declare function decodeInstance({ service, id }: RecordPlace, data: Uint8Array): ReadRecord;
