import { createHash } from 'node:crypto';
import { chunk, ignoreCodes, type Logger, messageOf, tryParseJson } from '@reeve/base';
import { type Coordination, readMany } from '@reeve/client';
import { createUnder } from '@reeve/recipes';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import * as z from 'zod';
import { encodeRecord } from '../../records.ts';
import { ApiError, invalidArgument } from '../api-error.ts';

/** How long an `Idempotency-Key` is remembered. */
export const IDEMPOTENCY_MS = 24 * 3_600_000;
/** The names of all records must fit into one `getChildren` reply. */
const RECORDS_MAX = 20_000;
const SWEEP_INTERVAL_MS = 10 * 60_000;
const SWEEP_BATCH_SIZE = 500;
const TIMEOUT_MS = 10_000;

/** A concurrent request or another console has made the same change. */
const ignoreConflict = ignoreCodes('node_exists', 'bad_version', 'no_node');

const record = z.object({
  v: z.literal(1),
  /** When the key was first used. */
  at: z.int(),
  /** Hash of the request, which detects a key reused for a different one. */
  request: z.string(),
  response: z.record(z.string(), z.unknown()).optional(),
});

export type IdempotencyRecord = z.infer<typeof record>;

/**
 * Remembers idempotency keys in the coordinator, so that a retry can go to any console. It serves the requests that
 * cannot store the key as the deduplication key of a task.
 */
export class IdempotencyStore {
  readonly #reeve: Reeve;
  readonly #logger: Logger;
  #sweptAt = 0;

  constructor(reeve: Reeve, logger: Logger) {
    this.#reeve = reeve;
    this.#logger = logger;
  }

  /**
   * Returns the record of a key, creating it on first use.
   *
   * @throws ApiError `invalid_argument` if the key was used for a different request, or `too_many_requests`
   */
  async claim(key: string, request: string, now: number): Promise<IdempotencyRecord> {
    this.#sweepSoon(now);
    const fresh = { v: 1, at: now, request: shortHash(request) } as const;
    const known = await this.#withClient((client, directory) => claimRecord(client, { directory, key, fresh }));
    if (known.request === fresh.request) return known;
    const advice = 'Use a new Idempotency-Key for each distinct request.';
    throw invalidArgument('This Idempotency-Key was already used for a different request.', advice);
  }

  /** Stores the response to replay for a claimed key. */
  async complete(key: string, completed: IdempotencyRecord): Promise<void> {
    await this.#withClient((client, directory) =>
      client.setData(`${directory}/${shortHash(key)}`, encodeRecord(completed)),
    );
  }

  #sweepSoon(now: number): void {
    if (now - this.#sweptAt < SWEEP_INTERVAL_MS) return;
    this.#sweptAt = now;
    this.#withClient((client, directory) => deleteExpired(client, directory, now)).catch((error: unknown) => {
      this.#logger.debug({ reason: messageOf(error) }, 'cannot delete expired idempotency keys');
    });
  }

  #withClient<T>(work: (client: Coordination, directory: string) => Promise<T>): Promise<T> {
    const { connection, layout } = getSession(this.#reeve);
    return connection.run((client) => work(client, `${layout.root}/idempotency`), { timeoutMs: TIMEOUT_MS });
  }
}

interface Claim {
  readonly directory: string;
  readonly key: string;
  readonly fresh: IdempotencyRecord;
}

async function claimRecord(client: Coordination, { directory, key, fresh }: Claim): Promise<IdempotencyRecord> {
  const path = `${directory}/${shortHash(key)}`;
  // Another console may have written the record through another coordinator.
  await client.sync(path);
  if ((await client.exists(path)) === undefined) {
    if (((await client.exists(directory))?.numChildren ?? 0) >= RECORDS_MAX) {
      const message = `More than ${RECORDS_MAX} idempotency keys were used in 24 hours.`;
      throw new ApiError({ code: 'too_many_requests', retryAfter: 60 }, message);
    }
    await createUnder(client, path, { data: encodeRecord(fresh), mode: 'persistent' }).catch(ignoreConflict);
  }
  const { data, stat } = await client.getData(path);
  const known = decode(data);
  if (known !== undefined && !isExpired(known, fresh.at)) return known;
  await client.setData(path, encodeRecord(fresh), { version: stat.version }).catch(ignoreConflict);
  return decode((await client.getData(path)).data) ?? fresh;
}

async function deleteExpired(client: Coordination, directory: string, now: number): Promise<void> {
  for (const names of chunk(await client.getChildren(directory), SWEEP_BATCH_SIZE)) {
    const found = await readMany(
      client,
      names.map((name) => ({ op: 'getData', path: `${directory}/${name}` })),
    );
    const deletions = found.flatMap((znode, at) => {
      const known = 'data' in znode ? decode(znode.data) : undefined;
      if (!('data' in znode) || known === undefined || !isExpired(known, now)) return [];
      return [{ op: 'delete' as const, path: `${directory}/${names[at]}`, version: znode.stat.version }];
    });
    if (deletions.length > 0) await client.multi(deletions).catch(ignoreConflict);
  }
}

function isExpired({ at }: IdempotencyRecord, now: number): boolean {
  return now - at > IDEMPOTENCY_MS;
}

function shortHash(text: string): string {
  return createHash('sha256').update(text).digest().toString('base64url', 0, 16);
}

function decode(data: Uint8Array | null): IdempotencyRecord | undefined {
  return record.safeParse(tryParseJson(data)).data;
}
