import {
  type Codec,
  ERRORS,
  type ErrorName,
  errorName,
  type Fields,
  int,
  long,
  type Reader,
  type RecordCodec,
  record,
  recurring,
  type SessionId,
  sessionId,
  span,
  tagged,
  ustring,
  type ValueOf,
  vector,
  type Writer,
} from '@reeve/wire';
import { accessList } from './access/access-list.ts';
import { LIFETIMES, type Lifetime } from './store/znode-store.ts';

/** An enum, encoded as the index of its value. */
function enumCodec<W extends string>(words: readonly W[]): Codec<W> {
  return {
    bytesMin: 4,
    encode: (writer, value) => writer.int(words.indexOf(value)),
    decode(reader) {
      const position = reader.int();
      const value = words[position];
      if (value === undefined)
        throw reader.malformed(`unknown enum index ${position}; expected one of ${words.join(', ')}`);
      return value;
    },
  };
}

const error: Codec<ErrorName> = {
  bytesMin: 4,
  encode: (writer, value) => writer.int(ERRORS[value].code),
  decode: (reader) => errorName(reader.int()),
};

/** A znode's lifetime, as stored in logs and snapshots. */
export const lifetimeCodec: Codec<Lifetime> = enumCodec(LIFETIMES);

const create = record({
  path: ustring,
  data: span,
  acl: accessList,
  lifetime: lifetimeCodec,
  ttlMs: long,
  parentCreates: int,
});
const pathOnly = record({ path: ustring });
const setData = record({ path: recurring, data: span, version: int });
const setAcl = record({ path: ustring, acl: accessList, version: int });

type Tagged<K extends string, C> = { readonly kind: K } & ValueOf<C>;

/** One change to the tree, or a `check` that passed. */
export type TxnPart =
  /**
   * An ephemeral belongs to the transaction's session. `parentCreates` is the number of children ever created under the
   * parent, including this one.
   */
  | Tagged<'create', typeof create>
  | Tagged<'delete', typeof pathOnly>
  /** `version` is the version after the change. */
  | Tagged<'set_data', typeof setData>
  | Tagged<'set_acl', typeof setAcl>
  | Tagged<'check', typeof pathOnly>;

const parts: Codec<readonly TxnPart[]> = vector({
  bytesMin: 8,
  encode: (writer, part) => encodeTagged(writer, part),
  decode(reader) {
    const part = decodeTagged(reader);
    if (!isPart(part)) throw reader.malformed(`${part.kind} is not allowed inside a multi`);
    return part;
  },
});
const multi = record({ parts });
const refused = record({ error, failedPart: int });
const createSession = record({ timeoutMs: int });
const closeSession = record({ ephemerals: vector(ustring) });

/**
 * A write as it is replicated and logged: its result, not the request (docs/internals/adr/0003). A failed request is a
 * transaction too, which keeps replies in order.
 */
export type Txn =
  | TxnPart
  | Tagged<'multi', typeof multi>
  /** Changes nothing. `failedPart` is the index of the failed operation in a multi, or -1. */
  | Tagged<'refused', typeof refused>
  /** With the timeout `SESSION_OVER`, marks an open session as being closed. */
  | Tagged<'create_session', typeof createSession>
  /** Closes the session and deletes its remaining ephemerals. */
  | Tagged<'close_session', typeof closeSession>;

const layouts = {
  create: { code: 1, body: create },
  delete: { code: 2, body: pathOnly },
  set_data: { code: 3, body: setData },
  set_acl: { code: 4, body: setAcl },
  check: { code: 5, body: pathOnly },
  multi: { code: 6, body: multi },
  refused: { code: 7, body: refused },
  create_session: { code: 8, body: createSession },
  close_session: { code: 9, body: closeSession },
} as const satisfies Record<Txn['kind'], { code: number; body: object }>;

const decoders = new Map<number, Codec<unknown>>(
  Object.entries(layouts).map(([kind, { code, body }]) => [code, tagged(body as RecordCodec<Fields>, 'kind', kind)]),
);

/** The timeout that marks a session whose close takes several transactions and has started. */
export const SESSION_OVER = -1;

/** The header of every transaction. */
export interface TxnOrigin {
  /** The session that made the request, or that is opened or closed. */
  readonly session: SessionId;
  /** The client's request number; 0 for server-initiated transactions. */
  readonly xid: number;
  /** The leader's clock in milliseconds since the epoch. The source of every ctime and mtime. */
  readonly timeMs: number;
}

/** A decoded log entry. */
export interface LoggedTxn extends TxnOrigin {
  readonly txn: Txn;
}

/** The format version, stored in the first word of a transaction. */
const FORMAT = 1;

/** Encodes a transaction for the log. */
export function encodeTxn(writer: Writer, origin: TxnOrigin, txn: Txn): void {
  writer.int(FORMAT);
  sessionId.encode(writer, origin.session);
  writer.int(origin.xid);
  writer.long(origin.timeMs);
  encodeTagged(writer, txn);
}

/** @throws WireError when the bytes are not a transaction of a known format */
export function decodeTxn(reader: Reader): LoggedTxn {
  const format = reader.int();
  if (format !== FORMAT) throw reader.malformed(`unsupported transaction format ${format}; expected ${FORMAT}`);
  const session = sessionId.decode(reader);
  const xid = reader.int();
  const timeMs = reader.long();
  return { session, xid, timeMs, txn: decodeTagged(reader) };
}

function encodeTagged(writer: Writer, txn: Txn): void {
  // Testing for the two most common kinds is faster than a lookup by name.
  const layout =
    txn.kind === 'create' ? layouts.create : txn.kind === 'set_data' ? layouts.set_data : layouts[txn.kind];
  writer.int(layout.code);
  (layout.body as Codec<unknown>).encode(writer, txn);
}

function decodeTagged(reader: Reader): Txn {
  const code = reader.int();
  const decoder = decoders.get(code);
  if (decoder === undefined) throw reader.malformed(`unknown transaction type ${code}`);
  return decoder.decode(reader) as Txn;
}

function isPart(txn: Txn): txn is TxnPart {
  return layouts[txn.kind].code <= layouts.check.code;
}
