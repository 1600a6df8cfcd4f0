import { hash32 } from '@reeve/base';

export interface ElectionCandidate {
  readonly masterId: string;
  /** Lower ranks lead. A master whose record cannot be read has no rank, and never yields. */
  readonly rank?: number;
  /** When it joined, on the coordinators' clock. It had loaded the tree by then. */
  readonly since: number;
}

export interface ElectionView {
  /** All candidates in order, the primary first. */
  readonly line: readonly ElectionCandidate[];
  /** This master's index in `line`. */
  readonly own: number;
  readonly namespace: string;
  /**
   * The tie-break between equal ranks. `spread` orders them differently in each namespace, so that masters share the
   * load. `by arrival` keeps the existing order.
   */
  readonly equals: 'spread' | 'by arrival';
  /** On the coordinators' clock. */
  readonly now: number;
  /** How long a preferred master must have been a candidate before the primary yields to it. */
  readonly settledMs: number;
}

/**
 * `step back`: rejoin at the back, which hands over if this is the primary. `stay`: the position is right, or others
 * must step back first; check again when the candidates change, and at `again`.
 */
export type ElectionStep = { readonly kind: 'step back' } | { readonly kind: 'stay'; readonly again?: number };

const STAY: ElectionStep = { kind: 'stay' };

/**
 * Sorts the candidates, one step at a time. A standby yields to any preferred master behind it. The primary yields only
 * to the best candidate, and only once that is next, so there is one handover however many candidates there are.
 */
export function nextElectionStep(view: ElectionView): ElectionStep {
  const { line, own, now, settledMs } = view;
  const self = line[own];
  if (self === undefined) return STAY;
  const behind = line.slice(own + 1);
  const better = behind.filter((other) => goesBefore(view, other, self));
  if (better.length === 0) return STAY;
  if (own > 0) return { kind: 'step back' };
  const [next] = behind;
  if (next === undefined || !better.includes(next)) return STAY;
  if (better.some((other) => goesBefore(view, other, next))) return STAY;
  const settledAt = next.since + settledMs;
  return settledAt <= now ? { kind: 'step back' } : { kind: 'stay', again: settledAt };
}

/** Whether `a` is preferred to `b`. */
function goesBefore({ namespace, equals }: ElectionView, a: ElectionCandidate, b: ElectionCandidate): boolean {
  if (a.rank === undefined) return false;
  if (b.rank === undefined) return true;
  if (a.rank !== b.rank) return a.rank < b.rank;
  if (equals === 'by arrival' || a.masterId === b.masterId) return false;
  const [weightA, weightB] = [rendezvousWeight(namespace, a.masterId), rendezvousWeight(namespace, b.masterId)];
  return weightA === weightB ? a.masterId < b.masterId : weightA > weightB;
}

/** Rendezvous hashing: each namespace has its own order, and few change primary when a master joins or leaves. */
function rendezvousWeight(namespace: string, masterId: string): number {
  return hash32(masterId, hash32(namespace, 0));
}
