const MODULUS = 65_521;
/** The number of bytes that can be summed without overflowing 32 bits. */
const RUN_BYTES = 3_800;

/** Adler-32 (RFC 1950), the checksum of ZooKeeper's files. Pass `before` to continue a checksum. */
export function adler32(bytes: Uint8Array, before = 1): number {
  let low = before & 0xffff;
  let high = before >>> 16;
  for (let at = 0; at < bytes.length;) {
    const end = Math.min(bytes.length, at + RUN_BYTES);
    for (; at < end; at += 1) {
      low += bytes[at] as number;
      high += low;
    }
    low %= MODULUS;
    high %= MODULUS;
  }
  return high * 65_536 + low;
}
