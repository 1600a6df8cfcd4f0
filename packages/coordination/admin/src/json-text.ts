import type { SessionId } from '@reeve/wire';

/** The response of a command, with the field names of ZooKeeper's Commands.java. */
export type CommandFields = Readonly<Record<string, unknown>>;

const { rawJSON } = JSON as JSON & { rawJSON(text: string): object };
const keepDigits = (_key: string, value: unknown): unknown => (typeof value === 'bigint' ? rawJSON(`${value}`) : value);

/** Formats indented JSON. Like ZooKeeper, writes 64-bit integers without losing precision. */
export function jsonText(value: unknown): string {
  return `${JSON.stringify(value, keepDigits, 2)}\n`;
}

/** Converts a session id to a signed 64-bit integer, as Java represents it. */
export function signedId(id: SessionId): bigint {
  return BigInt.asIntN(64, BigInt(`0x${id}`));
}
