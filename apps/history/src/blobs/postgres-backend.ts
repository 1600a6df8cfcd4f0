import { ByteBudget, toUnavailableError } from '@reeve/task-store';
import { VALUE_BYTES_MAX } from '@reeve/tasks';
import { type Sql, type SqlValue, toList } from '../database/driver.ts';
import type { BlobBackend, HeldBlob, ListedBlob } from './blob-backend.ts';
import type { BlobContent } from './blob-content.ts';

const CHUNK_BYTES = 1024 * 1024;
/** Reads are smaller than chunks, because a client sees no progress of its download while a statement runs. */
const READ_BYTES = 256 * 1024;
const PAGE_MAX = 500;

interface ChunkRow {
  readonly chunk: number;
  readonly bytes: number;
}

/** Keeps blobs in a table, in chunks. Each has its own statement, so that a slow client holds no connection or lock. */
export class PostgresBackend implements BlobBackend {
  readonly kind = 'postgres';
  readonly #sql: Sql;
  /** Leaves connections for the archiver and for queries. */
  readonly #budget = new ByteBudget({ bytesMax: VALUE_BYTES_MAX, transfersMax: 3 });

  constructor(sql: Sql) {
    this.#sql = sql;
  }

  async put(key: string, { chunks }: BlobContent): Promise<void> {
    let at = 0;
    for await (const data of regroup(chunks))
      await this.#query('INSERT INTO reeve_blob_chunks (key, chunk, data) VALUES (?,?,?)', [key, at++, data]);
  }

  async putAll(blobs: readonly HeldBlob[]): Promise<void> {
    const rows = blobs.map(({ key, data }) => [key, 0, data]);
    await this.#query(`INSERT INTO reeve_blob_chunks (key, chunk, data) VALUES ${rows.map(toList)}`, rows.flat());
  }

  async get(key: string): Promise<BlobContent | undefined> {
    const rows = await this.#query<ChunkRow>(
      'SELECT chunk, octet_length(data) AS bytes FROM reeve_blob_chunks WHERE key = ? ORDER BY chunk',
      [key],
    );
    if (rows.length === 0) return undefined;
    return { bytes: rows.reduce((total, { bytes }) => total + bytes, 0), chunks: this.#read(key, rows) };
  }

  async *#read(key: string, rows: readonly ChunkRow[]): AsyncIterable<Buffer> {
    const text = `SELECT substr(data, ?, ${READ_BYTES}) AS data FROM reeve_blob_chunks WHERE key = ? AND chunk = ?`;
    for (const { chunk, bytes } of rows) {
      for (let offset = 0; offset < bytes; offset += READ_BYTES) {
        const [row] = await this.#query<{ data: Buffer }>(text, [offset + 1, key, chunk]);
        if (row === undefined) throw toUnavailableError('the blob was deleted during its download');
        yield row.data;
      }
    }
  }

  async delete(key: string): Promise<void> {
    await this.#query('DELETE FROM reeve_blob_chunks WHERE key = ?', [key]);
  }

  async *list(folder: string): AsyncIterable<readonly ListedBlob[]> {
    const text = `SELECT key, sum(octet_length(data)) AS bytes FROM reeve_blob_chunks WHERE key > ? AND key < ?
      GROUP BY key ORDER BY key LIMIT ${PAGE_MAX}`;
    for (let after: string | undefined = `${folder}/`; after !== undefined;) {
      const page: ListedBlob[] = await this.#query(text, [after, `${folder}/~`]);
      yield page;
      after = page[PAGE_MAX - 1]?.key;
    }
  }

  #query<Row>(text: string, values: readonly SqlValue[]): Promise<Row[]> {
    return this.#budget.run(0, () => this.#sql.query<Row>(text, values));
  }
}

/** Yields chunks of `CHUNK_BYTES`, and then the rest. */
async function* regroup(chunks: BlobContent['chunks']): AsyncIterable<Buffer> {
  let [held, bytes]: [Buffer[], number] = [[], 0];
  for await (const chunk of chunks) {
    held.push(chunk);
    bytes += chunk.length;
    if (bytes < CHUNK_BYTES) continue;
    let data = Buffer.concat(held);
    for (; data.length >= CHUNK_BYTES; data = data.subarray(CHUNK_BYTES)) yield data.subarray(0, CHUNK_BYTES);
    [held, bytes] = [[data], data.length];
  }
  if (bytes > 0) yield Buffer.concat(held);
}
