import { toFailure } from '@reeve/attempts/attempt/attempt-result';
import { toTaskError } from '@reeve/attempts/attempt/task-error';
import type { CallLimits } from '@reeve/attempts/handler/call-limits';
import { CANCELLATION_NOTICE_MS } from '@reeve/attempts/handler/cancellation-notice';
import type { Submission, SubmittedHandler } from '@reeve/attempts/handler/child-submitter';
import { ChildTask } from '@reeve/attempts/handler/child-task';
import { AttemptError } from '@reeve/attempts/handler/failed-attempt';
import { misuse } from '@reeve/attempts/journal/misuse-error';
import { copyArgument, deferred, ignoreCodes } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import { JOIN_PREFIX, JOINED_STATUS_PREFIX, listCommits, toRunKey } from '@reeve/run-log';
import type { DurableChildOptions } from '@reeve/sdk-core/handlers';
import {
  type CancelOptions,
  type ChildActivity,
  type ChildPlacement,
  decodeResult,
  findUnusableKey,
  quoteValue,
  ReeveError,
  type RetryOptions,
  takeOptions,
  unwrapResult,
} from '@reeve/sdk-core/in-handler';
import type { JournalEntry, TaskId, TaskStatus } from '@reeve/tasks';
import { findCanceller } from '@reeve/tasks/canceller';
import { AWAITED_TASKS_MAX, toChildEntryName, toChildLabel } from '@reeve/tasks/journal';
import { checkFlags } from '../calls/arguments.ts';
import type { Call } from '../calls/call.ts';
import type { DurablePass } from '../engine/durable-pass.ts';
import { StepExecution } from '../steps/step-execution.ts';
import { FailedUndos } from '../undo/failed-undos.ts';
import { findChildId, type ParentPass, toUndoOptions, undoChild } from '../undo/undoable-child.ts';
import { mapFromBothEnds } from './both-ends.ts';
import { ChildLog } from './child-log.ts';
import { ChildOutcomes, type Fetched, type KnownOutcome, type Placed } from './child-outcomes.ts';
import { ChildWaits } from './child-waits.ts';
import { restoreStatus, summarizeChild } from './failure-summaries.ts';
import { settleItems } from './settle-items.ts';

interface Parent extends ParentPass {
  readonly log: ChildLog;
  readonly outcomes: ChildOutcomes;
  readonly waits: ChildWaits;
  readonly failedUndos: FailedUndos;
  /** Whether a timer, backoff or signal wait may have ended while the task was not running. A child that finished earlier still wins against it. */
  readonly hasOverdueWait: boolean;
}

/** The arguments of `context.submit()`. */
interface SubmitRequest {
  readonly handler: SubmittedHandler;
  readonly payload: unknown;
  readonly options: DurableChildOptions | undefined;
}

interface ChildKeys {
  /** The key under which it is submitted. */
  readonly key: string;
  /** The one that the handler has passed. */
  readonly childKey: string;
  /** Whether it has another encryption key than its encrypted parent. That key may be erased while the parent runs. */
  readonly hasOwnCipher: boolean;
}

type Statuses = Readonly<Partial<Record<TaskId, TaskStatus>>>;

interface StatusRequest extends KnownOutcome {
  readonly call: Call;
  readonly group?: object;
}

/**
 * Implements `context.submit()` and `context.all()`. The id of a child derives from its key, and it is
 * kept as long as its parent. A task that a submit has joined is not a child, so its id and its status are recorded.
 */
export class DurableChildren {
  readonly #parent: Parent;
  readonly #keys = new Set<string>();

  constructor(options: ParentPass) {
    const { pass } = options;
    const now = pass.journal.now();
    const hasOverdueWait = pass.entries.all.some(
      ({ kind, state, wakeAt = Number.POSITIVE_INFINITY }) =>
        state === 'pending' && (kind === 'signal' || wakeAt <= now),
    );
    const waits = new ChildWaits(pass, options.submitter);
    const failedUndos = new FailedUndos(pass);
    const [log, outcomes] = [new ChildLog(pass), new ChildOutcomes(pass)];
    this.#parent = { ...options, log, outcomes, waits, failedUndos, hasOverdueWait };
  }

