import type { Reader } from './reader.ts';
import type { Writer } from './writer.ts';

/** Encodes and decodes a value in the jute format. */
export interface Codec<T> {
  /** The minimum encoded size, used to validate vector lengths. */
  readonly bytesMin: number;
  encode(writer: Writer, value: T): void;
  decode(reader: Reader): T;
}

export type ValueOf<C> = C extends Codec<infer T> ? T : never;

/** jute `int`: 32 bits, signed. */
export const int: Codec<number> = {
  bytesMin: 4,
  encode: (writer, value) => writer.int(value),
  decode: (reader) => reader.int(),
};

/** jute `long` as a number, for zxids, timestamps and TTLs. */
export const long: Codec<number> = {
  bytesMin: 8,
  encode: (writer, value) => writer.long(value),
  decode: (reader) => reader.long(),
};

/** jute `boolean`: one byte. */
export const bool: Codec<boolean> = {
  bytesMin: 1,
  encode: (writer, value) => writer.bool(value),
  decode: (reader) => reader.bool(),
};

/** jute `ustring`: length-prefixed UTF-8. */
export const ustring: Codec<string> = {
  bytesMin: 4,
  encode: (writer, value) => writer.string(value),
  decode: (reader) => reader.string(),
};

/** A `ustring` that is cached on decoding. Use it for paths that repeat, such as those of reads and updates. */
export const recurring: Codec<string> = {
  bytesMin: 4,
  encode: (writer, value) => writer.string(value),
  decode: (reader) => reader.recurringString(),
};

/** jute `buffer`: length-prefixed bytes, or null. Decoding returns a view into the frame. */
export const buffer: Codec<Buffer | null> = {
  bytesMin: 4,
  encode: (writer, value) => writer.buffer(value),
  decode: (reader) => reader.buffer(),
};

/** jute `vector<T>`. */
export function vector<T>(element: Codec<T>): Codec<readonly T[]> {
  return {
    bytesMin: 4,
    encode(writer, values) {
      writer.int(values.length);
      for (const value of values) element.encode(writer, value);
    },
    decode(reader) {
      const count = reader.count(element.bytesMin);
      const values: T[] = [];
      for (let i = 0; i < count; i += 1) values.push(element.decode(reader));
      return values;
    },
  };
}

/** The codecs of a record's fields, in wire order. */
export type Fields = Readonly<Record<string, Codec<unknown>>>;
export interface RecordCodec<F extends Fields> extends Codec<RecordOf<F>> {
  readonly fields: F;
}

type RecordOf<F extends Fields> = { readonly [K in keyof F]: ValueOf<F[K]> };

/**
 * A jute record: its fields in wire order.
 *
 * The schema is compiled once, at load, into straight-line code, so that each record has one hidden class and each
 * field's codec one call site; see docs/internals/adr/0007-no-enums-and-compiled-schemas.md.
 *
 * @example
 * const checkRequest = record({ path: ustring, version: int });
 */
export function record<F extends Fields>(fields: F): RecordCodec<F> {
  return compile(fields, '');
}

/** Like the given record, but decoding adds a constant discriminator field that is not on the wire. */
export function tagged<F extends Fields>({ fields }: RecordCodec<F>, tag: string, value: string): Codec<RecordOf<F>> {
  return compile(fields, `${tag}: ${JSON.stringify(value)}, `);
}

/** Appends an optional trailing field. Some ZooKeeper clients and servers omit it when sending and ignore it when receiving. */
export function withLast<T extends object, K extends string, V>(
  fields: Codec<T>,
  name: K,
  last: Codec<V>,
): Codec<T & { readonly [Name in K]?: V | undefined }> {
  return {
    bytesMin: fields.bytesMin,
    encode(writer, value) {
      fields.encode(writer, value);
      if (value[name] !== undefined) last.encode(writer, value[name] as V);
    },
    decode(reader) {
      const value = fields.decode(reader);
      return reader.remaining === 0 ? value : { ...value, [name]: last.decode(reader) };
    },
  };
}

function compile<F extends Fields>(fields: F, constants: string): RecordCodec<F> {
  const names = Object.keys(fields);
  const codecs = Object.values(fields);
  const parameters = names.map((_, i) => `codec${i}`);
  const reads = names.map((name, i) => `${name}: codec${i}.decode(reader)`).join(', ');
  const writes = names.map((name, i) => `codec${i}.encode(writer, value.${name});`).join(' ');
  const decode = new Function(...parameters, `return (reader) => ({ ${constants}${reads} });`)(...codecs);
  const encode = new Function(...parameters, `return (writer, value) => { ${writes} };`)(...codecs);
  return { fields, bytesMin: codecs.reduce((sum, codec) => sum + codec.bytesMin, 0), encode, decode };
}

/** A record without fields, such as the body of a ping. */
export const empty: Codec<Empty> = { bytesMin: 0, encode: () => undefined, decode: () => NOTHING };

/** The value of a record without fields. */
export type Empty = Readonly<Record<never, never>>;

/** The only value of `empty`. */
export const NOTHING: Empty = Object.freeze({});
