import type { Coordination, TransactionPart } from '@reeve/client';
import { resumeJournal } from '@reeve/run-log';
import {
  decideWait,
  encodeRecord,
  isOpenWait,
  type JournalEntry,
  type JournalRecord,
  type Layout,
  listAssignmentPaths,
  type Refusal,
  type TaskId,
  toClosed,
  type WaitTerms,
} from '@reeve/tasks';
import { readFamilyOutlines } from '../families/family-task.ts';
import { writeOne } from '../multi-write.ts';
import { findRecord, readZnode } from '../reads/read-records.ts';
import { TaskStoreError } from '../task-store-error.ts';
import { type Inbox, SignalStore } from '../waits/signal-store.ts';
import { hashEntryName } from './entry-hash.ts';
import { addBucket } from './journal-folders.ts';
import { readJournal, type StoredJournal } from './read-journal.ts';

/** The attempt that writes a journal. */
export interface JournalOwner extends Pick<JournalRecord, 'submittedAt' | 'run'> {
  readonly taskId: TaskId;
  readonly workerId: string;
  /** The number of the task's restarts. Default: 0. */
  readonly restarts?: number | undefined;
  /** Whether no attempt is known to have run before. The journal is then created without a read. */
  readonly isFirst?: boolean | undefined;
  /** The batch that delivered the task, until the task gets an assignment of its own. */
  batch(): string | undefined;
  /** Must be false once the worker has begun to complete the attempt: its path may then name a later assignment. */
  isActive(): boolean;
}

/** Each conflict means that a signal has arrived since the read, or that a nested workflow has begun or ended a wait. */
const CONFLICTS_MAX = 1_000;

/** What a new journal records about its handler. */
type Author = Pick<JournalRecord, 'hasSchema' | 'isHosted' | 'release'>;

type Resumed = ReturnType<typeof resumeJournal>;

/** The attempt no longer owns the task, and nothing was written. */
type Taken = 'taken';

/** One attempt's reads and fenced writes of its task's journal. Every method may be repeated after a lost reply. */
export class JournalStore {
  /** Whether this attempt has created the journal. */
  isCreator = false;
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #owner: JournalOwner;
  readonly #signals: SignalStore;
  #hasTriedCreate = false;
  /** The names whose znodes are known to exist. */
  readonly #recorded = new Set<string>();
  /** Signal waits whose decision was sent, and may have been written. */
  readonly #inDoubt = new Set<string>();
  /** The signal waits that a sender may find open. */
  readonly #open = new Set<string>();
  /** The signal waits that are not decided, whether open or closed. */
  readonly #pending = new Set<string>();

  constructor(client: Coordination, layout: Layout, owner: JournalOwner) {
    this.#client = client;
    this.#layout = layout;
    this.#owner = owner;
    this.#signals = new SignalStore(client, layout);
  }

