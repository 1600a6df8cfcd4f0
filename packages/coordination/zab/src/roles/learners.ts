import type { LinkId } from '../event.ts';
import type { MemberId } from '../membership.ts';
import type { Message } from '../message.ts';
import type { ZabOptions } from '../options.ts';
import { LearnerLink } from './learner-link.ts';

/** A leader's learners, with at most one link per member. */
export class Learners {
  readonly #byLink = new Map<LinkId, LearnerLink>();
  readonly #byPeer = new Map<MemberId, LearnerLink>();

  get size(): number {
    return this.#byLink.size;
  }

  /** Returns a copy, so the caller may remove learners while iterating. */
  get all(): LearnerLink[] {
    return [...this.#byLink.values()];
  }

  at(link: LinkId): LearnerLink | undefined {
    return this.#byLink.get(link);
  }

  of(peer: MemberId): LearnerLink | undefined {
    return this.#byPeer.get(peer);
  }

  add(link: { link: LinkId; peer: MemberId }, nowMs: number): LearnerLink {
    const learner = new LearnerLink(link, nowMs);
    this.#byLink.set(learner.link, learner);
    this.#byPeer.set(learner.peer, learner);
    return learner;
  }

  remove({ link, peer }: LearnerLink): void {
    this.#byLink.delete(link);
    this.#byPeer.delete(peer);
  }

  /** Calls `act` for each learner that receives proposals. Runs for every entry, so it does not allocate. */
  forListening(act: (learner: LearnerLink) => void): void {
    for (const learner of this.#byLink.values()) if (learner.listens) act(learner);
  }

  /** Returns the learners that have timed out. */
  silent(
    nowMs: number,
    { initTimeoutMs, syncTimeoutMs }: Pick<ZabOptions, 'initTimeoutMs' | 'syncTimeoutMs'>,
  ): LearnerLink[] {
    return this.all.filter(({ caughtUp, heardMs }) => nowMs - heardMs >= (caughtUp ? syncTimeoutMs : initTimeoutMs));
  }

  hasCaughtUp(peer: MemberId): boolean {
    return this.#byPeer.get(peer)?.caughtUp === true;
  }

  hasPromised(peer: MemberId): boolean {
    const phase = this.#byPeer.get(peer)?.phase;
    return phase?.kind === 'promised' && phase.counted;
  }

  hasJoined(peer: MemberId): boolean {
    const phase = this.#byPeer.get(peer)?.phase;
    return phase !== undefined && (phase.kind !== 'joining' || phase.join !== undefined);
  }

  /** Returns a member's join request, if it is still unanswered. */
  joinOf(peer: MemberId): Extract<Message, { kind: 'join' }> | undefined {
    const phase = this.#byPeer.get(peer)?.phase;
    return phase?.kind === 'joining' ? phase.join : undefined;
  }

  /** The highest accepted epoch among the unanswered join requests, or 0. */
  get acceptedEpochMax(): number {
    let accepted = 0;
    for (const peer of this.#byPeer.keys()) accepted = Math.max(accepted, this.joinOf(peer)?.acceptedEpoch ?? 0);
    return accepted;
  }
}
