import { type Logger, messageOf } from '@reeve/base';
import { sleep } from '@reeve/base/timers';
import { type Reeve, ReeveError } from '@reeve/sdk';
import type { WithStore } from '../../bind-store.ts';
import { bindStore } from '../../bind-store.ts';
import { CachedValue } from '../../cache/cached-value.ts';
import type { Principal } from '../key-sessions.ts';
import { toRights } from '../rights.ts';
import { hashKey, type Token, TokenStore } from './token-store.ts';

/** A revocation takes effect within this time. */
const AGE_MS_MAX = 1_000;
/** Minimum interval between reads for unknown keys, so that guessed keys do not each cause a read. */
const REREAD_MS_MIN = 200;
/** The read in flight may have started too early, and the next may be slow, so allow several checks. */
const CHECKS_MAX = 4;
/** Limits retries only. A slow read must still complete, or a revoked key would stay in the cache. */
const READ_MS_MAX = 3_000;
/** An expired token stays listed this long, to explain why its client is rejected. */
const EXPIRED_MS = 30 * 24 * 3_600_000;
/** Minimum interval between writes of a token's last use. */
const USED_MS = 15 * 60_000;

/** Authenticates API keys from a cache. Cached keys keep working while no coordinator is reachable. */
export class TokenAuthenticator {
  readonly #withStore: WithStore<TokenStore>;
  readonly #logger: Logger;
  readonly #tokens: CachedValue<readonly Token[]>;
  /** Hashes of the expired tokens whose removal was attempted. */
  readonly #removed = new Set<string>();
  /** When the last use was written, by hash. */
  readonly #written = new Map<string, number>();

  constructor(reeve: Reeve, logger: Logger) {
    this.#withStore = bindStore(reeve, TokenStore, { timeoutMs: READ_MS_MAX });
    this.#logger = logger;
    this.#tokens = new CachedValue({
      keepWarm: true,
      ageMsMax: AGE_MS_MAX,
      read: async () => {
        const tokens = await this.#withStore((store) => store.list());
        const before = Date.now() - EXPIRED_MS;
        const { old = [], kept = [] } = Object.groupBy(tokens, (token) => (isExpired(token, before) ? 'old' : 'kept'));
        for (const token of old) void this.#remove(token, before);
        return kept;
      },
    });
  }

  async list(): Promise<readonly Token[]> {
    return (await this.#tokens.get()).value;
  }

  /** Reads the keys in the background, so that one for emergencies is known when the coordinators go down. */
  refresh(): void {
    this.#tokens.refresh();
  }

  /** Changes tokens and invalidates the cache. */
  async change<T>(work: (store: TokenStore) => Promise<T>): Promise<T> {
    try {
      return await this.#withStore(work);
    } finally {
      this.expire();
    }
  }

  /** Reads the keys again after a change. */
  expire(): void {
    this.#tokens.expire();
    this.refresh();
  }

  /** Authenticates an API key. */
  authenticateKey(key: string, now: number): Promise<Principal | undefined> {
    return this.authenticateClaim(hashKey(key), now);
  }

  /** Authenticates a cookie claim, which is the hash of an API key. */
  async authenticateClaim(hash: string, now: number): Promise<Principal | undefined> {
    const token = await this.#find(hash);
    if (token === undefined || (token.expiresAt ?? Number.POSITIVE_INFINITY) <= now) return undefined;
    this.#recordUse(token, now);
    const { name, may, queues, expiresAt, owner } = token;
    const limits = {
      ...(owner && { person: owner }),
      ...(queues && { queues }),
      ...(expiresAt !== undefined && { expiresAt }),
    };
    return { caller: { kind: 'key', id: name, name, rights: toRights(may, queues), ...limits }, claim: hash };
  }

  /** The key may have just been created, so only a read that started after the request can prove it unknown. */
  async #find(hash: string): Promise<Token | undefined> {
    const requestedAt = Date.now();
    for (let checks = 1; ; checks += 1) {
      const { value, at, away } = await this.#tokens.get();
      const found = value.find((token) => token.hash === hash);
      if (found === undefined && away !== undefined) throw uncheckedError();
      if (found !== undefined || at > requestedAt || checks === CHECKS_MAX) return found;
      const waitMs = at + REREAD_MS_MIN - Date.now();
      if (waitMs > 0) await sleep(waitMs);
      if ((await this.#tokens.get()).at === at) this.#tokens.expire();
    }
  }

  async #remove({ name, hash }: Token, before: number): Promise<void> {
    // Try only once. If the console may not delete the token, it is rejected as expired anyway.
    if (this.#removed.has(hash)) return;
    this.#removed.add(hash);
    try {
      const isRemoved = await this.#withStore((store) => store.removeExpired(name, before));
      if (isRemoved)
        this.#logger.info(
          { event: 'console_token_removed', token: name },
          'removed an API key that expired over 30 days ago',
        );
    } catch (error) {
      this.#logger.debug({ token: name, reason: messageOf(error) }, 'cannot remove an expired API key');
    }
  }

  #recordUse({ name, hash, usedAt = 0 }: Token, now: number): void {
    if (now - Math.max(usedAt, this.#written.get(hash) ?? 0) < USED_MS) return;
    this.#written.set(hash, now);
    this.#withStore((store) => store.markUsed(name, hash, now)).catch((error: unknown) => {
      this.#logger.debug({ token: name, reason: messageOf(error) }, 'cannot record the last use of an API key');
    });
  }
}

function uncheckedError(): ReeveError {
  const message = 'This console does not know the API key, and cannot reach a coordinator to look it up.';
  return new ReeveError({ code: 'unreachable' }, message);
}

function isExpired({ expiresAt = Number.POSITIVE_INFINITY }: Token, before: number): boolean {
  return expiresAt < before;
}
