import { createHash, randomBytes } from 'node:crypto';
import { type Md5, SASL_URI, type SaslProof, saslAnswer, saslDirectives, saslProof } from '@reeve/wire';

export interface SaslCredentials {
  readonly user: string;
  readonly password: string;
}

/** Why the client has no credentials for a server. */
export interface NoCredentials {
  readonly reason: string;
}

/** Credentials, or a function that chooses them from the directives of the challenge. */
type CredentialSource =
  SaslCredentials | ((directives: ReadonlyMap<string, string>) => SaslCredentials | NoCredentials);

/** The client's next action after a server message. */
export type LoginStep =
  | { readonly kind: 'answer'; readonly token: Buffer }
  | { readonly kind: 'done' }
  | { readonly kind: 'failed' | 'no_credentials'; readonly reason: string };

const CNONCE_BYTES = 24;
const NO_SASL =
  'the server does not support SASL logins with DIGEST-MD5. Apache ZooKeeper needs a SASL authProvider and, since ' +
  '3.9.6, -Dzookeeper.fips-mode=false. If a coordinator runs with --allow-anonymous, connect without the "sasl:" ' +
  'credential: unset REEVE_AUTH, or omit the auth option';
const md5: Md5 = (bytes) => createHash('md5').update(bytes).digest();

/** The client side of a DIGEST-MD5 exchange. The server sends its challenge in response to an empty token. */
export class SaslLogin {
  readonly #credentials: CredentialSource;
  readonly #cnonce: string;
  #proof: SaslProof | undefined;

  constructor(credentials: CredentialSource, cnonce = randomBytes(CNONCE_BYTES).toString('base64')) {
    this.#credentials = credentials;
    this.#cnonce = cnonce;
  }

  /** Processes the next server token, which is null for a refusal. Before the challenge, the server has seen no credential. */
  take(token: Buffer | null): LoginStep {
    if (token === null)
      return failed(this.#proof === undefined ? NO_SASL : 'the server rejected the user name or password');
    const directives = saslDirectives(token);
    if (directives === undefined) return failed('the server sent a malformed DIGEST-MD5 message');
    return this.#proof === undefined ? this.#answer(directives) : this.#verifyServer(this.#proof, directives);
  }

  #answer(directives: ReadonlyMap<string, string>): LoginStep {
    const nonce = directives.get('nonce');
    const algorithm = directives.get('algorithm');
    if (!nonce || algorithm !== 'md5-sess') return failed('the server sent an unsupported DIGEST-MD5 challenge');
    const realm = directives.get('realm') ?? '';
    const credentials = typeof this.#credentials === 'function' ? this.#credentials(directives) : this.#credentials;
    if ('reason' in credentials) return { kind: 'no_credentials', ...credentials };
    const proof = { ...credentials, realm, nonce, cnonce: this.#cnonce, uri: SASL_URI, authzid: undefined };
    this.#proof = proof;
    return { kind: 'answer', token: saslAnswer(proof, md5) };
  }

  /** Mutual authentication: the server must prove that it knows the password too. */
  #verifyServer(proof: SaslProof, directives: ReadonlyMap<string, string>): LoginStep {
    if (directives.get('rspauth') === saslProof('server', proof, md5)) return { kind: 'done' };
    return failed('the server failed mutual authentication (incorrect rspauth)');
  }
}

function failed(reason: string): LoginStep {
  return { kind: 'failed', reason };
}
