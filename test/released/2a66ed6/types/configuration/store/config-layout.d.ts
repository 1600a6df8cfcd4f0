export declare class ConfigLayout {
    readonly root: string;
    readonly revision: string;
    readonly scopes: string;
    readonly history: string;
    readonly schemas: string;
    readonly followers: string;
    constructor(root: string);
    scope(scope: string): string;
    value(key: string): string;
    past(key: string): string;
    version(key: string, revision: number): string;
    schema(key: string): string;
}
