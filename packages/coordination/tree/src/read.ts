import {
  aclList,
  CAPACITY_PATH,
  ERRORS,
  type ErrorName,
  FEATURES_PATH,
  NO_SESSION,
  ops,
  PERMISSIONS,
  type RequestOf,
  type Writer,
} from '@reeve/wire';
import { aclBypass, maskedAcl, permits, userName } from './access/access.ts';
import { KnownChildren } from './known-children.ts';
import type { Requester } from './prepare.ts';
import type { Tree } from './tree.ts';
import type { WatcherId, Watches } from './watches.ts';
import { writeStat, type Znode } from './znode.ts';

export interface ReadContext {
  readonly tree: Tree;
  readonly watches: Watches;
  readonly requester: Requester & { readonly id: WatcherId };
  /** Receives the reply body. Nothing is written on an error. */
  readonly writer: Writer;
  /** The capacity of the smallest member, if it is known. */
  readonly capacityBytes?: number;
  /** Set within a multiRead that asks for the first line of each znode. */
  readonly firstLines?: boolean;
  /** Set within a multiRead that lists only the children that have changed since this zxid. */
  readonly changedSince?: number;
  /** The children that such a listing leaves out. */
  readonly known?: KnownChildren | undefined;
}

/** The operations that read the tree. They change only the client's own watches. */
export type ReadOp =
  | 'exists'
  | 'getData'
  | 'getACL'
  | 'getChildren'
  | 'getChildren2'
  | 'getAllChildrenNumber'
  | 'getEphemerals'
  | 'multiRead'
  | 'whoAmI';

/** Reply size after which the remaining operations of a multiRead are skipped. */
const MULTI_READ_BYTES_MAX = 16 * 1024 * 1024;

type Reader<Op extends ReadOp> = (reading: ReadContext, request: RequestOf<Op>) => ErrorName | undefined;

const readers: { readonly [Op in ReadOp]: Reader<Op> } = {
  exists: readExists,
  getData: readData,
  getACL: readAcl,
  getChildren: readChildren,
  getChildren2: readChildrenAndStat,
  getAllChildrenNumber: readAllChildrenNumber,
  getEphemerals: readEphemerals,
  multiRead: readMulti,
  whoAmI: readWhoAmI,
};

/** Writes the reply body of a read and sets the requested watch, or returns an error. */
export function read<Op extends ReadOp>(reading: ReadContext, op: Op, request: RequestOf<Op>): ErrorName | undefined {
  return (readers[op] as Reader<Op>)(reading, request);
}

/** The operation types in results. Container and TTL creates in a multi are reported as create2. */
type ResultOp = 'create' | 'create2' | 'delete' | 'setData' | 'check' | 'getData' | 'getChildren';

/** Writes the header (MultiHeader) of one multi or multiRead result. The body follows. */
export function writeResultHead(writer: Writer, op: ResultOp): void {
  writer.int(ops[op].code);
  writer.bool(false);
  writer.int(0);
}

/** Terminates the list of results. */
export function writeResultsEnd(writer: Writer): void {
  writer.int(-1);
  writer.bool(true);
  writer.int(-1);
}

/** Writes the result of a failed or skipped operation, which repeats the error code. */
export function writeFailedResult(writer: Writer, error: ErrorName): void {
  const { code } = ERRORS[error];
  writer.int(-1);
  writer.bool(false);
  writer.int(code);
  writer.int(code);
}

/** Returns the znode if it exists and the client may read it. */
function readable({ tree, requester }: ReadContext, path: string): Znode | ErrorName {
  const znode = tree.get(path);
  if (znode === undefined) return 'no_node';
  return permits(znode.acl, PERMISSIONS.read, requester.identities) ? znode : 'no_auth';
}

// Needs no permission: existence and stat are visible to every client.
function readExists(
  { tree, watches, requester, writer }: ReadContext,
  request: RequestOf<'exists'>,
): ErrorName | undefined {
  if (request.path.includes('\0')) return 'bad_arguments';
  if (request.watch) watches.armOnce(requester.id, request.path, 'data');
  const znode = tree.get(request.path);
  if (znode === undefined) return 'no_node';
  writeStat(writer, znode);
  return undefined;
}

function readData(reading: ReadContext, request: RequestOf<'getData'>): ErrorName | undefined {
  const znode = readable(reading, request.path);
  if (znode === 'no_node' && request.path === CAPACITY_PATH) return readCapacity(reading);
  if (znode === 'no_node' && request.path === FEATURES_PATH) return writeVirtual(reading, FEATURES.join('\n'));
  if (typeof znode === 'string') return znode;
  if (request.watch) reading.watches.armOnce(reading.requester.id, request.path, 'data');
  if (reading.firstLines === true) znode.writeFirstLine(reading.writer);
  else znode.writeData(reading.writer);
  writeStat(reading.writer, znode);
  return undefined;
}

