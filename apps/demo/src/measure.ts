import { createHash } from 'node:crypto';
import { readFile } from 'node:fs/promises';

export interface TextMeasure {
  readonly lines: number;
  readonly words: number;
  readonly sha256: string;
}

/** Counts the lines and words of a file and computes its SHA-256. */
export async function measureFile(file: string): Promise<TextMeasure> {
  return measureBytes(await readFile(file));
}

/** Measures UTF-8 text. A last line without a line break counts. */
export function measureBytes(bytes: Buffer): TextMeasure {
  const text = bytes.toString('utf8');
  const breaks = text.split('\n').length - 1;
  return {
    lines: text === '' || text.endsWith('\n') ? breaks : breaks + 1,
    words: text.split(/\s+/).filter((word) => word !== '').length,
    sha256: createHash('sha256').update(bytes).digest('hex'),
  };
}

/** Burns CPU time by hashing `bytes` repeatedly until `total` bytes are processed. */
export function hashOver(bytes: Buffer, total: number): string {
  const hash = createHash('sha256');
  for (let hashed = 0; hashed < total; hashed += bytes.length) hash.update(bytes);
  return hash.digest('hex');
}

/** Measures hashing speed against CPU time, so that other load does not affect the result. */
export function hashedBytesPerMs(): number {
  const bytes = Buffer.alloc(4 * 1024, 'reeve');
  hashOver(bytes, CALIBRATION_BYTES);
  const before = process.cpuUsage();
  hashOver(bytes, CALIBRATION_BYTES);
  const { user, system } = process.cpuUsage(before);
  return (1_000 * CALIBRATION_BYTES) / (user + system);
}

const CALIBRATION_BYTES = 32 * 1024 * 1024;
