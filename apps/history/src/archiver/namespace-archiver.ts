import { type Clock, chunk, ignoreCodes, type Logger } from '@reeve/base';
import type { Coordination, TransactionPart, Watch } from '@reeve/client';
import { appendGap, toArchivedZxid } from '@reeve/task-store';
import {
  decodeHistoryRecord,
  encodeHistoryRecord,
  type HistoryGap,
  HistoryLayout,
  Layout,
  NAMESPACE_DEFAULT,
  namespaceRoot,
} from '@reeve/tasks';
import type { HistoryRetention, HistoryWriter } from '../database/history-writer.ts';
import { LogFetcher } from './log-fetcher.ts';
import { type Batch, readBatch } from './read-batch.ts';
import { StatusFeed } from './status-feed.ts';

const RUNS_PER_BATCH = 1_000;
/** The batches of one namespace before the next one is served. */
export const BATCHES_PER_TURN = 5;
/** Under load, the cursor is written at most this often. */
const CURSOR_INTERVAL_MS = 250;

/** What the archivers of all namespaces share. */
export interface ArchiverContext {
  readonly client: Coordination;
  /** The cluster root. */
  readonly root: string;
  /** The elected candidate's znode. Every write to the tree checks that it still exists. */
  readonly candidatePath: string;
  readonly writer: HistoryWriter;
  readonly retention: HistoryRetention;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly onArchived: (namespace: string, count: number) => void;
}

/** Archives the finished runs of one namespace, and carries out its erasures. Calls must not overlap. */
export class NamespaceArchiver {
  readonly #context: ArchiverContext;
  readonly #name: string;
  readonly #layout: Layout;
  readonly #paths: HistoryLayout;
  readonly #logs: LogFetcher;
  readonly #wake: () => void;
  readonly #stopListening: () => void;
  #feed: StatusFeed | undefined;
  #erasureWatch: Watch | undefined;
  #mayHaveErasures = true;
  #origin = 0;
  /** The cursor in the tree, and when it was written. */
  #published: { readonly zxid: number; readonly problem: string | undefined; readonly at: number } | undefined;

  constructor(context: ArchiverContext, name: string, wake: () => void) {
    this.#context = context;
    this.#name = name;
    this.#wake = wake;
    this.#layout = new Layout(namespaceRoot({ root: context.root, namespace: name }));
    this.#paths = new HistoryLayout(this.#layout.root);
    this.#logs = new LogFetcher(context.client, this.#layout, context.clock);
    this.#stopListening = context.client.onSession(() => this.#onErasuresChanged());
  }

