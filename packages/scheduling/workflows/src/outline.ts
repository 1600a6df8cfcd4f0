import type { ChildLink, FamilyRecord, JournalEntry, TaskError, TaskId, TaskStatus } from '@reeve/tasks';
import { type ChildTask, inferRecord, seemsStopped, toOutcome } from './inferred-record.ts';
import { failuresAllowed } from './items.ts';
import { SKIP_MESSAGES, type SkipReason, type StepOutcome } from './steps/step-outcome.ts';
import { describeSkip, type Skip, StepRules } from './steps/step-rules.ts';
import { findStepStates, type StepState } from './steps/step-states.ts';
import { describeTimeout, hasPassed, toStepName, toWaitRun } from './wait-step.ts';
import { type AnyStep, isCleanupStep, type StepName, type Workflow } from './workflow.ts';

export type { ChildTask };

/** The status of one step. */
export interface StepSummary {
  readonly name: StepName;
  /** The steps that it depends on. */
  readonly after: readonly StepName[];
  /** The steps in `after` of which one success is enough. */
  readonly afterAny?: readonly StepName[];
  /** For a fallback, the step that it replaces. */
  readonly fallbackFor?: StepName;
  /** Set if its failure does not fail the workflow, because it has `allowFailure` or a fallback. Not if the workflow has stopped it. */
  readonly mayFail?: true;
  /** For an undo step, the step that it undoes. */
  readonly undoes?: StepName;
  /** Set if its undo step has succeeded. A retry then runs it again, unless its failure was allowed. */
  readonly undone?: true;
  /** Set if it has succeeded in an earlier run, and the latest run has taken another branch or ended before it. */
  readonly kept?: true;
  /** Set if its state is `failed` because it was cancelled. */
  readonly cancelled?: true;
  /** `open`: the step has not been reached yet. */
  readonly state: 'open' | 'waiting' | 'running' | 'succeeded' | 'failed' | 'skipped';
  /** Why it was skipped. */
  readonly why?: SkipReason;
  /** The number of its tasks in each state. */
  readonly tasks: Readonly<Partial<Record<ChildTask['state'], number>>>;
  /** Its only task, or the first that failed. */
  readonly taskId?: TaskId;
  readonly attempts?: number;
  readonly startedAt?: number;
  readonly finishedAt?: number;
  /** The error message or the reason for skipping, for display. */
  readonly message?: string;
  /** When a waiting sleep step ends, or a waiting signal step times out. */
  readonly wakeAt?: number;
  /** The signals that a waiting signal step accepts. */
  readonly signals?: readonly string[];
}

export interface OutlineOptions {
  readonly workflow: Workflow;
  /** The final status of the workflow; undefined while it is unfinished. */
  readonly status: Pick<TaskStatus, 'outcome' | 'error'> | undefined;
  /** Without it, the states are inferred from the children, which must then include those of earlier runs. */
  readonly record?: FamilyRecord | undefined;
  /** The tasks that the record links. */
  readonly children: Iterable<ChildTask>;
  /** The journal of its sleep and signal steps, oldest first. */
  readonly entries?: readonly JournalEntry[];
}

type Verdict = Pick<StepSummary, 'state' | 'why' | 'message' | 'kept'>;
type StepRecords = NonNullable<TaskError['steps']>;

const NOTHING_TO_UNDO: Verdict = { state: 'skipped', why: 'not_needed', message: 'there was nothing to undo' };

/** The facts from which the summary of a step is built. */
interface Evidence extends Pick<OutlineOptions, 'status'>, Pick<StepState, 'end'> {
  readonly step: AnyStep;
  readonly tasks: readonly ChildTask[];
  /** Whether this run has submitted, resumed or joined one of them. */
  readonly hasStarted: boolean;
  /** Whether this run has submitted a task of a dependent step. That submit can be stored before this step's end is. */
  readonly isPassed: boolean;
  readonly wait: Verdict | undefined;
  /** What the states of its dependencies imply, if they are final. */
  readonly skip: Skip | undefined;
  /** For an undo step, the step that it undoes. */
  readonly undone: StepSummary | undefined;
}

