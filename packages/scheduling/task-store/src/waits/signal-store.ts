import { createHash } from 'node:crypto';
import { ignoreCodes } from '@reeve/base';
import type { Coordination, RequestOptions, TransactionPart, Znode } from '@reeve/client';
import {
  acceptsSignal,
  type BareRefusal,
  decodeRetried,
  encodeRecord,
  encodeSignalAuditRequest,
  findBareRefusal,
  findFanOutKind,
  isRenewedWait,
  isWorkflow,
  type Layout,
  listSignalReceivers,
  type OpenWait,
  parseAnswerName,
  parseSignalName,
  type ReceivedSignal,
  readSignalPosition,
  SIGNAL_AUDIT_BACKLOG_MAX,
  SIGNALS_PENDING_MAX,
  type SignalAuditInbox,
  type SignalAuditRequest,
  type SignalRecord,
  type TaskId,
  type TaskSpec,
  toAnswerName,
} from '@reeve/tasks';
import { hasWrongKey } from '@reeve/tasks/encrypted';
import { toInboxItem } from '../audit/inbox-items.ts';
import { addPlainFolders } from '../cluster/initialise.ts';
import type { FamilyTask } from '../families/family-task.ts';
import { hashEntryName } from '../journals/entry-hash.ts';
import { addBucket, listFolders, readFolder } from '../journals/journal-folders.ts';
import { requireMigrated, toDataRecord } from '../migration/data-version.ts';
import { writeOne } from '../multi-write.ts';
import { existAll, findRecord, readZnodes, toNames, toSpecResult, toZnode } from '../reads/read-records.ts';
import type { Target } from '../target.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { runNumber } from '../tasks/run-guard.ts';
import { WaitFinder, type WaitTarget } from './open-waits.ts';
import { findSendingRun, readEnclosing, selectCurrent, toTouch, touchFolder } from './step-signals.ts';

/** Every conflict means that another sender has succeeded, so a task's signals are full long before this. */
const CONFLICTS_MAX = 10 * SIGNALS_PENDING_MAX;

const ANY_VERSION = -1;

/**
 * `duplicate`: a signal with this name and id was sent before. `full`: too many signals are pending. `audit_full`: too
 * many audit entries wait for a primary. `fan_out`: it is a sharded task or a broadcast, which never waits for a signal.
 * `open`: none of these open waits has the signal's `wait` as its name and accepts the signal.
 * `accepted`: the steps of the workflow wait only for these other signals.
 * `taskKeyId`: the payload is not encrypted as the task is. `wrongKeyId`: its key has the right id, but other bytes.
 * `steps_ended`: the steps that wait for this one are over. `renewed` also refuses an answer that has only the name of its wait.
 */
export type SendResult =
  | 'sent'
  | 'duplicate'
  | 'finished'
  | 'full'
  | 'audit_full'
  | 'fan_out'
  | 'steps_ended'
  | BareRefusal
  | { readonly accepted: readonly string[] }
  | { readonly taskKeyId: string | undefined }
  | { readonly wrongKeyId: string }
  | { readonly open: readonly OpenWait[]; readonly hasLostRace?: true; readonly isReopened?: true };

/** The sender of a signal, for the audit log. */
export type SignalSender = Pick<SignalAuditRequest, 'source' | 'by' | 'address'>;

interface OutgoingSignal extends ReceivedSignal {
  readonly id: string;
  /** Set if the sender has given neither a wait nor an id, so that `id` only identifies this call. */
  readonly isBare?: boolean | undefined;
  readonly sender: SignalSender;
  /** Makes the signal an answer. Pass the same object to every repetition of one call. */
  readonly to?: Addressee | undefined;
  /** Any other task with the same id counts as unknown. */
  readonly submittedAt?: number | undefined;
  /** The key that encrypts the payload. With `ofSender`, it may differ from that of the task. */
  readonly encryption?:
    | { readonly key: string; readonly check: string | undefined; readonly ofSender: boolean }
    | undefined;
}

/** The wait that an answer is for. */
interface Addressee {
  readonly wait: string;
  /** Tells the wait from a later one with the same name. */
  readonly startedAt?: number;
  /** Set by the first try, so that a repetition never answers the wait of a later run. */
  run?: number;
}

/** One try to send a signal. */
interface Sending extends OutgoingSignal {
  readonly inbox: SignalAuditInbox;
  /** Whether this call has written the folder, whose `mtime` is then the time on the coordinators' clock. */
  hasClock?: boolean;
}

