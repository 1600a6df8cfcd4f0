import { ignoreCodes } from '@reeve/base';
import { toArchivedZxid } from '@reeve/task-store';
import { decodeHistoryRecord, encodeHistoryRecord, type HistoryCursor } from '@reeve/tasks';
import type { StoredCursor } from '../database/history-writer.ts';
import type { NamespaceContext } from './namespace-context.ts';
import type { ReadRun } from './read-batch.ts';

/** Under load, the cursor is written at most this often. */
const WRITE_INTERVAL_MS = 250;
/** A status is created a little after the finish time in it. */
const FINISH_LEAD_MS = 1_000;
const AHEAD_MAX = 250_000;

type Tally = Omit<StoredCursor, 'origin'>;

/**
 * The cursor of one namespace, which is stored both in the database and in the tree. Either may come from a backup, so
 * it starts at the lower one. It counts the runs that it passes: the difference between the two counts is what the
 * database has lost, and the part that a second pass does not find is a gap.
 */
export class ArchiveCursor {
  readonly #context: NamespaceContext;
  /** The archived runs that the cursor has not passed. A run can be read twice, so each has a key. */
  readonly #ahead = new Map<string, Tally>();
  #position: StoredCursor = { zxid: 0, origin: 0, runs: 0, at: 0 };
  #lost: HistoryCursor['lost'];
  #problem: string | undefined;
  #writtenAt = 0;

  constructor(context: NamespaceContext) {
    this.#context = context;
  }

  /** The czxid of the cursor's znode. */
  get origin(): number {
    return this.#position.origin;
  }

