import { hash32 } from '@reeve/base';

/** A master that stands for primary, as its place in the line tells. */
export interface ElectionCandidate {
  readonly masterId: string;
  /** Lower goes first. Masters of earlier releases have none, and never let anybody pass. */
  readonly rank?: number;
  /** Since when it is in line, by the coordinators' clock: it was up to date when it came. */
  readonly since: number;
}

/** What one master in the line knows when it looks whether it stands right. */
export interface ElectionView {
  /** Everybody who stands, the primary first. */
  readonly line: readonly ElectionCandidate[];
  /** Its own place. */
  readonly own: number;
  readonly namespace: string;
  /**
   * Who goes first among those of one rank: in each namespace another (`spread`), so that masters share the work; or
   * whoever came first.
   */
  readonly equals: 'spread' | 'by arrival';
  /** By the coordinators' clock. */
  readonly now: number;
  /** How long another must have stood before a primary lets it pass, milliseconds. */
  readonly settledMs: number;
}

/**
 * What the master does. `step back`: to the end of the line; a primary hands over by that. `stay`: it stands right, or others
 * have to step back first; it looks again when the line changes, and at `again`.
 */
export type ElectionStep = { readonly kind: 'step back' } | { readonly kind: 'stay'; readonly again?: number };

const STAY: ElectionStep = { kind: 'stay' };

/**
 * Brings the line into order, one step at a time. A backup lets pass who is to go before it. The primary lets only the very
 * first pass, and only when that comes next: so there is one hand-over, however many stand in line.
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

/** Whether `a` is to stand before `b`. */
function goesBefore({ namespace, equals }: ElectionView, a: ElectionCandidate, b: ElectionCandidate): boolean {
  if (a.rank === undefined) return false;
  if (b.rank === undefined) return true;
  if (a.rank !== b.rank) return a.rank < b.rank;
  if (equals === 'by arrival' || a.masterId === b.masterId) return false;
  const [weightA, weightB] = [weightOf(namespace, a.masterId), weightOf(namespace, b.masterId)];
  return weightA === weightB ? a.masterId < b.masterId : weightA > weightB;
}

/** Depends on both names, so that each namespace has another order, and few change hands when a master comes or goes. */
function weightOf(namespace: string, masterId: string): number {
  return hash32(masterId, hash32(namespace, 0));
}
