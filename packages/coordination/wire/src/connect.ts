import { bool, buffer, int, long, record, type ValueOf, withLast } from './jute.ts';
import { sessionId } from './session-id.ts';

const requestFields = { protocolVersion: int, lastZxidSeen: long, timeoutMs: int, sessionId, password: buffer };
const replyFields = { protocolVersion: int, timeoutMs: int, sessionId, password: buffer };

/** The client's handshake. `readOnly` means that it accepts a server without a quorum. Clients before 3.4 omit it. */
export const connectRequest = withLast(record(requestFields), 'readOnly', bool);
/** The server's handshake response. A `timeoutMs` of 0 means that the session has expired. */
export const connectReply = withLast(record(replyFields), 'readOnly', bool);

export type ConnectRequest = ValueOf<typeof connectRequest>;
export type ConnectReply = ValueOf<typeof connectReply>;
