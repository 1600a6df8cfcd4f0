import type { Reader } from './reader.ts';
import type { Writer } from './writer.ts';
export interface Codec<T> {
    readonly bytesMin: number;
    encode(writer: Writer, value: T): void;
    decode(reader: Reader): T;
}
export type ValueOf<C> = C extends Codec<infer T> ? T : never;
export declare const int: Codec<number>;
export declare const long: Codec<number>;
export declare const bool: Codec<boolean>;
export declare const ustring: Codec<string>;
export declare const recurring: Codec<string>;
export declare const buffer: Codec<Buffer | null>;
export declare function vector<T>(element: Codec<T>): Codec<readonly T[]>;
export type Fields = Readonly<Record<string, Codec<unknown>>>;
export interface RecordCodec<F extends Fields> extends Codec<RecordOf<F>> {
    readonly fields: F;
}
type RecordOf<F extends Fields> = {
    readonly [K in keyof F]: ValueOf<F[K]>;
};
export declare function record<F extends Fields>(fields: F): RecordCodec<F>;
export declare function tagged<F extends Fields>({ fields }: RecordCodec<F>, tag: string, value: string): Codec<RecordOf<F>>;
export declare function withLast<T extends object, K extends string, V>(fields: Codec<T>, name: K, last: Codec<V>): Codec<T & {
    readonly [Name in K]?: V | undefined;
}>;
export declare const empty: Codec<Empty>;
export type Empty = Readonly<Record<never, never>>;
export declare const NOTHING: Empty;
export {};
