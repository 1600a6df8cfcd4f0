import type { Outcome, TaskId } from '@reeve/tasks';
import { isBad, type SkipReason, type StepEnd } from './workflow-state.ts';
import { parentsIn } from './dependencies.ts';
import type { StepName, Workflow } from './workflow.ts';

/** What is known of a task of a workflow. */
export interface PartSeen {
  readonly taskId: TaskId;
  readonly step: StepName;
  /** Which item it is for, where the step has many. */
  readonly item?: string | undefined;
  readonly state: 'waiting' | 'running' | Outcome;
  readonly submittedAt: number;
  readonly attempts?: number | undefined;
  readonly startedAt?: number | undefined;
  readonly finishedAt?: number | undefined;
  /** What went wrong. */
  readonly message?: string | undefined;
}

/** How a step stands. */
export interface StepSummary {
  readonly name: StepName;
  /** What it waits for. */
  readonly after: readonly StepName[];
  /** `open`: its turn has not come. */
  readonly state: 'open' | 'waiting' | 'running' | 'succeeded' | 'failed' | 'skipped';
  /** Why it was skipped. */
  readonly why?: SkipReason;
  /** How many tasks it has, by where they stand. */
  readonly tasks: Readonly<Partial<Record<PartSeen['state'], number>>>;
  /** Its only task, or the first that has failed. */
  readonly taskId?: TaskId;
  readonly attempts?: number;
  readonly startedAt?: number;
  readonly finishedAt?: number;
  /** What went wrong, or why it was skipped, for people. */
  readonly message?: string;
}

/** What an outline is made of. */
export interface OutlineParts {
  readonly workflow: Workflow;
  /** How the workflow has ended; or that it could still begin steps. */
  readonly run: 'unfinished' | 'succeeded' | 'failed';
  /** Its tasks, of earlier runs too. */
  readonly parts: Iterable<PartSeen>;
}

/** How each step of a workflow stands, in an order in which they may run. */
export function outlineOf({ workflow, run, parts }: OutlineParts): readonly StepSummary[] {
  const seen = latestByStep(parts);
  const parents = parentsIn(workflow);
  const known = new Map<StepName, StepSummary>();
  for (const name of inOrder(parents)) {
    const after = parents.get(name) ?? [];
    const tasks = seen.get(name) ?? [];
    if (tasks.length > 0) known.set(name, summaryOf({ name, after, run, tasks }));
    else if (run === 'unfinished') known.set(name, { name, after, state: 'open', tasks: {} });
    else known.set(name, endedWithout({ name, after, run, reason: whyOf(workflow, { name, after, known }) }));
  }
  return [...known.values()];
}

/** The tasks of each step; of those for the same item the latest. */
function latestByStep(parts: Iterable<PartSeen>): ReadonlyMap<StepName, readonly PartSeen[]> {
  const steps = new Map<StepName, Map<string, PartSeen>>();
  for (const part of parts) {
    const items = steps.get(part.step) ?? new Map<string, PartSeen>();
    steps.set(part.step, items);
    const before = items.get(part.item ?? '');
    if (before === undefined || before.submittedAt < part.submittedAt) items.set(part.item ?? '', part);
  }
  return new Map([...steps].map(([name, items]) => [name, [...items.values()]]));
}

interface Seen {
  readonly name: StepName;
  readonly after: readonly StepName[];
  readonly run: OutlineParts['run'];
  readonly tasks: readonly PartSeen[];
}

function summaryOf({ name, after, run, tasks }: Seen): StepSummary {
  const counts: Partial<Record<PartSeen['state'], number>> = {};
  for (const { state } of tasks) counts[state] = (counts[state] ?? 0) + 1;
  const failure = tasks.find(({ state }) => state !== 'succeeded' && state !== 'waiting' && state !== 'running');
  const one = failure ?? (tasks.length === 1 ? tasks[0] : undefined);
  const state = stateOf(counts, run);
  const started = least(tasks.map(({ startedAt }) => startedAt));
  const finished =
    state === 'succeeded' || state === 'failed' ? most(tasks.map(({ finishedAt }) => finishedAt)) : undefined;
  return {
    name,
    after,
    state,
    tasks: counts,
    ...(one !== undefined && { taskId: one.taskId }),
    ...(one?.attempts !== undefined && { attempts: one.attempts }),
    ...(started !== undefined && { startedAt: started }),
    ...(finished !== undefined && { finishedAt: finished }),
    ...(failure?.message !== undefined && { message: failure.message }),
  };
}

