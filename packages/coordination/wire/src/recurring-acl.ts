import type { Codec } from './jute.ts';
import type { Reader } from './reader.ts';
import { type Acl, acl, aclList, OPEN_ACL } from './records.ts';
import type { Octets } from './span.ts';
import { Writer } from './writer.ts';

/** Limits of the decoding cache, which is cleared when it is full. */
const LISTS_MAX = 256;
const LIST_BYTES_MAX = 8 * 1024;

const decoded = new Map<Octets, readonly Acl[]>();
const encoded = new WeakMap<readonly Acl[], Buffer>();
const openBytes = encode(OPEN_ACL);

/**
 * An `aclList` for creates, which repeat a few lists many times. Equal bytes usually decode to the same array, so the
 * result must not be changed. A deeply frozen list is encoded only once.
 */
export const recurringAcl: Codec<readonly Acl[]> = {
  bytesMin: aclList.bytesMin,
  encode(writer, list) {
    const bytes = findEncodedAcl(list);
    if (bytes === undefined) aclList.encode(writer, list);
    else writer.raw(bytes);
  },
  decode: (reader) => (reader.skip(openBytes) ? OPEN_ACL : decodeCached(reader)),
};

/** Returns the encoding of a list that cannot change, because it is deeply frozen. */
export function findEncodedAcl(list: readonly Acl[]): Uint8Array | undefined {
  const known = encoded.get(list);
  if (known !== undefined) return known;
  if (!Object.isFrozen(list) || !list.every((entry) => Object.isFrozen(entry) && Object.isFrozen(entry.id))) {
    return undefined;
  }
  const bytes = encode(list);
  encoded.set(list, bytes);
  return bytes;
}

function encode(list: readonly Acl[]): Buffer {
  const writer = new Writer();
  aclList.encode(writer, list);
  return writer.take();
}

function decodeCached(reader: Reader): readonly Acl[] {
  const start = reader.offset;
  skipList(reader);
  const key = reader.offset - start <= LIST_BYTES_MAX ? reader.octetsFrom(start) : undefined;
  const known = key === undefined ? undefined : decoded.get(key);
  if (known !== undefined) return known;
  reader.offset = start;
  const list = aclList.decode(reader);
  if (decoded.size >= LISTS_MAX) decoded.clear();
  if (key !== undefined) decoded.set(key, list);
  return list;
}

/** Each entry is its permissions, a scheme and an id. */
function skipList(reader: Reader): void {
  for (let left = reader.count(acl.bytesMin); left > 0; left -= 1) {
    reader.int();
    reader.span();
    reader.span();
  }
}
