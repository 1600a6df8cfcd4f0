import type { RequestOf } from '@reeve/wire';
import type { Connection } from '../clients/connection.ts';
import type { ReplicaOptions } from '../options.ts';
import { listPasswords } from './sasl-exchange.ts';

type DigestOptions = Pick<ReplicaOptions, 'digest' | 'superDigest' | 'saslServer'>;

/**
 * Handles an auth request: adds the identities it proves to the connection, or reports failure. The `x509` identity
 * comes from the TLS handshake and needs no further proof.
 */
export function authenticate(
  connection: Connection,
  { scheme, auth }: RequestOf<'auth'>,
  options: DigestOptions,
): 'proved' | 'failed' {
  switch (scheme) {
    case 'digest':
      // Every ACL check scans all identities.
      if (connection.identities.length >= IDENTITIES_MAX) return 'failed';
      return proveDigest(connection, auth ?? NO_BYTES, options);
    case 'ip':
      return 'proved';
    case 'x509':
      return connection.identities.some((identity) => identity.scheme === 'x509') ? 'proved' : 'failed';
    default:
      return 'failed';
  }
}

const NO_BYTES = Buffer.alloc(0);
/** Maximum number of identities per connection. */
const IDENTITIES_MAX = 256;
/** Maximum user name length. The connection stores the name, and ACLs repeat it. */
const USER_LENGTH_MAX = 1024;

function proveDigest(
  connection: Connection,
  credentials: Buffer,
  { digest, superDigest, saslServer }: DigestOptions,
): 'proved' | 'failed' {
  const user = credentials.utf8Slice().split(':', 1)[0] ?? '';
  if (user.length > USER_LENGTH_MAX) return 'failed';
  const id = `${user}:${digest(credentials)}`;
  const isSuper = id === superDigest;
  if (isSuper) connection.prove({ scheme: 'super', id: '' });
  // Any name and password produce a digest, so only configured users count as authenticated.
  const passwords = saslServer === undefined ? [] : listPasswords(saslServer, user);
  const isKnown = isSuper || passwords.some((one) => id === `${user}:${digest(Buffer.from(`${user}:${one}`))}`);
  if (isKnown) connection.prove({ scheme: 'digest', id });
  else connection.claim({ scheme: 'digest', id });
  return 'proved';
}
