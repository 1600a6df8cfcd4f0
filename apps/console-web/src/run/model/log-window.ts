/** A range of a log. It is kept as bytes because a range can end inside a UTF-8 character. */
export interface LogWindow {
  readonly attempt: number;
  /** Byte offset in the log. */
  readonly from: number;
  /** Offset after the range. `bytes` lacks the parts of the range that are no longer kept. */
  readonly to: number;
  readonly bytes: Uint8Array;
  /** Total size of the log in bytes. */
  readonly total: number;
  readonly state: 'waiting' | 'running' | 'over';
}

/** Maximum bytes of a log kept in the page. */
const WINDOW_BYTES_MAX = 1024 * 1024;

/** Appends newer output, dropping the oldest bytes beyond the limit. */
export function withLater(shown: LogWindow, later: LogWindow): LogWindow {
  // The ranges are not adjacent: the task was retried, or the output in between was discarded.
  if (later.from !== shown.to)
    return later.bytes.length === 0 ? { ...later, from: shown.from, bytes: shown.bytes } : later;
  const bytes = joined(shown.bytes, later.bytes);
  const surplus = Math.max(0, bytes.length - WINDOW_BYTES_MAX);
  return { ...later, from: shown.from + surplus, bytes: bytes.subarray(surplus) };
}

/** Prepends earlier output. */
export function withEarlier(shown: LogWindow, earlier: LogWindow): LogWindow {
  if (earlier.bytes.length === 0) return shown;
  const before = earlier.bytes.subarray(0, shown.from - earlier.from);
  return { ...shown, from: earlier.from, bytes: joined(before, shown.bytes) };
}

function joined(a: Uint8Array, b: Uint8Array): Uint8Array {
  const all = new Uint8Array(a.length + b.length);
  all.set(a);
  all.set(b, a.length);
  return all;
}

/** Decodes a window, dropping a partial first line. */
export function decodeLog({ from, bytes }: Pick<LogWindow, 'from' | 'bytes'>): string {
  const text = new TextDecoder().decode(bytes).replaceAll('\r\n', '\n');
  return from === 0 ? text : text.slice(text.indexOf('\n') + 1);
}