/** Summarizes each step of a workflow, in dependency order. */
export function summarizeSteps(options: OutlineOptions): readonly StepSummary[] {
  const { workflow, status, entries = [] } = options;
  const children = new Map(Array.from(options.children, (child) => [child.taskId, child]));
  const record = options.record ?? inferRecord({ workflow, status, entries, children: [...children.values()] });
  const rules = new StepRules(workflow);
  const waits = new Map(entries.map((entry) => [toStepName(entry), entry]));
  const summaries = new Map<StepName, StepSummary>();
  const outcomes = new Map<StepName, StepOutcome>();
  const states = findStepStates(workflow, record);
  const passed = listPassedSteps(workflow, { states, rules, run: record.run });
  for (const [name, state] of states) {
    const step = workflow.steps[name] as AnyStep;
    const { undoes, afterAny, fallbackFor } = step;
    const { end } = state;
    const isSettled = state.isReached || end !== undefined || (state.stands && status !== undefined);
    const links = isSettled ? state.tasks : state.tasks.filter(({ run }) => run === record.run);
    const tasks = links.flatMap((link) => findShownTask(link, { children, record, end, step, status }) ?? []);
    const entry = waits.get(name);
    const wait = entry && isShownWait(entry, state, record.run) ? summarizeWait(entry, status) : undefined;
    const hasStarted = state.tasks.some(({ run }) => run === record.run);
    const [skip, undone] = [rules.findSkip(name, outcomes), undoes === undefined ? undefined : summaries.get(undoes)];
    const evidence = { step, end, tasks, hasStarted, isPassed: passed.has(name), wait, skip, undone, status };
    // Judge by this run alone, even if an earlier success is kept: the later steps are skipped or run by this verdict.
    const decided = judge({ ...evidence, tasks: state.isReached || end || hasStarted ? tasks : [] });
    const verdict = state.stands && decided.state === 'skipped' ? toKept(decided) : decided;
    const isStopped = verdict.state === 'failed' && (end ? !end.isAllowed : seemsStopped(tasks, status));
    const mayFail = rules.mayFail(name) && !isStopped;
    const summary: StepSummary = {
      name,
      after: rules.dependencies.get(name) ?? [],
      ...(afterAny && { afterAny }),
      ...(fallbackFor && { fallbackFor }),
      ...(mayFail && { mayFail }),
      ...(undoes && { undoes }),
      ...summarizeTasks(verdict.state === 'skipped' ? [] : tasks, verdict.state),
      ...(verdict.state === wait?.state && wait),
      ...verdict,
      ...(verdict.state === 'failed' && wasCancelled(evidence) && { cancelled: true }),
    };
    summaries.set(name, summary);
    const failure = { started: summary.startedAt !== undefined, isAllowed: mayFail };
    outcomes.set(name, toOutcome(decided.why ?? (decided.state === 'succeeded' ? 'succeeded' : 'failed'), failure));
    if (verdict.state === 'succeeded' && undone !== undefined) summaries.set(undone.name, { ...undone, undone: true });
  }
  return [...summaries.values()];
}

function listPassedSteps(
  { steps }: Workflow,
  { states, rules, run }: { states: ReadonlyMap<StepName, StepState>; rules: StepRules; run: number },
): ReadonlySet<StepName> {
  const started = [...states].filter(([name, { tasks }]) => {
    const step = steps[name] as AnyStep;
    return step.undoes === undefined && !isCleanupStep(step) && tasks.some((link) => link.run === run);
  });
  return new Set(started.flatMap(([name]) => rules.dependencies.get(name) ?? []));
}

function toKept({ why, message }: Verdict): Verdict {
  const run = why === 'stopped' || why === 'upstream_failed' ? 'did not reach it' : 'took another branch';
  return { state: 'succeeded', kept: true, message: `from an earlier run; the latest run ${run}: ${message}` };
}

function wasCancelled({ end, tasks }: Evidence): boolean {
  return end?.isCancelled === true || tasks.find(hasFailed)?.state === 'cancelled';
}

interface TaskContext extends Pick<Evidence, 'end' | 'step' | 'status'> {
  readonly children: ReadonlyMap<TaskId, ChildTask>;
  readonly record: FamilyRecord;
}

function findShownTask(link: ChildLink, { children, record, end, step, status }: TaskContext): ChildTask | undefined {
  const task = children.get(link.taskId);
  if (end !== undefined) return task;
  if (link.run < record.run) return task && hasFailed(task) && step.undoes === undefined ? undefined : task;
  // The source of the tasks may lag behind the record.
  return (
    task ?? (status === undefined ? { taskId: link.taskId, tags: {}, state: 'waiting', submittedAt: 0 } : undefined)
  );
}

function isShownWait(entry: JournalEntry, { end, isReached, sinceRun }: StepState, run: number): boolean {
  const waitRun = toWaitRun(entry);
  return waitRun >= run || (waitRun >= sinceRun && (end !== undefined || (isReached && hasPassed(entry))));
}