/** The task that a signal is sent to, as one try has read it. */
interface Recipient {
  readonly taskId: TaskId;
  readonly spec: TaskSpec;
  readonly run: number;
  /** The `mtime` of its folder of signals. */
  readonly now: number;
  /** The names in that folder. */
  readonly children: readonly string[];
}

/** Where a signal goes: to one wait, or without a target into the folder of its task. */
interface Route {
  readonly target?: WaitTarget;
}

/** The wait for which a worker reads signals. */
interface InboxQuery extends Pick<SignalRecord, 'submittedAt'> {
  readonly run: number;
  /** The name of its entry. */
  readonly wait: string;
  readonly names: readonly string[];
  /** The entry names of all undecided waits. */
  readonly pending: ReadonlySet<string>;
  /** See `WaitTerms`. */
  readonly sinceRun?: number | undefined;
}

type ReadableSignal = StoredSignal & { readonly record: SignalRecord };

/** The signals that one wait may consume. */
export interface Inbox {
  readonly answer: ReadableSignal | undefined;
  /** Oldest first. */
  readonly signals: readonly ReadableSignal[];
  /** The paths of the signals that no wait can consume: those of a deleted task or from before a retry, and answers to a wait that is gone. */
  readonly stale: readonly string[];
  /** Fails if a signal has been sent since. Undefined if the task has no folder of signals. */
  readonly check: TransactionPart | undefined;
  /** Tells the readers of the workflows around a nested one that its wait has ended. */
  readonly touches: readonly TransactionPart[];
}

