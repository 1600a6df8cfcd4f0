/* Judges orders by their ledger alone. It knows nothing of journals, cuts or plans. */
import { unreachable } from '@reeve/base';
import { groupBy } from '../checkers/limits/groups.ts';
import type { Violation } from '../history.ts';
import type { Booking, LedgerEntry, Override } from './provider.ts';

const LEDGER_RULES = [
  'charged-twice',
  'shipped-twice',
  'refunded-twice',
  'shipped-unpaid',
  'succeeded-unpaid',
  'not-refunded',
  'refunded-after-commit',
] as const;

type Rule = (typeof LEDGER_RULES)[number];

type Finding = readonly [rule: Rule, message: string];

export function* checkLedger(ledger: readonly LedgerEntry[]): Generator<Violation> {
  const sorted = ledger.toSorted((a, b) => a.at.position - b.at.position);
  for (const [order, entries] of groupBy(sorted, (entry) => entry.order)) {
    const account = new Account();
    for (const entry of entries) {
      for (const [rule, message] of account.enter(entry))
        if (!account.waived.has(rule)) yield { rule, message: `order ${order}: ${message}` };
    }
  }
}

class Account {
  /** The rules that an operator has put out of force. */
  readonly waived = new Set<Rule>();
  /** The bookings that have not been reversed, by id. */
  readonly #standing = new Map<string, Booking>();
  /** By id: whether its commit has returned. */
  readonly #committed = new Map<string, boolean>();
  #hasHandWrittenRefund = false;
  /** Whether an operator has asked to repeat work. A child of the earlier run may book its part only afterwards. */
  #isRepeated = false;

  *enter(entry: LedgerEntry): Generator<Finding> {
    switch (entry.kind) {
      case 'charge':
      case 'ship':
        return yield* this.#book(entry);
      case 'reverse':
        this.#hasHandWrittenRefund ||= entry.isHandWritten;
        if (this.#committed.get(entry.id)) yield ['refunded-after-commit', `${entry.id} was reversed`];
        if (!this.#standing.delete(entry.id)) yield ['refunded-twice', `${entry.id} was reversed again`];
        return;
      case 'commit':
        for (const { id, item } of this.#standing.values())
          if (entry.items.includes(item)) this.#committed.set(id, entry.isDone || this.#committed.get(id) === true);
        return;
      case 'override':
        this.#isRepeated ||= entry.override === 'repeat';
        for (const rule of this.#listWaived(entry.override)) this.waived.add(rule);
        return;
      case 'success':
        for (const item of entry.items.filter((one) => !this.#has(one)))
          yield ['succeeded-unpaid', `succeeded without ${item}`];
        return;
      case 'failure':
        for (const { id, item, cover } of entry.isUndoFailed ? [] : this.#standing.values())
          if (cover === 'root' && !this.#committed.has(id)) yield ['not-refunded', `ended, and silently kept ${item}`];
        return;
      default:
        unreachable(entry);
    }
  }

  *#book(booking: Booking): Generator<Finding> {
    const { kind, id, item, needs } = booking;
    const isForGood = this.#standing.values().some((other) => other.item === item && other.cover === 'none');
    if (this.#isRepeated && isForGood) for (const rule of LEDGER_RULES) this.waived.add(rule);
    if (this.#has(item)) yield [kind === 'charge' ? 'charged-twice' : 'shipped-twice', `${item} was booked again`];
    for (const bill of needs.filter((one) => !this.#has(one))) yield ['shipped-unpaid', `${item} left without ${bill}`];
    this.#standing.set(id, booking);
  }

  #has(item: string): boolean {
    return this.#standing.values().some((booking) => booking.item === item);
  }

  /** A flag excuses only what it asks for. */
  #listWaived(override: Override): readonly Rule[] {
    if (override === 'skip-undos') return ['not-refunded'];
    if (override === 'keep') return this.#hasHandWrittenRefund ? ['shipped-unpaid', 'succeeded-unpaid'] : [];
    const repeatsForGood = this.#hasHandWrittenRefund || this.#standing.values().some(({ cover }) => cover === 'none');
    return override === 'anything' || repeatsForGood ? LEDGER_RULES : [];
  }
}
