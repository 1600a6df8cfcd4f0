/*
 * A fingerprint identifies one version of one child: it is a 64-bit hash of the name and of the zxid that last wrote the data.
 * Clients store fingerprints and coordinators compare them, so a change of this function makes clients read those children again.
 */

/** The number of 32-bit words in a fingerprint. */
export const FINGERPRINT_WORDS = 2;

/** The bytes of a name. */
export interface NameBytes {
  readonly view: DataView;
  readonly start: number;
  readonly end: number;
}

const result = new Int32Array(FINGERPRINT_WORDS);

/** The next call overwrites the result. */
export function computeFingerprint({ view, start, end }: NameBytes, mzxid: number): Int32Array {
  result[0] = end - start;
  result[1] = 0x2545f491;
  let at = start;
  for (; at + 4 <= end; at += 4) absorb(view.getInt32(at, true));
  for (; at < end; at += 1) absorb(view.getUint8(at));
  absorb(Math.floor(mzxid / 2 ** 32));
  absorb(mzxid | 0);
  absorb(0);
  return result;
}

/** Two Feistel rounds. They permute the state, so inputs that differ in one word never collide. */
function absorb(word: number): void {
  const first = (result[0] as number) ^ scramble((result[1] as number) ^ word);
  result[1] = (result[1] as number) ^ word ^ scramble(first + 0x61c88647);
  result[0] = first;
}

function scramble(word: number): number {
  const spread = Math.imul(word ^ (word >>> 16), 0x85ebca6b);
  const mixed = Math.imul(spread ^ (spread >>> 13), 0xc2b2ae35);
  return mixed ^ (mixed >>> 16);
}
