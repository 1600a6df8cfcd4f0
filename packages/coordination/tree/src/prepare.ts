import {
  type Acl,
  type CreateMode,
  createMode,
  type ErrorName,
  type Identity,
  type MultiPart,
  NO_SESSION,
  PERMISSIONS,
  type RequestOf,
  type SessionId,
  Span,
  validateLastSegment,
  validatePath,
} from '@reeve/wire';
import { type AccessRules, isUnrestricted, permits, resolveAcl } from './access/access.ts';
import type { Pending } from './pending.ts';
import type { PendingZnode } from './pending-znode.ts';
import type { Pressure } from './pressure/pressure.ts';
import type { QuotaGuard } from './quotas/quota-guard.ts';
import type { Lifetime } from './store/znode-store.ts';
import { reservedPaths, type Tree } from './tree.ts';
import { SESSION_OVER, type Txn, type TxnPart } from './txn.ts';
import type { ZnodeView } from './znode.ts';

/** The client behind a request, as `prepare` and the reads see it. */
export interface Requester {
  readonly session: SessionId;
  /** All identities of the connection, including its IP address. */
  readonly identities: readonly Identity[];
}

/** Server settings that affect writes. */
export interface WriteRules extends AccessRules {
  /** Whether TTL znodes are allowed (ZooKeeper's extendedTypesEnabled). */
  readonly timeToLive: 'accepted' | 'refused';
  /**
   * Whether reconfig is available, or the error to reject it with: `unimplemented` on a standalone server,
   * `reconfig_disabled` without reconfigEnabled. When it is available, the request never reaches `prepare`.
   */
  readonly reconfiguration: 'offered' | 'unimplemented' | 'reconfig_disabled';
  /** A path that only a superuser may create with an ACL that everyone can change (`reeve.requireAclAt`). */
  readonly requireAclAt?: string | undefined;
}

/** The write operations, excluding those on sessions. */
export type WriteOp = MultiPart['op'] | 'setACL' | 'deleteContainer' | 'reconfig' | 'multi';

/** The context in which a request is prepared. */
export interface Preparation {
  readonly pending: Pending;
  readonly requester: Requester;
  readonly rules: WriteRules;
  /** The zxid that the transaction will have. */
  readonly zxid: number;
  /** Undefined when quotas are not enforced. */
  readonly quotas?: QuotaGuard | undefined;
  /** Undefined while there is room for every write. */
  readonly pressure?: Pressure | undefined;
}

type Refusal = Extract<Txn, { kind: 'refused' }>;
type Preparer<Op extends WriteOp> = (preparation: Preparation, request: RequestOf<Op>) => Txn;

/** ZooKeeper's maximum TTL: 40 bits of milliseconds. */
const TTL_MS_MAX = 2 ** 40 - 1;
const SEQUENCE_DIGITS = 10;
/** Limits on one transaction of a session close: the number of ephemerals, and the total length of their paths. */
const CLOSE_PATHS_MAX = 1000;
const CLOSE_LENGTH_MAX = 1024 * 1024;
/** Limit on the total ACL size in one multi, because a short `auth` entry can expand to many bytes. */
const MULTI_ACL_BYTES_MAX = 16 * 1024 * 1024;

const preparers: { readonly [Op in WriteOp]: Preparer<Op> } = {
  create: (preparation, request) => prepareCreate(preparation, request, parseMode(request.flags)),
  create2: (preparation, request) => prepareCreate(preparation, request, parseMode(request.flags)),
  createContainer: (preparation, request) => prepareCreate(preparation, request, parseContainerMode(request.flags)),
  createTTL: prepareCreateTtl,
  delete: prepareDelete,
  deleteContainer: prepareDeleteContainer,
  setData: prepareSetData,
  setACL: prepareSetAcl,
  check: prepareCheck,
  multi: prepareMulti,
  // A standalone server cannot be reconfigured.
  reconfig: ({ rules }) => refuse(rules.reconfiguration === 'offered' ? 'unimplemented' : rules.reconfiguration),
};

/**
 * Validates a request against the tree and the outstanding changes, turns it into a transaction, and records its
 * changes in `pending`. A failed request also becomes a transaction.
 */
