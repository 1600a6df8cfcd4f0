/** Plans a manual retry by rules 7, 8 and 10 of docs/reference/rules/failures.md. */
import type { Cut, TaskId } from '@reeve/tasks';
import { type Call, type Family, hasBegunUndo, isFailure, isInPlace, isUndone } from './call.ts';
import { findFirstOutcome, findLastFollowed, listFollowed, listFollowers } from './follows.ts';

export interface RetryRequest {
  readonly keep?: boolean | undefined;
  /** Implies `keep`, and reopens all failed steps and children of the root. */
  readonly repeatCaught?: boolean | undefined;
  /** The names of the root's calls to repeat. */
  readonly from?: readonly string[] | undefined;
  readonly fromRelease?: string | undefined;
  readonly fresh?: boolean | undefined;
  /** Repeats work although its undo has not run, and gives up the undos that have begun. */
  readonly force?: boolean | undefined;
}

export interface PlannedCall extends Pick<Call, 'name' | 'kind' | 'state'> {
  /** The task that made the call. */
  readonly taskId: TaskId;
  /** The task of a child. */
  readonly childId?: TaskId;
  /** Set if it gets a new idempotency key, or a new task. Any other child that has not succeeded resumes under its id. */
  readonly renewed?: true;
  /** Set if its undo has completed, so that its work no longer stands. */
  readonly undone?: true;
}

interface AcceptedRetry {
  readonly refused?: undefined;
  /** The calls that run again. */
  readonly reopen: readonly PlannedCall[];
  /** The calls that follow those. They run again if the task comes to them. */
  readonly discard: readonly PlannedCall[];
  /** The work in place that follows a reopened call, and that `keep` retains. */
  readonly kept: readonly PlannedCall[];
  /** The root and the descendants that resume, parents first. A durable task has a cut, unless the retry is fresh. */
  readonly tasks: readonly { readonly taskId: TaskId; readonly cut?: Cut }[];
}

interface RefusedRetry {
  /** `work_in_place` needs `keep`, `from` or `fresh`. `undo_not_run` needs `force`. `unknown_call`: `from` names no call. */
  readonly refused: 'work_in_place' | 'undo_not_run' | 'unknown_call';
  readonly inPlace: readonly PlannedCall[];
}

export type RetryPlan = AcceptedRetry | RefusedRetry;

export function planRetry(family: Family, request: RetryRequest = {}): RetryPlan {
  const { calls, taskId } = family;
  const { from = [], fromRelease, fresh = false, force = false } = request;
  const keep = request.keep === true || request.repeatCaught === true;
  const names = new Set(from);
  const named = calls.filter(({ name }) => names.has(name));
  if (named.length < names.size) return { refused: 'unknown_call', inPlace: [] };
  const starts = [...named, ...calls.filter((call) => hasWorkOf(call, fromRelease))];
  // A child with work of the release is repaired under its own id.
  const restarted = starts.filter(({ name, kind }) => kind !== 'child' || names.has(name));
  const repeated = new Set(fresh ? calls : [...restarted, ...listFollowers(calls, starts)]);
  const notUndone = force ? [] : listNotUndone(taskId, [...repeated]);
  if (notUndone.length > 0) return { refused: 'undo_not_run', inPlace: notUndone };
  const failuresFrom = findFailuresFrom(calls, request);
  const seeds = new Set([...starts, ...listReopened(calls, { failuresFrom, repeatCaught: request.repeatCaught })]);
  const followers = listFollowers(calls, [...seeds]);
  // A signal such as `paid` never comes twice, so only its own name makes a wait start again. A signal step declares
  // that it depends on the repeated work, which its signal may have approved.
  const keepsSignals = !fresh && (keep || family.kind !== 'workflow');
  const isKeptSignal = (call: Call) =>
    keepsSignals && call.kind === 'signal' && isInPlace(call) && !names.has(call.name);
  const isRepeated = (call: Call) => repeated.has(call) && !isKeptSignal(call);
  const isDiscarded = (call: Call) => (fresh || followers.has(call)) && (repeated.has(call) ? isRepeated(call) : !keep);
  const discard = calls.filter(isDiscarded);
  const reopen = calls.filter((call) => seeds.has(call) && !isDiscarded(call) && !isKeptSignal(call));
  const blocking = listBlocking(calls, { reopen, discard }).filter((call) => !repeated.has(call));
  const isRenewed = (call: Call) =>
    isRepeated(call) || isUndone(call) || (isDiscarded(call) && call.repeatable === true);
  const resumed = [...reopen, ...discard].flatMap((call) =>
    call.task !== undefined && !isRenewed(call) && (isFailure(call) || seeds.has(call)) ? call.task : [],
  );
  const inner = resumed.map((task) => planRetry(task, { keep, fromRelease, force }));
  const own = blocking.length === 0 ? [] : [{ refused: 'work_in_place', inPlace: describe(taskId, blocking) } as const];
  const refusals = [...own, ...inner.filter((plan) => plan.refused !== undefined)];
  if (refusals[0] !== undefined)
    return { refused: refusals[0].refused, inPlace: refusals.flatMap(({ inPlace }) => inPlace) };
  const plans = inner as readonly AcceptedRetry[];
  const kept = [...followers].filter((call) => isInPlace(call) && !seeds.has(call) && !isDiscarded(call));
  // A forced cancellation leaves a running step open, so it runs again without a cut.
  const open = calls.filter((call) => isOpenStep(call) && !seeds.has(call) && !isDiscarded(call));
  const cut = toCut({ seeds, starts, repeated: restarted.filter(isRepeated), failuresFrom, keep, force });
  return {
    reopen: [...describe(taskId, [...reopen, ...open], isRenewed), ...plans.flatMap((plan) => plan.reopen)],
    discard: [...describe(taskId, discard, isRenewed), ...plans.flatMap((plan) => plan.discard)],
    kept: [...describe(taskId, kept), ...plans.flatMap((plan) => plan.kept)],
    tasks: [{ taskId, ...(family.kind === 'durable' && !fresh && { cut }) }, ...plans.flatMap((plan) => plan.tasks)],
  };
}

