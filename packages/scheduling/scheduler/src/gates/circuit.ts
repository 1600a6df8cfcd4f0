import type { BreakerMark, BreakerPolicy, BreakerTarget, OpenRecord, TaskId } from '@reeve/tasks';

/** Bounds the memory of one outage. The tasks beyond it may be the probe again sooner. */
const PROBED_MAX = 10_000;

/** The state of one circuit breaker for one handler or key. */
export class Circuit {
  readonly target: BreakerTarget;
  policy: BreakerPolicy;
  /** Undefined while it is closed. */
  open: OpenRecord | undefined = undefined;
  /** When it last closed. */
  closedAt = 0;
  /** The start of the latest attempt that has ended without a counted failure. */
  workedAt = 0;
  /** The trials of the probe in flight. */
  readonly probing = new Set<string>();
  /** The trials that have been a probe. They let the others go first, so that one broken task cannot keep it open. */
  readonly probed = new Set<string>();
  /** Until when they do so in this round. */
  yieldUntil: number | undefined = undefined;
  /** A step that may be the probe, once its task has resumed. */
  offer: { readonly trialId: string; readonly until: number } | undefined = undefined;
  /** The units that have failed in a row. */
  readonly #streak = new Set<string>();

  constructor(target: BreakerTarget, policy: BreakerPolicy) {
    this.target = target;
    this.policy = policy;
  }

  /** Applies a counted failure. Attempts that were in flight when it opened or closed change nothing. */
  fail({ at, unit }: BreakerMark, now: number): void {
    const { open, policy } = this;
    if (open === undefined) {
      if (at >= this.closedAt && this.#streak.add(unit).size >= policy.failures)
        this.open = { since: now, probeAt: now + policy.backoffMs, failedProbes: 0 };
    } else if (at >= open.probeAt) {
      const failedProbes = open.failedProbes + 1;
      const waitMs = Math.min(policy.backoffMaxMs, policy.backoffMs * 2 ** failedProbes);
      this.open = { ...open, failedProbes, probeAt: Math.max(now, at) + waitMs };
    }
  }

  /** Applies an attempt that began at `at`, and has ended without a counted failure. */
  work(at: number): void {
    this.workedAt = Math.max(this.workedAt, at);
    this.#streak.clear();
  }

  close(now: number): void {
    this.open = undefined;
    this.closedAt = now;
    this.offer = undefined;
    this.#streak.clear();
    this.probing.clear();
    this.probed.clear();
  }

  beginProbe(trialIds: readonly string[], probe: { readonly taskId: TaskId; readonly at: number }): void {
    if (this.open === undefined) return;
    this.open = { ...this.open, probe };
    this.offer = undefined;
    this.yieldUntil = undefined;
    // No other task was waiting, so all get a new turn.
    if (this.probed.has(trialIds[0] as string) || this.probed.size >= PROBED_MAX) this.probed.clear();
    for (const trialId of trialIds) {
      this.probing.add(trialId);
      this.probed.add(trialId);
    }
  }

  /** A probe that has neither passed nor failed, such as a cancelled one, is followed by another after the first backoff. */
  endTrial(trialId: string, now: number): void {
    if (!this.probing.delete(trialId) || this.probing.size > 0 || this.open === undefined) return;
    const { probe, ...open } = this.open;
    const hasFailed = open.probeAt > (probe?.at ?? 0);
    this.open = hasFailed ? open : { ...open, probeAt: now + this.policy.backoffMs };
  }
}