export function prepare<Op extends WriteOp>(preparation: Preparation, op: Op, request: RequestOf<Op>): Txn {
  return (preparers[op] as Preparer<Op>)(preparation, request);
}

/**
 * Returns the next transaction of a session close. Usually one `close_session` deletes all ephemerals. With very many,
 * the first transaction marks the session as over, the next ones delete batches, and the last closes it. Call it again
 * after each is applied, until it returns a `close_session`.
 */
export function prepareClose(
  pending: Pending,
  tree: Tree,
  { session, zxid }: { session: SessionId; zxid: number },
): Extract<Txn, { kind: 'close_session' | 'create_session' | 'multi' }> {
  const { some, rest } = ephemeralsOf(session, pending, tree);
  // A server that restarts midway must not find the session open.
  if (rest === 'more' && tree.sessions.get(session) !== SESSION_OVER) {
    return { kind: 'create_session', timeoutMs: SESSION_OVER };
  }
  for (const [path, znode] of some) recordDelete(pending, znode, pending.parent(path), zxid);
  if (rest === 'none') return { kind: 'close_session', ephemerals: [...some.keys()] };
  return { kind: 'multi', parts: Array.from(some.keys(), (path) => ({ kind: 'delete', path })) };
}

/** Returns as many of a session's ephemerals as fit into one transaction, and whether any remain. */
function ephemeralsOf(
  session: SessionId,
  pending: Pending,
  tree: Tree,
): { readonly some: ReadonlyMap<string, PendingZnode>; readonly rest: 'none' | 'more' } {
  const some = new Map<string, PendingZnode>();
  let length = 0;
  for (const paths of [tree.ephemeralsOf(session), pending.ephemeralsOf(session)]) {
    for (const path of paths) {
      const znode = pending.get(path);
      if (znode?.owner !== session || some.has(path)) continue;
      length += path.length;
      if (some.size === CLOSE_PATHS_MAX || (some.size > 0 && length > CLOSE_LENGTH_MAX)) return { some, rest: 'more' };
      some.set(path, znode);
    }
  }
  return { some, rest: 'none' };
}

function refuse(error: ErrorName): Refusal {
  return { kind: 'refused', error, failedPart: -1 };
}

interface Mode {
  readonly lifetime: Lifetime;
  readonly naming: 'given' | 'sequential';
}

/** The lifetime and naming for each create mode. */
const MODES: Readonly<Record<CreateMode, Mode>> = {
  persistent: { lifetime: 'persistent', naming: 'given' },
  ephemeral: { lifetime: 'ephemeral', naming: 'given' },
  persistent_sequential: { lifetime: 'persistent', naming: 'sequential' },
  ephemeral_sequential: { lifetime: 'ephemeral', naming: 'sequential' },
  // As in ZooKeeper, only createContainer creates a container, regardless of flags.
  container: { lifetime: 'persistent', naming: 'given' },
  persistent_with_ttl: { lifetime: 'ttl', naming: 'given' },
  persistent_sequential_with_ttl: { lifetime: 'ttl', naming: 'sequential' },
};
const containerMode: Mode = { lifetime: 'container', naming: 'given' };

function parseMode(flags: number): Mode | ErrorName {
  const mode = createMode(flags);
  return mode === undefined ? 'bad_arguments' : MODES[mode];
}

/** createContainer creates a container if the flags say container or plain persistent. */
function parseContainerMode(flags: number): Mode | ErrorName {
  const mode = parseMode(flags);
  return mode === MODES.persistent || mode === MODES.container ? containerMode : mode;
}

interface CreateRequest {
  readonly path: string;
  readonly data: RequestOf<'create'>['data'];
  readonly acl: readonly Acl[];
}

function prepareCreateTtl(preparation: Preparation, request: RequestOf<'createTTL'>): Txn {
  const mode = parseMode(request.flags);
  if (typeof mode !== 'string' && mode.lifetime !== 'ttl') return refuse('bad_arguments');
  return prepareCreate(preparation, request, mode, request.ttl);
}

