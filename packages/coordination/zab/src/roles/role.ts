import type { Reader } from '@reeve/wire';
import type { LinkId } from '../event.ts';
import type { MemberId } from '../membership.ts';
import type { Message } from '../message.ts';
import type { Notification, Vote } from '../notification.ts';
import type { LearnerStatus, ZabStatus } from '../status.ts';

/** The outcome or current state of an election. */
export interface Election {
  readonly vote: Vote;
  readonly round: number;
  /** The cluster of the member voted for, if it is known. */
  readonly cluster?: string | undefined;
}

/** A link opened before this member had decided whether it leads. */
export interface EarlyLink {
  readonly link: LinkId;
  readonly peer: MemberId;
  readonly sinceMs: number;
  join: Extract<Message, { kind: 'join' }> | undefined;
}

/** Why a member cannot take part: its storage failed, its disk stalled, it must reload, or its host withdrew it. */
export type Failure = 'storage_failed' | 'disk_silent' | 'reload_needed' | 'withdrawn';

/** The next role and the reason for the change. */
export type Transition =
  | { readonly to: 'looking'; readonly why: string }
  | { readonly to: 'leading'; readonly election: Election; readonly early: readonly EarlyLink[] }
  | { readonly to: 'learning'; readonly election: Election }
  | { readonly to: 'failed'; readonly failure: Failure; readonly why: string };

export interface OpenedLink {
  readonly link: LinkId;
  readonly peer: MemberId;
  readonly origin: 'dialled' | 'accepted';
}

/** A received message. The reader is positioned after the decoded part. */
export interface Received {
  readonly link: LinkId;
  readonly message: Message;
  readonly reader: Reader;
}

/** The role-specific part of the status. */
export interface RoleStatus {
  readonly role: ZabStatus['role'];
  readonly phase: ZabStatus['phase'];
  readonly leader: MemberId | undefined;
  readonly learners: readonly LearnerStatus[];
}

/**
 * A member's role. It handles events between `begin` and `end`, after `Zab` has done the handling common to all roles.
 */
export interface Role {
  /** When its next timer is due, on the member's clock. */
  readonly wakeAtMs: number | undefined;
  /** Returns the link for host messages to `member`, if there is one. */
  linkTo(member: MemberId): LinkId | undefined;
  begin(): void;
  end(): void;
  notified(notification: Notification): void;
  opened(link: OpenedLink): void;
  received(received: Received): void;
  closed(link: LinkId): void;
  /** The state on disk has changed. The history has the details. */
  advanced(): void;
  timer(): void;
  status(): RoleStatus;
}
