export declare const NAMESPACE_DEFAULT = "default";
export declare const NAMESPACE_NAME: RegExp;
export declare const NAMESPACE_NAME_RULE = "letters, digits, \".\", \"_\" and \"-\", at most 64";
export interface NamespaceLocation {
    readonly root: string;
    readonly namespace: string;
}
export declare function isNamespaceName(name: unknown): name is string;
export declare function namespacesFolder(root: string): string;
export declare function namespaceRoot({ root, namespace }: NamespaceLocation): string;
export declare function namespaceAt(path: string): NamespaceLocation | undefined;