// Checks run in ZooKeeper's order (PrepRequestProcessor.pRequest2TxnCreate), because clients see the first that fails.
function prepareCreate(preparation: Preparation, request: CreateRequest, mode: Mode | ErrorName, ttlMs = 0): Txn {
  if (typeof mode === 'string') return refuse(mode);
  const { pending, requester, rules, quotas, pressure } = preparation;
  if (mode.lifetime === 'ttl' && rules.timeToLive === 'refused') return refuse('unimplemented');
  if (mode.lifetime === 'ttl' && (ttlMs <= 0 || ttlMs > TTL_MS_MAX)) return refuse('bad_arguments');
  if (!hasParent(request.path)) return refuse('bad_arguments');
  const acl = resolveAcl(request.acl, requester.identities, rules);
  if (typeof acl === 'string') return refuse(acl);
  const parent = pending.parent(request.path);
  if (parent === undefined) return refuse('no_node');
  if (!permits(parent.acl, PERMISSIONS.create, requester.identities)) return refuse('no_auth');
  const path = mode.naming === 'sequential' ? request.path + sequence(parent.creates) : request.path;
  if (validateLastSegment(path) !== undefined) return refuse('bad_arguments');
  if (pending.child(parent, path) !== undefined) return refuse('node_exists');
  if (parent.lifetime === 'ephemeral') return refuse('no_children_for_ephemerals');
  const lacksAcl = path === rules.requireAclAt && (acl.worldPerms & PERMISSIONS.admin) !== 0;
  if (lacksAcl && !isUnrestricted(requester.identities)) return refuse('invalid_acl');
  if (pending.isFull) return refuse('system_error');
  if (quotas?.forbidsCreate(path, request.data) === true) return refuse('quota_exceeded');
  const kind = mode.lifetime === 'ephemeral' ? 'create_ephemeral' : 'create';
  const refusal = pressure?.check({ kind, path, data: request.data });
  if (refusal !== undefined) return refuse(refusal);
  const owner = mode.lifetime === 'ephemeral' ? requester.session : NO_SESSION;
  const parentCreates = recordCreate(preparation, path, parent, { acl, lifetime: mode.lifetime, owner });
  return { kind: 'create', path, data: toSpan(request.data), acl, lifetime: mode.lifetime, ttlMs, parentCreates };
}

function recordCreate(
  { pending, zxid }: Preparation,
  path: string,
  parent: PendingZnode,
  initial: Pick<ZnodeView, 'acl' | 'lifetime' | 'owner'>,
): number {
  const record = pending.change(parent, zxid);
  record.creates = (record.creates + 1) | 0;
  record.childCount += 1;
  pending.create(path, zxid, initial);
  return record.creates;
}

function recordDelete(pending: Pending, znode: PendingZnode, parent: PendingZnode | undefined, zxid: number): void {
  pending.delete(znode, zxid);
  if (parent !== undefined) pending.change(parent, zxid).childCount -= 1;
}

function prepareDelete({ pending, requester, zxid }: Preparation, request: RequestOf<'delete'>): Txn {
  const { path } = request;
  if (!hasParent(path) || reservedPaths.has(path)) return refuse('bad_arguments');
  const parent = pending.parent(path);
  if (parent === undefined) return refuse('no_node');
  if (!permits(parent.acl, PERMISSIONS.delete, requester.identities)) return refuse('no_auth');
  // As in ZooKeeper, the root counts as the parent of `//x`, but the znode never exists.
  if (path.startsWith('//')) return refuse('no_node');
  const znode = pending.child(parent, path);
  if (znode === undefined) return refuse('no_node');
  if (!matchesVersion(request.version, znode.version)) return refuse('bad_version');
  if (znode.childCount > 0) return refuse('not_empty');
  recordDelete(pending, znode, parent, zxid);
  return { kind: 'delete', path };
}

/** Deletes only a childless container or TTL znode. */
function prepareDeleteContainer(preparation: Preparation, request: RequestOf<'deleteContainer'>): Txn {
  const znode = preparation.pending.get(request.path);
  if (znode !== undefined && znode.lifetime !== 'container' && znode.lifetime !== 'ttl') return refuse('bad_version');
  return prepareDelete(preparation, { path: request.path, version: -1 });
}

