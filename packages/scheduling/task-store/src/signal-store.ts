import { createHash } from 'node:crypto';
import { codeOf } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart } from '@reeve/client';
import {
  decodeSignal,
  encodeSignal,
  encodeSignalAuditRequest,
  findFanOutKind,
  findValue,
  type Layout,
  parseSignalName,
  type ReceivedSignal,
  SIGNAL_AUDIT_BACKLOG_MAX,
  SIGNALS_PENDING_MAX,
  type SignalAuditInbox,
  type SignalAuditRequest,
  type SignalRecord,
  type TaskId,
} from '@reeve/tasks';
import { addPlainFolders } from './initialise.ts';
import { addBucket, listFolders } from './journal-folders.ts';
import { writeOne } from './multi-write.ts';
import { readAll, toRecordResult, toSpecResult } from './read-records.ts';
import { TaskStoreError } from './task-store-error.ts';

/** Every conflict means that another sender has succeeded, so a task's signals are full long before this. */
const CONFLICTS_MAX = 10 * SIGNALS_PENDING_MAX;

/**
 * `duplicate`: a signal with this name and id was sent before. `full`: too many signals are pending. `audit_full`: too
 * many audit entries wait for a primary. `fan_out`: it is a sharded task or a broadcast, which never waits for a signal.
 */
export type SendResult = 'sent' | 'duplicate' | 'finished' | 'full' | 'audit_full' | 'fan_out';

/** The sender of a signal, for the audit log. */
export type SignalSender = Pick<SignalAuditRequest, 'source' | 'by'>;

interface OutgoingSignal extends ReceivedSignal {
  readonly id: string;
  readonly sender: SignalSender;
}

/** A signal that has not been consumed. */
export interface StoredSignal {
  readonly path: string;
  /** Undefined if it cannot be read. */
  readonly record: SignalRecord | undefined;
  /** On the coordinators' clock. */
  readonly sentAt: number;
}

/**
 * Sends and reads the signals of tasks. A signal is created together with a receipt, which stays when the signal is
 * consumed. The receipt makes sending idempotent. The same transaction adds the signal's audit entry.
 */
export class SignalStore {
  readonly #client: Coordination;
  readonly #layout: Layout;

  constructor(client: Coordination, layout: Layout) {
    this.#client = client;
    this.#layout = layout;
  }

  /** @throws TaskStoreError `task_unknown`, `task_contended` */
  async send(taskId: TaskId, signal: OutgoingSignal, options?: RequestOptions): Promise<SendResult> {
    // A lagging server would hide a task that was just submitted or has just finished.
    await this.#client.sync(this.#layout.root, options);
    const send = async (inbox: SignalAuditInbox) => {
      for (let conflicts = 0; conflicts < CONFLICTS_MAX; conflicts += 1) {
        const result = await this.#trySend(taskId, { ...signal, inbox }, options);
        if (result !== undefined) return result;
      }
      throw new TaskStoreError({ code: 'task_contended', taskId });
    };
    if (signal.sender.source !== 'http') return send('claimed');
    // A console without the operator role cannot vouch for its callers.
    return send('verified').catch((error: unknown) => {
      if (codeOf(error) !== 'no_auth') throw error;
      return send('claimed');
    });
  }

  async #trySend(
    taskId: TaskId,
    { id, sender, inbox, ...signal }: OutgoingSignal & { readonly inbox: SignalAuditInbox },
    options: RequestOptions | undefined,
  ): Promise<SendResult | undefined> {
    const layout = this.#layout;
    const folder = layout.signalsOf(taskId);
    const inboxPath = layout.signalAuditInbox(inbox);
    const [task, status, stored, listing, backlog] = await this.#client.multiRead(
      [
        { op: 'getData', path: layout.task(taskId) },
        { op: 'getChildren', path: layout.status(taskId) },
        { op: 'getData', path: folder },
        { op: 'getChildren', path: folder },
        { op: 'getData', path: inboxPath },
      ],
      options,
    );
    const spec = toSpecResult(task);
    if (spec.kind === 'missing') throw new TaskStoreError({ code: 'task_unknown', taskId });
    if (spec.kind === 'unreadable') throw spec.error;
    const { submittedAt } = spec.value;
    const hash = createHash('sha256')
      .update(JSON.stringify([submittedAt, signal.name, id]))
      .digest('base64url');
    const receipt = `~${hash.slice(0, 22)}`;
    const children = listing !== undefined && 'children' in listing ? listing.children : [];
    if (children.includes(receipt)) return 'duplicate';
    if (status?.ok === true) return 'finished';
    if (findFanOutKind(spec.value.work) !== undefined) return 'fan_out';
    if (children.filter((child) => parseSignalName(child) !== undefined).length >= SIGNALS_PENDING_MAX) return 'full';
    if (backlog === undefined || !('data' in backlog)) await addPlainFolders(this.#client, layout.signalAuditFolders);
    else if (backlog.stat.numChildren >= SIGNAL_AUDIT_BACKLOG_MAX) return 'audit_full';
    const auditRequest = encodeSignalAuditRequest({ ...sender, taskId, name: signal.name });
    const parts: TransactionPart[] = [
      stored !== undefined && 'data' in stored
        ? { op: 'setData', path: folder, data: null, version: stored.stat.version }
        : { op: 'create', path: folder, data: null },
      { op: 'check', path: layout.task(taskId), version: spec.version },
      { op: 'create', path: `${folder}/${receipt}`, data: null },
      { op: 'create', path: `${folder}/${signal.name}${receipt}`, data: encodeSignal({ ...signal, submittedAt }) },
      { op: 'create', path: `${inboxPath}/s-`, data: auditRequest, mode: 'persistent_sequential' },
    ];
    const refusal = await writeOne(this.#client, parts, options);
    if (refusal === undefined) return 'sent';
    if (refusal.part === 0 && refusal.code === 'no_node') await addBucket(this.#client, layout.signals, taskId);
    return undefined;
  }

  /** Lists the names of each task's pending signals. */
  async listPending(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly (readonly string[])[]> {
    const folders = taskIds.map((taskId) => this.#layout.signalsOf(taskId));
    const listings = await listFolders(this.#client, folders, options);
    return listings.map((children = []) => children.flatMap((child) => parseSignalName(child) ?? []));
  }

  /** Reads a task's pending signals, oldest first: those with one of `names`, or all. */
  async readPending(
    taskId: TaskId,
    { names, ...options }: RequestOptions & { readonly names?: readonly string[] } = {},
  ): Promise<readonly StoredSignal[]> {
    const folder = this.#layout.signalsOf(taskId);
    const [children = []] = await listFolders(this.#client, [folder], options);
    const isWanted = (name: string | undefined) => name !== undefined && (names?.includes(name) ?? true);
    const paths = children.filter((child) => isWanted(parseSignalName(child))).map((child) => `${folder}/${child}`);
    const results = await readAll(this.#client, paths, options);
    return results
      .flatMap((result, at) => ('data' in result ? [{ result, path: paths[at] as string }] : []))
      .sort((a, b) => a.result.stat.czxid - b.result.stat.czxid)
      .map(({ result, path }) => {
        const found = toRecordResult('signal', result, decodeSignal);
        return { path, record: findValue(found), sentAt: result.stat.ctime };
      });
  }
}
