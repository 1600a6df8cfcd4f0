import { types } from 'node:util';
import type { ValueCodec } from '@reeve/base/values';
import { STREAM_VALUE_BYTES_MAX, type StreamFailure } from '@reeve/tasks/streams';
import { serializeValue } from '../attempt/attempt-result.ts';

/** A UTF-16 code unit takes at most six bytes as JSON. */
const PIECE_LENGTH = Math.floor((STREAM_VALUE_BYTES_MAX - 2) / 6);

/** Turns the values that one step or attempt writes to one stream into chunks. */
export class ChunkEncoder {
  readonly #codec: ValueCodec;
  #decoder: InstanceType<typeof TextDecoder> | undefined;

  constructor(codec: ValueCodec) {
    this.#codec = codec;
  }

  /** Returns the chunks as JSON. Bytes become text, and a text that is too long for one chunk becomes several. */
  encode(value: unknown): readonly string[] | StreamFailure {
    if (typeof value === 'string') return splitText(value);
    if (types.isUint8Array(value)) return this.#decode(value);
    const json = encodeStreamValue(value, 'chunk', this.#codec);
    return typeof json === 'string' ? [json] : json;
  }

  /** Returns the replacement character as a chunk if the bytes have ended within a character. */
  end(): readonly string[] {
    try {
      this.#decoder?.decode();
      return [];
    } catch {
      return [JSON.stringify('\ufffd')];
    }
  }

  #decode(bytes: Uint8Array): readonly string[] | StreamFailure {
    this.#decoder ??= new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
    try {
      const text = this.#decoder.decode(bytes, { stream: true });
      return text === '' ? [] : splitText(text);
    } catch {
      this.#decoder = undefined;
      return { code: 'stream_invalid', message: 'The chunk is not UTF-8 text. To send bytes, write { bytes }.' };
    }
  }
}

/** Returns a chunk or a published state as JSON, or the reason why it cannot be stored. */
export function encodeStreamValue(value: unknown, what: 'chunk' | 'state', codec: ValueCodec): string | StreamFailure {
  const code = 'stream_invalid';
  const encoded = serializeValue(value, { bytesMax: STREAM_VALUE_BYTES_MAX, what, codec });
  if (encoded.kind === 'failed') return { code, message: encoded.error.message };
  return encoded.json ?? { code, message: `The ${what} cannot be undefined. Use null.` };
}

function splitText(text: string): readonly string[] {
  const whole = JSON.stringify(text);
  if (text.length <= PIECE_LENGTH || Buffer.byteLength(whole) <= STREAM_VALUE_BYTES_MAX) return [whole];
  const pieces: string[] = [];
  for (let start = 0; start < text.length;) {
    const splitsPair = (text.codePointAt(start + PIECE_LENGTH - 1) ?? 0) > 0xffff;
    const end = start + PIECE_LENGTH - Number(splitsPair);
    pieces.push(JSON.stringify(text.slice(start, end)));
    start = end;
  }
  return pieces;
}
