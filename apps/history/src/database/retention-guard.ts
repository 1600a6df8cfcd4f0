import type { Logger } from '@reeve/base';
import type { Driver, Sql } from './driver.ts';
import { measureDatabase } from './history-reader.ts';
import type { HistoryRetention } from './history-writer.ts';
import { toTime } from './rows.ts';

const HOLD_MS = 86_400_000;
const COUNTED_PER_STEP = 20_000;
const UNLIMITED: HistoryRetention = { retainMs: Number.MAX_SAFE_INTEGER, retainBytes: Number.MAX_SAFE_INTEGER };

/** The `retention` column. It is in the database so that the wait survives restarts and failovers. */
interface RetentionRecord {
  readonly accepted: HistoryRetention;
  readonly held?: HistoryRetention & { readonly until: number };
}

export interface RetentionSettings extends HistoryRetention {
  /** A confirmation names its value, so that one that stays in a service file does not cover the next change. */
  readonly confirmed?: { readonly [Limit in keyof HistoryRetention]?: number | undefined } | undefined;
}

/** The limits in effect. New ones that would delete most of the archive may be a typo, so they wait for a day. */
export class RetentionGuard implements HistoryRetention {
  retainMs = UNLIMITED.retainMs;
  retainBytes = UNLIMITED.retainBytes;
  readonly #driver: Driver;
  readonly #settings: RetentionSettings;
  readonly #logger: Logger;
  #reviewAt = 0;

  constructor(driver: Driver, settings: RetentionSettings, logger: Logger) {
    this.#driver = driver;
    this.#settings = settings;
    this.#logger = logger;
  }

  /** Updates the limits. Call it before pruning. */
  async review(now: number): Promise<void> {
    if (now < this.#reviewAt) return;
    const { retainMs, retainBytes } = this.#settings;
    const { accepted, held } = await readRetention(this.#driver);
    const until = held?.retainMs === retainMs && held.retainBytes === retainBytes ? held.until : now + HOLD_MS;
    const isHeld = now < until && (await this.#deletesMost(accepted, now));
    const record = isHeld
      ? { accepted, held: { retainMs, retainBytes, until } }
      : { accepted: { retainMs, retainBytes } };
    await this.#driver.transaction((sql) =>
      sql.query('UPDATE reeve_database SET retention = ?', [JSON.stringify(record)]),
    );
    this.retainMs = Math.max(retainMs, record.accepted.retainMs);
    this.retainBytes = Math.max(retainBytes, record.accepted.retainBytes);
    this.#reviewAt = isHeld ? until : Number.POSITIVE_INFINITY;
    if (!isHeld) return;
    this.#logger.warn(
      { event: 'history_retention_held', retainMs, retainBytes, until: new Date(until).toISOString() },
      'the new --retain or --retain-size would delete most of the archive; keeping the previous limits for a day',
    );
  }

  async #deletesMost(accepted: HistoryRetention, now: number): Promise<boolean> {
    const { confirmed, ...wanted } = this.#settings;
    const isInDoubt = (limit: keyof HistoryRetention) =>
      wanted[limit] < accepted[limit] && wanted[limit] !== confirmed?.[limit];
    if (isInDoubt('retainBytes') && (await measureDatabase(this.#driver)) > 2 * wanted.retainBytes) return true;
    if (!isInDoubt('retainMs')) return false;
    const namespaces = await this.#driver.query<{ namespace: string; runs: number }>(
      'SELECT namespace, runs FROM reeve_namespaces',
    );
    let expired = 0;
    for (const { namespace } of namespaces)
      expired += await countBefore(this.#driver, namespace, toTime(now - wanted.retainMs));
    return 2 * expired > namespaces.reduce((sum, { runs }) => sum + runs, 0);
  }
}

export async function readRetention(sql: Sql): Promise<RetentionRecord> {
  const [row] = await sql.query<{ retention: string | null }>('SELECT retention FROM reeve_database');
  return row?.retention ? (JSON.parse(row.retention) as RetentionRecord) : { accepted: UNLIMITED };
}

/** Counts the runs that finished before a time, in short steps. It may miss a few that share a millisecond. */
async function countBefore(sql: Sql, namespace: string, before: number): Promise<number> {
  for (let [total, after] = [0, -1]; ;) {
    const [step] = await sql.query<{ runs: number; latest: number }>(
      `SELECT count(*) AS runs, max(finished_at) AS latest FROM (SELECT finished_at FROM reeve_runs
        WHERE namespace = ? AND finished_at > ? AND finished_at < ? ORDER BY finished_at LIMIT ${COUNTED_PER_STEP}) AS step`,
      [namespace, after, before],
    );
    total += step?.runs ?? 0;
    if (step?.runs !== COUNTED_PER_STEP) return total;
    after = step.latest;
  }
}
