import type { Preparation, Requester, WriteOp, WriteRules } from '@reeve/tree';
import {
  type ApplyObserver,
  apply,
  decodeTxn,
  encodeTxn,
  Pending,
  prepare,
  prepareClose,
  replayObserver,
  SnapshotLoader,
  Tree,
  type Txn,
  takeSnapshot,
  type Znode,
} from '@reeve/tree';
import {
  type Acl,
  NO_SESSION,
  OPEN_ACL,
  PERMISSIONS,
  Reader,
  type RequestOf,
  type SessionId,
  Writer,
} from '@reeve/wire';

/** Enables every optional feature. */
export const rules: WriteRules = {
  timeToLive: 'accepted',
  x509: 'accepted',
  sasl: 'accepted',
  reconfiguration: 'unimplemented',
};

/** An unauthenticated client. */
export const anybody: Requester = {
  session: '00000000000000aa' as SessionId,
  identities: [{ scheme: 'ip', id: '10.1.2.3' }],
};

/** One write, as a client would send it. */
export type Write = { readonly [Op in WriteOp]: { readonly op: Op; readonly request: RequestOf<Op> } }[WriteOp];

/** Request builders. */
export const create = (path: string, more: Partial<RequestOf<'create'>> = {}): Write => ({
  op: 'create',
  request: { path, data: Buffer.from(''), acl: OPEN_ACL, flags: 0, ...more },
});
export const remove = (path: string, version = -1): Write => ({ op: 'delete', request: { path, version } });
export const setData = (path: string, data: string | null, version = -1): Write => ({
  op: 'setData',
  request: { path, data: data === null ? null : Buffer.from(data), version },
});
export const setAcl = (path: string, acl: readonly Acl[], version = -1): Write => ({
  op: 'setACL',
  request: { path, acl, version },
});

/** Builds an ACL with one entry. */
export function only(scheme: string, id: string, perms: number = PERMISSIONS.all): readonly Acl[] {
  return [{ perms, id: { scheme, id } }];
}

const reader = new Reader();

/** A tree with a leader's pipeline. Tests control how far preparing runs ahead of applying. */
export class Workbench {
  readonly tree = new Tree();
  readonly pending = new Pending(this.tree);
  /** Every proposed transaction, encoded as in the log. */
  readonly log: { readonly zxid: number; readonly payload: Buffer }[] = [];
  readonly #outstanding: { readonly zxid: number; readonly session: SessionId; readonly txn: Txn }[] = [];
  #zxid = 0;

  /** Proposes a write and returns its transaction. */
  propose({ op, request }: Write, requester: Requester = anybody): Txn {
    const preparation: Preparation = { pending: this.pending, requester, rules, zxid: this.#zxid + 1 };
    return this.#log(prepare(preparation, op, request as never), requester.session);
  }

  /** Proposes opening or closing a session. */
  session(session: SessionId, change: 'begins' | 'ends'): Txn {
    if (change === 'begins') return this.#log({ kind: 'create_session', timeoutMs: 5000 }, session);
    const zxid = this.#zxid + 1;
    return this.#log(prepareClose(this.pending, this.tree, { session, zxid }), session);
  }

  /** Applies the first `count` outstanding transactions, by default all. */
  commit(count = this.#outstanding.length, observer: ApplyObserver = replayObserver): void {
    for (const { zxid, session, txn } of this.#outstanding.splice(0, count)) {
      apply(this.tree, { zxid, session, xid: 0, timeMs: zxid * 10 }, txn, observer);
      this.pending.applied(zxid);
    }
  }

  /** Proposes and applies a write. */
  do(write: Write, requester: Requester = anybody): Txn {
    const txn = this.propose(write, requester);
    this.commit();
    return txn;
  }

  #log(txn: Txn, session: SessionId): Txn {
    this.#zxid += 1;
    const writer = new Writer();
    encodeTxn(writer, { session, xid: 0, timeMs: this.#zxid * 10 }, txn);
    this.log.push({ zxid: this.#zxid, payload: writer.take() });
    this.#outstanding.push({ zxid: this.#zxid, session, txn });
    return txn;
  }
}

/** Replays entries onto a tree, as on startup. */
export function replay(tree: Tree, entries: Workbench['log']): void {
  for (const { zxid, payload } of entries) {
    const { txn, ...origin } = decodeTxn(reader.reset(payload));
    apply(tree, { ...origin, zxid }, txn, replayObserver);
  }
}

/** Returns a tree's contents in a readable form for `toEqual`. */
export function contents(tree: Tree): object {
  const znodes = [...tree.znodes()].map((znode) => [tree.path(znode), shown(znode)] as const);
  return {
    lastZxid: tree.lastZxid,
    sessions: Object.fromEntries(tree.sessions),
    znodes: Object.fromEntries(znodes.sort()),
    ephemerals: Object.fromEntries([...tree.owners()].map((id) => [id, [...tree.ephemeralsOf(id)].sort()]).sort()),
    reapable: [...tree.reapable()].map((znode) => tree.path(znode)).sort(),
    bytes: tree.approximateDataBytes,
    size: tree.size,
  };
}

function shown(znode: Znode): object {
  const { acl, lifetime, owner, ttlMs, czxid, ctimeMs, mzxid, mtimeMs, pzxid, version, aversion, creates } = znode;
  const rest = { czxid, ctimeMs, mzxid, mtimeMs, pzxid, version, aversion, creates, childCount: znode.childCount };
  const children = [...znode.childNames()].sort();
  return { data: znode.data, footprint: znode.footprint, acl: acl.entries, lifetime, owner, ttlMs, children, ...rest };
}

/** Returns the error name, or `ok`. */
export function outcome(txn: Txn): string {
  return txn.kind === 'refused' ? txn.error : 'ok';
}

export function sessionNumber(n: number): SessionId {
  return n.toString(16).padStart(NO_SESSION.length, '0') as SessionId;
}

/** The copy numbers its znodes differently, as a member does after it has loaded a snapshot. */
export function copyOf(tree: Tree): Tree {
  const copy = new Tree();
  const loader = new SnapshotLoader(copy);
  for (const slice of takeSnapshot(tree).slices) loader.take(slice);
  loader.finish();
  return copy;
}
