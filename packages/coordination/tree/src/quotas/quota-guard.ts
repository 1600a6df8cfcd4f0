import type { Span } from '@reeve/wire';
import type { QuotaExcess, QuotaUsage } from './quota-limits.ts';
import type { Quotas } from './quotas.ts';

/** Enforces hard quotas on writes, and reports every write that exceeds a quota. */
export class QuotaGuard {
  readonly #quotas: Quotas;
  readonly #report: (excess: QuotaExcess) => void;

  constructor(quotas: Quotas, report: (excess: QuotaExcess) => void) {
    this.#quotas = quotas;
    this.#report = report;
  }

  /** Whether creating this znode would exceed a hard limit. */
  forbidsCreate(path: string, data: Buffer | Span | null): boolean {
    return this.#quotas.size > 0 && this.#forbids(path, { znodes: 1, bytes: data?.length ?? 0 });
  }

  /** Whether setting this data would exceed a hard limit. */
  forbidsData(path: string, data: Buffer | Span | null): boolean {
    if (this.#quotas.size === 0) return false;
    return this.#forbids(path, { znodes: 0, bytes: (data?.length ?? 0) - this.#quotas.bytesAt(path) });
  }

  #forbids(path: string, growth: QuotaUsage): boolean {
    const excess = this.#quotas.excess(path, growth);
    if (excess === undefined) return false;
    this.#report(excess);
    return excess.limit === 'hard';
  }
}
