import type { JournalEntry, Outcome, Tags, TaskError, TaskId, TaskStatus } from '@reeve/tasks';
import { isItemCondition } from './condition.ts';
import { sortTopologically } from './dependencies.ts';
import { failuresAllowed } from './items.ts';
import { SKIP_MESSAGES, type SkipReason, type StepOutcome } from './step-outcome.ts';
import { describeSkip, type Skip, StepRules } from './step-rules.ts';
import { chooseTagNames, readStepTags } from './step-task.ts';
import { describeTimeout, hasPassed, isWaitStep, toStepName } from './wait-step.ts';
import type { AnyStep, StepName, Workflow } from './workflow.ts';

/** A child task of a workflow. */
export interface ChildTask {
  readonly taskId: TaskId;
  readonly tags: Tags | undefined;
  readonly state: 'waiting' | 'running' | Outcome;
  readonly submittedAt: number;
  readonly attempts?: number | undefined;
  readonly startedAt?: number | undefined;
  readonly finishedAt?: number | undefined;
  /** The error message, if it failed. */
  readonly message?: string | undefined;
}

/** The status of one step. */
export interface StepSummary {
  readonly name: StepName;
  /** The steps that it depends on. */
  readonly after: readonly StepName[];
  /** The steps in `after` of which one success is enough. */
  readonly afterAny?: readonly StepName[];
  /** For a fallback, the step that it replaces. */
  readonly fallbackFor?: StepName;
  /** Set if its failure does not fail the workflow, because it has `allowFailure` or a fallback. */
  readonly mayFail?: true;
  /** For an undo step, the step that it undoes. */
  readonly undoes?: StepName;
  /** Set if its undo step has succeeded, so that a retry runs it again. */
  readonly undone?: true;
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
  /** Its child tasks, including those of earlier runs. */
  readonly children: Iterable<ChildTask>;
  /** The journal of its sleep and signal steps, oldest first. */
  readonly entries?: readonly JournalEntry[];
}

type Verdict = Pick<StepSummary, 'state' | 'why' | 'message'>;
type StepRecords = NonNullable<TaskError['steps']>;

const NOTHING_TO_UNDO: Verdict = { state: 'skipped', why: 'not_needed', message: 'there was nothing to undo' };

/** The facts from which the state of a step is derived. */
interface Evidence {
  readonly name: StepName;
  readonly step: AnyStep;
  readonly tasks: readonly ChildTask[];
  readonly upstream: readonly StepSummary[];
  /** What the states of its dependencies imply, if they are final. */
  readonly skip: Skip | undefined;
  readonly mayFail: boolean;
  readonly status: OutlineOptions['status'];
  /** Whether a step that depends on this one has a task. */
  readonly hasMovedOn: boolean;
}

/** Summarizes each step of a workflow, in dependency order. */
export function summarizeSteps({ workflow, status, children, entries = [] }: OutlineOptions): readonly StepSummary[] {
  const tasksByStep = groupByStep(workflow, children);
  const rules = new StepRules(workflow);
  const { dependencies } = rules;
  const waits = new Map(entries.map((entry) => [toStepName(entry), entry]));
  const movedOn = new Set([...tasksByStep.keys(), ...waits.keys()].flatMap((name) => dependencies.get(name) ?? []));
  const summaries = new Map<StepName, StepSummary>();
  for (const name of sortTopologically(dependencies)) {
    const after = dependencies.get(name) ?? [];
    const tasks = tasksByStep.get(name) ?? [];
    const upstream = after.flatMap((other) => summaries.get(other) ?? []);
    const evidence = {
      name,
      step: workflow.steps[name] as AnyStep,
      tasks,
      upstream,
      skip: rules.findSkip(name, new Map(upstream.map((other) => [other.name, toOutcome(other)]))),
      mayFail: rules.mayFail(name),
      status,
      hasMovedOn: movedOn.has(name),
    };
    const wait = summarizeWait(waits.get(name), status);
    const verdict =
      readRecord(evidence) ??
      inferIdleUndo(evidence) ??
      inferUnneeded(evidence) ??
      wait ??
      (tasks.length > 0 ? inferFromTasks(evidence) : inferWithoutTasks(evidence));
    const times = verdict.state === wait?.state ? wait : {};
    const { undoes, afterAny, fallbackFor } = evidence.step;
    summaries.set(name, {
      name,
      after,
      ...(afterAny && { afterAny }),
      ...(fallbackFor && { fallbackFor }),
      ...(evidence.mayFail && { mayFail: true }),
      ...(undoes && { undoes }),
      ...summarizeTasks(tasks, verdict.state),
      ...times,
      ...verdict,
    });
    const undone = verdict.state === 'succeeded' && undoes !== undefined ? summaries.get(undoes) : undefined;
    if (undone !== undefined) summaries.set(undone.name, { ...undone, undone: true });
  }
  return [...summaries.values()];
}