function judge(evidence: Evidence): Verdict {
  const { step, end, tasks, wait, skip, status } = evidence;
  // An undo that an earlier run completed shows as succeeded, although this run has recorded it as not needed.
  const isIdle = end?.state === 'not_needed' || status?.outcome === 'succeeded';
  const isUndoneEarlier = step.undoes !== undefined && isIdle && tasks.length > 0;
  if (isUndoneEarlier && tasks.every(({ state }) => state === 'succeeded')) return { state: 'succeeded' };
  if (end !== undefined && !isUndoneEarlier) return readEnd(end, evidence);
  if (step.undoes !== undefined && status?.outcome === 'succeeded') return NOTHING_TO_UNDO;
  if (wait !== undefined) return wait;
  const verdict = tasks.length > 0 ? judgeTasks(evidence) : undefined;
  if (verdict !== undefined || status === undefined) return verdict ?? { state: 'open' };
  if (step.undoes === undefined) return skipped(skip ?? { why: 'stopped', causes: [] });
  return evidence.undone?.startedAt === undefined
    ? NOTHING_TO_UNDO
    : { state: 'skipped', why: 'stopped', message: 'the workflow ended without its clean-up' };
}

function readEnd({ state, message }: NonNullable<Evidence['end']>, { step, skip }: Evidence): Verdict {
  if (state === 'succeeded' || state === 'failed') return { state, ...(message !== undefined && { message }) };
  if (step.undoes !== undefined && state === 'not_needed') return NOTHING_TO_UNDO;
  const why = Object.hasOwn(SKIP_MESSAGES, state) ? (state as SkipReason) : 'stopped';
  return skipped(skip?.why === why ? skip : { why, causes: [] });
}

/** For a step whose end is not recorded: its workflow has yet to see the outcome, or was ended before that. */
function judgeTasks({ step, tasks, hasStarted, isPassed, status }: Evidence): Verdict | undefined {
  if (tasks.some(({ state }) => state === 'running')) return { state: 'running' };
  if (tasks.some(({ state }) => state === 'waiting')) return { state: 'waiting' };
  if (step.each === undefined) return { state: tasks.some(hasFailed) ? 'failed' : 'succeeded' };
  if (isPassed)
    return { state: tasks.filter(hasFailed).length > failuresAllowed(step, tasks.length) ? 'failed' : 'succeeded' };
  // More items may follow.
  return hasStarted ? { state: status === undefined ? 'running' : 'failed' } : undefined;
}

/** Builds the `steps` of a failed workflow's error. */
export function toStepRecords(
  outcomes: ReadonlyMap<StepName, StepOutcome>,
  errors: ReadonlyMap<StepName, string>,
  stands: (name: StepName) => boolean,
): StepRecords {
  const records = [...outcomes].map(([name, outcome]) => {
    const message = errors.get(name);
    const state = outcome.kind !== 'skipped' ? outcome.kind : stands(name) ? 'succeeded' : outcome.why;
    return [name, { state, ...(message !== undefined && { message }) }] as const;
  });
  return Object.fromEntries(records);
}

function summarizeTasks(tasks: readonly ChildTask[], state: StepSummary['state']): Omit<StepSummary, 'name' | 'after'> {
  const counts: Partial<Record<ChildTask['state'], number>> = {};
  for (const task of tasks) counts[task.state] = (counts[task.state] ?? 0) + 1;
  const failure = tasks.find(hasFailed);
  const shown = failure ?? (tasks.length === 1 ? tasks[0] : undefined);
  const starts = tasks.flatMap(({ startedAt }) => startedAt ?? []);
  const finishes =
    state === 'succeeded' || state === 'failed' ? tasks.flatMap(({ finishedAt }) => finishedAt ?? []) : [];
  return {
    state,
    tasks: counts,
    ...(shown !== undefined && { taskId: shown.taskId }),
    ...(shown?.attempts !== undefined && { attempts: shown.attempts }),
    ...(starts.length > 0 && { startedAt: Math.min(...starts) }),
    ...(finishes.length > 0 && { finishedAt: Math.max(...finishes) }),
    ...(failure?.message !== undefined && { message: failure.message }),
  };
}

/** Returns undefined if the wait has not begun, or the end of the workflow has interrupted it. */
function summarizeWait(
  entry: JournalEntry | undefined,
  status: OutlineOptions['status'],
): Omit<StepSummary, 'name' | 'after' | 'tasks'> | undefined {
  if (entry === undefined || entry.state === 'failed') return undefined;
  const { startedAt, finishedAt = startedAt, wakeAt, signals, signal } = entry;
  if (entry.state === 'pending') {
    const wait = { ...(wakeAt !== undefined && { wakeAt }), ...(signals !== undefined && { signals }) };
    return status === undefined ? { state: 'waiting', startedAt, ...wait } : undefined;
  }
  if (!hasPassed(entry)) return { state: 'failed', startedAt, finishedAt, message: describeTimeout(entry) };
  return { state: 'succeeded', startedAt, finishedAt, ...(signal && { message: `received ${signal.name}` }) };
}

function hasFailed({ state }: ChildTask): boolean {
  return state !== 'succeeded' && state !== 'waiting' && state !== 'running';
}

function skipped(skip: Skip): Verdict {
  return { state: 'skipped', why: skip.why, message: describeSkip(skip) };
}
