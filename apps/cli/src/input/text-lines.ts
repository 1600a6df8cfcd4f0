import { createDecoder, type Decoded, TextError } from '@reeve/base';

const LINE_CHARACTERS_MAX = 64 * 1024 * 1024;

/**
 * Streams the lines of a text, up to the first invalid one. Lines end with LF, CR or CRLF; other Unicode line breaks are
 * data.
 *
 * @throws TextError with the line number
 */
export async function* textLines(chunks: AsyncIterable<Buffer>, source: string): AsyncGenerator<string> {
  let [open, number, isAfterReturn] = ['', 1, false];
  for await (const { text, problem } of decodeChunks(chunks)) {
    const [first, ...others] = text.slice(isAfterReturn && text.startsWith('\n') ? 1 : 0).split(/\r\n?|\n/);
    if (text !== '') isAfterReturn = text.endsWith('\r');
    open += first;
    for (const next of others) {
      yield open;
      [open, number] = [next, number + 1];
    }
    if (problem !== undefined) throw new TextError(source, `line ${number} ${problem}`);
    if (open.length > LINE_CHARACTERS_MAX)
      throw new TextError(source, `line ${number} is longer than ${LINE_CHARACTERS_MAX} characters`);
  }
  if (open !== '') yield open;
}

async function* decodeChunks(chunks: AsyncIterable<Buffer>): AsyncGenerator<Decoded> {
  let decode: ReturnType<typeof createDecoder> | undefined;
  for await (const chunk of chunks) {
    decode ??= createDecoder(chunk);
    yield decode(chunk, { stream: true });
  }
  if (decode !== undefined) yield decode(Buffer.of());
}
