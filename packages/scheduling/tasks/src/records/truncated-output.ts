const MARKED_TAIL_BYTES = 8 * 1024;

/** Whether the stored output of a command has lost its beginning. */
export function isOutputTruncated(output: object, stream: 'stdout' | 'stderr'): boolean {
  if (Reflect.get(output, `${stream}Truncated`) === true) return true;
  // Output without the flag may have "…" (3 bytes) before its last 8 KiB, less up to 3 bytes of a split character. Invalid
  // UTF-8 grows when it is decoded.
  const text: unknown = Reflect.get(output, stream);
  if (typeof text !== 'string' || !text.startsWith('…') || text.length > MARKED_TAIL_BYTES + 1) return false;
  const bytes = Buffer.byteLength(text);
  return bytes >= MARKED_TAIL_BYTES && (bytes <= MARKED_TAIL_BYTES + 3 || text.includes('\uFFFD'));
}
