import { createHash } from 'node:crypto';
import { quote, usageError } from '../cli-error.ts';

const DIGEST = /^digest:([^:]+):(.+)$/s;
const HASH = /^[A-Za-z0-9+/]{27}=$/;
const OTHERS = /^(sasl|x509|ip):.+$/s;
const PASSWORD_CHARACTERS_MIN = 20;

/**
 * Like `parseIdentity`, for an identity that gets a role. Workers and submitters write the unsalted hash of its password into
 * ACLs, so they could find a short one by trying.
 *
 * @throws CliError `usage`
 */
export function parseRoleHolder(text: string): string {
  const [, user, secret] = DIGEST.exec(text.trim()) ?? [];
  if (user === undefined || secret === undefined || secret.length >= PASSWORD_CHARACTERS_MIN)
    return parseIdentity(text);
  throw usageError(
    `The digest password of ${quote(user)} has fewer than ${PASSWORD_CHARACTERS_MIN} characters`,
    'Other roles can read its hash. Generate one with "openssl rand -hex 16", or use SASL or a certificate.',
  );
}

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
