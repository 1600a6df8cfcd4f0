import type { Codec } from './jute.ts';
import { Span } from './span.ts';
export declare const span: Codec<Span | null>;
export declare const data: Codec<Buffer | Span | null>;
