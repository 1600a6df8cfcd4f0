import { copyArgument, deferred, ignoreCodes } from '@reeve/base';
import { onAbort } from '@reeve/base/signals';
import type { DurableChildOptions } from '@reeve/sdk/handlers';
import {
  type CancelOptions,
  type ChildPlacement,
  quoteValue,
  ReeveError,
  type RetryOptions,
  takeOptions,
  unwrapResult,
} from '@reeve/sdk/in-handler';
import type { JournalEntry, TaskId, TaskStatus } from '@reeve/tasks';
import { findCanceller } from '@reeve/tasks/canceller';
import { AWAITED_TASKS_MAX, toChildEntryName, toChildLabel } from '@reeve/tasks/journal';
import type { CallLimits } from '../handler/call-limits.ts';
import { CANCELLATION_NOTICE_MS } from '../handler/cancellation-notice.ts';
import type { Submission, SubmittedHandler } from '../handler/child-submitter.ts';
import { ChildTask } from '../handler/child-task.ts';
import type { TracedCall } from './alternatives.ts';
import { RESERVED_PREFIX } from './arguments.ts';
import { mapFromBothEnds } from './both-ends.ts';
import type { Call } from './call.ts';
import { ChildOutcomes, type Fetched, type KnownOutcome } from './child-outcomes.ts';
import { ChildWaits } from './child-waits.ts';
import { retryCleanUpChild } from './clean-up-child.ts';
import type { DurableSteps } from './durable-steps.ts';
import { FailedUndos } from './failed-undos.ts';
import { restoreStatus, summarizeChild } from './failure-summaries.ts';
import { misuse } from './misuse-error.ts';
import type { PastCall } from './past-call.ts';
import { recordContinuation } from './record-continuation.ts';
import { RedoneSteps } from './redone-steps.ts';
import type { Replay } from './replay.ts';
import { settleItems } from './settle-items.ts';
import { StepExecution } from './step-execution.ts';
import { findChildId, type ParentPass, SubmitEntry, toUndoOptions } from './undoable-child.ts';

export interface DurableChildrenOptions extends ParentPass {
  readonly steps: DurableSteps;
}

interface Parent extends DurableChildrenOptions {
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
  readonly past: PastCall;
}

type Statuses = Readonly<Partial<Record<TaskId, TaskStatus>>>;

interface StatusRequest extends KnownOutcome {
  readonly call: Call;
  readonly group?: object;
}

/**
 * Implements `context.submit()` and `context.all()`. A child without an `undo` needs no journal entry: its id derives from its key, and it is
 * kept as long as its parent. A task that a submit has joined is not a child, so its id and its status are recorded.
 */
export class DurableChildren {
  readonly #parent: Parent;
  readonly #keys = new Set<string>();
  readonly #redoneSteps: RedoneSteps;

  constructor(options: DurableChildrenOptions) {
    const { replay } = options;
    const now = replay.journal.now();
    const hasOverdueWait = replay.entries.all.some(
      ({ kind, state, wakeAt = Number.POSITIVE_INFINITY }) =>
        state === 'pending' && (kind === 'signal' || wakeAt <= now),
    );
    const waits = new ChildWaits(replay, options.submitter);
    const failedUndos = new FailedUndos(replay);
    this.#parent = { ...options, outcomes: new ChildOutcomes(replay), waits, failedUndos, hasOverdueWait };
    this.#redoneSteps = new RedoneSteps(options);
  }

  /** The keys of the children that the handler has submitted. */
  get keys(): Iterable<string> {
    return this.#keys;
  }

  get outcomes(): ChildOutcomes {
    return this.#parent.outcomes;
  }

