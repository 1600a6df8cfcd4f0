/**
 * The header before a name in its block. The first byte holds the znode's lifetime in the low two bits and the name
 * length in the rest. For a long name that field is `LONG`, and four more bytes hold the length.
 */
const LIFETIME_BITS = 2;
const LIFETIME_MASK = 3;
const LONG = 63;
const LONG_OCTETS = 5;

/** Returns the bytes that a name of this length occupies, including the header. */
export function nameSize(length: number): number {
  return length + (length < LONG ? 1 : LONG_OCTETS);
}

export function nameLengthAt(bytes: Buffer, at: number): number {
  const length = (bytes[at] as number) >>> LIFETIME_BITS;
  return length < LONG ? length : bytes.readUInt32BE(at + 1);
}

export function nameStartAt(bytes: Buffer, at: number): number {
  return at + ((bytes[at] as number) >>> LIFETIME_BITS < LONG ? 1 : LONG_OCTETS);
}

/** Returns the lifetime code of the block at `at`. */
export function lifetimeAt(bytes: Buffer, at: number): number {
  return (bytes[at] as number) & LIFETIME_MASK;
}

/** Writes the header and returns the offset for the name's bytes. */
export function beginName(bytes: Buffer, at: number, length: number, lifetime: number): number {
  if (length < LONG) {
    bytes[at] = (length << LIFETIME_BITS) | lifetime;
    return at + 1;
  }
  bytes[at] = (LONG << LIFETIME_BITS) | lifetime;
  bytes.writeUInt32BE(length, at + 1);
  return at + LONG_OCTETS;
}