/** A signal that has not been consumed. */
export interface StoredSignal {
  readonly path: string;
  /** Undefined if it cannot be read. */
  readonly record: SignalRecord | undefined;
  /** On the coordinators' clock. */
  readonly sentAt: number;
  /** 0 if a retry has returned it, because it precedes all others. */
  readonly czxid: number;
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
    return withAuditInbox(signal.sender, async (inbox) => {
      const sending = { ...signal, inbox };
      for (let conflicts = 0; conflicts < CONFLICTS_MAX; conflicts += 1) {
        const result = await this.#trySend(taskId, sending, options);
        if (result !== undefined) return result;
      }
      throw new TaskStoreError({ code: 'task_contended', taskId });
    });
  }

  async #trySend(
    taskId: TaskId,
    sending: Sending,
    options: RequestOptions | undefined,
  ): Promise<SendResult | undefined> {
    const { id, sender, inbox, to: _, isBare, hasClock, submittedAt: wanted, encryption: __, ...signal } = sending;
    const layout = this.#layout;
    const folder = layout.signalsOf(taskId);
    const inboxPath = layout.signalAuditInbox(inbox);
    const [task, status, stored, listing, backlog, dataVersion] = await this.#client.multiRead(
      [
        { op: 'getData', path: layout.task(taskId) },
        { op: 'getChildren', path: layout.status(taskId) },
        { op: 'getData', path: folder },
        { op: 'getChildren', path: folder },
        { op: 'getData', path: inboxPath },
        { op: 'getData', path: layout.dataVersion },
      ],
      options,
    );
    const found = toSpecResult(task);
    if (found.kind === 'missing') throw new TaskStoreError({ code: 'task_unknown', taskId });
    if (found.kind === 'unreadable') throw found.error;
    const { value: spec, version } = found;
    const { submittedAt } = spec;
    if (submittedAt !== (wanted ?? submittedAt)) throw new TaskStoreError({ code: 'task_unknown', taskId });
    const run = runNumber(version, spec);
    const retried = run > 0 ? decodeRetried(toZnode(task)?.data ?? null) : undefined;
    const { awaited = [], askedBefore, freshRun = 0 } = retried ?? {};
    const since = awaited.flatMap((one) => (one.signal === signal.name ? one.run : []));
    const receipt = toReceiptName([submittedAt, signal.name, id, ...since]);
    const children = toNames(listing);
    if (children.includes(receipt)) return 'duplicate';
    if (status?.ok === true) return 'finished';
    if (findFanOutKind(spec.work) !== undefined) return 'fan_out';
    const keyRefusal = findKeyRefusal(sending, spec);
    if (keyRefusal !== undefined) return keyRefusal;
    const bareReceipts = isBare ? [toReceiptName([submittedAt, signal.name, run])] : [];
    if (bareReceipts.some((name) => children.includes(name))) return 'repeated';
    const isAmbiguous = isBare === true || (sending.to !== undefined && sending.to.startedAt === undefined);
    // After a restart, a name stands for whichever wait has it.
    const hasRestarted = spec.restarted !== undefined && spec.restarted.firstRun - spec.restarted.count >= freshRun;
    if (isAmbiguous && !hasRestarted && askedBefore?.includes(signal.name)) return 'renewed';
    // The record of a workflow decides where the signal goes.
    if (isWorkflow(spec)) requireMigrated(layout, toDataRecord(layout, dataVersion));
    const stat = toZnode(stored)?.stat;
    const route = await this.#route({ taskId, spec, run, now: stat?.mtime ?? 0, children }, sending, options);
    if (isRefusal(route)) {
      // A concurrent call with the same id may have ended the wait during the search.
      const [isSent] = await existAll(this.#client, [`${folder}/${receipt}`], options);
      return isSent ? 'duplicate' : route;
    }
    const { target } = route;
    const isNested = target !== undefined && target.task.taskId !== taskId;
    // Every nested wait that opens raises the root's version, which does not concern an answer to another one.
    const parts: TransactionPart[] = [
      toFolderWrite(folder, stat && (isNested ? ANY_VERSION : stat.version)),
      { op: 'check', path: layout.task(taskId), version },
    ];
    // The worker records a timeout only when it runs, and the sender's own clock may be wrong.
    if (target?.wait.timeoutAt !== undefined && hasClock !== true) {
      sending.hasClock = await this.#write(taskId, parts, options);
      return undefined;
    }
    const pending = target ? target.folder.children.filter(parseAnswerName) : children.filter(isPlainSignal);
    if (pending.length >= SIGNALS_PENDING_MAX) return 'full';
    if (target === undefined) {
      const data = encodeRecord('signal', { ...signal, submittedAt, ...(isWorkflow(spec) && { sentIn: run }) });
      parts.push({ op: 'create', path: `${folder}/${signal.name}${receipt}`, data });
    } else {
      if (isNested && target.folder.version === undefined)
        await addBucket(this.#client, layout.signals, target.task.taskId);
      parts.push(...this.#planAnswer(target, signal, { isNested }));
    }
    if (!(await makeAuditRoom({ client: this.#client, layout }, toZnode(backlog)))) return 'audit_full';
    const auditRequest = encodeSignalAuditRequest({ ...sender, taskId, name: signal.name });
    parts.push(
      ...[receipt, ...bareReceipts].map((name) => ({ op: 'create', path: `${folder}/${name}`, data: null }) as const),
      toInboxItem(inboxPath, auditRequest),
    );
    return (await this.#write(taskId, parts, options)) ? 'sent' : undefined;
  }

  async #route(
    recipient: Recipient,
    { name, to, isBare }: Sending,
    options: RequestOptions | undefined,
  ): Promise<Route | SendResult> {
    if (to !== undefined) return this.#routeAnswer(recipient, { name, to }, options);
    const { taskId, spec, now } = recipient;
    const hasSteps = isWorkflow(spec);
    if (!hasSteps && !isBare) return {};
    const receivers = listSignalReceivers(spec.work);
    if (hasSteps && !receivers.some((receiver) => acceptsSignal(receiver, name)))
      return { accepted: [...new Set(receivers.flatMap(({ signals }) => signals))] };
    // Read before the journal, so that a signal which a wait takes meanwhile is in one of them.
    const pending = isBare ? await this.#listUntaken(recipient, options) : [];
    const finder = new WaitFinder({ client: this.#client, layout: this.#layout }, options);
    const found = await finder.find(taskId, { now, signal: name, limit: 1 });
    if (found === undefined) return 'finished';
    const { open, ahead, requests } = found;
    if (hasSteps && ahead.length === 0) return 'steps_ended';
    const refusal = isBare ? findBareRefusal(name, { requests, pending }) : undefined;
    if (refusal !== undefined) return refusal;
    // A nested step that is suspended does not look into the root's folder, so the signal becomes its answer.
    const [target] = ahead.some(({ isNested }) => isNested) ? open : [];
    return target === undefined ? {} : { target };
  }

  /** Names the pending signals without a wait. A workflow may never take those of an earlier run. */
  async #listUntaken({ taskId, run, children }: Recipient, options?: RequestOptions): Promise<readonly string[]> {
    const paths = children.filter(isPlainSignal).map((child) => `${this.#layout.signalsOf(taskId)}/${child}`);
    const signals = await this.#readSignals(paths, options);
    return signals.flatMap(({ record }) => (record && (record.sentIn ?? run) === run ? record.name : []));
  }

  async #routeAnswer(
    { taskId, run, now }: Recipient,
    { name, to }: { readonly name: string; readonly to: Addressee },
    options: RequestOptions | undefined,
  ): Promise<Route | SendResult> {
    to.run ??= run;
    if (to.run !== run) return { open: [] };
    const finder = new WaitFinder({ client: this.#client, layout: this.#layout }, options);
    const found = await finder.find(taskId, { now, wait: to.wait, limit: Number.POSITIVE_INFINITY });
    if (found === undefined) return 'finished';
    const target = found.open.find(({ wait }) => wait.name === to.wait);
    if (target !== undefined && to.startedAt !== undefined && target.wait.startedAt !== to.startedAt)
      return { open: [], isReopened: true };
    if (target !== undefined && to.startedAt === undefined && isRenewedWait(target.znode.entry)) return 'renewed';
    if (target?.wait.signals.includes(name)) return { target };
    const open = target ? [target] : ((await finder.find(taskId, { now }))?.open ?? []);
    // The wait may have opened between the two searches.
    const others = target ? open : open.filter(({ wait }) => wait.name !== to.wait);
    return { open: others.map(({ wait }) => wait), ...(found.closed.includes(to.wait) && { hasLostRace: true }) };
  }

  #planAnswer(
    { task, znode, folder, ownName }: WaitTarget,
    signal: ReceivedSignal,
    { isNested }: { readonly isNested: boolean },
  ): readonly TransactionPart[] {
    const { taskId, spec, run } = task;
    const path = this.#layout.signalsOf(taskId);
    const data = encodeRecord('signal', { ...signal, submittedAt: spec.submittedAt, wait: ownName, run });
    const guards: TransactionPart[] = [
      toFolderWrite(path, folder.version),
      { op: 'check', path: this.#layout.task(taskId), version: task.znode.stat.version },
    ];
    return [
      ...(isNested ? guards : []),
      { op: 'check', path: znode.path, version: znode.version },
      { op: 'create', path: `${path}/${toAnswerName(hashEntryName(znode.entry.name), signal.name)}`, data },
    ];
  }

  /** Returns false after a conflict. @param parts the first one writes the task's folder */
  async #write(taskId: TaskId, parts: readonly TransactionPart[], options?: RequestOptions): Promise<boolean> {
    const refusal = await writeOne(this.#client, parts, options);
    if (refusal?.part === 0 && refusal.code === 'no_node') await addBucket(this.#client, this.#layout.signals, taskId);
    return refusal === undefined;
  }

  /** Lists the names of each task's pending signals. */
  async listPending(taskIds: readonly TaskId[], options?: RequestOptions): Promise<readonly (readonly string[])[]> {
    const listings = await listFolders(this.#client, taskIds.map(this.#layout.signalsOf), options);
    return listings.map((children = []) => children.flatMap((child) => parseSignalName(child) ?? []));
  }

  /** Whether the wait has an answer, or a signal for any wait is pending with one of the names. */
  async hasPending(
    taskId: TaskId,
    { names, wait }: { readonly names: readonly string[]; readonly wait: string | undefined },
  ): Promise<boolean> {
    const [children = []] = await listFolders(this.#client, [this.#layout.signalsOf(taskId)]);
    const hash = wait === undefined ? '' : hashEntryName(wait);
    return children.some((child) => isNamedSignal(child, names) || parseAnswerName(child) === hash);
  }

  /** Reads a task's pending signals and answers, oldest first. */
  async readPending(taskId: TaskId, options?: RequestOptions): Promise<readonly StoredSignal[]> {
    const folder = this.#layout.signalsOf(taskId);
    const [children = []] = await listFolders(this.#client, [folder], options);
    const paths = children.filter(parseSignalName).map((child) => `${folder}/${child}`);
    return this.#readSignals(paths, options);
  }

  /** Reads the signals for one wait. */
  async readInbox(taskId: TaskId, query: InboxQuery): Promise<Inbox> {
    const { submittedAt, run, wait, names, pending, sinceRun } = query;
    const target = { client: this.#client, layout: this.#layout };
    const chain = sinceRun === undefined ? [] : await readEnclosing(target, taskId);
    const [self, ...outer] = chain;
    // From here on, a sender to any of these workflows finds the wait.
    if (outer.length > 0) await Promise.all(chain.map((task) => touchFolder(target, task)));
    const folder = this.#layout.signalsOf(taskId);
    const { znode, children = [] } = await readFolder(this.#client, folder);
    const answers = children.filter(parseAnswerName);
    const hashes = new Set(answers.length === 0 ? [] : [...pending].map(hashEntryName));
    const orphans = answers.filter((child) => !hashes.has(parseAnswerName(child) as string));
    const wanted = [
      ...answers.filter((child) => parseAnswerName(child) === hashEntryName(wait) && !orphans.includes(child)),
      ...children.filter((child) => isNamedSignal(child, names)),
    ];
    const read = await this.#readSignals(wanted.map((child) => `${folder}/${child}`));
    const isOwn = (signal: StoredSignal): signal is ReadableSignal =>
      signal.record?.submittedAt === submittedAt &&
      (signal.record.run ?? run) === run &&
      (self === undefined || findSendingRun(signal.record) >= (sinceRun ?? 0));
    const own = read.filter(isOwn);
    const signals = [
      ...own.filter(({ record }) => record.wait === undefined),
      ...(await this.#readOuter(chain, query)),
    ];
    return {
      answer: own.find(({ record }) => record.wait !== undefined),
      signals: signals.sort((a, b) => a.czxid - b.czxid),
      touches: outer.map((task) => toTouch(target, task)),
      stale: [...orphans.map((child) => `${folder}/${child}`), ...read.flatMap((one) => (isOwn(one) ? [] : one.path))],
      check: znode && { op: 'check', path: folder, version: znode.stat.version },
    };
  }

  /** Reads the signals that the first workflow of a chain may take from the others. */
  async #readOuter(
    chain: readonly FamilyTask[],
    { names, sinceRun = 0 }: InboxQuery,
  ): Promise<readonly ReadableSignal[]> {
    const target = { client: this.#client, layout: this.#layout };
    const found: ReadableSignal[] = [];
    for (let depth = 1; depth < chain.length && names.length > 0; depth += 1) {
      const folder = this.#layout.signalsOf((chain[depth] as FamilyTask).taskId);
      const [children = []] = await listFolders(this.#client, [folder]);
      const wanted = children.filter((child) => isNamedSignal(child, names));
      const read = await this.#readSignals(wanted.map((child) => `${folder}/${child}`));
      const readable = read.filter((signal): signal is ReadableSignal => signal.record !== undefined);
      found.push(...(await selectCurrent(target, { chain: chain.slice(0, depth + 1), sinceRun }, readable)));
    }
    return found;
  }

  async #readSignals(paths: readonly string[], options?: RequestOptions): Promise<readonly StoredSignal[]> {
    return (await readZnodes(this.#client, paths, options))
      .map((znode) => ({
        path: znode.path,
        record: findRecord('signal', znode),
        sentAt: znode.stat.ctime,
        czxid: znode.stat.czxid,
      }))
      .sort((a, b) => a.czxid - b.czxid || readSignalPosition(a.path) - readSignalPosition(b.path));
  }
}

function findKeyRefusal({ payload, payloadBlob, encryption }: OutgoingSignal, spec: TaskSpec): SendResult | undefined {
  if (payload === undefined && payloadBlob === undefined) return undefined;
  if (encryption !== undefined && hasWrongKey(encryption, spec)) return { wrongKeyId: encryption.key };
  const isAccepted = encryption?.key === spec.encryptionKeyId || encryption?.ofSender === true;
  return isAccepted ? undefined : { taskKeyId: spec.encryptionKeyId };
}

function isRefusal(route: Route | SendResult): route is SendResult {
  return typeof route === 'string' || 'open' in route || 'accepted' in route;
}

/** @param version undefined if the folder is missing */
export function toFolderWrite(path: string, version: number | undefined): TransactionPart {
  return version === undefined ? { op: 'create', path, data: null } : { op: 'setData', path, data: null, version };
}

export function isPlainSignal(child: string): boolean {
  return parseSignalName(child) !== undefined && parseAnswerName(child) === undefined;
}

function isNamedSignal(child: string, names: readonly string[]): boolean {
  return isPlainSignal(child) && names.includes(parseSignalName(child) as string);
}

/** Writes to the audit inbox that the sender may use. A console without the operator role cannot vouch for its callers. */
export async function withAuditInbox<T>({ source }: SignalSender, write: (inbox: SignalAuditInbox) => Promise<T>) {
  const verified = source === 'http' ? await write('verified').catch(ignoreCodes('no_auth')) : undefined;
  return verified ?? write('claimed');
}

/** Creates an audit inbox that is missing. Returns false if it is full. */
export async function makeAuditRoom({ client, layout }: Target, inbox: Znode | undefined): Promise<boolean> {
  if (inbox === undefined) await addPlainFolders(client, layout.signalAuditFolders);
  return (inbox?.stat.numChildren ?? 0) < SIGNAL_AUDIT_BACKLOG_MAX;
}

export function toReceiptName(identity: readonly unknown[]): string {
  return `~${createHash('sha256').update(JSON.stringify(identity)).digest('base64url').slice(0, 22)}`;
}