  /** Reads the journal, after creating it or preparing it for this run. @throws RecordError */
  async open(handler: Author = {}): Promise<StoredJournal | Taken> {
    const { taskId, isFirst, run } = this.#owner;
    const mayBeNew = isFirst === true && run === 0;
    const created = mayBeNew && !this.#hasTriedCreate ? await this.#tryCreate(handler) : undefined;
    if (created !== undefined) return created;
    const stored = await readJournal(this.#client, { layout: this.#layout, taskId });
    // The refusal of that create may have been lost.
    if (mayBeNew && stored !== undefined && stored.entries.length > 0) this.isCreator = false;
    const { journal, parts } = this.#planOpen(stored, handler, stored && (await this.#resume(stored)));
    let refusal = parts.length === 0 ? undefined : await this.#write(parts);
    if (refusal !== 'taken' && refusal?.code === 'no_node' && stored === undefined) {
      await addBucket(this.#client, this.#layout.steps, taskId);
      refusal = await this.#write(parts);
    }
    if (refusal === 'taken') return refusal;
    if (refusal !== undefined) throw new TaskStoreError({ code: 'task_contended', taskId });
    for (const { name } of journal.entries) this.#recorded.add(name);
    for (const { name } of journal.entries.filter(isOpenWait)) this.#open.add(name);
    for (const { name } of journal.entries.filter(isPendingWait)) this.#pending.add(name);
    return journal;
  }

  /** Returns undefined if the journal exists, or its bucket does not. */
  async #tryCreate(handler: Author): Promise<StoredJournal | Taken | undefined> {
    this.#hasTriedCreate = true;
    const { journal, parts } = this.#planOpen(undefined, handler, undefined);
    const refusal = await this.#write(parts);
    if (refusal === undefined) return journal;
    this.isCreator = false;
    return refusal === 'taken' ? refusal : undefined;
  }

  /** Returns the journal as the manual retries since its last load leave it, or undefined if there were none. */
  async #resume({ record, entries }: StoredJournal): Promise<Resumed | undefined> {
    const { taskId, run, submittedAt } = this.#owner;
    if (record.run === run || record.submittedAt !== submittedAt) return undefined;
    const [task] = await readFamilyOutlines({ client: this.#client, layout: this.#layout }, [taskId]);
    // The journal of a workflow has only waits, and its family record says which of them stand.
    if (task?.kind === 'workflow') return { run, entries: entries.filter(({ state }) => state !== 'failed') };
    return resumeJournal(entries, { taskId, storedRun: record.run, run, cuts: task?.retried?.cuts });
  }

  /** A journal may belong to an earlier run, or to a deleted task with the same id, so the worker reconciles it. */
  #planOpen(
    stored: StoredJournal | undefined,
    handler: Author,
    resumed: Resumed | undefined,
  ): { journal: StoredJournal; parts: readonly TransactionPart[] } {
    const { taskId, submittedAt, run, restarts = 0 } = this.#owner;
    const isOwn = stored?.record.submittedAt === submittedAt;
    const own = isOwn ? withoutOtherStamp(stored.record, handler) : undefined;
    if (stored !== undefined && own?.run === run) {
      if (own === stored.record) return { journal: stored, parts: [] };
      const write = { op: 'setData', path: this.#layout.stepsOf(taskId), data: encodeRecord('journal', own) } as const;
      return { journal: { ...stored, record: own }, parts: [write] };
    }
    const record = own
      ? { ...own, run: resumed?.run ?? run }
      : { submittedAt, firstRun: run + restarts, run, ...handler };
    this.isCreator ||= !isOwn;
    const before = new Map(stored?.entries.map((entry) => [entry.name, entry]));
    // The new run may never reach a wait of the last one, so each is closed until it does.
    const close = (entry: JournalEntry) => (isOpenWait(entry) ? toClosed(entry) : entry);
    const entries = resumed?.entries.map(close) ?? [];
    const kept = new Set(entries.map(({ name }) => name));
    const data = encodeRecord('journal', record);
    const parts: TransactionPart[] = [{ op: stored ? 'setData' : 'create', path: this.#layout.stepsOf(taskId), data }];
    for (const name of before.keys()) if (!kept.has(name)) parts.push({ op: 'delete', path: this.#path(name) });
    for (const entry of entries.filter((one) => one !== before.get(one.name))) {
      const op = before.has(entry.name) ? 'setData' : 'create';
      parts.push({ op, path: this.#path(entry.name), data: encodeRecord('step', entry) });
    }
    return { journal: { record, entries }, parts };
  }

  /** Creates or replaces an entry. */
  async record(entry: JournalEntry): Promise<'recorded' | Taken> {
    const result = await this.#record(entry, []);
    if (result === 'conflict') throw new TaskStoreError({ code: 'task_contended', taskId: this.#owner.taskId });
    return result;
  }

  /** When the signal was sent that a wait would receive. */
  async findSignalTime({ name, signals = [] }: JournalEntry): Promise<number | undefined> {
    const { answer, signals: pending } = await this.#readInbox(name, signals);
    return (answer ?? pending[0])?.sentAt;
  }

  /**
   * Decides a signal wait as `decideWait` does, and deletes its signal in the same transaction. Returns the recorded entry, or
   * undefined if the task is still waiting.
   *
   * A sender writes only while the entry is unchanged, and this write only while the task's signals are. So a wait never
   * times out or closes with an accepted answer.
   */
  async receive(entry: JournalEntry, now: number, terms: WaitTerms = {}): Promise<JournalEntry | undefined | Taken> {
    const { name, signals = [], wakeAt = Number.POSITIVE_INFINITY } = entry;
    // A lagging server would hide a signal that was sent in time, or this attempt's own earlier decision.
    if (now >= wakeAt || this.#inDoubt.has(name)) await this.#client.sync(this.#layout.root);
    const earlier = this.#inDoubt.has(name) ? await this.#readEntry(name) : undefined;
    if (earlier !== undefined && earlier.state !== 'pending') {
      this.#open.delete(name);
      this.#pending.delete(name);
      return earlier;
    }
    for (let conflicts = 0; conflicts < CONFLICTS_MAX; conflicts += 1) {
      const inbox = await this.#readInbox(name, terms.accepts ?? signals, terms.sinceRun);
      const decision = decideWait(entry, { ...inbox, now, otherwise: terms.otherwise });
      if (decision === undefined) return undefined;
      const { decided, consumed } = decision;
      const isOpen = this.#open.has(name);
      // Every replay of a wait that has lost a race closes it again.
      if (decided.state === 'pending' && !isOpen && this.#pending.has(name)) return decided;
      const parts: TransactionPart[] = consumed === undefined ? [] : [{ op: 'delete', path: consumed.path }];
      if (isOpen && inbox.check !== undefined) parts.push(inbox.check);
      parts.push(...inbox.touches);
      // No operation checks that a folder is still missing. So the wait is closed first, and then the signals are read again.
      const mustClose = isOpen && inbox.check === undefined;
      this.#inDoubt.add(name);
      const result = await this.#record(mustClose ? toClosed(entry) : decided, parts);
      this.#inDoubt.delete(name);
      if (result === 'taken') return result;
      if (result === 'recorded' && !mustClose) return decided;
    }
    throw new TaskStoreError({ code: 'task_contended', taskId: this.#owner.taskId });
  }

  /** Also deletes the signals that no wait can receive, because they would wake the task again and again. */
  async #readInbox(name: string, names: readonly string[], sinceRun?: number): Promise<Inbox> {
    const { taskId, submittedAt, run } = this.#owner;
    const query = { submittedAt, run, wait: name, names, pending: this.#pending, sinceRun };
    const inbox = await this.#signals.readInbox(taskId, query);
    if (inbox.stale.length > 0) await this.#write(inbox.stale.map((path) => ({ op: 'delete', path })));
    return inbox;
  }

  /** `conflict`: one of the `more` operations was refused. */
  async #record(entry: JournalEntry, more: readonly TransactionPart[]): Promise<'recorded' | 'conflict' | Taken> {
    const { name } = entry;
    const write = { path: this.#path(name), data: encodeRecord('step', entry) };
    if (isOpenWait(entry)) this.#open.add(name);
    if (isPendingWait(entry)) this.#pending.add(name);
    // A create whose reply was lost may have succeeded.
    const forms = this.#recorded.has(name) ? (['setData'] as const) : (['create', 'setData'] as const);
    for (const op of forms) {
      const refusal = await this.#write([{ op, ...write }, ...more]);
      if (refusal === 'taken') return refusal;
      if (refusal !== undefined) continue;
      this.#recorded.add(name);
      if (!isOpenWait(entry)) this.#open.delete(name);
      if (!isPendingWait(entry)) this.#pending.delete(name);
      return 'recorded';
    }
    return 'conflict';
  }

  async #readEntry(name: string): Promise<JournalEntry | undefined> {
    return findRecord('step', await readZnode(this.#client, this.#path(name)));
  }

  /** Writes behind a check of the attempt's assignment. */
  async #write(parts: readonly TransactionPart[]): Promise<Refusal | undefined | Taken> {
    const { taskId, workerId } = this.#owner;
    for (const path of listAssignmentPaths(this.#layout, taskId, { workerId, batch: this.#owner.batch() })) {
      if (!this.#owner.isActive()) break;
      const refusal = await writeOne(this.#client, [{ op: 'check', path }, ...parts]);
      if (refusal?.part !== 0) return refusal;
    }
    return 'taken';
  }

  #path(name: string): string {
    return `${this.#layout.stepsOf(this.#owner.taskId)}/${hashEntryName(name)}`;
  }
}

/** Returns `record` itself if it has no stamp, or that of `handler`. */
function withoutOtherStamp(record: JournalRecord, handler: Author): JournalRecord {
  const { release, ...rest } = record;
  return release === undefined || release === handler.release ? record : rest;
}

function isPendingWait({ kind, state }: JournalEntry): boolean {
  return kind === 'signal' && state === 'pending';
}
