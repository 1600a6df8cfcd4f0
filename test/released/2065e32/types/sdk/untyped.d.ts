export declare function requireMilliseconds(value: unknown, name: string): void;
export declare function requireSignal(value: unknown): void;
export declare function requireText(value: unknown, name: string): void;
export declare function requireOptions(value: unknown, advice: string): void;
export declare function shown(value: unknown): string;
