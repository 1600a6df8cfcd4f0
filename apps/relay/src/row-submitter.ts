import { codeOf } from '@reeve/base';
import { newTaskId } from '@reeve/sdk';
import {
  Emitter,
  FinalStatuses,
  LargeValues,
  ReconnectingClient,
  SubmittedTask,
  Submitter,
  toReceiptPath,
} from '@reeve/sdk-core/relaying';
import { existAll, readOutboxJoins } from '@reeve/task-store';
import { isSerialKey, type Layout, type TaskId } from '@reeve/tasks';
import type { FencedWriter } from './fenced-writer.ts';
import { OutboxError } from './outbox-error.ts';
import { type Refusal, readFacts } from './page.ts';
import type { EmitRow, Row, SignalRow, TaskRow } from './parse-row.ts';
import { toTaskId } from './receipts.ts';

/** The deadline of each request to Reeve. */
export const REQUEST = { timeoutMs: 10_000 } as const;

/** The codes and reasons of errors that no row has caused. They end the term. */
const OUTAGES: ReadonlySet<string | undefined> = new Set([
  ...['deposed', 'deadline_exceeded', 'aborted', 'closed', 'unreachable', 'no_auth', 'auth_failed', 'task_contended'],
  ...[
    'history_unavailable',
    'not_initialised',
    'not_initialisable',
    'namespace_unknown',
    'namespace_deleting',
    'uniques_missing',
    'notices_missing',
  ],
]);

/** Submits rows through the SDK, on the client of one term. */
export class RowSubmitter {
  readonly #writer: FencedWriter;
  readonly #layout: Layout;
  readonly #connection: ReconnectingClient;
  readonly #submitter: Submitter;
  readonly #emitter: Emitter;
  readonly #finalStatuses: FinalStatuses;

