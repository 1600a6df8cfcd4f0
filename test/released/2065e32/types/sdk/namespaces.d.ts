import { type BoundsChange, type NamespaceBounds, type NamespaceRecord } from '../tasks/index.ts';
import type { CallOptions } from './call.ts';
import type { Link } from './link.ts';
import type { NamespaceLead } from './overview.ts';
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
    constructor(link: Link, root: string);
    create(name: string, options?: CallOptions): Promise<CreatedNamespace>;
    list(options?: CallOptions): Promise<readonly NamespaceReport[]>;
    get(name: string, options?: CallOptions): Promise<NamespaceReport>;
    limit(name: string, change: BoundsChange, options?: CallOptions): Promise<NamespaceReport>;
    delete(name: string, { confirm, ...options }: DeleteNamespaceOptions): Promise<void>;
}
