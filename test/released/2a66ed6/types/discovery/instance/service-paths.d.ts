export declare const DEFAULT_SERVICES_ROOT = "/reeve/services";
export declare function servicePath(root: string, service: string): string;
export declare function checkedName(what: "service" | "instance", name: string): string;
