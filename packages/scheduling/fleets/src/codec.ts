import { CodedError, describeOtherProtocol, isRecord, PROTOCOL } from '@reeve/base';
import * as z from 'zod';
import { type FleetState, type Records, SCHEMAS } from './fleet.ts';

/** The format version of all fleet records. */
const VERSION = 1;

export interface FleetRecordFacts {
  readonly code: 'fleet_unreadable';
  readonly record: keyof Records;
  readonly issue: string;
}

/** A fleet or host znode contains a record that this version cannot decode. */
export class FleetRecordError extends CodedError<FleetRecordFacts> {
  constructor(record: keyof Records, issue: string) {
    super({ code: 'fleet_unreadable', record, issue }, `Cannot decode the ${record} record: ${issue}`);
  }
}

export function encodeRecord<Name extends keyof Records>(name: Name, record: Records[Name]): Buffer {
  return Buffer.from(JSON.stringify({ v: name === 'agent' ? PROTOCOL : VERSION, ...record }));
}

/** Ignores the order of keys, which decoding changes. */
export function isSameState(a: FleetState, b: FleetState): boolean {
  return JSON.stringify(a, sortKeys) === JSON.stringify(b, sortKeys);
}

function sortKeys(_key: string, value: unknown): unknown {
  if (!isRecord(value)) return value;
  return Object.fromEntries(Object.entries(value).toSorted(([a], [b]) => (a < b ? -1 : 1)));
}

/** @throws FleetRecordError */
export function decodeRecord<Name extends keyof Records>(name: Name, data: Uint8Array | null): Records[Name] {
  if (data === null) throw new FleetRecordError(name, 'the znode has no data');
  try {
    const raw = JSON.parse(Buffer.from(data).toString('utf8')) as { readonly v?: unknown };
    if (name === 'agent' && raw.v !== PROTOCOL) throw new FleetRecordError(name, describeOtherProtocol(raw.v));
    if (name !== 'agent' && raw.v !== VERSION)
      throw new FleetRecordError(name, `unsupported version ${JSON.stringify(raw.v)}, expected ${VERSION}`);
    return SCHEMAS[name].parse(raw) as Records[Name];
  } catch (error) {
    if (error instanceof FleetRecordError) throw error;
    const [issue] = error instanceof z.ZodError ? error.issues : [];
    throw new FleetRecordError(name, issue === undefined ? String(error) : `${issue.path.join('.')}: ${issue.message}`);
  }
}

/** Returns undefined for a record that cannot be read. */
export function tryDecodeRecord<Name extends keyof Records>(
  name: Name,
  data: Uint8Array | null,
): Records[Name] | undefined {
  try {
    return decodeRecord(name, data);
  } catch {
    return undefined;
  }
}
