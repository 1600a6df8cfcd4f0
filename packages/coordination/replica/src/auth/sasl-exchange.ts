import {
  formatOwnerOffer,
  isSupportedExchange,
  type Md5,
  OWNER_LOGIN_TOKEN,
  type OwnerOffer,
  SASL_REALM,
  type SaslProof,
  saslChallenge,
  saslDirectives,
  saslProof,
} from '@reeve/wire';

/** Settings for SASL DIGEST-MD5 authentication. */
export interface SaslOptions {
  readonly md5: Md5;
  /** Returns a fresh, unpredictable nonce of base64 characters. */
  readonly nonce: () => string;
  /** Returns a user's password, or `undefined` for an unknown user. */
  readonly passwordOf: (user: string) => string | undefined;
  /** Returns a second password that is valid during a rotation, if the user has one. */
  readonly previousPasswordOf?: (user: string) => string | undefined;
  /** Set if the only user is the owner of the data directory. */
  readonly ownerOffer?: OwnerOffer;
  /** The superusers (`superUser`). */
  readonly superUsers: ReadonlySet<string>;
  /** What happens to a connection that fails authentication (ZooKeeper's `allowSaslFailedClients`). */
  readonly failed: 'close' | 'stay';
}

/** Returns the passwords that a user may log in with. */
export function listPasswords({ passwordOf, previousPasswordOf }: SaslOptions, user: string): readonly string[] {
  const password = passwordOf(user);
  return password === undefined ? [] : [password, previousPasswordOf?.(user) ?? []].flat();
}

/** The server's response to one client message. */
export type SaslStep =
  | { readonly kind: 'challenge'; readonly token: Buffer }
  | { readonly kind: 'proved'; readonly token: Buffer; readonly user: string }
  | { readonly kind: 'failed' };

/**
 * The server side of one DIGEST-MD5 exchange, as in Java: any first message gets a challenge, one response is accepted,
 * and later messages fail.
 */
export class SaslExchange {
  readonly #options: SaslOptions;
  #phase: 'new' | 'challenged' | 'over' = 'new';
  #nonce = '';

  constructor(options: SaslOptions) {
    this.#options = options;
  }

  /** Handles the client's next message. */
  take(message: Buffer): SaslStep {
    switch (this.#phase) {
      case 'new':
        this.#phase = 'challenged';
        this.#nonce = this.#options.nonce();
        return { kind: 'challenge', token: saslChallenge(this.#nonce, this.#formatOffer(message)) };
      case 'challenged':
        this.#phase = 'over';
        return this.#verify(message);
      case 'over':
        return FAILED;
    }
  }

  #formatOffer(message: Buffer): string {
    const { ownerOffer } = this.#options;
    return ownerOffer !== undefined && message.toString() === OWNER_LOGIN_TOKEN ? formatOwnerOffer(ownerOffer) : '';
  }

  #verify(message: Buffer): SaslStep {
    const directives = saslDirectives(message);
    if (directives === undefined || !isSupportedExchange(directives)) return FAILED;
    if (directives.get('nonce') !== this.#nonce) return FAILED;
    const { md5 } = this.#options;
    const proof = this.#proofs(directives).find((one) => directives.get('response') === saslProof('client', one, md5));
    if (proof === undefined) return FAILED;
    return { kind: 'proved', user: proof.user, token: Buffer.from(`rspauth=${saslProof('server', proof, md5)}`) };
  }

  /** Returns one proof for each valid password of the user. */
  #proofs(directives: ReadonlyMap<string, string>): readonly SaslProof[] {
    const user = directives.get('username');
    const cnonce = directives.get('cnonce');
    const uri = directives.get('digest-uri');
    const realm = directives.get('realm');
    if (user === undefined || !cnonce || !isOurUri(uri) || realm !== SASL_REALM) return [];
    const exchange = { user, realm, nonce: this.#nonce, cnonce, uri, authzid: directives.get('authzid') };
    return listPasswords(this.#options, user).map((password) => ({ ...exchange, password }));
  }
}

const FAILED = { kind: 'failed' } as const;

/** `service/host[/name]`, with the fixed host name that every ZooKeeper uses (SecurityUtils). */
function isOurUri(uri: string | undefined): uri is string {
  const [service, host] = uri?.toLowerCase().split('/') ?? [];
  return service === 'zookeeper' && host === SASL_REALM;
}