/** The first calls in place that follow an outcome. One of them may have replaced the call that had this outcome. */
export function listWorkAfter({ taskId, calls }: Family, order: number, max: number): readonly PlannedCall[] {
  const followers = calls.values().filter((call) => (call.after ?? -1) >= order && isInPlace(call));
  return describe(taskId, followers.take(max).toArray());
}

function isOpenStep({ kind, state, began }: Call): boolean {
  return kind === 'step' && state === 'open' && began === true;
}

export function hasWorkOf({ releases, task }: Call, release: string | undefined): boolean {
  if (release === undefined) return false;
  return releases?.includes(release) === true || task?.calls.some((call) => hasWorkOf(call, release)) === true;
}

/** The first outcome that nothing in place follows, and that does not precede all failures which the error names. */
function findFailuresFrom(calls: readonly Call[], { repeatCaught }: RetryRequest): number {
  const thrown = findFirstOutcome(calls.filter((call) => call.thrown));
  const unfollowed = findLastFollowed(calls.filter(isInPlace)) + 1;
  return repeatCaught === true ? 0 : Math.max(unfollowed, Number.isFinite(thrown) ? thrown : 0);
}

function listReopened(
  calls: readonly Call[],
  { failuresFrom, repeatCaught }: { readonly failuresFrom: number } & Pick<RetryRequest, 'repeatCaught'>,
): readonly Call[] {
  const followed = listFollowed(calls, calls.filter(isInPlace));
  return calls.filter((call) => {
    const { kind, state, task, order = failuresFrom } = call;
    if (state !== 'failed') return isUndone(call) || (state === 'interrupted' && call.settled !== true);
    if (call.thrown === true || (task !== undefined && !isUndone(call) && hasBegunUndo(task))) return true;
    if (repeatCaught === true) return kind !== 'signal';
    return call.settled !== true && order >= failuresFrom && !followed.has(call);
  });
}

/**
 * The discarded work that refuses a retry. A call that has not succeeded is tried again with its key, and so is harmless,
 * unless it follows a failure or a signal wait: the next run may not come to it, although it may have had its effect.
 */
function listBlocking(
  calls: readonly Call[],
  { reopen, discard }: Readonly<Record<'reopen' | 'discard', readonly Call[]>>,
): readonly Call[] {
  // A wait that has lost a race has no outcome, but may win the next time.
  const waits = discard.filter(({ kind }) => kind === 'signal');
  const forks = waits.map((wait) =>
    wait.after === undefined ? wait : { ...wait, order: wait.order ?? wait.after + 1 },
  );
  const reactions = listFollowers(calls, [...[...reopen, ...discard].filter(isFailure), ...forks]);
  return discard.filter((call) => hasResult(call) || (isInPlace(call) && reactions.has(call)));
}

/** Whether the call, or one inside it, is in place and would not be tried again. An unfinished child counts. */
export function hasResult(call: Call): boolean {
  if (!isInPlace(call)) return false;
  return isFailure(call)
    ? call.task?.calls.some(hasResult) === true
    : call.state === 'succeeded' || call.kind === 'child';
}

function listNotUndone(taskId: TaskId, calls: readonly Call[]): readonly PlannedCall[] {
  return calls.flatMap((call) => {
    if (call.undo === 'done' || call.repeatable === true) return [];
    if (call.undo !== undefined) return describe(taskId, [call]);
    return call.task === undefined ? [] : listNotUndone(call.task.taskId, call.task.calls);
  });
}

interface Decisions extends Pick<Cut, 'failuresFrom'> {
  readonly seeds: ReadonlySet<Call>;
  readonly starts: readonly Call[];
  readonly repeated: readonly Call[];
  readonly keep: boolean;
  readonly force: boolean;
}

function toCut({ seeds, starts, repeated, failuresFrom, keep, force }: Decisions): Cut {
  const [at, repeatFrom] = [findFirstOutcome(seeds), findFirstOutcome(starts)];
  const repeat = repeated.filter(({ kind, after = -1 }) => after < repeatFrom || kind === 'signal');
  return {
    failuresFrom,
    ...(Number.isFinite(at) && { at }),
    ...(Number.isFinite(repeatFrom) && { repeatFrom }),
    ...(repeat.length > 0 && { repeat: repeat.map(({ name }) => name) }),
    ...(keep && { keep }),
    ...(force && { force }),
  };
}

function describe(taskId: TaskId, calls: readonly Call[], isRenewed?: (call: Call) => boolean): PlannedCall[] {
  return calls.map((call) => {
    const { name, kind, state, task, undo } = call;
    return {
      taskId,
      name,
      kind,
      state,
      ...(task && { childId: task.taskId }),
      ...(isRenewed?.(call) && { renewed: true }),
      ...(undo === 'done' && { undone: true }),
    };
  });
}
