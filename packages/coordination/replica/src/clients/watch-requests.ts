import { type ChangeType, rearm, type Tree, type Watches, type WatchKind } from '@reeve/tree';
import {
  ADD_WATCH_MODES,
  type AddWatchMode,
  ERRORS,
  type ErrorName,
  type RequestOf,
  WATCHER_TYPES,
  type Writer,
} from '@reeve/wire';
import type { Connection } from './connection.ts';
import { writeNotification } from './replies.ts';

/** The operations on a connection's own watches. */
export type WatchOp = 'addWatch' | 'checkWatches' | 'removeWatches' | 'setWatches' | 'setWatches2';

export interface WatchContext {
  readonly tree: Tree;
  readonly watches: Watches;
  readonly connection: Connection;
  /** Receives the reply body. Nothing is written on an error. */
  readonly writer: Writer;
}

const kinds = new Map<number, WatchKind>([
  [WATCHER_TYPES.children, 'children'],
  [WATCHER_TYPES.data, 'data'],
  [WATCHER_TYPES.any, 'any'],
]);
const modes = new Map(Object.entries(ADD_WATCH_MODES).map(([mode, code]) => [code, mode as AddWatchMode] as const));

/** Handles addWatch. An unknown mode is a marshalling error, as in ZooKeeper. */
export function addWatch(
  { watches, connection, writer }: WatchContext,
  request: RequestOf<'addWatch'>,
): ErrorName | undefined {
  const mode = modes.get(request.mode as 0 | 1);
  if (mode === undefined) return 'marshalling_error';
  watches.armPersistent(connection.id, request.path, mode);
  writer.int(ERRORS.ok.code);
  return undefined;
}

/** Handles checkWatches and removeWatches. */
export function lookUpWatch(
  { watches, connection }: WatchContext,
  op: 'checkWatches' | 'removeWatches',
  request: RequestOf<'checkWatches'>,
): ErrorName | undefined {
  const kind = kinds.get(request.type);
  if (kind === undefined) return 'marshalling_error';
  const found =
    op === 'checkWatches'
      ? watches.has(connection.id, request.path, kind)
      : watches.remove(connection.id, request.path, kind);
  return found ? undefined : 'no_watcher';
}

/** Handles setWatches and setWatches2: writes the missed events, which precede the reply. */
export function setWatches(context: WatchContext, request: RequestOf<'setWatches'>): void {
  const { connection, writer } = context;
  rearm(context, connection.id, request, (type: ChangeType, path, zxid) => {
    writeNotification(writer, { type, path, zxid });
    connection.sent += 1;
  });
}
