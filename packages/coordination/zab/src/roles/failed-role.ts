import type { Member } from '../member.ts';
import type { Failure, OpenedLink, Role, RoleStatus } from './role.ts';

/** The role of a member that cannot persist promises, and so takes no part in the ensemble. */
export class FailedRole implements Role {
  readonly #member: Member;
  readonly #failure: Failure;

  constructor(member: Member, failure: Failure) {
    this.#member = member;
    this.#failure = failure;
  }

  /** Whether it is waiting for pending writes to a stalled disk. After a storage failure they are lost instead. */
  get waits(): boolean {
    return this.#failure === 'disk_silent';
  }

  readonly wakeAtMs = undefined;

  linkTo(): undefined {}

  begin(): void {
    if (this.#failure === 'reload_needed') this.#member.outbox.restart = 'needed';
  }

  end(): void {}

  notified(): void {}

  opened({ link }: OpenedLink): void {
    this.#member.close(link);
  }

  received(): void {}

  closed(): void {}

  /** A stalled disk has recovered once all pending writes are persisted. */
  advanced(): void {
    const { history } = this.#member;
    if (this.#failure !== 'disk_silent' || history.silentSinceMs !== undefined) return;
    if (history.persisted < history.last) return;
    this.#member.turn({ to: 'looking', why: 'the disk has recovered' });
  }

  timer(): void {}

  recovered(): void {
    if (this.#failure !== 'storage_failed') return;
    this.#member.turn({ to: 'looking', why: 'the storage has recovered' });
  }

  status(): RoleStatus {
    return { role: 'failed', phase: 'electing', leader: undefined, learners: [] };
  }
}