  get lag(): { readonly runs: number; readonly ms: number } {
    const oldest = this.#feed?.pending.peek(1)[0];
    return { runs: this.#feed?.pending.size ?? 0, ms: oldest ? this.#context.clock.now() - oldest.at : 0 };
  }

  /** Whether erasures must run before any more statuses are read: a deleted id or name may be in use again. */
  get mayHaveErasures(): boolean {
    return this.#mayHaveErasures;
  }

  /** Carries out the requested erasures, or a part of a large one. */
  async erase(): Promise<void> {
    const { client } = this.#context;
    const { erasures } = this.#paths;
    this.#erasureWatch ??= await client.watch(erasures, 'persistent', () => this.#onErasuresChanged());
    if (!this.#mayHaveErasures) return;
    this.#mayHaveErasures = false;
    try {
      for (const name of (await client.getChildren(erasures)).toSorted()) {
        if ((await this.#eraseOne(`${erasures}/${name}`)) === 'more') return this.#onErasuresChanged();
      }
    } catch (error) {
      this.#mayHaveErasures = true;
      throw error;
    }
  }

  /** Archives a few batches. Returns `more` if a full batch is waiting. */
  async archive(isBlocked: () => boolean): Promise<'more' | 'done'> {
    const { client, writer } = this.#context;
    this.#feed ??= await this.#openFeed();
    const feed = this.#feed;
    await feed.fill();
    if (feed.pending.size > 0) await writer.requireSpace();
    if (isBlocked()) return 'done';
    const pending = feed.pending.peek(RUNS_PER_BATCH * BATCHES_PER_TURN);
    if (pending.length === 0) {
      feed.noteRead(0);
      feed.pending.remove([]);
      return feed.isComplete ? 'done' : 'more';
    }
    this.#logs.forgetWorkers();
    const source = { client, layout: this.#layout, logs: this.#logs, cursor: feed.pending.cursor };
    let [committed, settled] = [Promise.resolve(), 0];
    try {
      // The next batch is read while the database commits the previous one.
      for (const some of chunk(pending, RUNS_PER_BATCH)) {
        const [batch] = await Promise.all([readBatch(source, some), committed]);
        // The batch may hold a task that was submitted again after the erasure was requested.
        if (isBlocked()) return 'done';
        committed = this.#commit(feed, batch);
        settled += batch.settled.length;
      }
    } finally {
      await committed;
    }
    if (feed.pending.size > 0) this.#wake();
    return feed.pending.size >= RUNS_PER_BATCH || settled < pending.length ? 'more' : 'done';
  }

  /** Stores the cursor: in the database first, so that the tree never claims more than a restored database holds. */
  async advance(): Promise<void> {
    const { writer, clock } = this.#context;
    const zxid = this.#feed?.pending.cursor ?? 0;
    const published = this.#published;
    if (zxid === published?.zxid && published.problem === undefined) return;
    if (published !== undefined && Math.abs(clock.now() - published.at) < CURSOR_INTERVAL_MS) return this.#wake();
    await writer.saveCursor(this.#name, { zxid, origin: this.#origin });
    await this.#publish(zxid, undefined);
  }

  /** Tells readers why archiving has stopped. */
  async reportProblem(problem: string): Promise<void> {
    if (problem === this.#published?.problem) return;
    await this.#publish(this.#published?.zxid ?? (await this.#readTreeCursor()), problem);
  }

  async stop(): Promise<void> {
    this.#stopListening();
    await Promise.allSettled([this.#feed?.stop(), this.#erasureWatch?.close()]);
  }

  async #commit(feed: StatusFeed, batch: Batch): Promise<void> {
    const { writer, retention, clock, onArchived } = this.#context;
    await this.#reportGaps(batch);
    const expiry = clock.now() - retention.retainMs;
    const runs = batch.runs.filter(({ status }) => status.finishedAt >= expiry);
    if (runs.length > 0) onArchived(this.#name, await writer.insert(this.#name, runs));
    feed.noteRead(batch.highestZxid);
    feed.pending.remove(batch.settled);
  }

  #onErasuresChanged(): void {
    this.#mayHaveErasures = true;
    this.#wake();
  }

  async #eraseOne(path: string): Promise<'more' | 'done'> {
    const { client, writer } = this.#context;
    const znode = await client.getData(path).catch(ignoreCodes('no_node'));
    if (znode === undefined) return 'done';
    const erasure = decodeHistoryRecord('erasure', znode.data);
    if (erasure !== undefined && 'taskIds' in erasure) await writer.eraseTasks(this.#name, erasure.taskIds);
    // The operators of one namespace must not erase another.
    else if (erasure !== undefined && this.#name === NAMESPACE_DEFAULT) {
      if ((await writer.eraseNamespace(erasure.namespace)) === 'more') return 'more';
    } else {
      this.#context.logger.warn({ event: 'history_erasure_invalid', path }, 'discarding an invalid erasure request');
    }
    await this.#write({ op: 'delete', path });
    return 'done';
  }

  /** Starts at the lower of the two cursors, because either the tree or the database may come from a backup. */
  async #openFeed(): Promise<StatusFeed> {
    const { client, writer, clock } = this.#context;
    const inTree = await this.#readTreeCursor();
    const stored = await writer.readCursor(this.#name);
    const cursor = stored?.origin === this.#origin ? Math.min(stored.zxid, inTree) : 0;
    await writer.saveCursor(this.#name, { zxid: cursor, origin: this.#origin });
    await this.#publish(cursor, undefined);
    return new StatusFeed({ client, layout: this.#layout, clock, cursor, onStatus: this.#wake });
  }

  async #readTreeCursor(): Promise<number> {
    const znode = await this.#context.client.getData(this.#paths.cursor);
    this.#origin = znode.stat.czxid;
    return toArchivedZxid(znode);
  }

  async #publish(zxid: number, problem: string | undefined): Promise<void> {
    const data = encodeHistoryRecord({ zxid, origin: this.#origin, problem });
    await this.#write({ op: 'setData', path: this.#paths.cursor, data });
    this.#published = { zxid, problem, at: this.#context.clock.now() };
  }

  /** Runs before the commit, so that a crash reports a gap twice rather than never. */
  async #reportGaps({ runs, unreadable }: Batch): Promise<void> {
    if (unreadable.length > 0) {
      const times = { from: Math.min(...unreadable), to: Math.max(...unreadable) };
      await this.#reportGap({ reason: 'unreadable', ...times, count: unreadable.length });
    }
    // Runs that were replaced before history was enabled are no gap.
    const reruns = runs.filter(({ run, specZxid }) => run > 0 && specZxid > this.#origin);
    if (reruns.length === 0) return;
    const counts = await this.#context.writer.countSkipped(this.#name, reruns);
    const late = reruns.filter((_, at) => counts[at] !== 0);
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

  async #write(part: TransactionPart): Promise<void> {
    await this.#context.client.multi([{ op: 'check', path: this.#context.candidatePath }, part]);
  }
}