/** Builds the record that a failed workflow keeps of its steps. Tasks alone cannot show why a step has none. */
export function toStepRecords(
  outcomes: ReadonlyMap<StepName, StepOutcome>,
  errors: ReadonlyMap<StepName, string>,
): StepRecords {
  const records = [...outcomes].map(([name, outcome]) => {
    const message = errors.get(name);
    const state = outcome.kind === 'skipped' ? outcome.why : outcome.kind;
    return [name, { state, ...(message !== undefined && { message }) }] as const;
  });
  return Object.fromEntries(records);
}

/** Keeps the latest task for each step and item. */
function groupByStep(workflow: Workflow, children: Iterable<ChildTask>): ReadonlyMap<StepName, readonly ChildTask[]> {
  const tagNames = chooseTagNames(workflow);
  const steps = new Map<StepName, Map<string, ChildTask>>();
  for (const child of children) {
    const { step, item = '' } = readStepTags(child.tags ?? {}, tagNames);
    if (step === undefined) continue;
    const items = steps.get(step) ?? new Map<string, ChildTask>();
    steps.set(step, items);
    const earlier = items.get(item);
    if (earlier === undefined || earlier.submittedAt < child.submittedAt) items.set(item, child);
  }
  for (const [name, items] of steps) {
    const undoes = workflow.steps[name]?.undoes;
    // The undo of an earlier task says nothing about a step that has run again since.
    for (const [item, undo] of undoes === undefined ? [] : items)
      if ((steps.get(undoes as StepName)?.get(item)?.submittedAt ?? 0) > undo.submittedAt) items.delete(item);
  }
  return new Map([...steps].map(([name, items]) => [name, [...items.values()]]));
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

function readRecord({ name, step, status, skip }: Evidence): Verdict | undefined {
  const records = status?.error?.steps ?? {};
  const { state = '', message } = (Object.hasOwn(records, name) ? records[name] : undefined) ?? {};
  if (state === 'succeeded' || state === 'failed') return { state, ...(message !== undefined && { message }) };
  if (step.undoes !== undefined && state === 'not_needed') return NOTHING_TO_UNDO;
  if (!Object.hasOwn(SKIP_MESSAGES, state)) return undefined;
  return skipped(skip?.why === state ? skip : { why: state as SkipReason, causes: [] });
}

/** An undo step of a finished workflow that has no record and no current task. */
function inferIdleUndo({ step, tasks, status, upstream }: Evidence): Verdict | undefined {
  if (step.undoes === undefined || status === undefined) return undefined;
  if (status.outcome === 'succeeded') return NOTHING_TO_UNDO;
  if (tasks.length > 0) return undefined;
  const hasBegun = upstream.some(({ name, startedAt }) => name === step.undoes && startedAt !== undefined);
  return hasBegun
    ? { state: 'skipped', why: 'stopped', message: 'the workflow ended without its clean-up' }
    : NOTHING_TO_UNDO;
}

/** A run that succeeded has skipped the steps for failures, although an earlier run may have left tasks of them. */
function inferUnneeded({ status, skip }: Evidence): Verdict | undefined {
  const isUnneeded = skip?.why === 'not_needed' || skip?.why === 'upstream_skipped';
  return status?.outcome === 'succeeded' && isUnneeded ? skipped(skip) : undefined;
}

function inferFromTasks({ step, tasks, status, hasMovedOn, mayFail }: Evidence): Verdict {
  if (tasks.some(({ state }) => state === 'running')) return { state: 'running' };
  if (tasks.some(({ state }) => state === 'waiting')) return { state: 'waiting' };
  const failures = tasks.filter(hasFailed).length;
  if (failures === 0 || (status?.outcome === 'succeeded' && !mayFail)) return { state: 'succeeded' };
  const isTolerated = failures <= (isWaitStep(step) ? 0 : failuresAllowed(step, tasks.length));
  // Until a dependent step starts, more items may follow.
  if (status === undefined && !hasMovedOn && (isTolerated || failures < tasks.length)) return { state: 'running' };
  return { state: isTolerated ? 'succeeded' : 'failed' };
}

/** For runs without step records: those that succeeded, were lost, or ran on an older worker. */
function inferWithoutTasks({ name, step, status, skip }: Evidence): Verdict {
  if (status === undefined) return { state: 'open' };
  const { code, message = '' } = status.error ?? {};
  const [prefix = '', failed] = /^step ([\w-]+)(?:\[\d+\])?: /.exec(message) ?? [];
  if (code === 'step_failed' && failed === name) return { state: 'failed', message: message.slice(prefix.length) };
  if (skip !== undefined) return skipped(skip);
  if (step.when !== undefined && !isItemCondition(step.when)) return skipped({ why: 'condition', causes: [] });
  // In a succeeded run nothing was stopped: the step had no items, or it joined a unique task.
  return status.outcome === 'succeeded' ? { state: 'succeeded' } : skipped({ why: 'stopped', causes: [] });
}

function skipped(skip: Skip): Verdict {
  return { state: 'skipped', why: skip.why, message: describeSkip(skip) };
}

function toOutcome({ state, why, startedAt, mayFail }: StepSummary): StepOutcome {
  if (why !== undefined) return { kind: 'skipped', why };
  if (state === 'succeeded') return { kind: 'succeeded' };
  return { kind: 'failed', started: startedAt !== undefined, isAllowed: mayFail === true };
}
