import { randomUUID } from 'node:crypto';
import { codeOf, invariant } from '@reeve/base';
import { ClientError, type Coordination, type TransactionPart, type TransactionResult } from '@reeve/client';
import { deleteIfExists, retryCleanup } from '../recipe/cleanup.ts';
import { ensurePath } from '../recipe/ensure-path.ts';
import { recipeError } from '../recipe/recipe-error.ts';
import { retrying } from '../recipe/retrying.ts';

/** The results of a committed transaction, or `answer_lost` if it committed but the response was lost. */
export type Written = readonly TransactionResult[] | 'answer_lost';

/**
 * Commits each transaction exactly once, even if responses are lost.
 *
 * Every transaction includes a versioned write to this writer's ephemeral marker znode. A resent transaction that had
 * already committed fails on that operation. The marker is deleted by `stop` or with the session.
 */
export class OnceWriter {
  readonly #client: Coordination;
  readonly #parent: string;
  readonly #mark: string;
  readonly #stopped = new AbortController();
  /** The marker's version. Undefined before the first transaction. */
  #version: number | undefined;
  #tried = false;
  #writing = false;

  /** @param parent the marker's parent znode. Created if missing. */
  constructor(client: Coordination, parent: string) {
    this.#client = client;
    this.#parent = parent;
    this.#mark = `${parent}/_w_${randomUUID()}`;
  }

  /** The marker's name. */
  get name(): string {
    return this.#mark.slice(this.#parent.length + 1);
  }

  /**
   * Commits a transaction. Calls must not overlap.
   *
   * @throws ClientError if the server rejects it, with `failedPart` as an index into `parts`
   * @throws RecipeError `session_over` or `stopped` if it did not commit, `in_doubt` if the outcome is unknown
   */
  async write(parts: readonly TransactionPart[]): Promise<Written> {
    invariant(!this.#writing, 'write() calls must not overlap');
    this.#writing = true;
    this.#tried = true;
    const attempt: WriteAttempt = { unanswered: false };
    const retry = { client: this.#client, path: this.#parent, stopped: this.#stopped.signal };
    try {
      return await retrying(retry, () => this.#try(parts, attempt));
    } catch (error) {
      if (attempt.unanswered) throw recipeError('in_doubt', this.#parent);
      throw error;
    } finally {
      this.#writing = false;
    }
  }

  /** Stops retrying and deletes the marker. Takes at most two seconds. Idempotent. */
  async stop(): Promise<void> {
    this.#stopped.abort(recipeError('stopped', this.#parent));
    if (!this.#tried) return;
    this.#tried = false;
    await retryCleanup(this.#client, this.#parent, () => deleteIfExists(this.#client, this.#mark));
  }

  async #try(parts: readonly TransactionPart[], attempt: WriteAttempt): Promise<Written> {
    for (;;) {
      try {
        const results = await this.#client.multi([this.#markerOp(), ...parts]);
        this.#advanceMarker();
        return results.slice(1);
      } catch (error) {
        if (!(error instanceof ClientError)) throw error;
        if (error.facts.outcome === 'unknown') attempt.unanswered = true;
        if (error.facts.failedPart === undefined) throw error;
        if (error.facts.failedPart > 0) {
          // The marker had the expected version, so no earlier attempt committed.
          attempt.unanswered = false;
          throw withoutMarkerOp(error);
        }
        if (ALREADY_COMMITTED_CODES.has(error.code) && attempt.unanswered) {
          this.#advanceMarker();
          attempt.unanswered = false;
          return 'answer_lost';
        }
        await this.#restore(error, attempt);
      }
    }
  }

  /** Recovers from a missing marker or parent. */
  async #restore(error: ClientError, attempt: WriteAttempt): Promise<void> {
    if (error.code !== 'no_node') throw error;
    if (this.#version === undefined) await ensurePath(this.#client, this.#parent);
    else if (attempt.unanswered) throw error;
    this.#version = undefined;
  }

  #markerOp(): TransactionPart {
    const path = this.#mark;
    if (this.#version === undefined) return { op: 'create', path, mode: 'ephemeral' };
    return { op: 'setData', path, data: null, version: this.#version };
  }

  #advanceMarker(): void {
    this.#version = (this.#version ?? -1) + 1;
  }
}

interface WriteAttempt {
  /** Whether an earlier attempt has an unknown outcome. */
  unanswered: boolean;
}

const ALREADY_COMMITTED_CODES: ReadonlySet<string | undefined> = new Set(['node_exists', 'bad_version']);

/** Adjusts `failedPart` to exclude the marker operation. */
function withoutMarkerOp(error: ClientError): ClientError {
  const { failedPart = 0 } = error.facts;
  return new ClientError({ ...error.facts, failedPart: failedPart - 1 }, error.message, { cause: error });
}

/** Returns the index of the operation that failed a transaction with `code`, or `undefined`. */
export function failedAt(error: unknown, code: string): number | undefined {
  if (!(error instanceof ClientError) || codeOf(error) !== code) return undefined;
  return error.facts.failedPart;
}