  /** Whether no earlier attempt can have received the latest outcome, if that is about a child and had no record. */
  async isNewOutcome(loadedAt: number): Promise<boolean | undefined> {
    const { outcomes, pass, submitter } = this.#parent;
    const { order, value, at } = outcomes.lastPlaced ?? {};
    if (order !== pass.order.latest.order) return undefined;
    const placement = value as ChildPlacement | undefined;
    if (at === undefined) return placement?.how === 'submitted' && placement.isReplayed !== true;
    const activity = (await submitter.call({ do: 'read_activity', knownKeys: [...this.#keys] })) as ChildActivity;
    return activity.lastSubmitAt === undefined && at >= (activity.lastAttemptEndedAt ?? loadedAt);
  }

  /**
   * A parent may have tens of thousands of these calls open. Each `async` function on their path would add about a
   * kilobyte to every one.
   *
   * @throws MisuseError
   */
  submit(call: Call, { handler, payload, options: passed }: SubmitRequest): Promise<DurableChild> {
    const options = passed ?? ({} as DurableChildOptions);
    const { pass, outcomes, steps, log } = this.#parent;
    const { detach = false, repeatable = false, undo, ...given } = options;
    const handlerName = typeof handler === 'string' ? handler : handler?.name;
    const childKey = this.#claim(given.childKey, handlerName);
    checkFlags(toChildLabel(childKey), { detach, repeatable });
    if (undo !== undefined) steps.addUndo(toChildEntryName(childKey), toUndoOptions(handler, options));
    if (pass.over.aborted) return pass.interruption.hold(call);
    const record = log.open(call, childKey, { repeatable, hasUndo: undo !== undefined });
    const key = toRunKey(childKey, record.generation);
    if (key !== childKey) this.#keys.add(key);
    if (undo !== undefined) this.#parent.failedUndos.leaveToUndo(key);
    // The submit may wait for its turn, while the handler changes its objects.
    const taken = { payload: copyArgument(payload), options: copyArgument({ ...given, childKey: key }) };
    const submission = { handler, ...taken, attached: !detach };
    const place = () => request(pass, () => this.#place(key, submission, record.begin()));
    const stop = detach ? pass.over : pass.overOrHalted;
    const isHeld = () => pass.discarded.isAhead && record.state === 'unknown' && !repeatable && !call.isLate;
    const admit = async () => {
      // A crash may have lost the mark of a submit that has happened.
      if (record.state === 'unknown' && (await request(pass, () => hasChild(this.#parent, key)))) return place();
      await pass.barrier.enter(stop);
      if (isHeld()) await pass.discarded.admit(toChildEntryName(childKey), stop);
      if (!stop.aborted) return place();
      if (call.isLate) pass.interruption.refused.push(toChildEntryName(childKey));
      return undefined;
    };
    const fetch = ({ isRecorded }: KnownOutcome) =>
      isRecorded || record.state === 'begun' || (pass.barrier.isOpen && !isHeld() && !stop.aborted) ? place() : admit();
    const onPlaced = ({ order, hasFailed }: Placed) => (hasFailed ? log.receive([childKey], order) : undefined);
    const { encryptionKeyId: parentKeyId } = this.#parent;
    const hasOwnCipher = parentKeyId !== undefined && (given.encryptionKeyId ?? parentKeyId) !== parentKeyId;
    return outcomes
      .settle(call, { subject: `submit ${key}`, kind: 'submit', fetch, entry: record.entry, onPlaced })
      .then((placement) => new DurableChild(this.#parent, { key, childKey, hasOwnCipher }, placement));
  }

  async #place(
    key: string,
    submission: Submission,
    begun: Promise<void> | undefined,
  ): Promise<Fetched<ChildPlacement>> {
    const { pass, submitter } = this.#parent;
    if (begun !== undefined) await begun;
    const name = JOIN_PREFIX + key;
    let value = pass.entries.find(name)?.value as ChildPlacement | undefined;
    if (value !== undefined) return { value };
    try {
      value = await submitter.place(submission);
    } catch (error) {
      value = await this.#findSubmitted(key, error);
    }
    if (value.how === 'joined') await recordValue(pass, { name, state: 'succeeded', value });
    return { value };
  }

  async all(items: readonly unknown[]): Promise<unknown[]> {
    const { pass, log } = this.#parent;
    pass.refuseInsideStep('all()');
    if (!Array.isArray(items)) {
      throw misuse('step_invalid', 'all() requires a list of child tasks or steps, as in all([first, second]).');
    }
    const isLate = pass.isCleaningUp;
    const settled = await pass.expose(settleItems(items, checkItem));
    const children = settled.flatMap((item) =>
      item.status === 'fulfilled' && item.value instanceof DurableChild ? [item.value] : [],
    );
    const statuses: Statuses =
      children.length === 0 ? {} : await pass.track('wait', (call) => this.#awaitAll({ ...call, isLate }, children));
    try {
      return settled.map((item) => {
        if (item.status === 'rejected') throw item.reason;
        if (!(item.value instanceof DurableChild)) return item.value;
        const status = statuses[item.value.taskId];
        return status && item.value.unwrap(status);
      });
    } catch (error) {
      // The handler gets only the first failure, so its error stands for all of them.
      const steps = settled.flatMap((item) => (item.status === 'rejected' ? pass.failures.find(item.reason) : []));
      pass.failures.add(error, [
        ...new Set([...steps, ...children.flatMap(({ childKey }) => log.findFailure(childKey) ?? [])]),
      ]);
      throw error;
    }
  }

  /** If children have failed, returns only the first of them, because the handler sees no other. */
  #awaitAll(call: Call, children: readonly DurableChild[]): Promise<Statuses> {
    const group = {};
    const { log, outcomes } = this.#parent;
    let failures: readonly string[] = [];
    const fetch = async (known: KnownOutcome): Promise<Fetched<Statuses> | undefined> => {
      const [failedBefore] = known.failure ?? [];
      const awaited = failedBefore === undefined ? children : children.slice(failedBefore, failedBefore + 1);
      const statuses = await readStatuses(awaited, { call, group, ...known });
      if (statuses.includes(undefined)) return undefined;
      const pairs = awaited.map(({ taskId }, index) => [taskId, statuses[index] as TaskStatus] as const);
      const at = pairs.reduce((latest, [, { finishedAt }]) => Math.max(latest, finishedAt), 0);
      const index = pairs.findIndex(([, { outcome }]) => outcome !== 'succeeded');
      const failed = pairs[index];
      failures = awaited.flatMap(({ childKey }, nth) => (statuses[nth]?.outcome === 'succeeded' ? [] : childKey));
      return {
        value: Object.fromEntries(failed === undefined ? pairs : [failed]),
        at,
        failure: failed && summarizeChild(failed[1], { index, at }),
      };
    };
    const subject = `all ${children.map(({ key }) => JSON.stringify(key)).join()}`;
    const onPlaced = ({ order }: Placed) => log.receive(failures, order);
    const beforeFailure = async () => {
      for (const child of children.toReversed()) if (log.findFailure(child.childKey) !== undefined) await child.undo();
    };
    return outcomes.settle(call, { subject, kind: 'wait', fetch, onPlaced, beforeFailure });
  }

  /**
   * Handles a submit that was rejected as invalid, or for its encryption key. If an earlier pass has already created the child, returns it: the
   * replay's arguments do not matter, and may have become invalid since, such as a delay that is now negative.
   */
  async #findSubmitted(key: string, error: unknown): Promise<ChildPlacement> {
    const isInvalid = error instanceof ReeveError && error.code === 'invalid_task';
    if (!isInvalid && findUnusableKey(error) === undefined) throw error;
    if (!(await hasChild(this.#parent, key).catch(() => false))) throw error;
    return { taskId: await findChildId(this.#parent, key), how: 'found' };
  }

  /** @throws MisuseError */
  #claim(key: unknown, handler: unknown): string {
    this.#parent.pass.refuseInsideStep(`submit(${quoteValue(handler)})`);
    if (typeof key !== 'string' || key === '') {
      throw misuse(
        'step_invalid',
        `The child task ${quoteValue(handler)} requires a childKey that identifies it on every replay, as in submit(resize, file, { childKey: 'thumbnail' }).`,
      );
    }
    if (this.#keys.has(key)) {
      throw misuse(
        'step_duplicate',
        `The childKey ${quoteValue(key)} is used twice. Give each child its own key; in a loop, include the item's id.`,
      );
    }
    this.#keys.add(key);
    this.#parent.pass.onCall?.(toChildLabel(key));
    return key;
  }
}

/** The handle of a durable handler's child. Waiting for it can suspend the parent. */
class DurableChild extends ChildTask<unknown> {
  readonly #parent: Parent;
  readonly #keys: ChildKeys;
  #undoing: Promise<void> | undefined;

  constructor(parent: Parent, keys: ChildKeys, placement: ChildPlacement) {
    super(placement, parent.submitter, parent.submitter.codec);
    this.#parent = parent;
    this.#keys = keys;
  }

  get key(): string {
    return this.#keys.key;
  }

  get childKey(): string {
    return this.#keys.childKey;
  }

  override finished(options?: CallLimits): Promise<TaskStatus> {
    return this.#parent.pass.expose(this.#awaitStatus(options).then((status) => this.#decode(status)));
  }

  override result(options?: CallLimits): Promise<unknown> {
    return this.#parent.pass.expose(this.#awaitStatus(options).then((status) => this.unwrap(status)));
  }

  /** Returns the result, or throws the failure. If an undo in the child is open, the run fails, so that no fallback starts. */
  unwrap(status: TaskStatus): unknown {
    const { pass, log } = this.#parent;
    try {
      return unwrapResult(this.taskId, this.#decode(status));
    } catch (error) {
      pass.failures.add(error, [log.findFailure(this.childKey) ?? pass.order.lastDelivered]);
      const isOpen = status.error?.undoFailed === true && !this.joined && !pass.overOrHalted.aborted;
      if (isOpen && !pass.barrier.isBehind && !pass.collectsUndos)
        pass.fail(new AttemptError(toFailure(toTaskError(error), 'never')));
      throw error;
    }
  }

  #decode(status: TaskStatus): TaskStatus {
    return decodeResult(this.#parent.submitter.codec, status);
  }

  /** Undoes the failed child, if it has an `undo` and no `commit()` has followed its submit. */
  async undo(): Promise<void> {
    const { pass, steps } = this.#parent;
    const entry = pass.entries.find(toChildEntryName(this.childKey));
    const undo = entry?.undoable && !pass.collectsUndos ? steps.findUndo(entry.name) : undefined;
    if (entry === undefined || undo === undefined) return;
    if ((entry.order ?? 0) <= (listCommits(pass.entries.all).at(-1) ?? -1)) return;
    this.#undoing ??= undoChild(this.#parent, { entry, taskId: this.taskId, undo }).then((undone) =>
      steps.requireUndone(undone, entry.name, undefined),
    );
    await this.#undoing;
  }

  override cancel(given?: CancelOptions): Promise<void> {
    const options = copyArgument(given);
    return this.#change('cancel', () => super.cancel(options).catch(ignoreFinished));
  }

  override start(options?: CallLimits): Promise<void> {
    return this.#change('start', () => super.start(options).catch(ignoreFinished));
  }

  override retry(given?: RetryOptions): Promise<void> {
    const options = copyArgument(given);
    return this.#change('retry', () => super.retry(options));
  }

  /** Resolves to undefined if the parent's cancellation or the end of the pass interrupts the wait. */
  async readStatus(wanted: StatusRequest): Promise<TaskStatus | undefined> {
    const { pass } = this.#parent;
    const name = JOINED_STATUS_PREFIX + this.key;
    const recorded = pass.entries.find(name)?.value as TaskStatus | undefined;
    if (recorded !== undefined) return recorded;
    if (pass.over.aborted) return undefined;
    const { failure } = wanted;
    if (failure !== undefined)
      return restoreStatus(failure, (await request(pass, () => this.readStoredReport())).status);
    const status = await this.#fetchStatus(wanted);
    if (status === undefined || pass.over.aborted) return undefined;
    const state = status.outcome === 'succeeded' ? 'succeeded' : 'failed';
    if (this.joined) await request(pass, () => recordValue(pass, { name, state, value: status }));
    // A failed undo in a joined task is for that task's submitter to resolve, not for this parent.
    const record = this.joined ? undefined : this.#parent.failedUndos.planRecord(this.taskId, this.key, status);
    if (record !== undefined) await request(pass, record);
    // A failure is recorded with the order of outcomes, and a retry of the child may replace it.
    if (this.#keys.hasOwnCipher && !this.joined && state === 'succeeded')
      await request(pass, () => recordValue(pass, { name, state, value: status }));
    return status;
  }

  #awaitStatus(options: CallLimits | undefined): Promise<TaskStatus> {
    const { pass, outcomes, log } = this.#parent;
    return pass.track('wait', async (call) => {
      pass.refuseInsideStep(`The wait for child ${quoteValue(this.key)}`);
      const { timeoutMs, signal } = takeOptions(options, 'the wait for a child');
      if (timeoutMs !== undefined || signal !== undefined) {
        throw misuse(
          'step_invalid',
          `The wait for child ${quoteValue(this.key)} has a timeoutMs or signal, which a replay cannot reproduce. Remove it, and race the wait with a sleep or submit the child with a timeout.`,
        );
      }
      const fetch = async (known: KnownOutcome): Promise<Fetched<TaskStatus> | undefined> => {
        const value = await this.readStatus({ call, ...known });
        return value && { value, at: value.finishedAt, failure: summarizeChild(value) };
      };
      return outcomes.settle(call, {
        subject: `result ${this.key}`,
        kind: 'wait',
        fetch,
        onPlaced: ({ order, hasFailed }) => log.receive([this.childKey], hasFailed ? order : undefined),
        beforeFailure: () => this.undo(),
      });
    });
  }

  async #fetchStatus({ call, isRecorded, group }: StatusRequest): Promise<TaskStatus | undefined> {
    const { pass, hasOverdueWait } = this.#parent;
    const { journal, suspender } = pass;
    const { signal: stop } = call.isLate ? pass.over : pass.overOrHalted;
    // Read the status at once instead of waiting if the parent is cancelled or has an overdue timer: a child that
    // finished before either must still be delivered first.
    const isUrgent = stop.aborted || (hasOverdueWait && !isRecorded);
    let status = isUrgent ? await request(pass, async () => (await this.readStoredReport()).status) : undefined;
    if (status === undefined && !stop.aborted) {
      status = await this.#wait(group, stop);
      // The cancellation ended the wait. Read the status once more: an earlier pass may have received it without a
      // record.
      if (status === undefined && !pass.over.aborted) return this.#fetchStatus({ call, isRecorded });
    }
    if (status === undefined || call.isLate || findCanceller(status) !== 'parent') return status;
    await suspender.work(() => journal.wait({ until: journal.now() + CANCELLATION_NOTICE_MS }, stop));
    return stop.aborted ? undefined : status;
  }

  async #wait(group: object | undefined, stop: AbortSignal): Promise<TaskStatus | undefined> {
    const ended = deferred<TaskStatus | undefined>();
    const unsubscribe = onAbort(stop, () => ended.resolve(undefined));
    this.awaitStoredStatus().then(ended.resolve, ended.reject);
    const { pass, waits } = this.#parent;
    waits.add(this.taskId);
    return pass.suspender.wait({ taskId: this.taskId, group }, ended.promise).finally(() => {
      unsubscribe();
      waits.remove(this.taskId);
    });
  }

  /**
   * Cancels, starts or retries the child. Inside a step it is a plain call; outside, it is recorded so that a replay
   * skips it.
   */
  #change(verb: string, change: () => Promise<void>): Promise<void> {
    const { pass, outcomes } = this.#parent;
    if (StepExecution.findCaller(pass) !== undefined) return change();
    const fetch = async () => {
      if (!pass.barrier.isOpen) await pass.barrier.enter(pass.over);
      return pass.over.aborted ? undefined : request(pass, async () => ({ value: await change() }));
    };
    const subject = `${verb} ${this.key}`;
    return pass.expose(pass.track('work', (call) => outcomes.settle(call, { subject, kind: 'change', fetch })));
  }
}

/**
 * A wait takes kilobytes, so only as many are open as a suspension can list. Children tend to finish in order: the first ones
 * show progress, which keeps the parent on its worker, and the last ones wake a suspended parent only once.
 */
function readStatuses(
  children: readonly DurableChild[],
  wanted: StatusRequest,
): Promise<readonly (TaskStatus | undefined)[]> {
  const read = (child: DurableChild) => child.readStatus(wanted);
  // The owner of a joined task may retry or delete it, so its status is recorded as soon as it exists.
  if (children.some(({ joined }) => joined)) return Promise.all(children.map(read));
  return mapFromBothEnds(children, AWAITED_TASKS_MAX, read);
}

async function hasChild(parent: Parent, key: string): Promise<boolean> {
  const taskId = await findChildId(parent, key);
  const onError = (error: unknown) =>
    findUnusableKey(error) === undefined ? ignoreCodes('task_unknown')(error) : true;
  return (await parent.submitter.call({ do: 'describe', taskId }).catch(onError)) !== undefined;
}

/** Runs a short request to the worker, during which the task is not suspended. */
function request<T>({ suspender, order }: DurablePass, send: () => Promise<T>): Promise<T> {
  return suspender.work(() => order.request(send));
}

/** A crash can make a replay repeat the call, usually after the child has finished. */
const ignoreFinished = ignoreCodes('task_finished');

/** Rejects items that `all()` would otherwise return without waiting for anything. @throws MisuseError */
function checkItem(value: unknown): void {
  if (typeof value === 'function') {
    throw misuse(
      'step_invalid',
      "all() was given a function. Pass a step instead, as in all([step('charge', charge)]).",
    );
  }
  const { taskId, result } = (value ?? {}) as { readonly taskId?: unknown; readonly result?: unknown };
  if (typeof result !== 'function' || value instanceof DurableChild) return;
  throw misuse('step_invalid', `all() cannot wait for task ${quoteValue(taskId)}. Submit it with context.submit().`);
}

/** @throws MisuseError */
async function recordValue(
  { entries, journal }: DurablePass,
  entry: Pick<JournalEntry, 'name' | 'state' | 'value'>,
): Promise<void> {
  if (entries.open(entry.name, 'step') !== undefined) return;
  const now = journal.now();
  await entries.record({ ...entry, kind: 'step', startedAt: now, finishedAt: now });
}
