import { CodedError, nearest } from '@reeve/base';
import { isNamespaceName, NAMESPACE_NAME_RULE } from '@reeve/tasks/namespace-name';
import { isQueueName, QUEUE_NAME_RULE } from '@reeve/tasks/queue-name';
import { excerpt } from '../../api/excerpt.ts';
import { RIGHTS, type Right } from '../rights.ts';

/** Gives rights to the members of a group, to verified addresses, or to one user. */
export interface Grant {
  readonly kind: 'group' | 'email' | 'user';
  /** An address is in lower case, and may be `*@DOMAIN`. */
  readonly name: string;
  readonly may: readonly Right[];
  /** Absent means all. */
  readonly queues?: readonly string[];
  /** Absent means all. */
  readonly namespaces?: readonly string[];
}

class GrantError extends CodedError<{ readonly code: 'invalid_grant' }> {}

const EXAMPLE = 'group:on-call=read,payloads,operate queues:billing,mail';
/** Only the name can contain `=`, as an LDAP name does. */
const GRANT = /^(group|email|user)\s*:(.*)=([^=]*)$/is;
const LIMIT = /(?:^|[\s,;]+)(queue|namespace)s?\s*:/i;
const ADDRESS = /^(\*|[^\s@*,]+)@[^\s@*,]+$/;
const QUOTED = /^(["'])(.*)\1$/s;

/** Parses a grant such as `group:on-call=read,operate queues:billing namespaces:prod`. @throws CodedError `invalid_grant` */
export function parseGrant(given: string): Grant {
  const text = unquote(given);
  const invalid = (reason: string) =>
    new GrantError({ code: 'invalid_grant' }, `Invalid grant "${excerpt(text)}": ${reason}. Example: ${EXAMPLE}`);
  const [, prefix, subject = '', tail = ''] = GRANT.exec(text) ?? [];
  if (prefix === undefined) throw invalid('expected group:NAME=RIGHTS, email:ADDRESS=RIGHTS or user:NAME=RIGHTS');
  if (/=.*[\s,;](queue|namespace)s?\s*$/is.test(subject))
    throw invalid('write "queues:" and "namespaces:" with a colon');
  // Detect two grants in one string. The first would otherwise be parsed as part of the second one's name, and match no
  // user.
  if (/=.*[\s,;](group|email|user):/is.test(subject)) throw invalid('give each grant separately');
  const kind = prefix.toLowerCase() as Grant['kind'];
  const name = kind === 'email' ? foldAddress(unquote(subject)) : unquote(subject).normalize();
  if (!/^\P{Cc}+$/u.test(name)) throw invalid('the name is empty or has several lines');
  if (kind === 'email' && !ADDRESS.test(name)) throw invalid('expected one address, or *@DOMAIN');
  if (kind !== 'email' && name === '*') throw invalid('only an address can have a wildcard, as in email:*@example.com');
  const [rights = '', ...limits] = tail.split(LIMIT);
  const grant = { kind, name, may: parseRights(rights, invalid), ...parseLimits(limits, invalid) };
  if (grant.queues !== undefined && grant.may.includes('admin'))
    throw invalid('"admin" cannot be limited to queues, so it needs a grant of its own');
  return grant;
}

type Invalid = (reason: string) => GrantError;

function parseRights(text: string, invalid: Invalid): readonly Right[] {
  const words = splitList(text.toLowerCase());
  const unknown = words.find((word) => !RIGHTS.includes(word as Right));
  if (words.length > 0 && unknown === undefined) return RIGHTS.filter((right) => words.includes(right));
  const similar = unknown && nearest(unknown, RIGHTS);
  const fault = unknown === undefined ? 'it has no right' : `"${excerpt(unknown)}" is not a right`;
  throw invalid(`${fault}${similar ? ` (did you mean "${similar}"?)` : ''}. Rights: ${RIGHTS.join(', ')}`);
}

/** @param parts alternating keywords and lists */
function parseLimits(parts: readonly string[], invalid: Invalid): Pick<Grant, 'queues' | 'namespaces'> {
  const limits: { queues?: readonly string[]; namespaces?: readonly string[] } = {};
  for (let at = 0; at < parts.length; at += 2) {
    const [field, isName, rule] =
      parts[at]?.toLowerCase() === 'queue'
        ? (['queues', isQueueName, QUEUE_NAME_RULE] as const)
        : (['namespaces', isNamespaceName, NAMESPACE_NAME_RULE] as const);
    const names = splitList(parts[at + 1] ?? '');
    if (names.length === 0 || !names.every(isName)) throw invalid(`"${field}:" needs names of ${rule}`);
    limits[field] = [...(limits[field] ?? []), ...names];
  }
  return limits;
}

function splitList(text: string): readonly string[] {
  return text.split(/[\s,;]+/).filter((word) => word !== '');
}

function unquote(text: string): string {
  return text.trim().replace(QUOTED, '$2').trim();
}

/** Lowers only ASCII letters. Unicode's mapping would turn a foreign address with the Kelvin sign into one with "k". */
export function foldAddress(address: string): string {
  return address.replace(/[A-Z]/g, (letter) => letter.toLowerCase());
}
