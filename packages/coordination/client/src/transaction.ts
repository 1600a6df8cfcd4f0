import {
  type Acl,
  CREATE_FLAGS,
  ERRORS,
  errorName,
  findEncodedAcl,
  type MultiPart,
  type MultiReadPart,
  type MultiResult,
  OPEN_ACL,
} from '@reeve/wire';
import type { Chroot } from './chroot.ts';
import { type ClientErrorCode, clientError } from './client-error.ts';
import type {
  CreateOptions,
  ReadPart,
  ReadResult,
  RequestOptions,
  TransactionPart,
  TransactionResult,
} from './coordination.ts';

const ANY_VERSION = -1;

/** Client settings that affect how writes are encoded. */
export interface WriteContext {
  readonly chroot: Chroot;
  readonly aclOf: (path: string) => readonly Acl[] | undefined;
}

/** Converts one operation of a multi to its wire form. The path must be valid. */
export function wirePart(part: TransactionPart, context: WriteContext): MultiPart {
  const path = context.chroot.toServer(part.path);
  switch (part.op) {
    case 'create':
      return wireCreate(part.path, part, context);
    case 'delete':
    case 'check':
      return { op: part.op, path, version: part.version ?? ANY_VERSION };
    case 'setData':
      return { op: 'setData', path, data: part.data as Buffer | null, version: part.version ?? ANY_VERSION };
  }
}

/** Chooses the create operation for the mode. `create` returns only the path; the others also return the stat. */
export function wireCreate(clientPath: string, znode: NewZnode, { chroot, aclOf }: WriteContext): WireCreate {
  const { data = null, mode = 'persistent', acl = aclOf(clientPath) ?? OPEN_ACL, ttlMs = 0 } = znode;
  const path = chroot.toServer(clientPath);
  const bytes = data as Buffer | null;
  const flags = CREATE_FLAGS[mode];
  switch (mode) {
    case 'container':
      return { op: 'createContainer', path, data: bytes, acl, flags };
    case 'persistent_with_ttl':
    case 'persistent_sequential_with_ttl':
      return { op: 'createTTL', path, data: bytes, acl, flags, ttl: ttlMs };
    default:
      return { op: 'create', path, data: bytes, acl, flags };
  }
}

type NewZnode = Omit<CreateOptions, keyof RequestOptions> & { readonly data?: Uint8Array | null };

type WireCreate = MultiPart & { readonly op: 'create' | 'createContainer' | 'createTTL' };

/** Converts the results of a multi. @throws ClientError that identifies the failed operation */
export function transactionResults(
  parts: readonly TransactionPart[],
  results: readonly MultiResult[],
  chroot: Chroot,
): readonly TransactionResult[] {
  const failed = failedPart(results);
  if (failed === -1) return results.map((result) => transactionResult(result, chroot));
  const { op, path = '' } = parts[failed] ?? {};
  const code = findPartError(results, failed);
  throw clientError({ code, outcome: 'failed', op: `multi ${op}`, path, failedPart: failed });
}

/** Returns the index of the operation that failed a multi, or -1. */
export function failedPart(results: readonly MultiResult[] = []): number {
  return results.findIndex((result) => result.op === 'error' && isCause(result.err));
}

// Operations before the failed one report `ok`, and those after it report `runtime_inconsistency`.
function isCause(err: number): boolean {
  return err !== ERRORS.ok.code && err !== ERRORS.runtime_inconsistency.code;
}

/** Returns the error of the operation that `failedPart` has found. */
export function findPartError(results: readonly MultiResult[], at: number): ClientErrorCode {
  const name = errorName((results[at] as MultiResult & { op: 'error' }).err);
  return name === 'ok' ? 'system_error' : name;
}

const NOTHING: TransactionResult = Object.freeze({});

function transactionResult(result: MultiResult, chroot: Chroot): TransactionResult {
  switch (result.op) {
    case 'create':
      return { path: chroot.toClient(result.path) };
    case 'create2':
      return { path: chroot.toClient(result.path), stat: result.stat };
    case 'setData':
      return { stat: result.stat };
    default:
      return NOTHING;
  }
}

/** Converts one operation of a multiRead to its wire form. The path must be valid. */
export function wireRead(part: ReadPart, chroot: Chroot): MultiReadPart {
  return { op: part.op, path: chroot.toServer(part.path), watch: false };
}

/** Converts one result of a multiRead. */
export function readResult(result: MultiResult): ReadResult {
  switch (result.op) {
    case 'getData':
      return { ok: true, data: result.data, stat: result.stat };
    case 'getChildren':
      return { ok: true, children: result.children };
    default:
      return { ok: false, code: result.op === 'error' ? errorName(result.err) : 'system_error' };
  }
}

/** Each operation starts with its type, a done flag and an error code. */
const PART_HEADER_BYTES = 9;
const INT_BYTES = 4;
const LONG_BYTES = 8;

/** The size of an operation on the wire. */
export function encodedBytes(part: MultiPart): number {
  // Every operation ends with a version or with flags.
  let bytes = PART_HEADER_BYTES + stringBytes(part.path) + INT_BYTES;
  if ('data' in part) bytes += INT_BYTES + (part.data?.length ?? 0);
  if ('ttl' in part) bytes += LONG_BYTES;
  return 'acl' in part ? bytes + (findEncodedAcl(part.acl)?.length ?? aclBytes(part.acl)) : bytes;
}

function aclBytes(acl: readonly Acl[]): number {
  return acl.reduce((bytes, { id }) => bytes + INT_BYTES + stringBytes(id.scheme) + stringBytes(id.id), INT_BYTES);
}

function stringBytes(text: string | null): number {
  return INT_BYTES + Buffer.byteLength(text ?? '');
}
