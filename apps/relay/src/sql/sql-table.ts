import { CodedError, chunk, codeOf, messageOf, withoutPasswords } from '@reeve/base';
import { setTimeout } from '@reeve/base/timers';
import { escapeToAscii } from '@reeve/sdk-core/relaying';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import { OutboxError } from '../outbox-error.ts';
import {
  HELD,
  type OutboxTable,
  type Owner,
  READY,
  type RowChange,
  type RowKey,
  type RowQuery,
  type StateCount,
  type StoredRow,
} from '../outbox-table.ts';
import { adviseOn } from './advice.ts';
import { type Driver, type RowTarget, type SqlRow, STATEMENT_MS, untilAborted } from './driver.ts';
import { OWNER_SUFFIX } from './schema.ts';

/** Larger requests are read separately, so that a page stays within its bytes. */
const SMALL_BYTES_MAX = 4 * 1024;
const PAGE_BYTES_MAX = 8 * 1024 * 1024;
const MARKS_MAX = 200;
const PREVIEW_LENGTH = 200;

const IS_HELD = `state LIKE '${HELD}%'`;
const IS_INVALID = `state <> '${READY}' AND NOT ${IS_HELD}`;

/** Invalid rows by id, or all of them. */
export type RowSelection = readonly string[] | 'all';

/** A row as an operator sees it. */
export interface ListedRow extends RowKey {
  readonly state: string;
  readonly ageMs: number;
  readonly error: string | undefined;
  /** Its first characters. */
  readonly request: string;
}

/** An outbox table in PostgreSQL or MySQL. */
export class SqlTable implements OutboxTable {
  readonly #driver: Driver;
  readonly #rows: string;
  readonly #owner: string;

  /** @param name the result of `parseTableName` */
  constructor(driver: Driver, name: string) {
    const [table = '', schema = driver.schema] = name.split('.').reverse();
    const prefix = schema === undefined ? '' : `${driver.quoteName(schema)}.`;
    this.#driver = driver;
    this.#rows = prefix + driver.quoteName(table);
    this.#owner = prefix + driver.quoteName(table + OWNER_SUFFIX);
  }

  async readOwner(): Promise<Owner | undefined> {
    const [row] = await this.#select(`name, outbox_id, table_id, term FROM ${this.#owner} WHERE id = 1`);
    return (
      row && { name: `${row.name}`, outboxId: `${row.outbox_id}`, tableId: `${row.table_id}`, term: `${row.term}` }
    );
  }

  async claim({ name, outboxId, tableId, term }: Owner): Promise<void> {
    const values = [name, outboxId, tableId, term].map(this.#quote).join();
    await this.#run(
      `INSERT INTO ${this.#owner} (id, name, outbox_id, table_id, term) VALUES (1, ${values}) ${this.#driver.unlessExists}`,
    );
  }

  async setTerm(outboxId: string, term: string): Promise<void> {
    await this.#run(`UPDATE ${this.#owner} SET term = ${this.#quote(term)} WHERE outbox_id = ${this.#quote(outboxId)}`);
  }

  async release(outboxId: string): Promise<void> {
    await this.#run(`DELETE FROM ${this.#owner} WHERE outbox_id = ${this.#quote(outboxId)}`);
  }

