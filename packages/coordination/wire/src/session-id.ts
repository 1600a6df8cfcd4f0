import type { Codec } from './jute.ts';

/** A 64-bit session id as 16 hexadecimal digits, which keeps BigInt off the hot path. All zeros means no session. */
export type SessionId = string & { readonly brand: 'SessionId' };

export const NO_SESSION = '0000000000000000' as SessionId;

/** Builds a session id from two unsigned 32-bit halves. */
export function sessionIdOf(high: number, low: number): SessionId {
  return (hex32(high) + hex32(low)) as SessionId;
}

/** A cache of recent ids, indexed by their last byte. Session ids are sequential, so they rarely collide. */
const recent = Array.from({ length: 256 }, () => ({ id: NO_SESSION, high: 0, low: 0 }));

/** Encodes a session id as a jute `long`. */
export const sessionId: Codec<SessionId> = {
  bytesMin: 8,
  encode(writer, value) {
    const known = recent[((digit(value, 14) << 4) | digit(value, 15)) & 0xff] as (typeof recent)[number];
    if (value !== known.id) {
      known.id = value;
      known.high = Number.parseInt(value.slice(0, 8), 16) | 0;
      known.low = Number.parseInt(value.slice(8), 16) | 0;
    }
    writer.int(known.high);
    writer.int(known.low);
  },
  decode(reader) {
    const high = reader.int();
    const low = reader.int();
    const known = recent[low & 0xff] as (typeof recent)[number];
    if (high !== known.high || low !== known.low) {
      known.id = sessionIdOf(high, low);
      known.high = high;
      known.low = low;
    }
    return known.id;
  },
};

/** Parses a lowercase hexadecimal digit. */
function digit(text: string, at: number): number {
  const character = text.charCodeAt(at);
  return character < 0x40 ? character - 0x30 : character - 0x57;
}

function hex32(value: number): string {
  return (value >>> 0).toString(16).padStart(8, '0');
}
