import { createHash } from 'node:crypto';
import type { Coordination, ReadResult, RequestOptions, TransactionPart } from '@reeve/client';
import {
  decodeJournal,
  decodeStep,
  encodeJournal,
  encodeStep,
  findValue,
  type JournalEntry,
  type JournalRecord,
  type Layout,
  type Refusal,
  type TaskId,
  toResumedJournal,
} from '@reeve/tasks';
import { addBucket, toChildren } from './journal-folders.ts';
import { writeOne } from './multi-write.ts';
import { readAll, toRecordResult } from './read-records.ts';
import { SignalStore } from './signal-store.ts';
import { TaskStoreError } from './task-store-error.ts';

/** A journal as stored. */
export interface StoredJournal {
  readonly record: JournalRecord;
  /** In the order in which they were first recorded. */
  readonly entries: readonly JournalEntry[];
}

/** Reads a task's journal. Returns undefined if it has none. @throws RecordError */
export async function readJournal(
  client: Coordination,
  { layout, taskId }: { readonly layout: Layout; readonly taskId: TaskId },
  options?: RequestOptions,
): Promise<StoredJournal | undefined> {
  const folder = layout.stepsOf(taskId);
  const parts = (['getData', 'getChildren'] as const).map((op) => ({ op, path: folder }));
  const [stored, listing] = await client.multiRead(parts, options);
  const children = toChildren(listing as ReadResult) ?? [];
  const record = toRecordResult('journal', stored, decodeJournal);
  if (record.kind === 'missing') return undefined;
  if (record.kind === 'unreadable') throw record.error;
  const paths = children.map((child) => `${folder}/${child}`);
  const entries = (await readAll(client, paths, options)).flatMap((result) => {
    const entry = toRecordResult('step', result, decodeStep);
    if (entry.kind === 'unreadable') throw entry.error;
    return entry.kind === 'found' ? [entry] : [];
  });
  return { record: record.value, entries: entries.sort((a, b) => a.czxid - b.czxid).map(({ value }) => value) };
}

/** The attempt that writes a journal. */
export interface JournalOwner extends Pick<JournalRecord, 'submittedAt' | 'run'> {
  readonly taskId: TaskId;
  readonly workerId: string;
  /** The batch that delivered the task, until the task gets an assignment of its own. */
  batch(): string | undefined;
  /** Must be false once the worker has begun to complete the attempt: its path may then name a later assignment. */
  isActive(): boolean;
}

/** The attempt no longer owns the task, and nothing was written. */
type Taken = 'taken';

/** One attempt's reads and fenced writes of its task's journal. Every method may be repeated after a lost reply. */
export class JournalStore {
  readonly #client: Coordination;
  readonly #layout: Layout;
  readonly #owner: JournalOwner;
  readonly #signals: SignalStore;
  /** The names whose znodes are known to exist. */
  readonly #recorded = new Set<string>();
  /** Signal waits whose decision was sent, and may have been written. */
  readonly #inDoubt = new Set<string>();

  constructor(client: Coordination, layout: Layout, owner: JournalOwner) {
    this.#client = client;
    this.#layout = layout;
    this.#owner = owner;
    this.#signals = new SignalStore(client, layout);
  }