/** `ordered-children`: a listing is in the order of creation. `known-children`: it can leave out those that the client knows. */
const FEATURES = ['ordered-children', 'known-children'];

function readCapacity(reading: ReadContext): ErrorName | undefined {
  const { capacityBytes = Number.POSITIVE_INFINITY } = reading;
  return Number.isFinite(capacityBytes) ? writeVirtual(reading, String(capacityBytes)) : 'no_node';
}

/** Facts about this server are not part of the replicated state, so their znodes are not stored, listed or watched. */
function writeVirtual({ writer }: ReadContext, content: string | Buffer): undefined {
  const data = typeof content === 'string' ? Buffer.from(content) : content;
  const times = { czxid: 0, mzxid: 0, pzxid: 0, ctime: 0, mtime: 0 };
  const versions = { version: 0, cversion: 0, aversion: 0 };
  const stat = { ...times, ...versions, ephemeralOwner: NO_SESSION, dataLength: data.length, numChildren: 0 };
  ops.getData.reply.encode(writer, { data, stat });
  return undefined;
}

function readChildren(reading: ReadContext, request: RequestOf<'getChildren'>): ErrorName | undefined {
  const znode = listChildren(reading, request);
  return typeof znode === 'string' ? znode : undefined;
}

function readChildrenAndStat(reading: ReadContext, request: RequestOf<'getChildren2'>): ErrorName | undefined {
  const znode = listChildren(reading, request);
  if (typeof znode === 'string') return znode;
  writeStat(reading.writer, znode);
  return undefined;
}

function listChildren(reading: ReadContext, request: RequestOf<'getChildren'>): Znode | ErrorName {
  const znode = readable(reading, request.path);
  if (typeof znode === 'string') return znode;
  if (request.watch) reading.watches.armOnce(reading.requester.id, request.path, 'children');
  if (reading.changedSince === undefined) znode.writeChildNames(reading.writer);
  else znode.writeChangedChildNames(reading.writer, reading.changedSince, reading.known);
  return znode;
}

function readAcl({ tree, requester, writer }: ReadContext, { path }: RequestOf<'getACL'>): ErrorName | undefined {
  const znode = tree.get(path);
  if (znode === undefined) return 'no_node';
  const { acl } = znode;
  if (!permits(acl, PERMISSIONS.read | PERMISSIONS.admin, requester.identities)) return 'no_auth';
  if (permits(acl, PERMISSIONS.admin, requester.identities)) writer.raw(acl.encoded);
  else aclList.encode(writer, maskedAcl(acl.entries));
  writeStat(writer, znode);
  return undefined;
}

function readAllChildrenNumber(
  reading: ReadContext,
  request: RequestOf<'getAllChildrenNumber'>,
): ErrorName | undefined {
  const znode = readable(reading, request.path);
  if (typeof znode === 'string') return znode;
  reading.writer.int(request.path === '/' ? reading.tree.size - 1 : znode.usage.znodes - 1);
  return undefined;
}

function readEphemerals({ tree, requester, writer }: ReadContext, request: RequestOf<'getEphemerals'>): undefined {
  const prefix = request.prefixPath.trim();
  const all = [...tree.ephemeralsOf(requester.session)];
  // As in ZooKeeper, this is a string prefix, not a path prefix.
  const found = prefix === '' || prefix === '/' ? all : all.filter((path) => path.startsWith(prefix));
  ops.getEphemerals.reply.encode(writer, { ephemerals: found });
}

function readWhoAmI({ requester, writer }: ReadContext): undefined {
  const clientInfo = requester.identities
    .filter((identity) => identity !== aclBypass)
    .map((identity) => ({ authScheme: identity.scheme, user: userName(identity) }));
  ops.whoAmI.reply.encode(writer, { clientInfo });
}

/**
 * Operations succeed or fail independently. Once the reply is too large, the rest are reported as not attempted,
 * because each of very many operations could request the largest znode.
 */
function readMulti(context: ReadContext, parts: RequestOf<'multiRead'>): undefined {
  const { writer } = context;
  const { truncateAfterBytes = MULTI_READ_BYTES_MAX, firstLines, changedSince } = parts;
  const withLines = firstLines === true ? { ...context, firstLines } : context;
  const known = parts.known && new KnownChildren(parts.known);
  const reading = changedSince === undefined ? withLines : { ...withLines, changedSince, known };
  const lengthMax = writer.length + Math.min(Math.max(0, truncateAfterBytes), MULTI_READ_BYTES_MAX);
  for (const part of parts) {
    const start = writer.length;
    if (start > lengthMax) {
      writeFailedResult(writer, 'runtime_inconsistency');
      continue;
    }
    writeResultHead(writer, part.op);
    const refusal = read(reading, part.op, part);
    if (refusal === undefined) continue;
    writer.rewind(start);
    writeFailedResult(writer, refusal);
  }
  if (known !== undefined) {
    writeResultHead(writer, 'getData');
    writeVirtual(context, known.found);
  }
  writeResultsEnd(writer);
}
