/* The sizes of values, and the reference that replaces a large one. */

/** Stands for a value that is kept in the blob store. `reeve.tasks.readValue()` downloads it. */
export interface BlobReference {
  readonly id: string;
  /** The size of the value as JSON. */
  readonly bytes: number;
  readonly sha256: string;
  /** The beginning of the JSON. */
  readonly preview: string;
}

/** Maximum size of a payload, result, checkpoint, step result or signal as JSON. Pass larger data by address. */
export const VALUE_BYTES_MAX = 32 * 1024 * 1024;

/** Maximum size of a spec or status. A value that does not fit goes to the blob store. */
export const RECORD_BYTES_MAX = 256 * 1024;
