/*
 * The 32-bit hashes behind the digest of a tree. Members of different releases compare digests, so any change here needs a
 * new revision of the protocol between members.
 */

const TWO_32 = 2 ** 32;
const { imul, floor } = Math;

/** Both steps are reversible, so a change to any one word always changes the result. */
export function mix(hash: number, word: number): number {
  const product = imul(hash ^ word, 0x9e3779b1);
  return product ^ (product >>> 15);
}

export function mixLong(hash: number, value: number): number {
  return mix(mix(hash, value | 0), floor(value / TWO_32));
}

export function mixText(hash: number, text: string): number {
  let mixed = hash;
  for (let at = 0; at < text.length; at += 1) mixed = mix(mixed, text.charCodeAt(at));
  return mixed;
}

/** Hashes four words at a time, because the processor can overlap independent multiplications. */
export function mixBytes(hash: number, view: DataView, start: number, end: number): number {
  let first = hash | 0;
  let second = 1;
  let third = 2;
  let fourth = 3;
  let at = start | 0;
  for (; at + 16 <= end; at += 16) {
    first = mix(first, view.getInt32(at, true));
    second = mix(second, view.getInt32(at + 4, true));
    third = mix(third, view.getInt32(at + 8, true));
    fourth = mix(fourth, view.getInt32(at + 12, true));
  }
  let mixed = mix(mix(mix(mix(0, first), second), third), fourth);
  for (; at < end; at += 1) mixed = mix(mixed, view.getUint8(at));
  return mixed;
}
