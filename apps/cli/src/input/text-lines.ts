import { TextDecoder } from 'node:util';
import { decodeUtf8, notUtf8, TEXT_HEAD_BYTES, TextError, textForm } from '@reeve/base';

/** Maximum line length. */
const LINE_BYTES_MAX = 64 * 1024 * 1024;

const FEED = 0x0a;

/**
 * Streams the lines of UTF-8 or UTF-16 text, with or without a byte order mark. Lines end with LF, CR or CRLF; other
 * Unicode line breaks are data.
 *
 * @throws TextError with the line number
 */
export async function* textLines(chunks: AsyncIterable<Buffer>, source: string): AsyncGenerator<string> {
  let number = 0;
  for await (const bytes of segments(toUtf8(chunks, source), source)) {
    const text = decodeUtf8(bytes);
    if (text === undefined) throw new TextError(source, `line ${number + 1} ${notUtf8(bytes)}`);
    for (const line of text.replace(/\r$/, '').split('\r')) {
      number += 1;
      yield line;
    }
  }
}

/** Converts the stream to UTF-8 without a byte order mark. */
async function* toUtf8(chunks: AsyncIterable<Buffer>, source: string): AsyncGenerator<Buffer> {
  let head: Buffer | undefined = Buffer.alloc(0);
  let decoder: TextDecoder | undefined;
  const decoded = (bytes: Buffer) => (decoder === undefined ? bytes : Buffer.from(decode(decoder, bytes, source)));
  for await (const chunk of chunks) {
    if (head === undefined) {
      yield decoded(chunk);
      continue;
    }
    head = Buffer.concat([head, chunk]);
    if (head.length < TEXT_HEAD_BYTES) continue;
    const { encoding, markBytes } = textForm(head);
    if (encoding === 'UTF-32') throw new TextError(source, 'it is UTF-32');
    if (encoding !== 'UTF-8') decoder = new TextDecoder(encoding, { fatal: true, ignoreBOM: true });
    yield decoded(head.subarray(markBytes));
    head = undefined;
  }
  if (head !== undefined) yield head.subarray(textForm(head).markBytes);
  if (decoder !== undefined) decode(decoder, undefined, source);
}

function decode(decoder: TextDecoder, bytes: Buffer | undefined, source: string): string {
  try {
    return decoder.decode(bytes, { stream: bytes !== undefined });
  } catch {
    throw new TextError(source, `it is truncated or invalid ${decoder.encoding.toUpperCase()}`);
  }
}

/** Splits the stream at line feeds. */
async function* segments(chunks: AsyncIterable<Buffer>, source: string): AsyncGenerator<Buffer> {
  let open: Buffer[] = [];
  let openBytes = 0;
  for await (const chunk of chunks) {
    let start = 0;
    for (let end = chunk.indexOf(FEED); end >= 0; end = chunk.indexOf(FEED, start)) {
      const last = chunk.subarray(start, end);
      yield open.length === 0 ? last : Buffer.concat([...open, last]);
      open = [];
      openBytes = 0;
      start = end + 1;
    }
    if (start < chunk.length) open.push(chunk.subarray(start));
    openBytes += chunk.length - start;
    if (openBytes > LINE_BYTES_MAX) throw new TextError(source, `it has a line longer than ${LINE_BYTES_MAX} bytes`);
  }
  if (openBytes > 0) yield Buffer.concat(open);
}
