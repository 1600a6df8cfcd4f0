import { chunk, ignoreCodes, messageOf } from '@reeve/base';
import type { TransactionPart } from '@reeve/client';
import { appendGap } from '@reeve/task-store';
import { type HistoryGap, HistoryLayout, Layout, namespaceRoot, type TaskId } from '@reeve/tasks';
import type { NewRun } from '../database/rows.ts';
import { ArchiveCursor } from './archive-cursor.ts';
import { AuditArchiver } from './audit-archiver.ts';
import { Eraser, erasesNamespace } from './eraser.ts';
import { LogFetcher } from './log-fetcher.ts';
import type { ArchiverContext, NamespaceContext } from './namespace-context.ts';
import { type Batch, readBatch, withoutTasks } from './read-batch.ts';
import { StatusFeed } from './status-feed.ts';

const RUNS_PER_BATCH = 1_000;
/** The batches of one namespace before the next one is served. */
export const BATCHES_PER_TURN = 5;

/** Archives the finished runs of one namespace, and carries out its erasures. Calls must not overlap. */
export class NamespaceArchiver {
  readonly eraser: Eraser;
  readonly audit: AuditArchiver;
  readonly #context: ArchiverContext;
  readonly #name: string;
  readonly #layout: Layout;
  readonly #cursor: ArchiveCursor;
  readonly #logs: LogFetcher;
  readonly #wake: () => void;
  #feed: StatusFeed | undefined;
  /** The writer's epoch in which the feed was opened. */
  #epoch: number | undefined;

