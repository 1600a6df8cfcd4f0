import { type Acl, aclList, type Codec, OPEN_ACL, PERMISSIONS, recurringAcl, Writer } from '@reeve/wire';
import { Grants } from './grants.ts';

/** Size of the intern table. When it is full it is cleared, which only costs some sharing. */
const SHARED_LISTS_MAX = 4096;
/** Size of the caches that recognize a decoded list by its array. */
export const RECURRING_LISTS_MAX = 256;

/** An access control list, shared by all znodes that have an equal one. */
export class AccessList {
  readonly entries: readonly Acl[];
  /** The permissions of `world:anyone`, which decide almost every check. */
  readonly worldPerms: number;
  /** The list as jute `vector<ACL>`. */
  readonly encoded: Buffer;
  #grants: Grants | undefined;

  constructor(entries: readonly Acl[], encoded: Buffer) {
    this.entries = entries;
    this.encoded = encoded;
    this.worldPerms = entries.reduce((perms, entry) => (isWorld(entry) ? perms | entry.perms : perms), 0);
  }

  /** The permissions by identity. Built lazily, because most lists never need it. */
  get grants(): Grants {
    this.#grants ??= new Grants(this.entries);
    return this.#grants;
  }
}

const shared = new Map<string, AccessList>();
/** Finds the list of a recurring array without encoding it. */
const byEntries = new Map<readonly Acl[], AccessList>();
const scratch = new Writer();

/** Returns the interned list with these entries, which must not change afterwards. */
export function sharedList(entries: readonly Acl[]): AccessList {
  if (isOpen(entries)) return openList;
  const known = byEntries.get(entries);
  if (known !== undefined) return known;
  const list = interned(entries);
  if (byEntries.size >= RECURRING_LISTS_MAX) byEntries.clear();
  byEntries.set(entries, list);
  return list;
}

/** ZooDefs.Ids.OPEN_ACL_UNSAFE: all permissions for everyone. */
export const openList: AccessList = interned(OPEN_ACL);
/** ZooDefs.Ids.READ_ACL_UNSAFE: read permission for everyone. */
export const readOnlyList: AccessList = interned([{ perms: PERMISSIONS.read, id: { scheme: 'world', id: 'anyone' } }]);

/** An access list as jute `vector<ACL>`. */
export const accessList: Codec<AccessList> = {
  bytesMin: aclList.bytesMin,
  encode: (writer, value) => writer.raw(value.encoded),
  decode: (reader) => sharedList(recurringAcl.decode(reader)),
};

export function isWorld(entry: Acl): boolean {
  return entry.id.scheme === 'world' && entry.id.id === 'anyone';
}

function interned(entries: readonly Acl[]): AccessList {
  scratch.clear();
  aclList.encode(scratch, entries);
  const key = scratch.octets();
  const known = shared.get(key);
  if (known !== undefined) return known;
  if (shared.size >= SHARED_LISTS_MAX) shared.clear();
  const fresh = new AccessList(entries, scratch.take());
  shared.set(key, fresh);
  return fresh;
}

function isOpen(entries: readonly Acl[]): boolean {
  const only = entries[0];
  return entries.length === 1 && only !== undefined && only.perms === PERMISSIONS.all && isWorld(only);
}
