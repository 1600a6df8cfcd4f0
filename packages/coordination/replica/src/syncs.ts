import type { MemberId, Zab } from '@reeve/zab';
import type { Barrier } from './clients/connection.ts';
import type { Connections } from './clients/connections.ts';
import type { ProposalQueue } from './proposal-queue.ts';

/** The source of a sync: a local connection, or a learner on behalf of its client. */
type Requester = { readonly barrier: Barrier } | { readonly learner: MemberId; readonly request: number };

type PendingSync = Requester & { readonly zxid: number };

export interface SyncsOptions {
  readonly zab: Zab;
  readonly proposals: ProposalQueue;
  readonly connections: Connections;
  /** Answers a local sync immediately. */
  readonly pass: (barrier: Barrier) => void;
  /** Tells a learner to answer once it has applied everything up to `zxid`. */
  readonly answer: (learner: MemberId, synced: { readonly request: number; readonly zxid: number }) => void;
}

/**
 * Processes syncs on the leader. Each waits until a quorum has confirmed, after the sync arrived, that this member
 * still leads, and until all earlier proposals are committed. So a read after a sync reflects every write acknowledged
 * before it, by any member.
 */
export class Syncs {
  readonly #parts: SyncsOptions;
  readonly #pending = new Map<number, PendingSync>();
  #token = 0;

  constructor(parts: SyncsOptions) {
    this.#parts = parts;
  }

  ask(requester: Requester): void {
    const { zab, proposals } = this.#parts;
    const token = this.#token + 1;
    this.#token = token;
    this.#pending.set(token, { ...requester, zxid: proposals.lastProposed });
    zab.confirm(token);
  }

  confirmed(token: number): void {
    const pending = this.#pending.get(token);
    this.#pending.delete(token);
    if (pending === undefined) return;
    const { proposals, answer, connections, pass } = this.#parts;
    if ('learner' in pending) return answer(pending.learner, pending);
    pending.barrier.zxid = pending.zxid;
    if (proposals.outstanding === 0) pass(pending.barrier);
    // There was room when the sync arrived, but writes may have used it since.
    else if (proposals.hasRoom) proposals.wait(pending.barrier);
    else connections.close(pending.barrier.connection);
  }

  /** Drops the waiting syncs when this member stops leading. */
  forget(): void {
    this.#pending.clear();
  }
}