  async read({ term, state, limit, afterSeq }: RowQuery): Promise<readonly StoredRow[]> {
    const { selectText, toAgeMs } = this.#driver;
    const after = afterSeq === undefined ? '' : `AND seq > ${afterSeq}`;
    const found = await this.#select(
      `seq, id, octet_length(request) AS bytes, ${toAgeMs('created_at')} AS age,
        CASE WHEN octet_length(request) <= ${SMALL_BYTES_MAX} THEN ${selectText('request')} END AS request
      FROM ${this.#rows} WHERE state = ${this.#quote(state)} ${after} AND ${this.#isTerm(term)} ORDER BY state, seq LIMIT ${limit}`,
    );
    const rows: StoredRow[] = [];
    let pageBytes = 0;
    for (const row of found) {
      const bytes = Number(row.bytes);
      if (pageBytes >= PAGE_BYTES_MAX) break;
      if (bytes <= VALUE_BYTES_MAX) pageBytes += bytes;
      rows.push({ seq: Number(row.seq), id: `${row.id}`, bytes, ageMs: Number(row.age), request: toText(row.request) });
    }
    return this.#addLargeRequests(rows);
  }

  /** Drops a row that has been deleted meanwhile. */
  async #addLargeRequests(rows: readonly StoredRow[]): Promise<readonly StoredRow[]> {
    const isLarge = ({ bytes }: StoredRow) => bytes > SMALL_BYTES_MAX && bytes <= VALUE_BYTES_MAX;
    const large = rows.filter(isLarge);
    if (large.length === 0) return rows;
    const found = await this.#select(
      `seq, ${this.#driver.selectText('request')} AS request FROM ${this.#rows} WHERE ${listSeqs(large)}`,
    );
    const requests = new Map(found.map(({ seq, request }) => [Number(seq), toText(request)]));
    return rows.flatMap((row) => {
      if (!isLarge(row)) return row;
      return requests.has(row.seq) ? { ...row, request: requests.get(row.seq) } : [];
    });
  }

  async mark(term: string, changes: readonly RowChange[]): Promise<void> {
    for (const some of chunk(changes, MARKS_MAX)) {
      const choose = (field: 'state' | 'error') =>
        `CASE seq ${some.map((change) => `WHEN ${change.seq} THEN ${this.#quote(escapeToAscii(change[field]))}`).join(' ')} END`;
      const target = this.#toTarget(some, this.#isTerm(term, this.#driver.termLock));
      await this.#run(this.#driver.toUpdate(target, `state = ${choose('state')}, error = ${choose('error')}`));
    }
  }

  async remove(rows: readonly RowKey[]): Promise<void> {
    for (const some of chunk(rows, this.#driver.targetRowsMax)) {
      const ids = some.map(({ id }) => this.#quote(id)).join();
      const [kept] = await this.#run(this.#driver.toDelete(this.#toTarget(some, `id IN (${ids})`)));
      if (kept === undefined) continue;
      // Without this error, the row would lose its receipt, and be submitted again and again.
      throw new OutboxError(
        { code: 'database_unavailable', advice: 'Remove the trigger or rule that intercepts DELETE on the table.' },
        `The outbox table still has the row with seq ${kept.seq} after its deletion`,
      );
    }
  }

  async count(): Promise<readonly StateCount[]> {
    const age = this.#driver.toAgeMs('min(created_at)');
    const found = await this.#select(
      `state, count(*) AS total, min(seq) AS seq, ${age} AS age FROM ${this.#rows} GROUP BY state`,
    );
    return found.map((row) => ({
      state: `${row.state}`,
      rows: Number(row.total),
      firstSeq: Number(row.seq),
      oldestAgeMs: Number(row.age),
    }));
  }

  async readError(seq: number): Promise<string | undefined> {
    const [row] = await this.#select(`left(error, 1000) AS error FROM ${this.#rows} WHERE seq = ${seq}`);
    return toErrorText(row?.error);
  }

  /** Lists the first rows of a kind. */
  async list(kind: 'invalid' | 'held' | 'ready', limit: number): Promise<readonly ListedRow[]> {
    const { selectText, toAgeMs } = this.#driver;
    const condition = { invalid: IS_INVALID, held: IS_HELD, ready: `state = '${READY}'` }[kind];
    const found = await this.#select(
      `seq, id, state, error, ${toAgeMs('created_at')} AS age, ${selectText(`left(request, ${PREVIEW_LENGTH})`)} AS request
      FROM ${this.#rows} WHERE ${condition} ORDER BY seq LIMIT ${limit}`,
    );
    return found.map(({ seq, id, state, error, age, request }) => ({
      ...{ seq: Number(seq), id: `${id}`, state: `${state}`, ageMs: Math.round(Number(age)) },
      ...{ error: toErrorText(error), request: `${request}` },
    }));
  }

  /** Makes invalid rows ready again, and returns their ids. */
  retry(selection: RowSelection): Promise<readonly string[]> {
    return this.#changeInvalid(selection, (target) =>
      this.#driver.toUpdate(target, `state = '${READY}', error = NULL`),
    );
  }

  /** Deletes invalid rows, and returns their ids. */
  discard(selection: RowSelection): Promise<readonly string[]> {
    return this.#changeInvalid(selection, this.#driver.toDelete);
  }

  close(): Promise<void> {
    return this.#driver.close();
  }

  /** Works in the order of `seq`, so a row that the relay refuses again is not taken twice. */
  async #changeInvalid(
    selection: RowSelection,
    toStatement: (target: RowTarget) => string,
  ): Promise<readonly string[]> {
    const chosen = selection === 'all' ? '' : `AND id IN (${selection.map(this.#quote).join()})`;
    const ids: string[] = [];
    for (let after = ''; ;) {
      const found = await this.#select(
        `seq, id FROM ${this.#rows} WHERE ${IS_INVALID} ${chosen} ${after} ORDER BY seq LIMIT ${this.#driver.targetRowsMax}`,
      );
      if (found.length === 0) return ids;
      const rows = found.map(({ seq }) => ({ seq: Number(seq) }));
      await this.#run(toStatement(this.#toTarget(rows, IS_INVALID)));
      ids.push(...found.map(({ id }) => `${id}`));
      after = `AND seq > ${rows.at(-1)?.seq}`;
    }
  }

  #toTarget(rows: readonly { readonly seq: number }[], condition: string): RowTarget {
    return { table: this.#rows, seqs: rows.map(({ seq }) => Number(seq)), condition };
  }

  #isTerm(term: string, lock = ''): string {
    return `EXISTS (SELECT 1 FROM ${this.#owner} WHERE term = ${this.#quote(term)} ${lock})`;
  }

  /** Any other text is sent in hexadecimal, which means the same under every setting of the server. */
  readonly #quote = (text: string): string =>
    /^[\w:.-]*$/.test(text) ? `'${text}'` : this.#driver.fromHex(Buffer.from(text).toString('hex'));

  #select(rest: string): Promise<readonly SqlRow[]> {
    return this.#run(`SELECT ${rest}`);
  }

  /** @throws OutboxError `database_unavailable`, without the driver's error, which may hold the configuration */
  async #run(sql: string): Promise<readonly SqlRow[]> {
    const deadline = new AbortController();
    const expire = () =>
      deadline.abort(new CodedError({ code: 'no_response' }, `no response within ${STATEMENT_MS / 1_000} s`));
    const timer = setTimeout(expire, STATEMENT_MS);
    try {
      const tables = [this.#rows, this.#owner].map(this.#quote);
      return await untilAborted(() => this.#driver.run(sql, deadline.signal, tables), deadline.signal);
    } catch (error) {
      const advice = adviseOn(error);
      const reason = withoutPasswords(messageOf(error) || (codeOf(error) ?? 'unknown error'));
      throw new OutboxError({ code: 'database_unavailable', advice }, `Cannot use the outbox table: ${reason}`);
    } finally {
      clearTimeout(timer);
    }
  }
}

function listSeqs(rows: readonly { readonly seq: number }[]): string {
  return `seq IN (${rows.map(({ seq }) => Number(seq)).join()})`;
}

function toText(value: unknown): string | undefined {
  return value === null || value === undefined ? undefined : `${value}`;
}

/** Errors are stored in ASCII, which fits any character set. Control and format characters stay escaped. */
function toErrorText(value: unknown): string | undefined {
  return toText(value)?.replace(/\\ud[89ab][\da-f]{2}\\ud[c-f][\da-f]{2}|\\u[\da-f]{4}/g, (escaped) => {
    const character: string = JSON.parse(`"${escaped}"`);
    return /[\p{C}\p{Zl}\p{Zp}]/u.test(character) ? escaped : character;
  });
}