function prepareSetData(preparation: Preparation, request: RequestOf<'setData'>): Txn {
  const { pending, requester, zxid, quotas, pressure } = preparation;
  const { path } = request;
  const znode = pending.get(path);
  if (znode === undefined) return refuseMissing(path);
  if (!permits(znode.acl, PERMISSIONS.write, requester.identities)) return refuse('no_auth');
  if (pending.isFull) return refuse('system_error');
  if (quotas?.forbidsData(path, request.data) === true) return refuse('quota_exceeded');
  if (!matchesVersion(request.version, znode.version)) return refuse('bad_version');
  const refusal = pressure?.check({ kind: 'set_data', path, data: request.data });
  if (refusal !== undefined) return refuse(refusal);
  const record = pending.change(znode, zxid);
  record.version = (record.version + 1) | 0;
  return { kind: 'set_data', path, data: toSpan(request.data), version: record.version };
}

function prepareSetAcl({ pending, requester, rules, zxid }: Preparation, request: RequestOf<'setACL'>): Txn {
  const { path } = request;
  if (validatePath(path) !== undefined) return refuse('bad_arguments');
  const acl = resolveAcl(request.acl, requester.identities, rules);
  if (typeof acl === 'string') return refuse(acl);
  const znode = pending.get(path);
  if (znode === undefined) return refuse('no_node');
  if (!permits(znode.acl, PERMISSIONS.admin, requester.identities)) return refuse('no_auth');
  if (!matchesVersion(request.version, znode.aversion)) return refuse('bad_version');
  const record = pending.change(znode, zxid);
  record.aversion = (record.aversion + 1) | 0;
  record.acl = acl;
  return { kind: 'set_acl', path, acl, version: record.aversion };
}

function prepareCheck({ pending, requester }: Preparation, request: RequestOf<'check'>): Txn {
  const { path } = request;
  const znode = pending.get(path);
  if (znode === undefined) return refuseMissing(path);
  if (!permits(znode.acl, PERMISSIONS.read, requester.identities)) return refuse('no_auth');
  return matchesVersion(request.version, znode.version) ? { kind: 'check', path } : refuse('bad_version');
}

/** Each operation sees the effects of earlier ones. If one fails, all are rolled back. */
function prepareMulti(preparation: Preparation, requests: RequestOf<'multi'>): Txn {
  const { pending } = preparation;
  const start = pending.beginMulti();
  const txn = prepareParts(preparation, requests);
  if (txn.kind === 'refused') pending.undoMulti(start);
  pending.endMulti();
  return txn;
}

function prepareParts(preparation: Preparation, requests: RequestOf<'multi'>): Txn {
  const parts: TxnPart[] = [];
  let quotas = 0;
  let aclBytes = 0;
  for (const request of requests) {
    if (setsQuota(request)) quotas += 1;
    if (quotas > 1) return { ...refuse('bad_arguments'), failedPart: parts.length };
    const txn = prepare(preparation, request.op, request);
    if (txn.kind === 'refused') return { ...txn, failedPart: parts.length };
    if (txn.kind === 'create' || txn.kind === 'set_acl') aclBytes += txn.acl.encoded.length;
    if (aclBytes > MULTI_ACL_BYTES_MAX) return { ...refuse('invalid_acl'), failedPart: parts.length };
    parts.push(txn as TxnPart);
  }
  return { kind: 'multi', parts };
}

/** Creating a quota scans a whole subtree, so a multi may create only one. */
function setsQuota({ op, path }: MultiPart): boolean {
  return path.startsWith('/zookeeper/quota/') && path.endsWith('/zookeeper_limits') && op.startsWith('create');
}

/** Returns request data as a span, usually without copying. Null is distinct from empty. */
function toSpan(data: Buffer | Span | null): Span | null {
  return data === null || data instanceof Span ? data : Span.of(data);
}

/** An existing znode has a valid path, so only a missing one needs validation. */
function refuseMissing(path: string): Txn {
  return refuse(validatePath(path) === undefined ? 'no_node' : 'bad_arguments');
}

function matchesVersion(expected: number, version: number): boolean {
  return expected === -1 || expected === version;
}

/** Whether a path can have a parent at all. Full validation comes later, as in ZooKeeper. */
function hasParent(path: string): boolean {
  return path.includes('/') && !path.includes('\0');
}

function sequence(number: number): string {
  const digits = String(Math.abs(number));
  return number < 0 ? `-${digits.padStart(SEQUENCE_DIGITS - 1, '0')}` : digits.padStart(SEQUENCE_DIGITS, '0');
}
