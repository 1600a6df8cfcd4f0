import { isUtf8 } from 'node:buffer';
import { unreachable } from '@reeve/base';
import type { LoggedTxn, Txn, TxnPart } from '@reeve/tree';
import { type Acl, type ErrorName, isWithin, type SessionId } from '@reeve/wire';

/** One operation of a transaction in inspection output. `data` is included only on request. */
export interface PartFacts {
  readonly kind: TxnPart['kind'];
  readonly path: string;
  /** The data length. */
  readonly bytes?: number;
  readonly data?: string;
  /** The encoding of `data`: `utf8` for printable text. */
  readonly encoding?: 'utf8' | 'base64';
  readonly version?: number;
  readonly lifetime?: string;
  readonly ttlMs?: number;
  readonly acl?: readonly Acl[];
}

/** A logged transaction in inspection output. */
export interface TxnFacts extends Omit<PartFacts, 'kind' | 'path'> {
  readonly zxid: number;
  readonly timeMs: number;
  readonly session: SessionId;
  readonly xid: number;
  readonly kind: Txn['kind'];
  readonly path?: string;
  readonly parts?: readonly PartFacts[];
  /** The error code of a failed request. */
  readonly error?: ErrorName;
  /** The timeout of a created session. */
  readonly timeoutMs?: number;
  /** The ephemeral znodes deleted by closing a session. */
  readonly ephemerals?: readonly string[];
}

/** Whether to show znode data or only its length. */
export type DataDisplay = 'shown' | 'counted';

/** Converts a logged transaction for display. */
export function txnFacts(zxid: number, { txn, ...origin }: LoggedTxn, display: DataDisplay): TxnFacts {
  const { timeMs, session, xid } = origin;
  const head = { zxid, timeMs, session, xid, kind: txn.kind };
  switch (txn.kind) {
    case 'multi':
      return { ...head, parts: txn.parts.map((part) => partFacts(part, display)) };
    case 'refused':
      return { ...head, error: txn.error };
    case 'create_session':
      return { ...head, timeoutMs: txn.timeoutMs };
    case 'close_session':
      return { ...head, ephemerals: txn.ephemerals };
    default:
      return { ...head, ...partFacts(txn, display) };
  }
}

function partFacts(part: TxnPart, display: DataDisplay): PartFacts {
  const { kind, path } = part;
  switch (part.kind) {
    case 'create': {
      const { lifetime, ttlMs, acl } = part;
      const ttl = lifetime === 'ttl' ? { ttlMs } : {};
      return { kind, path, lifetime, ...ttl, ...dataFacts(part.data?.view() ?? null, display), acl: acl.entries };
    }
    case 'set_data':
      return { kind, path, version: part.version, ...dataFacts(part.data?.view() ?? null, display) };
    case 'set_acl':
      return { kind, path, version: part.version, acl: part.acl.entries };
    case 'delete':
    case 'check':
      return { kind, path };
    default:
      return unreachable(part);
  }
}

/** Returns the data length, and the data if requested. Null data has neither. */
export function dataFacts(bytes: Buffer | null, display: DataDisplay): Pick<PartFacts, 'bytes' | 'data' | 'encoding'> {
  if (bytes === null) return {};
  if (display === 'counted') return { bytes: bytes.length };
  // Show as text only if it is valid UTF-8 without terminal control characters.
  const encoding = isUtf8(bytes) && !CONTROL.test(bytes.toString()) ? 'utf8' : 'base64';
  return { bytes: bytes.length, data: bytes.toString(encoding), encoding };
}

// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are what is looked for
const CONTROL = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f]/;

/** Whether a transaction affects `root` or a znode under it. */
export function touches(facts: TxnFacts, root: string): boolean {
  const paths = [facts.path, ...(facts.parts ?? []).map(({ path }) => path), ...(facts.ephemerals ?? [])];
  return paths.some((path) => path !== undefined && isWithin(path, root));
}
