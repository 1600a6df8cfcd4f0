import { buffer, type Codec, int, long, record, ustring, vector } from './jute.ts';
import { type SessionId, sessionId } from './session-id.ts';
import { Writer } from './writer.ts';

/** A znode's metadata (jute `Stat`). Times are in milliseconds since the epoch. */
export interface Stat {
  /** The zxid of the transaction that created the znode. */
  readonly czxid: number;
  /** The zxid of the transaction that last set its data. */
  readonly mzxid: number;
  readonly ctime: number;
  readonly mtime: number;
  /** The number of data changes. */
  readonly version: number;
  /** The number of child creations and deletions. */
  readonly cversion: number;
  /** The number of ACL changes. */
  readonly aversion: number;
  /** The owning session of an ephemeral znode. Zero for all others, including TTL and container znodes. */
  readonly ephemeralOwner: SessionId;
  readonly dataLength: number;
  readonly numChildren: number;
  /** The zxid of the last create or delete of a child. */
  readonly pzxid: number;
}

/** jute `Stat`. */
export const stat: Codec<Stat> = record({
  czxid: long,
  mzxid: long,
  ctime: long,
  mtime: long,
  version: int,
  cversion: int,
  aversion: int,
  ephemeralOwner: sessionId,
  dataLength: int,
  numChildren: int,
  pzxid: long,
});

/** An authentication scheme and an id within it. */
export interface Identity {
  readonly scheme: string;
  readonly id: string;
}

/** An ACL entry: the permissions (a bit mask of `PERMISSIONS`) granted to an identity. */
export interface Acl {
  readonly perms: number;
  readonly id: Identity;
}

/** jute `ACL`. */
export const acl: Codec<Acl> = record({ perms: int, id: record({ scheme: ustring, id: ustring }) });

/** The bits of `Acl.perms` (ZooDefs.Perms). */
export const PERMISSIONS = { read: 1, write: 2, create: 4, delete: 8, admin: 16, all: 31 } as const;

/** `world:anyone` with all permissions: ZooKeeper's `OPEN_ACL_UNSAFE`. */
export const OPEN_ACL: readonly Acl[] = [{ perms: PERMISSIONS.all, id: { scheme: 'world', id: 'anyone' } }];

const anyAclList = vector(acl);
const openAclBytes = encodedOpenAcl();

/** jute `vector<ACL>`. As a fast path, the open ACL is recognized by its bytes and decoded as `OPEN_ACL` itself. */
export const aclList: Codec<readonly Acl[]> = {
  bytesMin: anyAclList.bytesMin,
  encode: anyAclList.encode,
  decode: (reader) => (reader.skip(openAclBytes) ? OPEN_ACL : anyAclList.decode(reader)),
};

function encodedOpenAcl(): Buffer {
  const writer = new Writer(64);
  anyAclList.encode(writer, OPEN_ACL);
  return writer.take();
}

/** The wire value of each mode in a create's `flags` (`CreateMode`). */
export const CREATE_FLAGS = {
  persistent: 0,
  ephemeral: 1,
  persistent_sequential: 2,
  ephemeral_sequential: 3,
  container: 4,
  persistent_with_ttl: 5,
  persistent_sequential_with_ttl: 6,
};

/** How long a znode lives, and whether its name gets a sequence number. */
export type CreateMode = keyof typeof CREATE_FLAGS;

const modes = Object.keys(CREATE_FLAGS) as CreateMode[];

/** Returns the mode for `flags`, or `undefined` if it is unknown. */
export function createMode(flags: number): CreateMode | undefined {
  return modes[flags];
}

/** jute `ClientInfo`: one identity of a connection. */
export const clientInfo = record({ authScheme: ustring, user: ustring });

/** The response of getData and reconfig. */
export const dataAndStat = record({ data: buffer, stat });
