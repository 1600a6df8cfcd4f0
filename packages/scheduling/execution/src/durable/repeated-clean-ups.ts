import { eachLimited, ignoreCodes } from '@reeve/base';
import type { TaskReport } from '@reeve/sdk/in-handler';
import type { JournalEntry, TaskId } from '@reeve/tasks';
import {
  buildEffectCheck,
  type EarlierRuns,
  isHandlerStep,
  isInherited,
  ORDER_PREFIX,
  toChildEntryName,
  toRepeatedChildKey,
} from '@reeve/tasks/journal';
import type { CallHistory } from './call-history.ts';
import { isInterrupted } from './durable-waits.ts';
import type { Journal } from './journal.ts';
import type { JournalEntries } from './journal-entries.ts';
import { toHash } from './order-log.ts';
import type { PastCall } from './past-call.ts';
import type { Suspender } from './suspender.ts';

const READS_IN_FLIGHT = 16;

/** The members of `Replay` that this file uses. */
interface RetryPass {
  readonly history: CallHistory;
  readonly journal: Journal;
  readonly entries: JournalEntries;
  readonly suspender: Suspender;
  readonly over: { readonly aborted: boolean };
  readonly order: { readonly lastDelivered: number };
  readonly isCleaningUp: boolean;
}

interface ChildKey {
  readonly childKey: string;
}

interface Child {
  readonly taskId: TaskId;
  describe(): Promise<TaskReport>;
}

interface Submitter<T> {
  send(options: ChildKey): Promise<T>;
  /** Does nothing if the child has succeeded, is unfinished or is detached. */
  retry(childKey: string): Promise<void>;
}

type FirstChild = EarlierRuns['children'][number];

/** The latest decision about a child of a clean-up. */
interface ChildRecord extends ChildKey {
  /** The run that has decided, counted from 1. */
  readonly run: number;
  /** The number of the last outcome before the submit. */
  readonly order: number;
}

/**
 * Decides which clean-ups of earlier runs a manual retry runs again: those that it reaches in a `catch` or `finally`
 * block, in reaction to a new outcome and not a replayed one. In a loop that unlocks each item, that is only the item
 * which the retry has repeated.
 */
export class RepeatedCleanUps {
  readonly #pass: RetryPass;
  readonly #earlier: EarlierRuns;
  readonly #certain: ReadonlySet<number>;
  readonly #named: ReadonlySet<number>;
  /** The children that this run has submitted or found as its clean-up. */
  readonly #children = new Set<TaskId>();
  /** The children with an `undo`, whose success leaves nothing for a clean-up to reverse. */
  readonly #undoable = new Set<TaskId>();
  /** The other children whose outcomes the handler has not received. The retry may have run any of them again. */
  readonly #unsettled = new Map<TaskId, Child>();
  /** The highest number of an outcome at the time when the handler last received a result of an earlier run. */
  #lastOld: number;
  /** Whether a child has succeeded in this run. */
  #hasChildSucceeded = false;

  constructor(pass: RetryPass, earlier: EarlierRuns) {
    this.#pass = pass;
    this.#earlier = earlier;
    this.#certain = new Set(earlier.cleanUp);
    this.#named = new Set([...earlier.cleanUp, ...earlier.suspected]);
    this.#lastOld = earlier.lastOrder;
  }

