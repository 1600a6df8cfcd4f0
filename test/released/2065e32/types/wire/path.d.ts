export declare function pathFault(path: string): string | undefined;
export declare function lastNameFault(path: string): string | undefined;
export declare function sequentialPathFault(path: string): string | undefined;
export declare function parentPath(path: string): string;
export declare function baseName(path: string): string;
export declare function childPath(parent: string, name: string): string;
