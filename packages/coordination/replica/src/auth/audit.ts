import type { TxnPart } from '@reeve/tree';
import {
  type Acl,
  type CreateMode,
  createMode,
  type Identity,
  type MultiPart,
  NO_SESSION,
  type RequestOf,
  type SessionId,
} from '@reeve/wire';
import type { Forwarded, Proposal } from '../clients/connection.ts';

/** Audited operations, named as in ZooKeeper's AuditConstants. */
export type AuditedOperation =
  'create' | 'delete' | 'setData' | 'setAcl' | 'multiOperation' | 'ephemeralZNodeDeletionOnSessionCloseOrExpire';

/** An audit record of a successful or rejected change. */
export interface AuditNote {
  readonly operation: AuditedOperation;
  readonly result: 'success' | 'failure';
  /** The requesting or closed session. `NO_SESSION` when the server deletes a container or TTL znode. */
  readonly session: SessionId;
  /** The client's identities at the time of the request. Undefined for changes that the server makes itself. */
  readonly requester: { readonly identities: readonly Identity[]; readonly address: string } | undefined;
  /** The created path, including any sequence number, or the requested path if the create failed. */
  readonly path: string | undefined;
  /** The mode of a create. */
  readonly mode: CreateMode | undefined;
  /** The ACL of a setACL. */
  readonly acl: readonly Acl[] | undefined;
}

type Outcome = Pick<AuditNote, 'result' | 'session' | 'requester'>;
type Change = Pick<AuditNote, 'operation' | 'path'> & Partial<Pick<AuditNote, 'mode' | 'acl'>>;

interface AuditedRequest {
  readonly request: unknown;
  readonly requester: AuditNote['requester'];
}

/** Holds each request until its outcome is known, then records both. Exists only when auditing is enabled. */
export class AuditTrail {
  readonly #notes: AuditNote[];
  /** Keyed by the outstanding item, which bounds its size. */
  readonly #requests = new Map<Proposal | Forwarded, AuditedRequest>();

  /** @param notes receives the records */
  constructor(notes: AuditNote[]) {
    this.#notes = notes;
  }

  /** Records that a client's write was proposed or forwarded to the leader. */
  proposed(item: Proposal | Forwarded, request: unknown): void {
    if (item.connection === undefined) return;
    const { identities, address } = item.connection;
    this.#requests.set(item, { request, requester: { identities, address } });
  }

  /** Records that the outstanding `item` was applied as `proposal`. */
  committed(proposal: Proposal, item: Proposal | Forwarded): void {
    const asked = this.#requests.get(item);
    this.#requests.delete(item);
    if (asked !== undefined) return this.#recordRequest(proposal, asked);
    const { op, session, txn } = proposal;
    if (txn.kind === 'close_session') this.#recordSessionEnd(session, txn.ephemerals);
    else if (op === 'closeSession' && txn.kind === 'multi')
      for (const { path } of txn.parts) this.#recordSessionEnd(session, [path]);
    else if (op === 'deleteContainer' && txn.kind === 'delete') this.#recordReap(txn.path);
  }

  /** Drops the outstanding requests, whose outcome is unknown. */
  abandoned(): void {
    this.#requests.clear();
  }

  #recordSessionEnd(session: SessionId, paths: readonly string[]): void {
    const operation = 'ephemeralZNodeDeletionOnSessionCloseOrExpire';
    for (const path of paths) this.#record({ result: 'success', session, requester: undefined }, { operation, path });
  }

  #recordReap(path: string): void {
    this.#record({ result: 'success', session: NO_SESSION, requester: undefined }, { operation: 'delete', path });
  }

  #recordRequest({ op, session, txn }: Proposal, { request, requester }: AuditedRequest): void {
    const outcome: Outcome = { result: txn.kind === 'refused' ? 'failure' : 'success', session, requester };
    if (op === 'multi') {
      if (txn.kind === 'refused') return this.#record(outcome, { operation: 'multiOperation', path: undefined });
      if (txn.kind !== 'multi') return;
      const parts = request as RequestOf<'multi'>;
      for (const [position, part] of txn.parts.entries()) this.#recordPart(outcome, parts[position] as MultiPart, part);
      return;
    }
    const change = describeChange(op, request);
    if (change === undefined) return;
    this.#record(outcome, txn.kind === 'create' ? { ...change, path: txn.path } : change);
  }

  #recordPart(outcome: Outcome, asked: MultiPart, { path }: TxnPart): void {
    const change = describeChange(asked.op, asked);
    if (change !== undefined) this.#record(outcome, { ...change, path });
  }

  #record(outcome: Outcome, { operation, path, mode, acl }: Change): void {
    this.#notes.push({ ...outcome, operation, path, mode, acl });
  }
}

/** Returns the change that a request asks for, or undefined if the operation is not audited. */
function describeChange(op: Proposal['op'], request: unknown): Change | undefined {
  const { path, flags, acl } = request as { path: string; flags: number; acl: readonly Acl[] };
  switch (op) {
    case 'create':
    case 'create2':
    case 'createContainer':
    case 'createTTL':
      return { operation: 'create', path, mode: createMode(flags) };
    case 'delete':
    case 'deleteContainer':
      return { operation: 'delete', path };
    case 'setData':
      return { operation: 'setData', path };
    case 'setACL':
      return { operation: 'setAcl', path, acl };
    default:
      return undefined;
  }
}
