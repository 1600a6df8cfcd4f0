import { measureJson } from '@reeve/base';
import { type JournalEntry, RECORD_BYTES_MAX } from '@reeve/tasks';

const knownBytes = new WeakMap<object, number>();

/** Parses a step's result, and remembers the size of a large one, so that `measureEntry` need not serialize it again. */
export function parseMeasured(json: string): unknown {
  const value: unknown = JSON.parse(json);
  if (json.length > RECORD_BYTES_MAX && typeof value === 'object' && value !== null)
    knownBytes.set(value, Buffer.byteLength(json));
  return value;
}

/** Returns the size of an entry as JSON. */
export function measureEntry(entry: JournalEntry): number {
  const bytes = knownBytes.get(entry.value as object);
  return bytes === undefined ? measureJson(entry) : measureJson({ ...entry, value: null }) - 'null'.length + bytes;
}
