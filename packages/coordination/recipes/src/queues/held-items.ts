import type { Clock } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { type Coordination, isFinal, type SessionChange } from '@reeve/client';
import type { LossReason, SafetyOptions } from '../contenders/contender.ts';
import type { QueueItem } from './queue-item.ts';

/** Tracks a consumer's claimed items, and marks them as lost before its session can expire. */
export class HeldItems {
  readonly #client: Coordination;
  readonly #clock: Clock;
  readonly #safetyMs: number | undefined;
  readonly #items = new Set<QueueItem>();
  readonly #abandoned: (item: QueueItem) => void;
  readonly #unsubscribe: () => void;
  #safety: NodeJS.Timeout | undefined;

  /** @param abandoned called to release each item that was lost while the session may still be alive */
  constructor(
    client: Coordination,
    { clock, safetyMs }: SafetyOptions & { readonly clock: Clock },
    abandoned: (item: QueueItem) => void,
  ) {
    this.#client = client;
    this.#clock = clock;
    this.#safetyMs = safetyMs;
    this.#abandoned = abandoned;
    this.#unsubscribe = client.onSession((change) => this.#sessionChanged(change));
  }

  get size(): number {
    return this.#items.size;
  }

  [Symbol.iterator](): Iterator<QueueItem> {
    return this.#items.values();
  }

  add(item: QueueItem): void {
    this.#items.add(item);
    if (this.#safety === undefined) this.#guard();
  }

  delete(item: QueueItem): void {
    this.#items.delete(item);
  }

  /** Marks all items as lost if the deadline has passed. The timer fires too late in a paused process. */
  check(): void {
    if (this.#items.size > 0 && this.#leftMs() <= 0) this.#loseAll('session_suspended');
  }

  stop(): void {
    clearTimeout(this.#safety);
    this.#unsubscribe();
  }

  #sessionChanged({ to }: SessionChange): void {
    if (isFinal(to)) this.#loseAll('session_over');
    this.#guard();
  }

  /** Keeps the items only until the safety deadline, which can also pass on a connection that still delivers data. */
  #guard(): void {
    clearTimeout(this.#safety);
    this.#safety = undefined;
    if (this.#items.size === 0) return;
    const onDue = () => {
      if (this.#client.state === 'connected') this.check();
      else this.#loseAll('session_suspended');
      this.#guard();
    };
    this.#safety = setTimeout(onDue, Math.max(0, this.#leftMs()));
  }

  #leftMs(): number {
    const leftMs = this.#client.sessionDeadline - this.#clock.now();
    const safetyMs = this.#safetyMs ?? this.#client.sessionTimeoutMs / 6;
    return this.#client.state === 'connected' ? leftMs : leftMs - safetyMs;
  }

  #loseAll(reason: LossReason): void {
    const items = [...this.#items];
    this.#items.clear();
    for (const item of items) {
      item.lose(reason);
      if (reason !== 'session_over') this.#abandoned(item);
    }
  }
}
