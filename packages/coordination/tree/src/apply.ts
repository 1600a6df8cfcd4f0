import { unreachable } from '@reeve/base';
import { NO_SESSION, parentPath, type SessionId, type WatchEventType } from '@reeve/wire';
import type { AccessList } from './access/access-list.ts';
import type { Tree } from './tree.ts';
import type { Txn, TxnOrigin, TxnPart } from './txn.ts';

/** The event types that a change can trigger. */
export type ChangeType = Extract<WatchEventType, 'created' | 'deleted' | 'data_changed' | 'children_changed'>;

/** Observes a transaction while it is applied. */
export interface ApplyObserver {
  /** Whether a log is being replayed over a fuzzy snapshot, so the tree may already contain later changes. */
  readonly replaying: boolean;
  /** Whether any watch exists. If not, `changed` is skipped. */
  readonly watching: boolean;
  /**
   * A znode changed. Events arrive in the order of the changes. `acl` is the znode's ACL: clients without read
   * permission must not be notified (CVE-2024-23944).
   */
  changed(type: ChangeType, path: string, acl: AccessList): void;
  /** Called after each operation of a multi, before the next one. */
  partApplied(part: TxnPart, position: number): void;
}

/** A transaction's origin and zxid. */
export interface NumberedOrigin extends TxnOrigin {
  readonly zxid: number;
}

/** The observer for log replay, when there are no watches. */
export const replayObserver: ApplyObserver = {
  replaying: true,
  watching: false,
  changed: () => undefined,
  partApplied: () => undefined,
};

/**
 * Applies a transaction. It never fails, and is idempotent as long as all later transactions are replayed too. This is
 * what allows replaying a log over a fuzzy snapshot.
 */
export function apply(tree: Tree, origin: NumberedOrigin, txn: Txn, observer: ApplyObserver): void {
  switch (txn.kind) {
    case 'multi':
      applyParts(tree, origin, txn.parts, observer);
      break;
    case 'create_session':
      tree.sessions.set(origin.session, txn.timeoutMs);
      break;
    case 'close_session':
      closeSession(tree, origin, txn.ephemerals, observer);
      break;
    case 'refused':
      break;
    default:
      applyPart(tree, origin, txn, observer);
  }
  if (origin.zxid > tree.lastZxid) tree.lastZxid = origin.zxid;
}

function applyParts(tree: Tree, origin: NumberedOrigin, parts: readonly TxnPart[], observer: ApplyObserver): void {
  for (let position = 0; position < parts.length; position += 1) {
    const part = parts[position] as TxnPart;
    applyPart(tree, origin, part, observer);
    observer.partApplied(part, position);
  }
}

function applyPart(tree: Tree, origin: NumberedOrigin, part: TxnPart, observer: ApplyObserver): void {
  switch (part.kind) {
    case 'create':
      return createZnode(tree, origin, part, observer);
    case 'delete':
      return deleteZnode(tree, origin.zxid, part.path, observer);
    case 'set_data':
      return setData(tree, origin, part, observer);
    case 'set_acl':
      return setAcl(tree, part);
    case 'check':
      return;
    default:
      return unreachable(part);
  }
}

type PartOf<K extends TxnPart['kind']> = Extract<TxnPart, { kind: K }>;

function createZnode(tree: Tree, origin: NumberedOrigin, part: PartOf<'create'>, observer: ApplyObserver): void {
  const { path, data, acl, lifetime, ttlMs, parentCreates } = part;
  const parent = tree.parent(path);
  // During replay, a later transaction has already deleted the parent.
  if (parent === undefined) return;
  tree.digest?.include(parent.id);
  parent.creates = parentCreates;
  parent.pzxid = origin.zxid;
  // During replay, the znode may already exist, possibly with later changes.
  if (observer.replaying && tree.child(parent.id, path) !== undefined) return;
  const owner: SessionId = lifetime === 'ephemeral' ? origin.session : NO_SESSION;
  tree.create(parent, path, { data, acl, lifetime, owner, ttlMs, czxid: origin.zxid, ctimeMs: origin.timeMs });
  tree.quotas.created(path, data);
  if (!observer.watching) return;
  observer.changed('created', path, acl);
  observer.changed('children_changed', parentPath(path), parent.acl);
}

function deleteZnode(tree: Tree, zxid: number, path: string, observer: ApplyObserver): void {
  const parent = tree.parent(path);
  if (parent === undefined) return;
  tree.digest?.include(parent.id);
  parent.pzxid = zxid;
  const znode = tree.child(parent.id, path);
  if (znode === undefined) return;
  const { acl, dataLength } = znode;
  tree.remove(znode, path);
  tree.quotas.deleted(path, dataLength);
  if (!observer.watching) return;
  observer.changed('deleted', path, acl);
  observer.changed('children_changed', parentPath(path), parent.acl);
}

function setData(tree: Tree, origin: NumberedOrigin, part: PartOf<'set_data'>, observer: ApplyObserver): void {
  const znode = tree.get(part.path);
  if (znode === undefined) return;
  const { dataLength } = znode;
  tree.replaceData(znode, part.data);
  tree.quotas.changed(part.path, dataLength, part.data);
  znode.version = part.version;
  znode.mzxid = origin.zxid;
  znode.mtimeMs = origin.timeMs;
  if (observer.watching) observer.changed('data_changed', part.path, znode.acl);
}

function setAcl(tree: Tree, part: PartOf<'set_acl'>): void {
  const znode = tree.get(part.path);
  if (znode === undefined) return;
  tree.digest?.include(znode.id);
  znode.acl = part.acl;
  znode.aversion = part.version;
}

function closeSession(tree: Tree, origin: NumberedOrigin, paths: readonly string[], observer: ApplyObserver): void {
  for (const path of paths) deleteZnode(tree, origin.zxid, path, observer);
  tree.sessions.delete(origin.session);
}
