import { isWorkflow } from '../lifecycle/workflow-handler.ts';
import { type BlobReference, type JournalEntry, RECORD_BYTES_MAX, VALUE_BYTES_MAX, type Work } from './task.ts';

/** The config key that lowers the size above which values go to the blob store. */
export const INLINE_MAX_KEY = 'storage/inlineMax';

/** A value up to this size is always inline, because its reference would save little. */
export const INLINE_BYTES_MIN = 1024;

/** Ends the error about a value that needs the blob store, in a cluster that has none. */
export const BLOB_STORE_ADVICE = 'For values of up to 32 MiB, run "reeve history", which stores them.';

/** The JSON of a value has at most this many bytes per unit of `estimateJsonSize`. */
export const JSON_EXPANSION_MAX = 6;

const ESTIMATED_LEVELS_MAX = 32;

/** Stands for a value on its way to its record or the blob store, which saves parsing and serializing it again. */
export class SerializedValue {
  readonly json: string;

  constructor(json: string) {
    this.json = json;
  }

  toJSON(): unknown {
    return JSON.parse(this.json);
  }
}

/** Like `JSON.stringify`, which would parse a `SerializedValue` first. */
export function toValueJson(value: unknown): string | undefined {
  return value instanceof SerializedValue ? value.json : JSON.stringify(value);
}

/** Parses a number of bytes or a size such as `4K`. Returns undefined if it is invalid or out of range. */
export function parseInlineMax(value: unknown): number | undefined {
  const [, count, kilo] = /^(\d+(?:\.\d+)?)\s*(Ki?)?B?$/i.exec(String(value).trim()) ?? [];
  const bytes = Math.floor(Number(count) * (kilo === undefined ? 1 : 1024));
  return bytes >= INLINE_BYTES_MIN && bytes <= RECORD_BYTES_MAX ? bytes : undefined;
}

/**
 * Estimates the length of a value's JSON, much faster than serializing it, and stops counting above `max`. A value that
 * only serializing can measure counts as large.
 */
export function estimateJsonSize(value: unknown, max = VALUE_BYTES_MAX, level = 0): number {
  if (typeof value === 'string') return value.length + 3;
  if (typeof value !== 'object' || value === null || value instanceof Date) return 5;
  if (level > ESTIMATED_LEVELS_MAX || 'toJSON' in value)
    return value instanceof SerializedValue ? value.json.length : RECORD_BYTES_MAX;
  let size = 2;
  if (Array.isArray(value)) {
    for (let at = 0; at < value.length && size <= max; at += 1)
      size += estimateJsonSize(value[at], max - size, level + 1);
    return size;
  }
  for (const name in value) {
    size += name.length + 3 + estimateJsonSize((value as Record<string, unknown>)[name], max - size, level + 1);
    if (size > max) break;
  }
  return size;
}

export function findPayloadBlob(work: Work): BlobReference | undefined {
  return work.kind === 'handler' ? work.payloadBlob : undefined;
}

export function findEntryBlob({ valueBlob, signal }: JournalEntry): BlobReference | undefined {
  return valueBlob ?? signal?.payloadBlob;
}

/** Returns the part of the work that a blob can replace. Masters need the definition of a workflow, so it stays inline. */
export function readInput(work: Work): unknown {
  if (work.kind === 'command') return undefined;
  return isWorkflow({ work }) ? (work.payload as { readonly input?: unknown }).input : work.payload;
}

/** Replaces the part that `readInput` returns, and the reference. */
export function withInput(work: Work, input: unknown, payloadBlob?: BlobReference): Work {
  if (work.kind === 'command') return work;
  const payload = isWorkflow({ work }) ? { ...(work.payload as object), input } : input;
  return { kind: 'handler', handler: work.handler, payload, ...(payloadBlob && { payloadBlob }) };
}
