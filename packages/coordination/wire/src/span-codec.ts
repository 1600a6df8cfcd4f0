import type { Codec } from './jute.ts';
import { Span } from './span.ts';

/** jute `buffer`, decoded as a span of the frame. */
export const span: Codec<Span | null> = {
  bytesMin: 4,
  encode: (writer, value) => (value === null ? writer.int(-1) : writer.span(value)),
  decode: (reader) => reader.span(),
};

/** The data of a request. Clients encode a buffer, and the server decodes a span of the frame. */
export const data: Codec<Buffer | Span | null> = {
  bytesMin: span.bytesMin,
  encode: (writer, value) => (value instanceof Span ? writer.span(value) : writer.buffer(value)),
  decode: span.decode,
};
