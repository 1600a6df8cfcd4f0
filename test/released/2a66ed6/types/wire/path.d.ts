export declare function validatePath(path: string): string | undefined;
export declare function validateLastSegment(path: string): string | undefined;
export declare function validateSequentialPath(path: string): string | undefined;
export declare function parentPath(path: string): string;
export declare function baseName(path: string): string;
export declare function childPath(parent: string, name: string): string;
export declare function isWithin(path: string, root: string): boolean;
export declare const CAPACITY_PATH = "/zookeeper/capacity";
