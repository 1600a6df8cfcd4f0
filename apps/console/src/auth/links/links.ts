import { randomBytes } from 'node:crypto';
import * as z from 'zod';
import { hashKey } from '../tokens/token-store.ts';
import type { Person } from '../users/person.ts';

/** Lifetime of an unused link. */
export const LINK_MS = 24 * 3_600_000;
/** Maximum stored links, including used ones. They share one znode. */
const LINKS_MAX = 200;
const KEY_BYTES = 32;
const KEY = /^link_/;

const link = z.object({
  /** SHA-256 of the key. */
  hash: z.string(),
  /** Full or read-only access. */
  kind: z.enum(['operate', 'read']),
  expiresAt: z.int().min(0),
  /** The person who created it. */
  owner: z.array(z.string()).readonly().exactOptional(),
  /** Id of the request that redeemed the link. */
  usedBy: z.string().exactOptional(),
});

export const linksSchema = z.array(link);

/** A single-use sign-in link. */
export type Link = z.infer<typeof link>;
export type LinkKind = Link['kind'];

/** The secret of a link. Only its hash is stored. */
export interface LinkKey extends Pick<Link, 'kind' | 'owner'> {
  readonly key: string;
}

/** The result of redeeming a link. */
export type Redemption =
  | { readonly is: 'open'; readonly kind: LinkKind; readonly owner?: Person | undefined }
  | { readonly is: 'used' | 'over' | 'unknown' };

export function newLinkKey(kind: LinkKind): LinkKey {
  return { kind, key: `link_${randomBytes(KEY_BYTES).toString('base64url')}` };
}

/** Distinguishes link keys from API keys. */
export function isLinkKey(key: string): boolean {
  return KEY.test(key);
}

export function linkTo(url: string, { key }: LinkKey): string {
  return `${url}/#key=${key}`;
}

/** Adds links. Idempotent. */
export function withLinks(links: readonly Link[], keys: readonly LinkKey[], now: number): readonly Link[] {
  const hashes = new Set(links.map(({ hash }) => hash));
  const added = keys.map(({ key, ...rest }) => ({ hash: hashKey(key), ...rest, expiresAt: now + LINK_MS }));
  return [...added.filter(({ hash }) => !hashes.has(hash)), ...links].slice(0, LINKS_MAX);
}

export interface RedeemRequest {
  readonly key: string;
  /** Request id, so that a retry after a lost reply still succeeds. */
  readonly request: string;
  readonly now: number;
}

/** Redeems a link. Returns the result and the updated links. */
export function redeemLink(
  links: readonly Link[],
  { key, request, now }: RedeemRequest,
): { readonly opened: Redemption; readonly links: readonly Link[] } {
  const wanted = hashKey(key);
  const found = links.find(({ hash }) => hash === wanted);
  if (found === undefined) return { opened: { is: 'unknown' }, links };
  const { kind, owner, usedBy, expiresAt } = found;
  if (usedBy === request) return { opened: { is: 'open', kind, owner }, links };
  if (usedBy !== undefined) return { opened: { is: 'used' }, links };
  if (expiresAt <= now) return { opened: { is: 'over' }, links };
  const used = links.map((one) => (one === found ? { ...found, usedBy: request } : one));
  return { opened: { is: 'open', kind, owner }, links: used };
}