  constructor(context: ArchiverContext, name: string, wake: () => void) {
    this.#context = context;
    this.#name = name;
    this.#wake = wake;
    this.#layout = new Layout(namespaceRoot({ root: context.root, namespace: name }));
    this.#logs = new LogFetcher(context, this.#layout);
    const shared: NamespaceContext = {
      ...context,
      namespace: name,
      layout: this.#layout,
      paths: new HistoryLayout(this.#layout.root),
      wake,
      write: (...parts) => this.#write(...parts),
      reportGap: (gap) => this.#reportGap(gap),
    };
    this.#cursor = new ArchiveCursor(shared);
    this.eraser = new Eraser(shared);
    this.audit = new AuditArchiver(shared);
  }

  get lag(): { readonly runs: number; readonly ms: number } {
    const oldest = this.#feed?.pending.peek(1)[0];
    return { runs: this.#feed?.pending.size ?? 0, ms: oldest ? this.#context.clock.now() - oldest.at : 0 };
  }

  /**
   * Archives a few batches. Returns `more` if a full batch is waiting.
   *
   * @param isReady resolves to whether the namespace's archive may be changed now
   */
  async archive(isReady: () => Promise<boolean>): Promise<'more' | 'done'> {
    const { client, writer, clock } = this.#context;
    const feed = await this.#openFeed();
    await feed.fill();
    if (feed.pending.size > 0) await writer.requireSpace();
    if ((await this.#erase(isReady)) === undefined) return 'done';
    const pending = feed.pending.peek(RUNS_PER_BATCH * BATCHES_PER_TURN);
    if (pending.length === 0) {
      feed.noteRead(0);
      feed.pending.remove([]);
      return feed.isComplete ? 'done' : 'more';
    }
    this.#logs.forgetWorkers();
    const source = { client, layout: this.#layout, logs: this.#logs, cursor: feed.pending.cursor, now: clock.now() };
    let [committed, settled, deferred] = [Promise.resolve(), 0, 0];
    try {
      // The next batch is read while the database commits the previous one.
      for (const some of chunk(pending, RUNS_PER_BATCH)) {
        const [read] = await Promise.all([readBatch(source, some), committed]);
        const erased = await this.#erase(isReady);
        if (erased === undefined) return 'done';
        const batch = withoutTasks(read, erased);
        committed = this.#commit(feed, batch);
        settled += batch.settled.length;
        deferred += batch.deferred;
      }
    } finally {
      await committed;
    }
    if (deferred === pending.length) return 'done';
    if (feed.pending.size > 0) this.#wake();
    return feed.pending.size >= RUNS_PER_BATCH || settled + deferred < pending.length ? 'more' : 'done';
  }

  /** Stores the cursor. Call it after `archive`. */
  async advance(): Promise<void> {
    if (this.#feed !== undefined) await this.#cursor.advance(this.#feed.pending.cursor);
  }

  /** Tells readers why archiving has stopped. */
  reportProblem(problem: string): Promise<void> {
    return this.#cursor.reportProblem(problem);
  }

  async stop(): Promise<void> {
    await Promise.allSettled([this.#feed?.stop(), this.eraser.stop()]);
  }

  /**
   * Carries out the waiting erasures, which would otherwise hit a task that was submitted again with the same id. Returns
   * their tasks, or undefined if nothing may be stored yet.
   */
  async #erase(isReady: () => Promise<boolean>): Promise<ReadonlySet<TaskId> | undefined> {
    if (!(await isReady()) || this.#epoch !== this.#context.writer.epoch) return undefined;
    const erased = await this.eraser.run();
    if (erased === 'more' || erasesNamespace(erased, this.#name)) return undefined;
    return new Set(erased.flatMap((erasure) => ('taskIds' in erasure ? erasure.taskIds : [])));
  }

  async #commit(feed: StatusFeed, batch: Batch): Promise<void> {
    const { writer, retention, clock, onArchived } = this.#context;
    await this.#reportGaps(batch);
    const expiry = clock.now() - retention.retainMs;
    const runs = batch.runs.filter(({ status }) => status.finishedAt >= expiry);
    onArchived(this.#name, await writer.insertStorable(this.#name, runs, (run, error) => this.#skip(run, error)));
    this.#cursor.count(runs);
    feed.noteRead(batch.highestZxid);
    feed.pending.remove(batch.settled);
  }

  async #skip({ taskId, status: { finishedAt } }: NewRun, error: unknown): Promise<void> {
    this.#context.logger.warn(
      { event: 'history_run_rejected', namespace: this.#name, taskId, reason: messageOf(error).slice(0, 200) },
      'the database rejects a finished run; archiving continues without it',
    );
    await this.#reportGap({ reason: 'unreadable', cause: 'rejected', from: finishedAt, to: finishedAt, count: 1 });
  }

  /** Returns the feed, which starts again whenever the database may have lost commits. */
  async #openFeed(): Promise<StatusFeed> {
    const { client, writer, clock } = this.#context;
    const previous = this.#feed;
    if (previous !== undefined && this.#epoch === writer.epoch) return previous;
    this.#feed = undefined;
    await previous?.stop();
    const { zxid, target } = await this.#cursor.open();
    this.#feed = new StatusFeed({ client, layout: this.#layout, clock, cursor: zxid, onStatus: this.#wake });
    this.#feed.noteRead(target);
    this.#epoch = writer.epoch;
    return this.#feed;
  }

  /**
   * Records the gaps that a batch reveals. Runs before the commit, so that a crash may report a gap twice but never
   * loses one.
   */
  async #reportGaps({ runs, unreadable }: Batch): Promise<void> {
    if (unreadable.length > 0) {
      const times = { from: Math.min(...unreadable), to: Math.max(...unreadable) };
      await this.#reportGap({ reason: 'unreadable', ...times, count: unreadable.length });
    }
    // Runs that were replaced before history was enabled are no gap.
    const retried = runs.filter(({ run, specZxid }) => run > 0 && specZxid > this.#cursor.origin);
    if (retried.length === 0) return;
    const counts = await this.#context.writer.countSkipped(this.#name, retried);
    const late = retried.filter((_, at) => counts[at] !== 0);
    if (late.length === 0) return;
    await this.#reportGap({
      reason: 'retried',
      from: Math.min(...late.map(({ spec }) => spec.submittedAt)),
      to: Math.max(...late.map(({ status }) => status.finishedAt)),
      count: counts.reduce((sum, count) => sum + count, 0),
    });
  }

  async #reportGap(gap: Omit<HistoryGap, 'at'>): Promise<void> {
    const { client, clock, logger } = this.#context;
    const write = (part: TransactionPart) => this.#write(part).then(() => true, ignoreCodes('bad_version'));
    await appendGap(client, { root: this.#layout.root, gap: { ...gap, at: clock.now() }, write });
    logger.warn({ event: 'history_gap', namespace: this.#name, ...gap }, 'finished runs are missing from history');
  }

  async #write(...parts: readonly TransactionPart[]): Promise<void> {
    await this.#context.client.multi([{ op: 'check', path: this.#context.candidatePath }, ...parts]);
  }
}
