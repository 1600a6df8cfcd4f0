/**
 * Returns `time - origin` in the form that takes the least memory. V8 stores a 32-bit integer in the field itself, and
 * allocates any other number, also a small one that it has computed from large ones.
 */
export function toOffsetMs(time: number, origin: number): number {
  const offsetMs = time - origin;
  const asInt32 = offsetMs | 0;
  return asInt32 === offsetMs ? asInt32 : offsetMs;
}
