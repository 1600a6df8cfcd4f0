import { hash32 } from '@reeve/base';

const WORD_BYTES = 4;
const SEED_STEP = 0x9e3779b9;

/** Derives `count` deterministic bytes from a string. */
export function hashBytes(text: string, count: number): Uint8Array {
  const bytes = new Uint8Array(Math.ceil(count / WORD_BYTES) * WORD_BYTES);
  const view = new DataView(bytes.buffer);
  for (let at = 0; at < bytes.length; at += WORD_BYTES) view.setUint32(at, hash32(text, Math.imul(at + 1, SEED_STEP)));
  return bytes.subarray(0, count);
}
