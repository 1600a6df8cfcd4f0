import type { Reeve } from '@reeve/sdk';
import { getSession, openToken, readTokenKey, sealToken, type TokenClaims } from '@reeve/sdk/following';
import { ApiError } from '../api/api-error.ts';
import type { Caller } from '../auth/caller.ts';
import type { TokenAuthenticator } from '../auth/tokens/token-authenticator.ts';
import { CachedValue } from '../cache/cached-value.ts';

/** A replaced key ends its tokens within this time. */
const KEY_AGE_MS_MAX = 1_000;
const READ_MS_MAX = 3_000;

/** The holder of a valid task token. */
export interface TokenHolder {
  readonly claims: TokenClaims;
  /** The API key that has created the token, if one has. */
  readonly issuer: Caller | undefined;
  /** Rejects once the token has ended. */
  readonly recheck: () => Promise<unknown>;
}

/** Seals and verifies task tokens. An invalid one costs no read, and is counted against nobody. */
export class TokenVerifier {
  readonly #key: CachedValue<Buffer>;
  readonly #apiKeys: Pick<TokenAuthenticator, 'authenticateClaim'>;

  constructor(reeve: Reeve, apiKeys: Pick<TokenAuthenticator, 'authenticateClaim'>) {
    this.#apiKeys = apiKeys;
    const read = () => readTokenKey(getSession(reeve), { timeoutMs: READ_MS_MAX });
    this.#key = new CachedValue({ ageMsMax: KEY_AGE_MS_MAX, read });
  }

  /** Creates the key if it is missing, which a submitter may not do once roles are in effect. */
  ensureKey(): void {
    this.#key.latest();
  }

  async seal(claims: TokenClaims): Promise<string> {
    return sealToken((await this.#key.get()).value, claims);
  }

  /** @throws ApiError `no_key` */
  async verify(token: string): Promise<TokenHolder> {
    const { value: key } = await this.#key.get();
    const claims = openToken(key, token);
    if (claims === undefined) throw rejected('The request has no valid task token.');
    const recheck = async () => {
      if (this.#key.latest()?.equals(key) === false) throw rejected('The task token was revoked.');
      return this.#findIssuer(claims);
    };
    return { claims, issuer: await this.#findIssuer(claims), recheck };
  }

  async #findIssuer({ expiresAt, keyHash }: TokenClaims): Promise<Caller | undefined> {
    if (expiresAt <= Date.now()) throw rejected('The task token has expired.');
    if (keyHash === undefined) return undefined;
    const issuer = await this.#apiKeys.authenticateClaim(keyHash, Date.now());
    if (issuer === undefined) throw rejected('The API key that has created the task token has expired or was revoked.');
    return issuer.caller;
  }
}

function rejected(message: string): ApiError {
  const advice = 'Get a token from createToken() on the server, and send "Authorization: Bearer TOKEN".';
  return new ApiError({ code: 'no_key', advice }, message);
}