function stateOf(counts: StepSummary['tasks'], run: OutlineParts['run']): StepSummary['state'] {
  const { running = 0, waiting = 0, succeeded = 0, ...others } = counts;
  if (running > 0) return 'running';
  if (waiting > 0) return 'waiting';
  if (Object.keys(others).length === 0) return 'succeeded';
  // Of many, others may still come; and some may be allowed to fail.
  return run === 'unfinished' && succeeded > 0 ? 'running' : 'failed';
}

interface Skipped {
  readonly why: SkipReason;
  readonly message: string;
}

function endedWithout({ name, after, run, reason }: Omit<Seen, 'tasks'> & { readonly reason: Skipped }): StepSummary {
  // Where all went well nothing was stopped: there was no item.
  if (run === 'succeeded' && reason.why === 'stopped') return { name, after, state: 'succeeded', tasks: {} };
  return { name, after, state: 'skipped', ...reason, tasks: {} };
}

const SKIPPED = {
  condition: { why: 'condition', message: 'its condition was not met' },
  notNeeded: { why: 'not_needed', message: 'nothing has failed' },
  stopped: { why: 'stopped', message: 'another step has failed, or all of it was cancelled' },
} as const satisfies Readonly<Record<string, Skipped>>;

/** Why a step has no task although all of it is over: as the course has decided, from what is left to be seen. */
function whyOf({ steps }: Workflow, { name, after, known }: Omit<Seen, 'run' | 'tasks'> & { known: Known }): Skipped {
  const ends = after.map((parent) => known.get(parent)).filter((parent) => parent !== undefined);
  const spoilt = ends.find(({ state, why }) => isBad(endOf(state, why)));
  const { run = 'succeeded', when } = steps[name] ?? {};
  if (run === 'failed' && spoilt === undefined) return SKIPPED.notNeeded;
  if (run === 'succeeded' && spoilt !== undefined)
    return { why: 'upstream_failed', message: `it needs ${spoilt.name}, which has not succeeded` };
  if (run === 'succeeded' && ends.some(({ why }) => why === 'not_needed')) return SKIPPED.notNeeded;
  return when === undefined ? SKIPPED.stopped : SKIPPED.condition;
}

type Known = ReadonlyMap<StepName, StepSummary>;

function endOf(state: StepSummary['state'], why: SkipReason | undefined): StepEnd {
  if (why !== undefined) return { kind: 'skipped', why };
  return state === 'succeeded' ? { kind: 'succeeded' } : { kind: 'failed' };
}

/** Each behind all that it waits for, and otherwise as they are written. */
function inOrder(parents: ReadonlyMap<StepName, readonly StepName[]>): readonly StepName[] {
  const done = new Set<StepName>();
  const left = new Set(parents.keys());
  while (left.size > 0) {
    const before = done.size;
    for (const name of left) {
      if (!parents.get(name)?.every((parent) => done.has(parent))) continue;
      done.add(name);
      left.delete(name);
    }
    // A circle cannot be: whoever asks would wait for ever.
    if (done.size === before) break;
  }
  return [...done, ...left];
}

function least(numbers: readonly (number | undefined)[]): number | undefined {
  return numbers.reduce((a, b) => (a === undefined || (b !== undefined && b < a) ? b : a), undefined);
}

function most(numbers: readonly (number | undefined)[]): number | undefined {
  return numbers.reduce((a, b) => (a === undefined || (b !== undefined && b > a) ? b : a), undefined);
}
