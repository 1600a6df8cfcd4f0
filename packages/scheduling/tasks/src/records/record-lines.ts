import { isRecord } from '@reeve/base';
import { estimateJsonSize, toValueJson } from './blobs.ts';
import { RECORD_BYTES_MAX } from './task.ts';

/*
 * A large payload or result is the last member of its record, and has a line of its own. A coordinator can return only the
 * first line of a znode, so a scan of many tasks does not download their values. The record is still ordinary JSON.
 * A record without the line break is read whole.
 */

/** The keys that lead to the value of a record. */
export const VALUE_PATHS = {
  status: ['result'],
  handler: ['work', 'payload'],
  workflow: ['work', 'payload', 'input'],
} as const;

type ValuePath = readonly string[];
type Members = Readonly<Record<string, unknown>>;

/**
 * A shorter value stays in its place, so every scan downloads it. `status --check` scans 10,000 tasks and has nine seconds.
 * Their values add at most two seconds at 10 Mbit/s.
 */
const OWN_LINE_CHARACTERS_MIN = 256;

/** A record below this size is not worth measuring its value exactly, if the estimate says that it is short. */
const SMALL_RECORD_CHARACTERS = 1_024;

/** Encodes a record as JSON, with a large value on a second line. */
export function toRecordLines(record: object, path: ValuePath): Buffer {
  const value = path.reduce<unknown>((outer, key) => (isRecord(outer) ? outer[key] : undefined), record);
  // Most values are small, and are then serialized only once.
  if (estimateJsonSize(value, OWN_LINE_CHARACTERS_MIN) < OWN_LINE_CHARACTERS_MIN) {
    const whole = JSON.stringify(record);
    if (whole.length < SMALL_RECORD_CHARACTERS) return Buffer.from(whole);
  }
  const text = toValueJson(value);
  if (text === undefined || text.length < OWN_LINE_CHARACTERS_MIN) return Buffer.from(JSON.stringify(record));
  const data = Buffer.from(`${toFirstLine(record as Members, path)}\n${toEnding(text, path)}`);
  // The line break must not count against the size limit.
  return data.length <= RECORD_BYTES_MAX ? data : Buffer.from(JSON.stringify(record));
}

/** Completes the first line of a record with `null` for its value. Returns undefined for a line that precedes no value. */
export function completeFirstLine(line: Buffer): Buffer | undefined {
  const text = line.toString();
  const path = Object.values(VALUE_PATHS).find((keys) => text.endsWith(`"${keys.at(-1)}":`));
  return path && Buffer.from(text + toEnding('null', path));
}

function toEnding(value: string, path: ValuePath): string {
  return value + '}'.repeat(path.length);
}

/** Encodes the other members, and then the keys that lead to the value. */
function toFirstLine(record: Members, [key = '', ...inner]: ValuePath): string {
  const others = JSON.stringify({ ...record, [key]: undefined }).slice(0, -1);
  const rest = inner.length === 0 ? '' : toFirstLine(record[key] as Members, inner);
  return `${others}${others === '{' ? '' : ','}"${key}":${rest}`;
}
