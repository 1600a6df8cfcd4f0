/**
 * Allocates a zeroed, long-lived page. It uses a SharedArrayBuffer because V8 counts ordinary buffers as memory
 * pressure: with a small heap, a growing tree would trigger full marking several times per second. Do not use it for
 * short-lived memory, whose release would trigger no collection either.
 */
export function uncountedBytes(length: number): SharedArrayBuffer {
  return new SharedArrayBuffer(length);
}
