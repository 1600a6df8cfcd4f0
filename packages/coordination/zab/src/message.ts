import type { Reader, Writer } from '@reeve/wire';
import type { Origin } from './host.ts';
import { type LeaderHistory, readStarts, writeStarts } from './lineage.ts';
import type { EnsembleMember, Membership } from './membership.ts';

/** The messages on a link. Learners send the first six, both sides send `carried`, and the leader sends the rest. */
export type Message =
  /** Asks to follow. */
  | {
      readonly kind: 'join';
      readonly role: 'participant' | 'observer';
      readonly acceptedEpoch: number;
      readonly membershipVersion: number;
    }
  /**
   * Promises not to follow an earlier epoch. Not counted if the learner had already promised this epoch, maybe to
   * another leader.
   */
  | {
      readonly kind: 'promise';
      readonly epoch: number;
      readonly counted: boolean;
      readonly currentEpoch: number;
      readonly lastZxid: number;
      readonly appliedZxid: number;
      /** Whether the learner may have forgotten earlier promises. */
      readonly recovering: boolean;
    }
  /** The epoch and everything before its `new_leader`, up to `zxid`, are on disk. */
  | { readonly kind: 'ack_epoch'; readonly epoch: number; readonly zxid: number }
  /** Everything up to `zxid` is on disk. */
  | { readonly kind: 'ack'; readonly zxid: number }
  | { readonly kind: 'pong'; readonly round: number }
  /** Promises the epoch named by `roll`. */
  | { readonly kind: 'rolled'; readonly epoch: number }
  /** The header of a host message. The rest is in the reader. */
  | { readonly kind: 'carried' }
  /** Asks for a promise. */
  | {
      readonly kind: 'epoch';
      readonly epoch: number;
      readonly history: LeaderHistory | undefined;
    }
  /** Everything after `zxid` was never committed. */
  | { readonly kind: 'truncate'; readonly zxid: number }
  /** Snapshot slices follow, then `snapshot_end`. */
  | { readonly kind: 'snapshot'; readonly zxid: number }
  | { readonly kind: 'slice'; readonly bytes: Buffer }
  | { readonly kind: 'snapshot_end'; readonly lastZxidSeen: number }
  /** The payload follows in the reader. */
  | {
      readonly kind: 'propose';
      readonly zxid: number;
      readonly origin: Origin | undefined;
      readonly membership: Membership | undefined;
    }
  | { readonly kind: 'commit'; readonly zxid: number }
  /** Everything sent so far is the epoch's initial history. The host's shared state and the epoch starts follow. */
  | { readonly kind: 'new_leader'; readonly epoch: number; readonly membership: Membership }
  /** The learner may serve once it has committed everything up to `zxid`. */
  | { readonly kind: 'up_to_date'; readonly zxid: number }
  | { readonly kind: 'ping'; readonly round: number }
  /** Starts a new epoch under the same leader. */
  | { readonly kind: 'roll'; readonly epoch: number };

type MessageOfKind<K extends Message['kind']> = Extract<Message, { kind: K }>;

interface MessageCodec<M> {
  readonly type: number;
  write(writer: Writer, message: M): void;
  read(reader: Reader): M;
}

const ROLES = ['participant', 'observer'] as const;

