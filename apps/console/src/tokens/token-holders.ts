import { type Logger, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import type { Reeve } from '@reeve/sdk';
import { getSession } from '@reeve/sdk/following';
import { KeptValue } from '../following/kept-value.ts';
import type { KeyHolder } from '../http/cookies.ts';
import { hashOf, type Token, TokenStore } from './token-store.ts';

/** A token that was revoked lets nobody in after so long, milliseconds. */
const AGE_MS_MAX = 1_000;
/** Whoever has a new key waits for so long at most; and who guesses keys does not have all of them read each time. */
const AGAIN_MS_MIN = 200;
/** A read that is under way may have begun too early, and the next one may be slow. */
const LOOKS_MAX = 4;
const READ_MS_MAX = 3_000;
/** So long after its time is over a token is still listed, for those who wonder why somebody is not let in. */
const EXPIRED_MS = 30 * 24 * 3_600_000;
/** Last uses are written so often at most. */
const USED_MS = 15 * 60_000;

/** Knows who has a token. While no coordinator answers, those hold that were known. */
export class TokenHolders {
  readonly #reeve: Reeve;
  readonly #logger: Logger;
  readonly #tokens: KeptValue<readonly Token[]>;
  /** Hashes of those that were to be removed. */
  readonly #removed = new Set<string>();
  /** When the last use was written, by hash. */
  readonly #written = new Map<string, number>();

  constructor(reeve: Reeve, logger: Logger) {
    this.#reeve = reeve;
    this.#logger = logger;
    this.#tokens = new KeptValue({
      pace: 'steady',
      ageMsMax: AGE_MS_MAX,
      read: async () => {
        const tokens = await this.#do((store) => store.list());
        const before = Date.now() - EXPIRED_MS;
        const [old, kept] = [
          tokens.filter((token) => isOver(token, before)),
          tokens.filter((token) => !isOver(token, before)),
        ];
        for (const token of old) void this.#remove(token, before);
        return kept;
      },
    });
  }

  /** All tokens. */
  async list(): Promise<readonly Token[]> {
    return (await this.#tokens.get()).value;
  }

  /** Changes tokens, and knows of it at once. */
  async change<T>(work: (store: TokenStore) => Promise<T>): Promise<T> {
    try {
      return await this.#do(work);
    } finally {
      this.#tokens.expire();
    }
  }

  /** Whose key this is. */
  holderOf(key: string, now: number): Promise<KeyHolder | undefined> {
    return this.holderBy(hashOf(key), now);
  }

  /** Who has the token of this claim, the hash of its key. */
  async holderBy(hash: string, now: number): Promise<KeyHolder | undefined> {
    const token = await this.#find(hash);
    if (token === undefined || (token.expiresAt ?? Number.POSITIVE_INFINITY) <= now) return undefined;
    this.#note(token, now);
    const { name, may, queues, expiresAt } = token;
    const caller = { name, may, ...(queues && { queues }), ...(expiresAt !== undefined && { expiresAt }) };
    return { caller, claim: hash };
  }

  /** A key is unknown only by a read that began after it was shown: it may have been made a moment ago. */
  async #find(hash: string): Promise<Token | undefined> {
    const askedAt = Date.now();
    for (let looks = 1; ; looks += 1) {
      const { value, at, away } = await this.#tokens.get();
      const found = value.find((token) => token.hash === hash);
      if (found !== undefined || at > askedAt || away !== undefined || looks === LOOKS_MAX) return found;
      const waitMs = at + AGAIN_MS_MIN - Date.now();
      if (waitMs > 0) await sleep(waitMs);
      if ((await this.#tokens.get()).at === at) this.#tokens.expire();
    }
  }

  async #remove({ name, hash }: Token, before: number): Promise<void> {
    // Once is enough: where it may not be written, nobody is let in by it either.
    if (this.#removed.has(hash)) return;
    this.#removed.add(hash);
    try {
      const isRemoved = await this.#do((store) => store.removeOver(name, before));
      if (isRemoved)
        this.#logger.info({ event: 'console_token_removed', token: name }, 'removed a key that expired long ago');
    } catch (error) {
      this.#logger.debug({ token: name, reason: messageOf(error) }, 'cannot remove a key that expired long ago');
    }
  }

  #note({ name, hash, usedAt = 0 }: Token, now: number): void {
    if (now - Math.max(usedAt, this.#written.get(hash) ?? 0) < USED_MS) return;
    this.#written.set(hash, now);
    this.#do((store) => store.markUsed(name, hash, now)).catch((error: unknown) => {
      this.#logger.debug({ token: name, reason: messageOf(error) }, 'cannot write when a token was used');
    });
  }

  #do<T>(work: (store: TokenStore) => Promise<T>): Promise<T> {
    const { link, layout } = getSession(this.#reeve);
    return link.run((client) => work(new TokenStore(client, layout.root)), { timeoutMs: READ_MS_MAX });
  }
}

function isOver({ expiresAt = Number.POSITIVE_INFINITY }: Token, before: number): boolean {
  return expiresAt < before;
}
