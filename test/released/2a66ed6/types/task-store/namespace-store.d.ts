import type { Coordination, RequestOptions } from '../client/index.ts';
import { type NamespaceBounds, type NamespaceRecord } from '../tasks/index.ts';
export interface StoredNamespace {
    readonly name: string;
    readonly record: NamespaceRecord;
    readonly createdAt?: number;
    readonly version: number;
}
export type BoundsChange = {
    readonly [Bound in keyof NamespaceBounds]: number | null | undefined;
};
export declare const IN_USE: NamespaceRecord;
export declare class NamespaceStore {
    #private;
    constructor(client: Coordination, root: string, options?: RequestOptions);
    names(): Promise<readonly string[]>;
    read(name: string): Promise<StoredNamespace | undefined>;
    known(name: string): Promise<StoredNamespace>;
    existing(name: string): Promise<StoredNamespace>;
    create(name: string): Promise<"created" | "exists">;
    write({ name, version }: StoredNamespace, record: NamespaceRecord): Promise<"written" | "changed_meanwhile">;
    rolesInherited(name: string): Promise<void>;
    limit(name: string, change: BoundsChange): Promise<void>;
}
