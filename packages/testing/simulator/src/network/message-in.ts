import type { ReplicaEvent } from '@reeve/replica';
import { Reader } from '@reeve/wire';
import { type LinkId, type Message, readMessage } from '@reeve/zab';

/** A message that a member is about to receive. */
export interface MessageIn {
  readonly link: LinkId;
  readonly message: Message;
  /** Positioned after the message: at the payload of a proposal, or at the data that hosts exchange. */
  readonly rest: Reader;
}

/** Decodes the message of an event, if it has one. */
export function messageIn(event: ReplicaEvent): MessageIn | undefined {
  if (event.kind !== 'zab' || event.event.kind !== 'message') return undefined;
  const { link, bytes, start, end } = event.event;
  const rest = new Reader().reset(bytes, start, end);
  return { link, message: readMessage(rest), rest };
}
