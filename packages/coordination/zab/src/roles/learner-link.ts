import type { LinkId } from '../event.ts';
import type { MemberId } from '../membership.ts';
import type { Message } from '../message.ts';
import type { LearnerStatus } from '../status.ts';
import type { LearnerLog } from '../sync-plan.ts';

/** A learner's progress, as seen by its leader. */
export type LearnerPhase =
  /** Connected, possibly with a join request that cannot be answered yet. */
  | { readonly kind: 'joining'; readonly join: Extract<Message, { kind: 'join' }> | undefined }
  /** It was sent the epoch. */
  | { readonly kind: 'asked'; readonly epoch: number }
  /** It has promised the epoch and waits for the history. */
  | { readonly kind: 'promised'; readonly epoch: number; readonly counted: boolean; readonly log: LearnerLog }
  /** It was sent the history, and gets every proposal. */
  | { readonly kind: 'catching_up' }
  /** It has the history on disk, so its acknowledgements count. */
  | { readonly kind: 'caught_up' };

/** The leader's view of one learner. */
export class LearnerLink {
  readonly link: LinkId;
  readonly peer: MemberId;
  phase: LearnerPhase = { kind: 'joining', join: undefined };
  /** The last zxid it has on disk. */
  acked = 0;
  /** The last ping round it answered. */
  answered = 0;
  /** The last epoch it promised while following. */
  rolledTo = 0;
  /** Whether its promise said that it may have forgotten earlier ones. */
  recovering = false;
  /** When it was last heard, on the leader's `awakeMs` clock. */
  heardMs: number;

  constructor({ link, peer }: { link: LinkId; peer: MemberId }, nowMs: number) {
    this.link = link;
    this.peer = peer;
    this.heardMs = nowMs;
  }

  get caughtUp(): boolean {
    return this.phase.kind === 'caught_up';
  }

  /** Whether it receives proposals and commits. */
  get listens(): boolean {
    return this.phase.kind === 'caught_up' || this.phase.kind === 'catching_up';
  }

  status(role: LearnerStatus['role'], nowMs: number): LearnerStatus {
    const { kind } = this.phase;
    const phase = kind === 'caught_up' || kind === 'catching_up' ? kind : 'joining';
    return { member: this.peer, role, phase, ackedZxid: this.acked, silentMs: nowMs - this.heardMs };
  }
}
