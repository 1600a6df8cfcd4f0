import { ignoreCodes } from '@reeve/base';
import type { TransactionPart, Watch } from '@reeve/client';
import { decodeHistoryRecord, encodeHistoryRecord, type HistoryErasure, NAMESPACE_DEFAULT } from '@reeve/tasks';
import type { NamespaceContext } from './namespace-context.ts';
import { listReceipts, type Receipt, toReceiptPath } from './receipts.ts';

/** The limits of the completed erasures in the tree. */
const RECEIPTS_MAX = 2_000;
const RECEIPT_TASKS_MAX = 100_000;

/** Carries out the erasures of one namespace, and repeats those that the database has lost. */
export class Eraser {
  readonly #context: NamespaceContext;
  readonly #stopListening: () => void;
  #watch: Watch | undefined;
  #hasChanged = true;
  /** The writer's epoch in which all erasures were last complete. */
  #epoch: number | undefined;
  /** Oldest first. */
  #receipts: Receipt[] = [];
  #serial = 0;
  /** What the current call of `run` has carried out. */
  #erased: HistoryErasure[] = [];

  constructor(context: NamespaceContext) {
    this.#context = context;
    this.#stopListening = context.client.onSession(() => this.#onChanged());
  }

  /** Whether erasures must run before any more runs are stored: a deleted id or name may be in use again. */
  get mayHaveWork(): boolean {
    return this.#hasChanged || this.#epoch !== this.#context.writer.epoch;
  }

  /**
   * Carries out the erasures that were requested before the call, and returns them. Returns `more` if it has done only a
   * part of a large one.
   */
  async run(): Promise<readonly HistoryErasure[] | 'more'> {
    const { client, paths, wake } = this.#context;
    this.#watch ??= await client.watch(paths.erasures, 'persistent', () => this.#onChanged());
    if (!this.mayHaveWork) return [];
    this.#erased = [];
    if ((await this.#completeAll()) === 'done') return this.#erased.splice(0);
    wake();
    return 'more';
  }

  async stop(): Promise<void> {
    this.#stopListening();
    await this.#watch?.close();
  }

  #onChanged(): void {
    this.#hasChanged = true;
    this.#context.wake();
  }

  async #completeAll(): Promise<'more' | 'done'> {
    const { client, paths, writer } = this.#context;
    const isCurrent = this.#epoch === writer.epoch;
    this.#hasChanged = false;
    this.#epoch = undefined;
    if (!isCurrent && (await this.#replay()) === 'more') return 'more';
    for (const name of (await client.getChildren(paths.erasures)).toSorted()) {
      if ((await this.#complete(`${paths.erasures}/${name}`)) === 'more') return 'more';
    }
    this.#epoch = writer.epoch;
    return 'done';
  }

  /**
   * Repeats the erasures that a restored database lacks. This cannot hit a newer task with the same id, because the
   * database also lacks everything that came after the erasure.
   */
  async #replay(): Promise<'more' | 'done'> {
    const { client, paths, writer, namespace } = this.#context;
    this.#receipts = await listReceipts(client, paths);
    this.#serial = await writer.readLastErasure(namespace);
    for (const receipt of this.#receipts.filter(({ serial }) => serial > this.#serial)) {
      const erasure = this.#decode((await client.getData(toReceiptPath(paths, receipt))).data);
      if (erasure !== undefined && (await this.#erase(erasure, receipt.serial)) === 'more') return 'more';
    }
    return 'done';
  }

  async #complete(path: string): Promise<'more' | 'done'> {
    const { client, logger, write } = this.#context;
    const znode = await client.getData(path).catch(ignoreCodes('no_node'));
    if (znode === undefined) return 'done';
    const request = this.#decode(znode.data);
    if (request === undefined)
      logger.warn({ event: 'history_erasure_invalid', path }, 'discarding an invalid erasure request');
    const erasure = request && (await this.#applyCutOff(request));
    if (erasure !== undefined) {
      if ((await this.#erase(erasure, this.#serial + 1)) === 'more') return 'more';
      await this.#addReceipt(erasure);
    }
    // Delete only the version that was read. If a client has added tasks to the request since, it is processed again.
    const deleted = write({ op: 'delete', path, version: znode.stat.version });
    return (await deleted.then(() => 'done' as const, ignoreCodes('bad_version'))) ?? 'more';
  }

  /** Returns what is left to erase, if anything. The receipt has no cut-off, so that a repeat erases the same tasks. */
  async #applyCutOff(request: HistoryErasure): Promise<HistoryErasure | undefined> {
    if (!('taskIds' in request) || request.finishedUntil === undefined) return request;
    const { writer, namespace } = this.#context;
    const taskIds = await writer.dropFinishedAfter(namespace, request.taskIds, request.finishedUntil);
    return taskIds.length === 0 ? undefined : { taskIds };
  }

  /** The operators of one namespace must not erase another. */
  #decode(data: Buffer | null): HistoryErasure | undefined {
    const erasure = decodeHistoryRecord('erasure', data);
    return erasure && ('taskIds' in erasure || this.#context.namespace === NAMESPACE_DEFAULT) ? erasure : undefined;
  }

  async #erase(erasure: HistoryErasure, serial: number): Promise<'more' | 'done'> {
    const { writer, namespace } = this.#context;
    if ('taskIds' in erasure) await writer.eraseTasks(namespace, erasure.taskIds);
    else if ((await writer.eraseNamespace(erasure.namespace)) === 'more') return 'more';
    await writer.saveLastErasure(namespace, serial);
    this.#serial = serial;
    this.#erased.push(erasure);
    return 'done';
  }

  async #addReceipt(erasure: HistoryErasure): Promise<void> {
    const { paths, write, logger, namespace } = this.#context;
    const receipt = { serial: this.#serial, tasks: 'taskIds' in erasure ? erasure.taskIds.length : 1 };
    const kept = [...this.#receipts, receipt];
    const parts: TransactionPart[] = [
      { op: 'create', path: toReceiptPath(paths, receipt), data: encodeHistoryRecord(erasure) },
    ];
    let tasks = kept.reduce((sum, one) => sum + one.tasks, 0);
    while (kept.length > RECEIPTS_MAX || tasks > RECEIPT_TASKS_MAX) {
      const oldest = kept.shift() as Receipt;
      tasks -= oldest.tasks;
      parts.push({ op: 'delete', path: toReceiptPath(paths, oldest) });
    }
    try {
      if (this.#receipts.length === 0)
        await write({ op: 'create', path: paths.erased }).catch(ignoreCodes('node_exists'));
      await write(...parts);
      this.#receipts = kept;
    } catch (error) {
      // Until the roles are applied again, the ACLs may deny the receipt, so continue without one.
      ignoreCodes('no_auth')(error);
      logger.warn(
        { event: 'history_erasure_unrecorded', namespace },
        'cannot record an erasure; it will not be repeated after a restore of the database',
      );
    }
  }
}

export function erasesNamespace(erasures: readonly HistoryErasure[], name: string): boolean {
  return erasures.some((erasure) => 'namespace' in erasure && erasure.namespace === name);
}
