export declare function checkKey(key: string): string;
export declare function scopeOf(key: string): string;
export declare function isWithin(key: string, tree: string): boolean;
export declare function encodeKey(key: string): string;
export declare function decodeKey(name: string): string;
