import type { SessionId } from '@reeve/wire';
import type { AccessList } from './access/access-list.ts';
import type { Lifetime, ZnodeId } from './store/znode-store.ts';
import type { ZnodeView } from './znode.ts';

/** The key of a pending record: the znode id, or the path if the znode is not in the tree yet. */
type Key = ZnodeId | string;

/** A znode as it will be when every outstanding transaction has been applied. */
export class PendingZnode implements ZnodeView {
  key: Key;
  /** The last outstanding transaction that changes it, or 0 if it has only been read. */
  zxid = 0;
  presence: 'there' | 'gone' = 'there';
  acl: AccessList;
  lifetime: Lifetime;
  owner: SessionId;
  version = 0;
  aversion = 0;
  creates = 0;
  childCount = 0;
  /** Used by `RecordTable`: the record's hash and the next record in its bucket. */
  hash = 0;
  next: PendingZnode | undefined = undefined;

  constructor(key: Key, initial: InitialAttributes) {
    this.key = key;
    this.acl = initial.acl;
    this.lifetime = initial.lifetime;
    this.owner = initial.owner;
  }

  /** Copies the counters of an existing znode. */
  copyCounters(view: ZnodeView): this {
    this.version = view.version;
    this.aversion = view.aversion;
    this.creates = view.creates;
    this.childCount = view.childCount;
    return this;
  }

  /** Resets the record for another znode. */
  reuse(key: Key, initial: InitialAttributes): this {
    this.key = key;
    this.zxid = 0;
    this.presence = 'there';
    this.acl = initial.acl;
    this.lifetime = initial.lifetime;
    this.owner = initial.owner;
    this.version = 0;
    this.aversion = 0;
    this.creates = 0;
    this.childCount = 0;
    return this;
  }

  /** Restores the state saved in a copy. */
  restore(before: PendingZnode): this {
    this.zxid = before.zxid;
    this.presence = before.presence;
    this.acl = before.acl;
    return this.copyCounters(before);
  }
}

/** The initial attributes of a pending znode. */
export type InitialAttributes = Pick<ZnodeView, 'acl' | 'lifetime' | 'owner'>;
