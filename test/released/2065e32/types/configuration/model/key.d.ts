export declare function checkKey(key: string): string;
export declare function scopeOf(key: string): string;
export declare function isWithin(key: string, tree: string): boolean;
export declare function nameOfKey(key: string): string;
export declare function keyOfName(name: string): string;
