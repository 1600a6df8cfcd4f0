import { createHash } from 'node:crypto';
import { quote, usageError } from '../cli-error.ts';

const DIGEST = /^digest:([^:]+):(.+)$/s;
const HASH = /^[A-Za-z0-9+/]{27}=$/;
const OTHERS = /^(sasl|x509|ip):.+$/s;

/**
 * Parses an identity into its ACL form. A digest password is replaced by its hash.
 *
 * @throws CliError `usage`
 */
export function parseIdentity(text: string): string {
  const given = text.trim();
  const [, user, secret] = DIGEST.exec(given) ?? [];
  if (user !== undefined && secret !== undefined) {
    const hash = HASH.test(secret) ? secret : createHash('sha1').update(`${user}:${secret}`).digest('base64');
    return `digest:${user}:${hash}`;
  }
  if (OTHERS.test(given) || given === 'world:anyone') return given;
  // Do not echo a possible password.
  const shown = given.replace(/^digest:.*$/s, 'digest:…');
  const advice = 'Use sasl:USER, digest:USER:PASSWORD, x509:SUBJECT, ip:ADDRESS, or world:anyone.';
  throw usageError(`Invalid identity ${quote(shown)}`, advice);
}
