/**
 * Messages and proofs of SASL DIGEST-MD5 (RFC 2831). ZooKeeper uses one variant: quality of protection `auth`,
 * algorithm `md5-sess`, and one exchange per connection.
 */

/** Computes a 16-byte MD5 digest. It is injected, because pure packages do not import `node:crypto`. */
export type Md5 = (bytes: Buffer) => Buffer;

/** The realm and server name that every ZooKeeper server uses (see `SecurityUtils`). */
export const SASL_REALM = 'zk-sasl-md5';
/** The `digest-uri` that clients send. */
export const SASL_URI = `zookeeper/${SASL_REALM}`;
/** Longer messages are rejected. RFC 2831 allows 2048 bytes for a challenge and 4096 for a response. */
const SASL_MESSAGE_BYTES_MAX = 4096;

export interface SaslProof {
  readonly user: string;
  readonly password: string;
  readonly realm: string;
  readonly nonce: string;
  readonly cnonce: string;
  readonly uri: string;
  /** The authorization id, if the client sent one. */
  readonly authzid: string | undefined;
}

/** The nonce count. Each nonce is used once. */
const FIRST_USE = '00000001';

/** Computes the client's `response` or the server's `rspauth`, as 32 hexadecimal digits. */
export function saslProof(side: 'client' | 'server', proof: SaslProof, md5: Md5): string {
  const { user, password, realm, nonce, cnonce, uri, authzid } = proof;
  const secret = md5(
    Buffer.concat([encodeCredential(user), COLON, encodeCredential(realm), COLON, encodeCredential(password)]),
  );
  const context = `:${nonce}:${cnonce}${authzid === undefined ? '' : `:${authzid}`}`;
  const ha1 = md5(Buffer.concat([secret, Buffer.from(context)])).toString('hex');
  const ha2 = md5(Buffer.from(`${side === 'client' ? 'AUTHENTICATE' : ''}:${uri}`)).toString('hex');
  return md5(Buffer.from(`${ha1}:${nonce}:${FIRST_USE}:${cnonce}:auth:${ha2}`)).toString('hex');
}

export function saslChallenge(nonce: string, furtherDirectives = ''): Buffer {
  return Buffer.from(`realm="${SASL_REALM}",nonce="${nonce}",charset=utf-8,algorithm=md5-sess${furtherDirectives}`);
}

/** Builds the client's response. */
export function saslAnswer(proof: SaslProof, md5: Md5): Buffer {
  const { user, realm, nonce, cnonce, uri } = proof;
  const quoted = `username=${quote(user)},realm=${quote(realm)},nonce=${quote(nonce)},cnonce=${quote(cnonce)}`;
  const response = saslProof('client', proof, md5);
  return Buffer.from(
    `charset=utf-8,${quoted},nc=${FIRST_USE},qop=auth,digest-uri=${quote(uri)},maxbuf=65536,response=${response}`,
  );
}

/** Parses a message into its directives. Returns `undefined` if it is malformed or repeats a directive. */
export function saslDirectives(message: Buffer): ReadonlyMap<string, string> | undefined {
  if (message.length > SASL_MESSAGE_BYTES_MAX) return undefined;
  const text = message.toString('latin1');
  const directives = new Map<string, string>();
  for (let at = 0; at < text.length;) {
    DIRECTIVE.lastIndex = at;
    const match = DIRECTIVE.exec(text);
    if (match === null) return undefined;
    at = DIRECTIVE.lastIndex;
    const name = (match[1] as string).toLowerCase();
    if (directives.has(name) && name !== 'realm') return undefined;
    if (!directives.has(name)) directives.set(name, match[2]?.replace(/\\([\s\S])/g, '$1') ?? match[3] ?? '');
  }
  return inCharset(directives);
}

/** Whether a client's response uses the supported nonce count and quality of protection. */
export function isSupportedExchange(directives: ReadonlyMap<string, string>): boolean {
  const nc = directives.get('nc');
  return nc === FIRST_USE && (directives.get('qop') ?? 'auth').toLowerCase() === 'auth';
}

const DIRECTIVE = /[\s,]*([^\s,="]+)\s*=\s*(?:"((?:[^"\\]|\\[\s\S])*)"|([^\s,"]*))[\s,]*/y;
const COLON = Buffer.from(':');

/** Values are ISO 8859-1 unless the message declares UTF-8. */
function inCharset(directives: ReadonlyMap<string, string>): ReadonlyMap<string, string> {
  if (directives.get('charset')?.toLowerCase() !== 'utf-8') return directives;
  const decoded = [...directives].map(([name, value]) => [name, Buffer.from(value, 'latin1').toString()] as const);
  return new Map(decoded);
}

function quote(text: string): string {
  return `"${text.replace(/["\\]/g, '\\$&')}"`;
}

/** Encodes a name or password for hashing: as ISO 8859-1 if possible, otherwise UTF-8 (RFC 2831, 2.1.2.1). */
function encodeCredential(text: string): Buffer {
  return /^[\0-\xff]*$/.test(text) ? Buffer.from(text, 'latin1') : Buffer.from(text);
}
