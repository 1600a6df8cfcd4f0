import { aclBypass, type Resources } from '@reeve/tree';
import {
  bool,
  buffer,
  type Codec,
  type Fields,
  type Identity,
  int,
  long,
  type Reader,
  type RecordCodec,
  record,
  sessionId,
  tagged,
  ustring,
  type ValueOf,
  vector,
  type Writer,
} from '@reeve/wire';
import type { MemberId, Zab } from '@reeve/zab';

/*
 * Messages between a learner and its leader outside the entry stream. The learner forwards client requests, and the
 * leader reports outcomes that no entry carries. `request` is the learner's request number, unique within its process.
 */

const proved = record({ scheme: ustring, id: ustring });

/** The identity that bypasses ACLs is compared by reference, so decode to the singleton. */
const identity: Codec<Identity> = {
  ...proved,
  decode(reader) {
    const decoded = proved.decode(reader);
    return decoded.scheme === aclBypass.scheme ? aclBypass : decoded;
  },
};

/** The header of a write. The body follows as the client sent it. */
const write = record({ request: long, session: sessionId, xid: int, op: int });
/** A session's identities, sent before the first write that depends on them. */
const identify = record({ session: sessionId, identities: vector(identity) });
const open = record({ request: long, session: sessionId, timeoutMs: int });
const reopen = record({ request: long, session: sessionId, password: buffer, timeoutMs: int });
const close = record({ request: long, session: sessionId, xid: int });
const sync = record({ request: long });
/** The sessions active on the learner since the last such message. Its resources may follow. */
const heard = record({ sessions: vector(sessionId) });
/** The leader cannot accept the request. The learner must disconnect the client. */
const declined = record({ request: long });
/** `timeoutMs` is 0 for an unknown or expired session, or a wrong password. */
const reopened = record({ request: long, timeoutMs: int });
/** A sync may be answered once everything up to `zxid` is applied. */
const synced = record({ request: long, zxid: long });
/** The session has moved to another member. */
const moved = record({ session: sessionId });
/**
 * The capacities that the sender knows, without the receiver's. The leader sends them to a learner that reports its
 * resources, which answers with those that were missing.
 */
const capacity = record({ members: vector(record({ member: long, capacityBytes: long })) });
/** A learner offers to compare its tree. */
const comparable = record({});
/** The leader requests the digest of the tree at `zxid`. */
const compare = record({ round: long, zxid: long });
const digest = record({ round: long, digest: ustring, isCopy: bool });
/** The learner has the majority's digest, or else one that differs from another without a majority. */
const judged = record({ isConfirmed: bool });
/** The learner's digest at `zxid` differs from the majority's. */
const diverged = record({ zxid: long });

const records = {
  write,
  identify,
  open,
  reopen,
  close,
  sync,
  heard,
  declined,
  reopened,
  synced,
  moved,
  capacity,
  comparable,
  compare,
  digest,
  diverged,
  judged,
} as const;
type Kind = keyof typeof records;
const kinds = Object.keys(records) as readonly Kind[];
/** Indexed by message code. Each codec adds `kind` to the decoded fields. */
const codecs = kinds.map((kind) => tagged(records[kind] as RecordCodec<Fields>, 'kind', kind)) as Codec<unknown>[];

/** One message between a learner and its leader. */
export type MemberMessage = { readonly [K in Kind]: { readonly kind: K } & ValueOf<(typeof records)[K]> }[Kind];

/** Writes a message. For a write, the caller appends the body. */
export function writeMemberMessage(writer: Writer, message: MemberMessage): void {
  const code = kinds.indexOf(message.kind);
  writer.int(code);
  codecs[code]?.encode(writer, message);
}

/** Sends a message to the leader or a learner, if it is still connected. */
export function sendMemberMessage(zab: Zab, to: MemberId, message: MemberMessage): void {
  const writer = zab.carry(to);
  if (writer === undefined) return;
  writeMemberMessage(writer, message);
  zab.endCarry();
}

/**
 * Reads a message. For a write, the body remains in the reader.
 *
 * @throws WireError if the message is malformed
 */
export function readMemberMessage(reader: Reader): MemberMessage {
  const code = reader.int();
  const codec = codecs[code];
  if (codec === undefined) throw reader.malformed(`unknown member message code ${code}`);
  return codec.decode(reader) as MemberMessage;
}

const PER_MILLE = 1000;

/** Appends a learner's resources to a `heard` message. */
export function writeResources(writer: Writer, { capacityBytes, usage }: Resources): void {
  writer.long(capacityBytes);
  writer.int(Math.floor(usage * PER_MILLE));
}

/** Reads the rest of a `heard` message. @throws WireError if it is malformed */
export function readResources(reader: Reader): Resources | undefined {
  return reader.remaining === 0 ? undefined : { capacityBytes: reader.long(), usage: reader.int() / PER_MILLE };
}
