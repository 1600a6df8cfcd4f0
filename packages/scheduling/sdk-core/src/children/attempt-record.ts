import type { Coordination, RequestOptions } from '@reeve/client';
import { type FamilyTask, openFamily, type PageWriter, readFamilyTask, writePages } from '@reeve/task-store';
import type { FamilyEntry, FamilyRecord, RecordPage, TaskId } from '@reeve/tasks';
import { untilAborted } from '../connection/call.ts';
import type { Session } from '../connection/session-access.ts';
import { unknownTaskError } from '../results/task-result.ts';

interface Attempt {
  readonly taskId: TaskId;
  /** Aborted when the attempt ends. */
  readonly signal: AbortSignal;
}

/** The family record of a workflow or durable task, for one of its attempts. Its requests last as long as the attempt. */
export class AttemptRecord {
  /** As the attempt has found it. A workflow adds its own entries. */
  readonly record: FamilyRecord;
  readonly parent: FamilyTask;
  readonly #session: Session;
  readonly #writer: PageWriter;
  readonly #signal: AbortSignal;

  private constructor(
    session: Session,
    opened: { parent: FamilyTask; record: FamilyRecord; writer: PageWriter },
    signal: AbortSignal,
  ) {
    this.record = opened.record;
    this.parent = opened.parent;
    this.#session = session;
    this.#writer = opened.writer;
    this.#signal = signal;
  }

  /** Creates the record if there is none. @throws ReeveError */
  static async open(session: Session, { taskId, signal }: Attempt): Promise<AttemptRecord> {
    const { layout } = session;
    const open = async (client: Coordination, request: RequestOptions) => {
      // This worker's server may not have seen the last writes of the previous attempt.
      const [, parent] = await Promise.all([
        client.sync(layout.root, request),
        readFamilyTask({ client, layout }, taskId, request),
      ]);
      if (parent === undefined) throw unknownTaskError(taskId);
      return { parent, ...(await openFamily({ client, layout }, parent, request)) };
    };
    const opened = await session.connection.run(open, untilAborted(signal));
    return new AttemptRecord(session, opened, signal);
  }

  /** Splits entries into pages. Pages sort in the order of the calls, whenever they are written. */
  toPages(entries: readonly FamilyEntry[]): readonly RecordPage[] {
    return this.#writer.toPages(entries);
  }

  async write(pages: readonly RecordPage[]): Promise<void> {
    if (pages.length === 0) return;
    const { connection, layout } = this.#session;
    const limits = untilAborted(this.#signal);
    await connection.run((client, request) => writePages({ client, layout }, pages, request), limits);
  }
}