  /** Reads the journal, after creating it or preparing it for this run. @throws RecordError */
  async open(handler: Pick<JournalRecord, 'hasSchema'> = {}): Promise<StoredJournal | Taken> {
    const { taskId } = this.#owner;
    const stored = await readJournal(this.#client, { layout: this.#layout, taskId });
    const { journal, parts } = this.#planOpen(stored, handler);
    let refusal = parts.length === 0 ? undefined : await this.#write(parts);
    if (refusal !== 'taken' && refusal?.code === 'no_node' && stored === undefined) {
      await addBucket(this.#client, this.#layout.steps, taskId);
      refusal = await this.#write(parts);
    }
    if (refusal === 'taken') return refusal;
    if (refusal !== undefined) throw new TaskStoreError({ code: 'task_contended', taskId });
    for (const { name } of journal.entries) this.#recorded.add(name);
    return journal;
  }

  /** Clients of earlier releases retry and delete tasks without knowing of journals, so the worker reconciles them. */
  #planOpen(
    stored: StoredJournal | undefined,
    handler: Pick<JournalRecord, 'hasSchema'>,
  ): { journal: StoredJournal; parts: readonly TransactionPart[] } {
    const { taskId, submittedAt, run } = this.#owner;
    const isOwn = stored?.record.submittedAt === submittedAt;
    if (isOwn && stored.record.run === run) return { journal: stored, parts: [] };
    const record = isOwn ? { ...stored.record, run } : { submittedAt, firstRun: run, run, ...handler };
    const before = new Map(stored?.entries.map((entry) => [entry.name, entry]));
    const entries = isOwn ? toResumedJournal(stored.entries) : [];
    const kept = new Set(entries.map(({ name }) => name));
    const parts: TransactionPart[] = [
      {
        op: stored === undefined ? 'create' : 'setData',
        path: this.#layout.stepsOf(taskId),
        data: encodeJournal(record),
      },
      ...[...before.keys()]
        .filter((name) => !kept.has(name))
        .map((name) => ({ op: 'delete' as const, path: this.#path(name) })),
      ...entries
        .filter((entry) => entry !== before.get(entry.name))
        .map((entry) => ({
          op: before.has(entry.name) ? ('setData' as const) : ('create' as const),
          path: this.#path(entry.name),
          data: encodeStep(entry),
        })),
    ];
    return { journal: { record, entries }, parts };
  }

  /** Creates or replaces an entry. */
  record(entry: JournalEntry): Promise<'recorded' | Taken> {
    return this.#record(entry, []);
  }

  /** When the oldest pending signal with one of these names was sent. */
  async findSignalTime(names: readonly string[]): Promise<number | undefined> {
    const { taskId, submittedAt } = this.#owner;
    const pending = await this.#signals.readPending(taskId, { names });
    return pending.find(({ record }) => record?.submittedAt === submittedAt)?.sentAt;
  }

  /**
   * Decides a signal wait: records the oldest matching signal that was sent before the timeout, and deletes that signal
   * in the same transaction. Records the timeout if it has passed. Returns undefined if the task is still waiting.
   */
  async receive(entry: JournalEntry, now: number): Promise<JournalEntry | undefined | Taken> {
    const { taskId, submittedAt } = this.#owner;
    const { name, signals: names = [], wakeAt = Number.POSITIVE_INFINITY } = entry;
    // A lagging server would hide a signal that was sent in time, or this attempt's own earlier decision.
    if (now >= wakeAt || this.#inDoubt.has(name)) await this.#client.sync(this.#layout.root);
    const earlier = this.#inDoubt.has(name) ? await this.#readEntry(name) : undefined;
    if (earlier !== undefined && earlier.state !== 'pending') return earlier;
    const pending = await this.#signals.readPending(taskId, { names });
    // These would wake the task again and again.
    const foreign = pending.filter(({ record }) => record?.submittedAt !== submittedAt);
    if (foreign.length > 0) await this.#write(foreign.map(({ path }) => ({ op: 'delete', path })));
    const oldest = pending.find((signal) => !foreign.includes(signal));
    // A late signal shows that the timeout has passed, whatever this worker's clock says.
    if (oldest === undefined && now < wakeAt) return undefined;
    const winner = oldest !== undefined && oldest.sentAt < wakeAt ? oldest : undefined;
    let decided: JournalEntry = { ...entry, state: 'succeeded', finishedAt: now };
    if (winner?.record !== undefined) {
      const { submittedAt: _, ...signal } = winner.record;
      decided = { ...decided, signal };
    }
    this.#inDoubt.add(name);
    const result = await this.#record(decided, winner === undefined ? [] : [{ op: 'delete', path: winner.path }]);
    this.#inDoubt.delete(name);
    return result === 'taken' ? result : decided;
  }

  async #record(entry: JournalEntry, more: readonly TransactionPart[]): Promise<'recorded' | Taken> {
    const write = { path: this.#path(entry.name), data: encodeStep(entry) };
    // A create whose reply was lost may have succeeded.
    const forms = this.#recorded.has(entry.name) ? (['setData'] as const) : (['create', 'setData'] as const);
    for (const op of forms) {
      const refusal = await this.#write([{ op, ...write }, ...more]);
      if (refusal === 'taken') return refusal;
      if (refusal !== undefined) continue;
      this.#recorded.add(entry.name);
      return 'recorded';
    }
    throw new TaskStoreError({ code: 'task_contended', taskId: this.#owner.taskId });
  }

  async #readEntry(name: string): Promise<JournalEntry | undefined> {
    const [result] = await readAll(this.#client, [this.#path(name)]);
    return findValue(toRecordResult('step', result, decodeStep));
  }

  /** Writes behind a check of the attempt's assignment. */
  async #write(parts: readonly TransactionPart[]): Promise<Refusal | undefined | Taken> {
    const { taskId, workerId } = this.#owner;
    const batch = this.#owner.batch();
    const assignment = this.#layout.assignment(workerId, taskId);
    // The primary may have replaced the batch with single assignments.
    for (const path of batch === undefined ? [assignment] : [this.#layout.batch(workerId, batch), assignment]) {
      if (!this.#owner.isActive()) break;
      const refusal = await writeOne(this.#client, [{ op: 'check', path }, ...parts]);
      if (refusal?.part !== 0) return refusal;
    }
    return 'taken';
  }

  #path(name: string): string {
    // JSON keeps names apart that differ only in unpaired surrogates, which UTF-8 would merge.
    const hash = createHash('sha256').update(JSON.stringify(name)).digest('base64url');
    return `${this.#layout.stepsOf(this.#owner.taskId)}/${hash.slice(0, 22)}`;
  }
}
