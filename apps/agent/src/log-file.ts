import {
  closeSync,
  copyFileSync,
  existsSync,
  fstatSync,
  openSync,
  readSync,
  renameSync,
  statSync,
  truncateSync,
} from 'node:fs';

/** The size at which a log is rotated, and the number of rotated files to keep. */
const BYTES_MAX = 10 * 1024 * 1024;
const ROTATED_MAX = 9;
/** The number of bytes to read when looking for the last lines. */
const TAIL_BYTES = 64 * 1024;

/**
 * Rotates an oversized log by copying and truncating it, because the writer keeps the file open. Lines written in
 * between can be lost.
 */
export function rotate(file: string): void {
  if ((statSync(file, { throwIfNoEntry: false })?.size ?? 0) < BYTES_MAX) return;
  for (let n = ROTATED_MAX - 1; n >= 1; n -= 1) {
    if (existsSync(`${file}.${n}`)) renameSync(`${file}.${n}`, `${file}.${n + 1}`);
  }
  copyFileSync(file, `${file}.1`);
  truncateSync(file);
}

/** Returns the last lines of a log after the byte offset `from`. */
export function lastLines(
  file: string,
  { count, from = 0 }: { readonly count: number; readonly from?: number },
): readonly string[] {
  if (!existsSync(file)) return [];
  const descriptor = openSync(file, 'r');
  try {
    const { size } = fstatSync(descriptor);
    const bytes = Buffer.alloc(Math.min(Math.max(0, size - from), TAIL_BYTES));
    const length = readSync(descriptor, bytes, 0, bytes.length, size - bytes.length);
    const lines = bytes.toString('utf8', 0, length).split('\n');
    if (lines.at(-1) === '') lines.pop();
    return lines.slice(-count);
  } finally {
    closeSync(descriptor);
  }
}