  constructor(writer: FencedWriter, { layout, connect, tls }: SubmitTarget) {
    const open = () => Promise.reject(new OutboxError({ code: 'deposed' }, 'The session of the relay has ended'));
    this.#writer = writer;
    this.#layout = layout;
    this.#connection = new ReconnectingClient({
      client: writer.client,
      open,
      connect,
      tls,
      root: layout.root,
      ...REQUEST,
    });
    this.#submitter = new Submitter(this.#connection, layout, () => undefined);
    this.#emitter = new Emitter(this.#connection, layout);
    this.#finalStatuses = new FinalStatuses(this.#connection, layout);
  }

  /** Gives each row of a run a receipt, unless it or an earlier one is refused. Rejects if the term has to end. */
  async submit(run: readonly Row[]): Promise<readonly Refusal[]> {
    const refusals = await this.#send(run);
    await this.#writer.drain();
    const outage = refusals.find(({ error }) => OUTAGES.has(codeOf(error)) || OUTAGES.has(readFacts(error).reason));
    if (outage !== undefined) throw outage.error;
    return refusals;
  }

  /** Stores one byte, which is collected like the blob of any failed submit. Other errors are left for a real submit to judge. */
  async isBlobStoreDown(signal: AbortSignal): Promise<boolean> {
    const values = LargeValues.of({ connection: this.#connection, layout: this.#layout });
    try {
      await values.store(0, { taskId: newTaskId(), what: 'payload', inlineMax: 0 }, { ...REQUEST, signal });
      return false;
    } catch (error) {
      return codeOf(error) === 'blob_store_unavailable';
    }
  }

  close(): Promise<void> {
    return this.#connection.close();
  }

  #send(run: readonly Row[]): Promise<readonly Refusal[]> {
    if (run[0]?.kind === 'signal') return this.#sendSignals(run as readonly SignalRow[]);
    return run[0]?.kind === 'emit'
      ? this.#emitAll(run as readonly EmitRow[])
      : this.#submitTasks(run as readonly TaskRow[]);
  }

  async #emitAll(rows: readonly EmitRow[]): Promise<readonly Refusal[]> {
    const duplicates: EmitRow[] = [];
    const emit = async (row: EmitRow): Promise<readonly Refusal[]> => {
      this.#writer.expect(`emit:${toReceiptPath(this.#layout, row.request)}`, row);
      try {
        await this.#emitter.emit(row.request, { by: row.by, trace: row.trace });
        if (!this.#writer.receipted.has(row.seq)) duplicates.push(row);
        return [];
      } catch (error) {
        return [{ rows: [row], error }];
      }
    };
    const emitEach = async ([event, own]: readonly [string, readonly EmitRow[]]) => {
      // Each emit reports an error again.
      const targets = own.length === 1 ? [] : await this.#emitter.listTargets(event).catch(() => undefined);
      if (targets?.every(({ keys }) => !keys.some(isSerialKey))) return (await Promise.all(own.map(emit))).flat();
      for (const row of own) {
        const refusals = await emit(row);
        if (refusals.length > 0) return refusals;
      }
      return [];
    };
    const refusals = await Promise.all([...Map.groupBy(rows, ({ request }) => request.event)].map(emitEach));
    await this.#writer.record(
      duplicates.map(({ seq, id }) => ({ seq, id })),
      REQUEST,
    );
    return refusals.flat();
  }

  async #submitTasks(rows: readonly TaskRow[]): Promise<readonly Refusal[]> {
    const writer = this.#writer;
    for (const row of rows) writer.expect(row.kind === 'task' ? `task:${row.task.taskId}` : 'signal', row);
    const tasks = rows.map(({ task }) => task);
    const outcome = await this.#submitter.submitPrepared(tasks, REQUEST).catch((error: unknown) => ({ error }));
    if ('error' in outcome) return [{ rows, error: outcome.error }];
    const unwritten = rows.flatMap(({ seq, id }, at) => {
      const placed = outcome[at];
      return writer.receipted.has(seq) ? [] : { seq, id, joined: placed?.how === 'joined' ? placed.taskId : undefined };
    });
    await writer.record(unwritten, REQUEST);
    return [];
  }

  /** Signals different tasks concurrently, and each task in order. */
  async #sendSignals(rows: readonly SignalRow[]): Promise<readonly Refusal[]> {
    const joins = await this.#findJoins(rows.map(({ target }) => target));
    const byTask = Map.groupBy(rows, ({ target }) => joins.get(target) ?? target);
    return (await Promise.all([...byTask].map(([taskId, own]) => this.#sendInOrder(taskId, own)))).flat();
  }

  async #sendInOrder(taskId: TaskId, rows: readonly SignalRow[]): Promise<readonly Refusal[]> {
    const context = { connection: this.#connection, layout: this.#layout, finalStatuses: this.#finalStatuses };
    const task = new SubmittedTask(taskId, { ...context, acceptsSenderKeys: true }, 'found');
    for (const row of rows) {
      this.#writer.expect(`signal:${taskId}`, row);
      try {
        await task.sendSignal(row.name, row.payload, { ...row.options, ...REQUEST });
      } catch (error) {
        return [{ rows: [row], error }];
      }
      if (!this.#writer.receipted.has(row.seq)) await this.#writer.record([{ seq: row.seq, id: row.id }], REQUEST);
    }
    return [];
  }

  /** Maps the ids of rows that have no task of their own to the tasks that they have joined. */
  async #findJoins(taskIds: readonly TaskId[]): Promise<ReadonlyMap<TaskId, TaskId>> {
    const [{ client, receipted }, layout] = [this.#writer, this.#layout];
    const paths = taskIds.map((taskId) => layout.task(taskId));
    const [stored, exists] = await Promise.all([
      readOutboxJoins({ client, layout }, taskIds, REQUEST),
      existAll(client, paths, REQUEST),
    ]);
    const joins = new Map<TaskId, TaskId>();
    for (const [at, holder] of stored.entries()) if (holder && !exists[at]) joins.set(taskIds[at] as TaskId, holder);
    for (const { id, joined } of receipted.values()) if (joined !== undefined) joins.set(toTaskId(id), joined);
    return joins;
  }
}

export interface SubmitTarget extends Pick<ConstructorParameters<typeof ReconnectingClient>[0], 'connect' | 'tls'> {
  readonly layout: Layout;
}
