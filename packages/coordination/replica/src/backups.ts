import { TRANSFER_PATHS, type Tree, TreeSender } from '@reeve/tree';
import { type ErrorName, type Identity, NO_SESSION, ops, type Stat, type Writer } from '@reeve/wire';
import type { Connection, Proposal } from './clients/connection.ts';

/** Each transfer buffers the writes that its client has not read yet. */
const TRANSFERS_MAX = 2;

const NO_STAT: Stat = {
  czxid: 0,
  mzxid: 0,
  ctime: 0,
  mtime: 0,
  version: 0,
  cversion: 0,
  aversion: 0,
  ephemeralOwner: NO_SESSION,
  dataLength: 0,
  numChildren: 0,
  pzxid: 0,
};

/** A `getData` request for one of `TRANSFER_PATHS`. */
export interface BackupRequest {
  readonly connection: Connection;
  readonly path: string;
  readonly identities: readonly Identity[];
}

/** Whether a `getData` request reads a backup instead of a znode. */
export function isBackupPath(path: string): boolean {
  return path === TRANSFER_PATHS.start || path === TRANSFER_PATHS.next;
}

/** Serves backups over client connections, which already have authentication and TLS. A transfer ends with its connection. */
export class Backups {
  readonly #tree: Tree;
  readonly #senders = new Map<Connection, TreeSender>();

  constructor(tree: Tree) {
    this.#tree = tree;
  }

  /** Writes the body of the reply, or returns its error. */
  answer({ connection, path, identities }: BackupRequest, writer: Writer): ErrorName | undefined {
    if (path === TRANSFER_PATHS.start) {
      this.#senders.delete(connection);
      this.#dropClosed();
      const running = [...this.#senders.values()].filter(({ isOver }) => !isOver);
      if (running.length >= TRANSFERS_MAX) return 'throttled_op';
      this.#senders.set(connection, new TreeSender(this.#tree, identities));
    }
    const sender = this.#senders.get(connection);
    if (sender === undefined) return 'bad_arguments';
    const data = sender.read();
    if (sender.isOver) this.#senders.delete(connection);
    if (typeof data === 'string') return data;
    ops.getData.reply.encode(writer, { data, stat: { ...NO_STAT, dataLength: data.length } });
    return undefined;
  }

  /** Call after each transaction is applied. */
  applied(proposal: Proposal): void {
    if (this.#senders.size === 0) return;
    this.#dropClosed();
    for (const sender of this.#senders.values()) sender.record(proposal, proposal.txn);
  }

  #dropClosed(): void {
    for (const connection of this.#senders.keys()) if (connection.phase === 'closed') this.#senders.delete(connection);
  }
}