  /**
   * A parent may have tens of thousands of these calls open. Each `async` function on their path would add about a
   * kilobyte to every one.
   *
   * @throws MisuseError
   */
  submit(call: Call, { handler, payload, options: passed, past }: SubmitRequest): Promise<DurableChild> {
    const options = passed ?? ({} as DurableChildOptions);
    const { replay, outcomes, steps } = this.#parent;
    const { detach = false, undo, ...given } = options;
    const handlerName = typeof handler === 'string' ? handler : handler?.name;
    const childKey = this.#claim(given.childKey, handlerName);
    if (typeof detach !== 'boolean') {
      throw misuse(
        'step_invalid',
        `Invalid detach ${quoteValue(detach)} of child ${quoteValue(childKey)}. Use true or false.`,
      );
    }
    if (undo !== undefined) steps.addUndo(toChildEntryName(childKey), toUndoOptions(handler, options));
    if (replay.over.aborted) return replay.interruption.hold(call);
    const entry = SubmitEntry.open(replay, call, options);
    const key = entry?.key ?? childKey;
    if (key !== childKey) given.childKey = this.#claim(key, handlerName);
    if (undo !== undefined) this.#parent.failedUndos.leaveToUndo(key);
    // The submit may wait for its turn, while the handler changes its objects.
    const taken = { payload: copyArgument(payload), options: copyArgument(given) };
    const submission = { handler, ...taken, attached: !detach && call.isCancellable };
    const send = () => {
      const work = { entryName: toChildEntryName(childKey), past, hasUndo: undo !== undefined };
      // Send the record first, but do not wait for it: that would let later submits overtake this one.
      recordContinuation(replay, work)?.catch((error: unknown) => replay.fail(error));
      return request(replay, () => this.#place(key, submission, entry));
    };
    const admit = replay.pendingChanges?.findAdmission(toChildEntryName(childKey), call, past);
    // A child without an `undo` has no entry, so only its task shows that an earlier run has submitted it.
    const isSubmitted = () => request(replay, () => hasChild(this.#parent, key));
    const place = admit ? async () => ((await isSubmitted()) || (await admit(call)) ? send() : undefined) : send;
    const fetch = ({ isRecorded }: KnownOutcome) =>
      isRecorded || replay.gate?.isOpen !== false
        ? place()
        : admitSubmit(this.#parent, { call, entry, key }).then((isAdmitted) => (isAdmitted ? place() : undefined));
    return outcomes
      .settle(call, { subject: `submit ${key}`, kind: 'submit', fetch, entry, origin: past })
      .then((placement) => new DurableChild(this.#parent, { key, submit: past }, placement));
  }

  async #place(key: string, submission: Submission, entry: SubmitEntry | undefined): Promise<Fetched<ChildPlacement>> {
    const { replay, submitter } = this.#parent;
    if (entry !== undefined) await entry.mark();
    const name = `${RESERVED_PREFIX}join ${key}`;
    let value = replay.entries.find(name)?.value as ChildPlacement | undefined;
    if (value !== undefined) return { value };
    try {
      value = await submitter.place(submission);
    } catch (error) {
      value = await this.#findSubmitted(key, error);
    }
    if (value.how === 'joined') await recordValue(replay, { name, state: 'succeeded', value });
    else if (this.#redoneSteps.hasAny || value.mayBeDue)
      await this.#redoneSteps.resumeChild(value, key, submission.payload);
    return { value };
  }

  retryCleanUp(key: string): Promise<void> {
    return retryCleanUpChild(this.#parent, key);
  }

  /** @param past receives the failures of the items, of which the handler gets only the first */
  async all(items: readonly unknown[], past: PastCall, origin: TracedCall): Promise<unknown[]> {
    const { replay } = this.#parent;
    past.waitTrace = origin.trace;
    replay.refuseInsideStep('all()');
    if (!Array.isArray(items)) {
      throw misuse('step_invalid', 'all() requires a list of child tasks or steps, as in all([first, second]).');
    }
    const isCancellable = !replay.interruption.delivered.aborted;
    const settled = await replay.expose(settleItems(items, checkItem));
    past.errors = settled.flatMap((item) => (item.status === 'rejected' ? [item.reason] : []));
    const children = settled.flatMap((item) =>
      item.status === 'fulfilled' && item.value instanceof DurableChild ? [item.value] : [],
    );
    const statuses: Statuses =
      children.length === 0
        ? {}
        : await replay.track('wait', (call) => this.#awaitAll({ ...call, isCancellable }, children, origin));
    return settled.map((item) => {
      if (item.status === 'rejected') throw item.reason;
      if (!(item.value instanceof DurableChild)) return item.value;
      const status = statuses[item.value.taskId];
      return status && unwrapResult(item.value.taskId, status);
    });
  }

  /** If children have failed, returns only the first of them, because the handler sees no other. */
  #awaitAll(call: Call, children: readonly DurableChild[], origin: TracedCall): Promise<Statuses> {
    const group = {};
    const fetch = async (known: KnownOutcome): Promise<Fetched<Statuses> | undefined> => {
      const [failedBefore] = known.failure ?? [];
      const awaited = failedBefore === undefined ? children : children.slice(failedBefore, failedBefore + 1);
      const statuses = await readStatuses(awaited, { call, group, ...known });
      if (statuses.includes(undefined)) return undefined;
      const pairs = awaited.map(({ taskId }, index) => [taskId, statuses[index] as TaskStatus] as const);
      const at = pairs.reduce((latest, [, { finishedAt }]) => Math.max(latest, finishedAt), 0);
      const index = pairs.findIndex(([, { outcome }]) => outcome !== 'succeeded');
      const failed = pairs[index];
      return {
        value: Object.fromEntries(failed === undefined ? pairs : [failed]),
        at,
        failure: failed && summarizeChild(failed[1], { index, at }),
      };
    };
    const subject = `all ${children.map(({ key }) => JSON.stringify(key)).join()}`;
    return this.#parent.outcomes.settle(call, {
      subject,
      kind: 'wait',
      fetch,
      origin,
      taskIds: children.map(({ taskId }) => taskId),
    });
  }

  /**
   * Handles a submit that was rejected as invalid. If an earlier pass has already created the child, returns it: the
   * replay's arguments do not matter, and may have become invalid since, such as a delay that is now negative.
   */
  async #findSubmitted(key: string, error: unknown): Promise<ChildPlacement> {
    const { submitter } = this.#parent;
    if (!(error instanceof ReeveError && error.code === 'invalid_task')) throw error;
    const taskId = await findChildId(this.#parent, key);
    await submitter.call({ do: 'describe', taskId }).catch(() => Promise.reject(error));
    return { taskId, how: 'found', mayBeDue: this.#redoneSteps.hasAny };
  }

  /** @throws MisuseError */
  #claim(key: unknown, handler: unknown): string {
    this.#parent.replay.refuseInsideStep(`submit(${quoteValue(handler)})`);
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
    this.#parent.replay.onCall?.(toChildLabel(key));
    return key;
  }
}

/** The handle of a durable handler's child. Waiting for it can suspend the parent. */
class DurableChild extends ChildTask<unknown> {
  readonly #parent: Parent;
  readonly #key: string;
  readonly #submit: TracedCall;

  constructor(parent: Parent, { key, submit }: { key: string; submit: TracedCall }, placement: ChildPlacement) {
    super(placement, parent.submitter);
    this.#parent = parent;
    this.#key = key;
    this.#submit = submit;
  }

  get key(): string {
    return this.#key;
  }

  override finished(options?: CallLimits): Promise<TaskStatus> {
    const { replay } = this.#parent;
    const wait = replay.history.traceChildWait();
    return replay.expose(this.#awaitStatus(options, wait), replay.history.beginChildWait(wait));
  }

  override result(options?: CallLimits): Promise<unknown> {
    const { replay } = this.#parent;
    const wait = replay.history.traceChildWait();
    const result = this.#awaitStatus(options, wait).then((status) => unwrapResult(this.taskId, status));
    return replay.expose(result, replay.history.beginChildWait(wait));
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
    const { replay } = this.#parent;
    const name = `${RESERVED_PREFIX}result ${this.key}`;
    const recorded = replay.entries.find(name)?.value as TaskStatus | undefined;
    if (recorded !== undefined) return recorded;
    if (replay.over.aborted) return undefined;
    const { failure } = wanted;
    if (failure !== undefined) return restoreStatus(failure, (await request(replay, () => this.describe())).status);
    const status = await this.#fetchStatus(wanted);
    if (status === undefined || replay.over.aborted) return undefined;
    // A manual retry deletes a `failed` entry, and so sees the joined task's outcome after that task's own retry.
    const state = status.outcome === 'succeeded' ? 'succeeded' : 'failed';
    if (this.joined) await request(replay, () => recordValue(replay, { name, state, value: status }));
    // A failed undo in a joined task is for that task's submitter to resolve, not for this parent.
    const record = this.joined ? undefined : this.#parent.failedUndos.planRecord(this.taskId, this.key, status);
    if (record !== undefined) await request(replay, record);
    return status;
  }

  #awaitStatus(options: CallLimits | undefined, wait: TracedCall): Promise<TaskStatus> {
    const origin = { ...wait, submit: this.#submit };
    const { replay, outcomes } = this.#parent;
    return replay.track('wait', async (call) => {
      replay.refuseInsideStep(`The wait for child ${quoteValue(this.key)}`);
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
        taskIds: [this.taskId],
        origin,
      });
    });
  }

  async #fetchStatus({ call, isRecorded, group }: StatusRequest): Promise<TaskStatus | undefined> {
    const { replay, hasOverdueWait } = this.#parent;
    const { journal, suspender } = replay;
    const { signal: stop } = call.isCancellable ? replay.overOrCancelled : replay.over;
    // Read the status at once instead of waiting if the parent is cancelled or has an overdue timer: a child that
    // finished before either must still be delivered first.
    const isUrgent = stop.aborted || (hasOverdueWait && !isRecorded);
    let status = isUrgent ? await request(replay, async () => (await this.describe()).status) : undefined;
    if (status === undefined && !stop.aborted) {
      status = await this.#wait(group, stop);
      // The cancellation ended the wait. Read the status once more: an earlier pass may have received it without a
      // record.
      if (status === undefined && !replay.over.aborted) return this.#fetchStatus({ call, isRecorded });
    }
    if (status === undefined || !call.isCancellable || findCanceller(status) !== 'parent') return status;
    await suspender.work(() => journal.wait({ until: journal.now() + CANCELLATION_NOTICE_MS }, stop));
    return stop.aborted ? undefined : status;
  }

  async #wait(group: object | undefined, stop: AbortSignal): Promise<TaskStatus | undefined> {
    const ended = deferred<TaskStatus | undefined>();
    const unsubscribe = onAbort(stop, () => ended.resolve(undefined));
    super.finished().then(ended.resolve, ended.reject);
    const { replay, waits } = this.#parent;
    waits.add(this.taskId);
    return replay.suspender.wait({ taskId: this.taskId, group }, ended.promise).finally(() => {
      unsubscribe();
      waits.remove(this.taskId);
    });
  }

  /**
   * Cancels, starts or retries the child. Inside a step it is a plain call; outside, it is recorded so that a replay
   * skips it.
   */
  #change(verb: string, change: () => Promise<void>): Promise<void> {
    const { replay, outcomes } = this.#parent;
    if (StepExecution.findCaller(replay) !== undefined) return change();
    const fetch = async () => {
      if (replay.gate?.isOpen === false) await replay.gate.enter();
      return replay.over.aborted ? undefined : request(replay, async () => ({ value: await change() }));
    };
    const subject = `${verb} ${this.key}`;
    return replay.expose(replay.track('work', (call) => outcomes.settle(call, { subject, kind: 'change', fetch })));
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

/**
 * Waits until the gate allows a submit. Resolves to false if a cancellation comes first. A submit that may be a replay
 * passes at once: one that was the only open call left no record, only a gap in the numbers of the outcomes.
 */
async function admitSubmit(
  parent: Parent,
  { call, entry, key }: { readonly call: Call; readonly entry: SubmitEntry | undefined; readonly key: string },
): Promise<boolean> {
  const { replay } = parent;
  const { order, gate } = replay;
  await order.until(() => order.isCaughtUp);
  const mayBeReplayed = entry?.isStored !== true && replay.openCalls <= 1 && order.isNextFree;
  if (gate === undefined || (mayBeReplayed && gate.hasDiverged !== true)) return true;
  // An added call or its interruption hides that gap. Then the child itself shows that the submit is a replay.
  if ((await gate.skipsCall?.()) && (await request(replay, () => hasChild(parent, key)))) return true;
  await gate.enter(call);
  return gate.isOpen;
}

async function hasChild(parent: Parent, key: string): Promise<boolean> {
  const taskId = await findChildId(parent, key);
  return (await parent.submitter.call({ do: 'describe', taskId }).catch(ignoreCodes('task_unknown'))) !== undefined;
}

/** Runs a short request to the worker, during which the task is not suspended. */
function request<T>({ suspender, order }: Replay, send: () => Promise<T>): Promise<T> {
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
  { entries, journal }: Replay,
  entry: Pick<JournalEntry, 'name' | 'state' | 'value'>,
): Promise<void> {
  if (entries.open(entry.name, 'step') !== undefined) return;
  const now = journal.now();
  await entries.record({ ...entry, kind: 'step', startedAt: now, finishedAt: now });
}
