import type { ClaimGap, User } from '../users/user.ts';
import { SignInError } from './sign-in-error.ts';

export type Claims = Readonly<Record<string, unknown>>;

const TEXT = /^(?=.*\S)[^\p{Cc}\p{Cf}]{1,255}$/u;
const ADDRESS = /^[^@\s]+@[^@\s]+$/;
const GOOGLE_ISSUERS: readonly unknown[] = ['https://accounts.google.com', 'accounts.google.com'];
const GMAIL_DOMAINS = ['gmail.com', 'googlemail.com'];

/**
 * Builds a user from the ID token and, after it, UserInfo.
 *
 * @throws SignInError `invalid_token`
 */
export function readUser(sources: readonly Claims[], groupsClaim: string): User {
  const subject = readText(sources[0]?.sub);
  if (subject === undefined) throw new SignInError({ code: 'invalid_token' }, 'The ID token has an invalid subject.');
  // The address and its verification must come from the same source. Amazon Cognito sends "true" as text.
  const verified = sources.filter(
    ({ email_verified: isVerified, email }) =>
      (isVerified === true || isVerified === 'true') && ADDRESS.test(readText(email) ?? ''),
  );
  const isGoogle = isGoogleIssuer(sources[0]?.iss);
  const email = readText(verified.find((claims) => !isGoogle || isManagedByDomain(claims))?.email);
  const find = (name: string) => sources.map((claims) => readText(claims[name])).find((text) => text !== undefined);
  const label = email === undefined ? (find('email') ?? find('preferred_username')) : find('preferred_username');
  const lists = sources.map((claims) => readGroups(claims, groupsClaim)).filter((list) => list !== undefined);
  const gaps: ClaimGap[] = [];
  if (lists.length === 0)
    gaps.push(sources.some((one) => hasOverflow(one, groupsClaim)) ? 'groups_overflow' : 'groups_missing');
  if (email === undefined) gaps.push(verified.length === 0 ? 'email_unverified' : 'email_unmanaged');
  const groups = [...new Set(lists.flat())];
  return { via: 'oidc', subject, ...(email && { email }), ...(label && { label }), groups, gaps };
}

export function isGoogleIssuer(issuer: unknown): boolean {
  return GOOGLE_ISSUERS.includes(issuer);
}

/** A private Google account can keep a verified company address after its owner has left. Only a managed one has `hd`. */
function isManagedByDomain({ email, hd }: Claims): boolean {
  const [, domain = ''] = String(email).toLowerCase().split('@');
  return GMAIL_DOMAINS.includes(domain) || readText(hd)?.toLowerCase() === domain;
}

/** The name is a claim, which may contain dots as Auth0's do, or else a path such as `realm_access.roles`. */
function readGroups(claims: Claims, name: string): readonly string[] | undefined {
  const value = Object.hasOwn(claims, name) ? claims[name] : name.split('.').reduce(readField, claims);
  if (value === undefined || value === null) return undefined;
  // AD FS sends a single group as text, and ZITADEL sends roles as keys.
  const items: readonly unknown[] =
    typeof value !== 'object' || Array.isArray(value) ? [value].flat() : Object.keys(value);
  return items.flatMap((item) => (['string', 'number'].includes(typeof item) ? [String(item).normalize()] : []));
}

/** Microsoft Entra replaces more than 200 groups with a reference to its own API. */
function hasOverflow(claims: Claims, name: string): boolean {
  return readField(claims._claim_names, name) !== undefined || claims.hasgroups === true;
}

function readField(value: unknown, name: string): unknown {
  return typeof value === 'object' && value !== null && Object.hasOwn(value, name)
    ? (value as Claims)[name]
    : undefined;
}

function readText(value: unknown): string | undefined {
  return typeof value === 'string' && TEXT.test(value) ? value : undefined;
}
