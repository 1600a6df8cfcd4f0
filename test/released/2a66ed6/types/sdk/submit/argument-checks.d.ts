import { ReeveError } from '../reeve-error.ts';
export declare function requireMilliseconds(value: unknown, name: string): void;
export declare function requireSignal(value: unknown): void;
export declare function requireText(value: unknown, name: string): void;
export declare function requireBoolean(value: unknown, name: string): void;
export declare function requireOptions(value: unknown, advice: string): void;
export declare function requireCount(value: unknown, name: string): void;
export declare function requireQueueName(value: unknown, name: string): void;
export declare function invalidArgument(message: string, more?: {
    readonly advice?: string;
}): ReeveError;
export declare function quoteValue(value: unknown): string;
