import { CodedError } from './errors.ts';
export interface TextForm {
    readonly encoding: "UTF-8" | "UTF-16LE" | "UTF-16BE" | "UTF-32";
    readonly markBytes: number;
}
export declare const TEXT_HEAD_BYTES = 4;
export interface TextFacts {
    readonly code: "text_unreadable";
    readonly source: string;
    readonly advice: string;
}
export declare class TextError extends CodedError<TextFacts> {
    constructor(source: string, reason: string);
}
export interface TextSource {
    readonly source: string;
    readonly otherwise?: "Latin-1";
}
export declare function textForm(head: Uint8Array): TextForm;
export declare function decodeText(bytes: Buffer, { source, otherwise }: TextSource): string;
export declare function decodeUtf8(bytes: Buffer): string | undefined;
export declare function notUtf8(bytes: Buffer): string;
export declare function bracketIpv6(host: string): string;
export declare function formatZxid(zxid: number): string;