  /** Returns the zxid to start from. The first move from there must reach `target`. */
  async open(): Promise<{ readonly zxid: number; readonly target: number }> {
    const { writer, namespace, logger } = this.#context;
    const { inTree, writtenAt, isNew } = await this.#readTree();
    const { origin, runs = 0 } = inTree;
    const found = await writer.readCursor(namespace);
    const stored = found?.origin === origin ? found : { zxid: 0, runs: 0, at: 0 };
    const restoredZxid = await this.#reportRestore(found);
    if (isNew && found !== undefined && found.origin !== origin) {
      const period = this.#toPeriod(found.at, writtenAt);
      await this.#context.reportGap({ reason: 'retention', cause: 'interrupted', ...period, count: 0 });
    }
    this.#ahead.clear();
    this.#lost = inTree.lost;
    if (stored.zxid < inTree.zxid) {
      const earlier = inTree.lost ?? { zxid: inTree.zxid, runs: 0, at: writtenAt };
      this.#lost = { ...earlier, runs: earlier.runs + Math.max(0, runs - stored.runs) };
      logger.warn(
        { event: 'history_commits_lost', namespace, runs: this.#lost.runs },
        'the database lacks runs that were archived; archiving again those that the coordinators still hold',
      );
    } else if (stored.zxid >= (inTree.lost?.zxid ?? 0)) this.#lost = undefined;
    const zxid = Math.min(stored.zxid, inTree.zxid);
    this.#position = { zxid, origin, runs: Math.max(runs, stored.runs), at: stored.at };
    // The tree comes first here, because the database's count is the only other evidence of the loss.
    await this.#publish();
    await writer.saveCursor(namespace, this.#position);
    return { zxid, target: Math.max(this.#lost?.zxid ?? 0, restoredZxid) };
  }

  /** Call after a commit. A run also stands for its earlier runs, which a crashed archiver may not have counted. */
  count(runs: readonly ReadRun[]): void {
    for (const { taskId, run, created } of runs)
      this.#ahead.set(`${taskId} ${created.zxid}`, { zxid: created.zxid, at: created.at, runs: 1 + Math.max(0, run) });
    if (this.#ahead.size <= AHEAD_MAX) return;
    // Only a long listing gets this far ahead, and the cursor passes all of it at once.
    const merged = this.#sumUpTo(Number.POSITIVE_INFINITY);
    this.#ahead.clear();
    this.#ahead.set('merged', merged);
  }

  /** Stores the cursor: in the database first, so that the tree never claims more than the database has committed. */
  async advance(zxid: number): Promise<void> {
    const { writer, namespace, clock, wake } = this.#context;
    if (zxid === this.#position.zxid && this.#problem === undefined) return;
    if (Math.abs(clock.now() - this.#writtenAt) < WRITE_INTERVAL_MS) return wake();
    if (this.#lost !== undefined && zxid >= this.#lost.zxid) await this.#settleLoss(this.#lost);
    const [before, passed] = [this.#position, this.#sumUpTo(zxid)];
    const position = { ...before, zxid, runs: before.runs + passed.runs, at: passed.at || before.at };
    await writer.saveCursor(namespace, position);
    await this.#publish(position);
    this.#position = position;
    for (const [key, tally] of this.#ahead) if (tally.zxid <= zxid) this.#ahead.delete(key);
  }

  /** Tells readers why archiving has stopped. The next `advance` clears it. */
  async reportProblem(problem: string): Promise<void> {
    this.#problem = problem;
    const { inTree } = await this.#readTree();
    if (inTree.problem !== problem) await this.#writeTree({ ...inTree, problem });
  }

  /** Runs that finished between the last archived one and a restore of the coordinators have left no trace. */
  async #reportRestore(stored: StoredCursor | undefined): Promise<number> {
    const { client, layout, reportGap } = this.#context;
    const znode = await client.getData(layout.restored).catch(ignoreCodes('no_node'));
    if (znode === undefined) return 0;
    // The znode is empty until a primary has handled the restore.
    const restore = decodeHistoryRecord('restore', znode.data) ?? { zxid: znode.stat.mzxid, at: znode.stat.mtime };
    if (stored !== undefined && Math.max(stored.zxid, stored.origin) < restore.zxid) {
      const period = this.#toPeriod(stored.at, restore.at);
      await reportGap({ reason: 'retention', cause: 'coordinators_restored', ...period, count: 0 });
    }
    return restore.zxid;
  }

  async #settleLoss(lost: Tally): Promise<void> {
    const count = lost.runs - this.#sumUpTo(lost.zxid).runs;
    const period = this.#toPeriod(this.#position.at, lost.at);
    if (count > 0) await this.#context.reportGap({ reason: 'retention', cause: 'database_restored', ...period, count });
    this.#lost = undefined;
  }

  #toPeriod(after: number, to: number): { readonly from: number; readonly to: number } {
    return { from: Math.max(0, Math.min(after, to) - FINISH_LEAD_MS, to - this.#context.retention.retainMs), to };
  }

  #sumUpTo(zxid: number): Tally {
    const sum = { zxid: 0, runs: 0, at: 0 };
    for (const tally of this.#ahead.values()) {
      if (tally.zxid > zxid) continue;
      sum.zxid = Math.max(sum.zxid, tally.zxid);
      sum.at = Math.max(sum.at, tally.at);
      sum.runs += tally.runs;
    }
    return sum;
  }

  async #readTree(): Promise<{ readonly inTree: HistoryCursor; readonly writtenAt: number; readonly isNew: boolean }> {
    const znode = await this.#context.client.getData(this.#context.paths.cursor);
    const [record, origin] = [decodeHistoryRecord('cursor', znode.data), znode.stat.czxid];
    const inTree = { ...(record?.origin === origin && record), zxid: toArchivedZxid(znode), origin };
    return { inTree, writtenAt: znode.stat.mtime, isNew: (record?.zxid ?? 0) === 0 };
  }

  async #publish({ zxid, origin, runs } = this.#position): Promise<void> {
    await this.#writeTree({ zxid, origin, runs, lost: this.#lost });
    this.#problem = undefined;
  }

  async #writeTree(cursor: HistoryCursor): Promise<void> {
    const { paths, write, clock } = this.#context;
    await write({ op: 'setData', path: paths.cursor, data: encodeHistoryRecord(cursor) });
    this.#writtenAt = clock.now();
  }
}
