import {
  type Tree,
  type TxnPart,
  writeFailedResult,
  writeResultHead,
  writeResultsEnd,
  writeStat,
  type Znode,
} from '@reeve/tree';
import {
  connectReply,
  ERRORS,
  type ErrorName,
  EVENT_TYPES,
  type MultiPart,
  NO_SESSION,
  type SessionId,
  SPECIAL_XIDS,
  SYNC_CONNECTED,
  span,
  type WatchEventType,
  type Writer,
} from '@reeve/wire';
import type { Proposal } from './connection.ts';

const NO_PASSWORD = Buffer.alloc(16);

export interface WatchNotification {
  readonly type: WatchEventType;
  readonly path: string;
  readonly zxid: number;
  readonly content?: Znode | undefined;
}

/** Starts a reply frame and writes its header. Pass the result to `writer.endFrame`. */
export function beginReply(writer: Writer, xid: number, zxid: number): number {
  const frame = writer.beginFrame();
  writer.int(xid);
  writer.long(zxid);
  writer.int(ERRORS.ok.code);
  return frame;
}

/** Writes an error reply, which has a header and no body. */
export function writeErrorReply(writer: Writer, { xid, zxid }: { xid: number; zxid: number }, error: ErrorName): void {
  const frame = writer.beginFrame();
  writer.int(xid);
  writer.long(zxid);
  writer.int(ERRORS[error].code);
  writer.endFrame(frame);
}

/**
 * Writes a watch notification. If `content` is given, appends the znode's data and stat as getData would return them.
 */
export function writeNotification(writer: Writer, { type, path, zxid, content }: WatchNotification): void {
  const frame = beginReply(writer, SPECIAL_XIDS.notification, zxid);
  writer.int(EVENT_TYPES[type]);
  writer.int(SYNC_CONNECTED);
  writer.string(path);
  if (content !== undefined) {
    content.writeData(writer);
    writeStat(writer, content);
  }
  writer.endFrame(frame);
}

export interface ConnectResponse {
  readonly protocolVersion: number;
  readonly timeoutMs: number;
  readonly sessionId: SessionId;
  readonly password: Buffer;
  readonly readOnly: boolean;
}

/** The connect response for an unknown or expired session, or a wrong password. */
export const rejectedConnect: ConnectResponse = {
  protocolVersion: 0,
  timeoutMs: 0,
  sessionId: NO_SESSION,
  password: NO_PASSWORD,
  readOnly: false,
};

/** Writes the connect response. Clients before 3.4 do not expect the read-only byte. */
export function writeConnectResponse(
  writer: Writer,
  response: ConnectResponse,
  client: 'current' | 'before 3.4',
): void {
  const frame = writer.beginFrame();
  const readOnly = client === 'current' ? response.readOnly : undefined;
  connectReply.encode(writer, { ...response, readOnly });
  writer.endFrame(frame);
}

/** Writes the reply to a write that was just applied. `results` holds the results of a multi. */
export function writeOutcome(writer: Writer, tree: Tree, proposal: Proposal, results: Writer): void {
  const { txn, zxid, xid } = proposal;
  if (txn.kind === 'refused' && txn.failedPart < 0) return writeErrorReply(writer, { xid, zxid }, txn.error);
  const frame = beginReply(writer, xid, zxid);
  if (txn.kind === 'refused') writeFailedResults(writer, proposal.parts.length, txn);
  else if (txn.kind === 'multi') writeResults(writer, results);
  else writeBody(writer, tree, proposal);
  writer.endFrame(frame);
}

/** Writes the result of one operation of a multi. Call it right after applying that operation. */
export function writePartResult(results: Writer, tree: Tree, op: MultiPart['op'], part: TxnPart): void {
  switch (op) {
    case 'create':
      writeResultHead(results, 'create');
      return results.string(part.path);
    case 'create2':
    case 'createContainer':
    case 'createTTL':
      writeResultHead(results, 'create2');
      results.string(part.path);
      return writeStatAt(results, tree, part.path);
    case 'setData':
      writeResultHead(results, 'setData');
      return writeStatAt(results, tree, part.path);
    case 'delete':
    case 'check':
      return writeResultHead(results, op);
  }
}

function writeBody(writer: Writer, tree: Tree, { op, txn }: Proposal): void {
  switch (txn.kind) {
    case 'create':
      writer.string(txn.path);
      if (op !== 'create') writeStatAt(writer, tree, txn.path);
      return;
    case 'set_data':
      // The reply to a reconfig carries the new configuration.
      if (op === 'reconfig') span.encode(writer, txn.data);
      return writeStatAt(writer, tree, txn.path);
    case 'set_acl':
    case 'check':
      return writeStatAt(writer, tree, txn.path);
    default:
      return;
  }
}

function writeResults(writer: Writer, results: Writer): void {
  writer.append(results);
  writeResultsEnd(writer);
}

// Operations before the failed one report `ok`; later ones were not attempted.
function writeFailedResults(writer: Writer, count: number, failed: { failedPart: number; error: ErrorName }): void {
  for (let position = 0; position < count; position += 1) {
    if (position < failed.failedPart) writeFailedResult(writer, 'ok');
    else writeFailedResult(writer, position === failed.failedPart ? failed.error : 'runtime_inconsistency');
  }
  writeResultsEnd(writer);
}

function writeStatAt(writer: Writer, tree: Tree, path: string): void {
  const znode = tree.get(path);
  if (znode !== undefined) writeStat(writer, znode);
}
