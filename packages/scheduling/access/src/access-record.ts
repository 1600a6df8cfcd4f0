import { tryParseJson } from '@reeve/base';
import * as z from 'zod';
import { AccessError } from './access-error.ts';
import type { RoleHolders } from './rights.ts';

const VERSION = 1;

/** The roles of a namespace. */
export interface AccessRecord {
  readonly roles: RoleHolders;
  /** Until the roles are in effect, the namespace is open to everyone. */
  readonly state: 'planned' | 'in effect';
}

/** The record of a namespace in which no role was ever granted. */
export const NO_ROLES: AccessRecord = { roles: {}, state: 'planned' };

const identities = z.array(z.string()).exactOptional();

const schema = z.object({
  v: z.literal(VERSION),
  state: z.enum(['planned', 'in effect']),
  roles: z.object({
    operator: identities,
    master: identities,
    worker: identities,
    submitter: identities,
    viewer: identities,
  }),
});

export function encodeAccess(record: AccessRecord): Buffer {
  return Buffer.from(JSON.stringify({ v: VERSION, ...record }));
}

/** @throws AccessError `access_unreadable` */
export function decodeAccess(data: Uint8Array | null): AccessRecord {
  const parsed = schema.safeParse(tryParseJson(data));
  if (parsed.success) {
    const { v: _, ...record } = parsed.data;
    return record;
  }
  const issue = z.prettifyError(parsed.error);
  throw new AccessError({ code: 'access_unreadable', issue }, `Cannot read the access record: ${issue}`);
}
