import type { ReplicaEvent } from '@reeve/replica';
import { Writer } from '@reeve/wire';
import { type LinkId, type Message, writeMessage, writeProposal } from '@reeve/zab';
import type { BrokenMember } from '../sabotage.ts';

const LENGTH_BYTES = 4;

type Proposal = Extract<Message, { kind: 'propose' }>;

/** Delivers a forged message to a member. */
export function forge(member: BrokenMember, link: LinkId, message: Message): void {
  const bytes = toBytes(message);
  soon(member, () =>
    member.step({ kind: 'zab', event: { kind: 'message', link, bytes, start: 0, end: bytes.length } }),
  );
}

export function replacedMessage(link: LinkId, message: Message): ReplicaEvent {
  return messageEvent(link, toBytes(message));
}

/** Builds a proposal event with a different payload. */
export function replacedPayload(link: LinkId, head: Proposal, payload: Buffer): ReplicaEvent {
  const writer = new Writer();
  writeProposal(writer, head, payload);
  return messageEvent(link, writer.take().subarray(LENGTH_BYTES));
}

/** Runs a callback later, unless the member has crashed by then. */
export function soon(member: BrokenMember, run: () => void, afterMs = 0): void {
  const { replica } = member;
  member.timeline.after(afterMs, () => {
    if (member.replica === replica) run();
  });
}

function messageEvent(link: LinkId, bytes: Buffer): ReplicaEvent {
  return { kind: 'zab', event: { kind: 'message', link, bytes, start: 0, end: bytes.length } };
}

function toBytes(message: Message): Buffer {
  const writer = new Writer();
  writeMessage(writer, message);
  return writer.take().subarray(LENGTH_BYTES);
}
