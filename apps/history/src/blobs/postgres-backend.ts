import { ByteBudget } from '@reeve/task-store';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import type { Sql, SqlValue } from '../database/driver.ts';
import type { BlobBackend, ListedBlob } from './blob-backend.ts';

const CHUNK_BYTES = 1024 * 1024;
const PAGE_MAX = 500;

/** Keeps blobs in a table, in chunks. Each call is one statement, which does not take the archiver's lock. */
export class PostgresBackend implements BlobBackend {
  readonly kind = 'postgres';
  readonly #sql: Sql;
  /** Leaves connections for the archiver and for queries. */
  readonly #budget = new ByteBudget({ bytesMax: VALUE_BYTES_MAX, transfersMax: 3 });

  constructor(sql: Sql) {
    this.#sql = sql;
  }

  async put(key: string, data: Buffer): Promise<void> {
    const rows = Array.from({ length: Math.ceil(data.length / CHUNK_BYTES) }, (_, at) => [
      key,
      at,
      data.subarray(at * CHUNK_BYTES, (at + 1) * CHUNK_BYTES),
    ]);
    await this.#query(
      `INSERT INTO reeve_blob_chunks (key, chunk, data) VALUES ${rows.map(() => '(?,?,?)')}`,
      rows.flat(),
    );
  }

  async get(key: string): Promise<Buffer | undefined> {
    const rows = await this.#query<{ data: Buffer }>(
      'SELECT data FROM reeve_blob_chunks WHERE key = ? ORDER BY chunk',
      [key],
    );
    return rows.length === 0 ? undefined : Buffer.concat(rows.map(({ data }) => data));
  }

  async delete(key: string): Promise<void> {
    await this.#query('DELETE FROM reeve_blob_chunks WHERE key = ?', [key]);
  }

  async *list(folder: string): AsyncIterable<readonly ListedBlob[]> {
    const text = `SELECT key, sum(octet_length(data)) AS bytes FROM reeve_blob_chunks WHERE key > ? AND key < ?
      GROUP BY key ORDER BY key LIMIT ${PAGE_MAX}`;
    for (let after: string | undefined = `${folder}/`; after !== undefined; ) {
      const page: ListedBlob[] = await this.#query(text, [after, `${folder}/~`]);
      yield page;
      after = page[PAGE_MAX - 1]?.key;
    }
  }

  #query<Row>(text: string, values: readonly SqlValue[]): Promise<Row[]> {
    return this.#budget.run(0, () => this.#sql.query<Row>(text, values));
  }
}