  /** Call it before `findGeneration`, and await the promise if there is one. */
  prepareStep(name: string): Promise<void> | undefined {
    const entry = this.#pass.entries.find(name);
    const isCleanUp = entry !== undefined && (this.#named.has(entry.order ?? 0) || this.#isLeftOpen(entry));
    return isCleanUp ? this.#readUnsettled() : undefined;
  }

  /** Forgets the children that this run has neither submitted nor retried, or that were cancelled before they began. */
  #readUnsettled(): Promise<void> | undefined {
    if (!this.#pass.isCleaningUp || this.#unsettled.size === 0) return undefined;
    const read = async (child: Child) => {
      const report = await child.describe().catch(ignoreCodes('task_unknown'));
      if (report === undefined) return;
      const { spec, retried, status } = report;
      if ((retried?.at ?? spec.submittedAt) <= this.#earlier.endedAt || status?.attempts === 0)
        this.#unsettled.delete(child.taskId);
    };
    return this.#pass.suspender.work(() => eachLimited([...this.#unsettled.values()], READS_IN_FLIGHT, read));
  }

  /** Whether an earlier retry began to repeat this clean-up and did not finish. */
  #isLeftOpen(entry: JournalEntry): boolean {
    return entry.state === 'pending' && isRepeated(entry) && isInherited(entry, this.#earlier);
  }

  /**
   * Returns the generation with which a recorded step starts over, or undefined if its record stands. A clean-up keeps its
   * idempotency key unless there is something new to reverse, so that a provider does not refund one charge twice.
   */
  findGeneration(entry: JournalEntry, call: PastCall): number | undefined {
    const { order = this.#earlier.lastOrder, generation = 0 } = entry;
    if (this.#isLeftOpen(entry)) return this.#hasEffectSince(order, call) ? generation + 1 : undefined;
    if (!this.#repeatsStep(entry, call)) return undefined;
    return this.#hasEffectSince(order, call) ? generation + 1 : generation;
  }

  /**
   * Whether work other than a clean-up has had, or may have had, an effect after the outcome with this number. A step or child
   * with an `undo` does not count: a retry that only reserves a seat again must not refund the kept charge a second time.
   */
  #hasEffectSince(since: number, call: PastCall): boolean {
    const { history, entries, isCleaningUp } = this.#pass;
    const { children, submits = 0 } = this.#earlier;
    const submitted = history.children.filter(
      (key) => !children.some((child) => child.key === key) && !entries.isUndoableChild(key),
    ).length;
    if (this.#hasChildSucceeded || submitted > submits || (isCleaningUp && this.#unsettled.size > 0)) return true;
    const mayHaveEffect = buildEffectCheck(entries.all);
    const hasEffect = (entry: JournalEntry) => {
      const { order = 0, state, undoable, failedTries = [] } = entry;
      if (order <= since || undoable || !isHandlerStep(entry) || this.#named.has(order) || isRepeated(entry))
        return false;
      return state === 'succeeded' || failedTries.some(({ error }) => error.code === 'timed_out');
    };
    const isCutOff = (other: PastCall) => {
      const entry = entries.find(other.step ?? '');
      const isUnfinished =
        entry === undefined || entry.state === 'pending' || (isInterrupted(entry) && mayHaveEffect(entry.name));
      return isUnfinished && !entry?.undoable && (other.endedAt !== undefined || !history.isBeside(other, call));
    };
    return entries.all.some(hasEffect) || history.listStepsBefore(call).some(isCutOff);
  }

  #repeatsStep({ order = 0 }: JournalEntry, call: PastCall): boolean {
    if (!this.#named.has(order) || !this.#isReacting) return false;
    const place = this.#pass.history.findPlace(call);
    if (!this.#certain.has(order)) return place === 'clean-up';
    return place === 'unknown' ? this.#pass.isCleaningUp : place !== 'plain';
  }

  /** Submits a child, under the key that this run has to use for it. */
  async submit<T extends Child>(call: PastCall, options: ChildKey, submitter: Submitter<T>): Promise<T> {
    const isReacting = this.#isReacting;
    const first = this.#earlier.children.find(({ key }) => key === options.childKey);
    const isCleanUp = first !== undefined && this.#isInCleanUp(call);
    const repeats = isCleanUp && isReacting;
    // A child with an `undo` has an entry, which gives it a new key once it has been undone.
    const hasEntry = this.#pass.entries.find(toChildEntryName(options.childKey)) !== undefined;
    const childKey =
      isCleanUp &&
      !hasEntry &&
      (repeats ? await this.#chooseKey(call, first, submitter) : this.#findRecord(first).childKey);
    const child = await submitter.send(childKey === false ? options : { ...options, childKey });
    if (repeats) this.#children.add(child.taskId);
    if (this.#pass.entries.isUndoableChild(options.childKey)) this.#undoable.add(child.taskId);
    else if (first === undefined) this.#unsettled.set(child.taskId, child);
    // A replayed submit can get a new outcome number, which must not be mistaken for a new outcome.
    if (!isReacting) this.#onOldResult();
    return child;
  }

  /** A `catch` block that does not throw is a fallback, unless it has caught the cancellation. */
  #isInCleanUp(call: PastCall): boolean {
    const place = this.#pass.history.findPlace(call);
    return place === 'clean-up' || (place === 'catch' && this.#pass.history.followsInterruption(call));
  }

  /**
   * A child gets a new key, and so a new id, when a step would get a new idempotency key. The choice is recorded, because
   * a replay also sees the effects that have followed it.
   */
  async #chooseKey(call: PastCall, first: FirstChild, submitter: Submitter<unknown>): Promise<string> {
    const { entries, journal, suspender, order, over } = this.#pass;
    const run = this.#earlier.count + 1;
    const last = this.#findRecord(first);
    if (last.run === run || over.aborted) return last.childKey;
    await this.#readUnsettled();
    const childKey = this.#hasEffectSince(last.order, call) ? toRepeatedChildKey(first.key, run) : last.childKey;
    if (childKey === last.childKey) await suspender.work(() => submitter.retry(childKey));
    if (over.aborted) return childKey;
    const value: ChildRecord = { childKey, run, order: order.lastDelivered };
    await suspender.work(() =>
      entries.record({ name: toRecordName(first), kind: 'step', state: 'succeeded', value, startedAt: journal.now() }),
    );
    return childKey;
  }

  #findRecord(first: FirstChild): ChildRecord {
    const record = this.#pass.entries.find(toRecordName(first))?.value as ChildRecord | undefined;
    return record ?? { childKey: first.key, run: 1, order: first.order };
  }

  /** Call it when the handler receives the outcome of a step. */
  onStepOutcome({ order = 0 }: JournalEntry): void {
    if (order <= this.#earlier.lastOrder && !this.#named.has(order)) this.#onOldResult();
  }

  /** Call it when the handler receives the outcome of a child. */
  onChildResult(
    finishedAt: number,
    { taskIds = [], hasFailed }: { readonly taskIds: readonly TaskId[] | undefined; readonly hasFailed: boolean },
  ): void {
    for (const taskId of taskIds) this.#unsettled.delete(taskId);
    if (taskIds.length > 0 && taskIds.every((taskId) => this.#children.has(taskId))) return;
    if (finishedAt < this.#earlier.endedAt) this.#onOldResult();
    else if (taskIds.some((taskId) => !this.#undoable.has(taskId)))
      this.#hasChildSucceeded ||= taskIds.length > 1 || !hasFailed;
  }

  #onOldResult(): void {
    this.#lastOld = Math.max(this.#lastOld, this.#pass.order.lastDelivered);
  }

  get #isReacting(): boolean {
    return this.#pass.isCleaningUp || this.#pass.order.lastDelivered > this.#lastOld;
  }
}

function toRecordName({ key }: FirstChild): string {
  return `${ORDER_PREFIX}of clean-up ${toHash(key)}`;
}

/**
 * Whether the entry is a repeated clean-up. An undone step that runs again has a generation too, but is marked as
 * `undoable`.
 */
function isRepeated({ generation, undoable }: JournalEntry): boolean {
  return generation !== undefined && undoable === undefined;
}
