import { type BoundsChange } from '../../task-store/index.ts';
import { type NamespaceBounds, type NamespaceRecord } from '../../tasks/index.ts';
import type { CallOptions } from '../connection/call.ts';
import type { ReconnectingClient } from '../connection/reconnecting-client.ts';
import type { NamespaceLead } from '../query/overview.ts';
export interface NamespaceReport extends NamespaceLead {
    readonly root: string;
    readonly phase: NamespaceRecord["phase"];
    readonly createdAt?: number;
    readonly workers: number;
    readonly unfinished: number;
    readonly bounds?: NamespaceBounds;
}
export interface CreatedNamespace extends NamespaceReport {
    readonly result: "created" | "unchanged";
}
export interface DeleteNamespaceOptions extends CallOptions {
    readonly confirm: string;
}
export declare class Namespaces {
    #private;
    constructor(connection: ReconnectingClient, root: string);
    create(name: string, options?: CallOptions): Promise<CreatedNamespace>;
    list(options?: CallOptions): Promise<readonly NamespaceReport[]>;
    get(name: string, options?: CallOptions): Promise<NamespaceReport>;
    limit(name: string, change: BoundsChange, options?: CallOptions): Promise<NamespaceReport>;
    delete(name: string, given: DeleteNamespaceOptions): Promise<void>;
}