const codecs: { readonly [K in Message['kind']]: MessageCodec<MessageOfKind<K>> } = {
  join: {
    type: 1,
    write(writer, { role, acceptedEpoch, membershipVersion }) {
      writer.int(ROLES.indexOf(role));
      writer.int(acceptedEpoch);
      writer.long(membershipVersion);
    },
    read: (reader) => ({
      kind: 'join',
      role: readRole(reader),
      acceptedEpoch: reader.int(),
      membershipVersion: reader.long(),
    }),
  },
  promise: {
    type: 2,
    write(writer, { epoch, counted, currentEpoch, lastZxid, appliedZxid, recovering }) {
      writer.int(epoch);
      writer.bool(counted);
      writer.int(currentEpoch);
      writer.long(lastZxid);
      writer.long(appliedZxid);
      writer.bool(recovering);
    },
    read(reader) {
      const head = { epoch: reader.int(), counted: reader.bool(), currentEpoch: reader.int() };
      const log = { lastZxid: reader.long(), appliedZxid: reader.long() };
      const recovering = reader.remaining > 0 ? reader.bool() : head.currentEpoch === 0 && log.lastZxid === 0;
      return { kind: 'promise', ...head, ...log, recovering };
    },
  },
  ack_epoch: {
    type: 3,
    write(writer, { epoch, zxid }) {
      writer.int(epoch);
      writer.long(zxid);
    },
    read: (reader) => ({ kind: 'ack_epoch', epoch: reader.int(), zxid: reader.long() }),
  },
  ack: {
    type: 4,
    write: (writer, { zxid }) => writer.long(zxid),
    read: (reader) => ({ kind: 'ack', zxid: reader.long() }),
  },
  pong: {
    type: 5,
    write: (writer, { round }) => writer.long(round),
    read: (reader) => ({ kind: 'pong', round: reader.long() }),
  },
  rolled: {
    type: 6,
    write: (writer, { epoch }) => writer.int(epoch),
    read: (reader) => ({ kind: 'rolled', epoch: reader.int() }),
  },
  carried: {
    type: 7,
    write() {},
    read: () => ({ kind: 'carried' }),
  },
  epoch: {
    type: 16,
    write(writer, { epoch, history }) {
      writer.int(epoch);
      if (history === undefined) return;
      writer.string(history.cluster);
      writer.long(history.lastZxid);
      writeStarts(writer, history.starts);
    },
    read: (reader) => ({
      kind: 'epoch',
      epoch: reader.int(),
      history:
        reader.remaining > 0
          ? { cluster: reader.string(), lastZxid: reader.long(), starts: readStarts(reader) }
          : undefined,
    }),
  },
  truncate: {
    type: 18,
    write: (writer, { zxid }) => writer.long(zxid),
    read: (reader) => ({ kind: 'truncate', zxid: reader.long() }),
  },
  snapshot: {
    type: 19,
    write: (writer, { zxid }) => writer.long(zxid),
    read: (reader) => ({ kind: 'snapshot', zxid: reader.long() }),
  },
  slice: {
    type: 20,
    write: (writer, { bytes }) => writer.raw(bytes),
    read: (reader) => ({ kind: 'slice', bytes: reader.raw(reader.remaining) }),
  },
  snapshot_end: {
    type: 21,
    write: (writer, { lastZxidSeen }) => writer.long(lastZxidSeen),
    read: (reader) => ({ kind: 'snapshot_end', lastZxidSeen: reader.long() }),
  },
  propose: {
    type: 22,
    write(writer, { zxid, origin, membership }) {
      writer.long(zxid);
      writer.int(origin?.member ?? 0);
      writer.long(origin?.request ?? 0);
      writer.bool(membership !== undefined);
      if (membership !== undefined) writeMembership(writer, membership);
    },
    read(reader) {
      const zxid = reader.long();
      const member = reader.int();
      const request = reader.long();
      const membership = reader.bool() ? readMembership(reader) : undefined;
      const origin = member === 0 ? undefined : { member, request };
      return { kind: 'propose', zxid, origin, membership };
    },
  },
  commit: {
    type: 23,
    write: (writer, { zxid }) => writer.long(zxid),
    read: (reader) => ({ kind: 'commit', zxid: reader.long() }),
  },
  new_leader: {
    type: 24,
    write(writer, { epoch, membership }) {
      writer.int(epoch);
      writeMembership(writer, membership);
    },
    read: (reader) => ({ kind: 'new_leader', epoch: reader.int(), membership: readMembership(reader) }),
  },
  up_to_date: {
    type: 25,
    write: (writer, { zxid }) => writer.long(zxid),
    read: (reader) => ({ kind: 'up_to_date', zxid: reader.long() }),
  },
  ping: {
    type: 26,
    write: (writer, { round }) => writer.long(round),
    read: (reader) => ({ kind: 'ping', round: reader.long() }),
  },
  roll: {
    type: 27,
    write: (writer, { epoch }) => writer.int(epoch),
    read: (reader) => ({ kind: 'roll', epoch: reader.int() }),
  },
};

const codecsByType = new Map<number, MessageCodec<Message>>(
  Object.values(codecs).map((codec) => [codec.type, codec as MessageCodec<Message>]),
);

/** Starts the frame of a message whose tail the caller writes. Pass the result to `Writer.endFrame`. */
export function beginMessage<K extends Message['kind']>(writer: Writer, message: MessageOfKind<K>): number {
  const start = writer.beginFrame();
  writer.byte(codecs[message.kind].type);
  (codecs[message.kind] as unknown as MessageCodec<MessageOfKind<K>>).write(writer, message);
  return start;
}

/** Writes a message as a frame: a four-byte length, a one-byte type and the body. */
export function writeMessage(writer: Writer, message: Message): void {
  writer.endFrame(beginMessage(writer, message));
}

/** A fast path of `beginMessage` for proposals. */
export function beginProposal(writer: Writer, head: MessageOfKind<'propose'>): number {
  const start = writer.beginFrame();
  writer.byte(codecs.propose.type);
  codecs.propose.write(writer, head);
  return start;
}

export function writeProposal(writer: Writer, head: MessageOfKind<'propose'>, payload: Buffer): void {
  const start = beginProposal(writer, head);
  writer.copy(payload, 0, payload.length);
  writer.endFrame(start);
}

/**
 * Reads a message, starting at its type byte.
 *
 * @throws WireError if the message is malformed
 */
export function readMessage(reader: Reader): Message {
  const type = reader.byte();
  const codec = codecsByType.get(type);
  if (codec === undefined) throw reader.malformed(`unknown message type ${type}`);
  return codec.read(reader);
}

/** Writes one snapshot slice as its own frame. Called by the transport, which paces the slices. */
export function writeSlice(writer: Writer, slice: Buffer): void {
  writeMessage(writer, { kind: 'slice', bytes: slice });
}

/** Writes the end of a snapshot. Read `lastZxidSeen` from the source after the last slice. */
export function writeSnapshotEnd(writer: Writer, lastZxidSeen: number): void {
  writeMessage(writer, { kind: 'snapshot_end', lastZxidSeen });
}

/** The minimum encoded size of a member: id, role and the length of its specification. */
const MEMBER_BYTES_MIN = 12;

export function writeMembership(writer: Writer, { version, members }: Membership): void {
  writer.long(version);
  writer.int(members.length);
  for (const { id, role, place } of members) {
    writer.int(id);
    writer.int(ROLES.indexOf(role));
    writer.string(place);
  }
}

/**
 * Decodes a membership.
 *
 * @throws WireError if it is malformed
 */
export function readMembership(reader: Reader): Membership {
  const version = reader.long();
  const count = reader.count(MEMBER_BYTES_MIN);
  const members: EnsembleMember[] = [];
  for (let i = 0; i < count; i += 1) {
    members.push({ id: reader.int(), role: readRole(reader), place: reader.string() });
  }
  return { version, members };
}

function readRole(reader: Reader): 'participant' | 'observer' {
  const role = ROLES[reader.int()];
  if (role === undefined) throw reader.malformed('unknown role; expected participant or observer');
  return role;
}
