import { bool, buffer, type Codec, int, long, record, recurring, ustring, vector, withLast } from './jute.ts';
import { aclList, clientInfo, dataAndStat, stat } from './records.ts';
import { recurringAcl } from './recurring-acl.ts';
import { data } from './span-codec.ts';

/** create, create2, createContainer. */
export const createRequest = record({ path: ustring, data, acl: recurringAcl, flags: int });
/** createTTL; `ttl` in milliseconds. */
export const createTtlRequest = record({ path: ustring, data, acl: recurringAcl, flags: int, ttl: long });
/** delete, check. Version -1 matches any version. */
export const pathAndVersion = record({ path: ustring, version: int });
/**
 * exists: like getData, plus two Reeve extensions that ZooKeeper ignores. `content` is as in addWatch. `will`, which
 * requires `content`, is data for the server to write to the znode if the connection closes while its session is open.
 */
export const existsRequest = withLast(
  withLast(record({ path: recurring, watch: bool }), 'content', bool),
  'will',
  buffer,
);
/** getData, getChildren, getChildren2. `watch` sets a one-shot watch. */
export const pathAndWatch = record({ path: recurring, watch: bool });
/**
 * sync. `mutedDepth` is a Reeve extension that ZooKeeper ignores: from now on, the connection gets no events for znodes
 * that are at least this many levels below the path. A negative depth keeps the current rule. So is `paceMs`: from now on,
 * the server sends the connection's events at most that often, unless a reply takes them along.
 */
export const syncRequest = withLast(withLast(record({ path: ustring }), 'mutedDepth', int), 'paceMs', int);
/** getACL, deleteContainer, getAllChildrenNumber. */
export const pathOnly = record({ path: ustring });
export const setDataRequest = record({ path: recurring, data, version: int });
export const setAclRequest = record({ path: ustring, acl: aclList, version: int });
/** checkWatches, removeWatches; `type` is a `WatcherType`. */
export const pathAndType = record({ path: ustring, type: int });
/**
 * addWatch. `mode` is an `AddWatchMode`. `content` is a Reeve extension that lets events include the znode's data and
 * stat. ZooKeeper ignores it.
 */
export const addWatchRequest = withLast(record({ path: ustring, mode: int }), 'content', bool);
export const authRequest = record({ type: int, scheme: ustring, auth: buffer });
/** sasl, both directions. */
export const saslToken = record({ token: buffer });
export const getEphemeralsRequest = record({ prefixPath: ustring });
export const reconfigRequest = record({
  joiningServers: ustring,
  leavingServers: ustring,
  newMembers: ustring,
  curConfigId: long,
});

const paths: Codec<readonly string[]> = vector(ustring);

/** setWatches: restores one-shot watches after a reconnect. */
export const setWatchesRequest = record({
  relativeZxid: long,
  dataWatches: paths,
  existWatches: paths,
  childWatches: paths,
});
const persistentWatches = record({
  ...setWatchesRequest.fields,
  persistentWatches: paths,
  persistentRecursiveWatches: paths,
});
/** setWatches2: like setWatches, plus persistent watches and `content` as in addWatch. */
export const setWatches2Request = withLast(persistentWatches, 'content', bool);

/** create, sync. A created path includes its sequence suffix. */
export const pathReply = record({ path: ustring });
/** create2, createContainer, createTTL. */
export const pathAndStatReply = record({ path: ustring, stat });
/** exists, setData, setACL. */
export const statReply = record({ stat });
/** getData, reconfig. */
export const dataReply = dataAndStat;
export const aclReply = record({ acl: aclList, stat });
export const childrenReply = record({ children: paths });
/** getChildren2. */
export const childrenAndStatReply = record({ children: paths, stat });
export const ephemeralsReply = record({ ephemerals: paths });
/** getAllChildrenNumber. */
export const totalReply = record({ totalNumber: int });
/** addWatch, and the failed operations of a multi. */
export const errorReply = record({ err: int });
export const whoAmIReply = record({ clientInfo: vector(clientInfo) });

export const requestHeader = record({ xid: int, type: int });
/** The header of every response and watch event. `err` is a code from `ERRORS`. */
export const replyHeader = record({ xid: int, zxid: long, err: int });

/** Reserved xids that identify a message type instead of a request. */
export const SPECIAL_XIDS = { notification: -1, ping: -2, auth: -4, setWatches: -8 } as const;
