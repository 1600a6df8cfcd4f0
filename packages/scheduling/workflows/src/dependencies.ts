import { listOperands } from './condition.ts';
import { findReferences } from './reference.ts';
import { isCommandStep } from './steps/step-outcome.ts';
import { listDynamicFields, splitPayload } from './task-template.ts';
import type { AnyStep, SignalStep, SleepStep, Step, StepName, Workflow } from './workflow.ts';

/** The steps that each step waits for. */
export type Dependencies = ReadonlyMap<StepName, readonly StepName[]>;

/** The part of a step that a path points at. */
export interface PathTarget {
  readonly step: StepName;
  /** `status` for `steps.NAME`. */
  readonly part: 'result' | 'status';
  /** The rest of the path. */
  readonly keys: readonly string[];
}

/** Which parts of its steps a workflow reads. The worker keeps only these in memory. */
export interface StepUsage {
  readonly results: ReadonlySet<StepName>;
  readonly statuses: ReadonlySet<StepName>;
}

/** Lists the paths of all references within a value. */
export function listPaths(value: unknown): readonly string[] {
  return [...findReferences(value)].map(({ $from }) => $from);
}

/** Lists the values of a step that may have references, apart from those of `when` and `envFrom`. */
export function listTaskValues(step: AnyStep): readonly unknown[] {
  const { task = {}, each, parallel } = step;
  const wait = (step as SleepStep).sleep ?? (step as SignalStep).timeout;
  return [splitPayload(task).payload, listDynamicFields(task), each, parallel, wait];
}

/** Lists the paths that a step references. */
export function listStepPaths(step: AnyStep): readonly string[] {
  const [payload, fields, ...settings] = listTaskValues(step);
  return [...listPaths([payload, fields, listOperands(step.when), settings]), ...Object.values(step.envFrom ?? {})];
}

/** Returns undefined for a path that does not point at a step. The step that it names may not exist. */
export function findTarget(path: string, { steps }: Workflow): PathTarget | undefined {
  const [root = '', ...keys] = path.split('.');
  if (Object.hasOwn(steps, root)) return { step: root, part: 'result', keys };
  if (root === 'steps') return { step: keys[0] ?? '', part: 'status', keys: keys.slice(1) };
  return root === 'input' || root === 'item' || root === 'schedule' ? undefined : { step: root, part: 'result', keys };
}

/** Returns the field of a command's result that a path reads, past the item, and past the shard or `HOST.result`. */
export function commandField({ keys }: PathTarget, { each, task = {} }: AnyStep): string | undefined {
  const [first, second, third] = keys.slice(each === undefined ? 0 : 1);
  if (task.eachHost === true) return second === 'result' ? third : second;
  return task.shards === undefined ? first : second;
}

/** Returns the workflow as the references of a step see it. The undo of an item reads only the result of that item. */
export function viewFrom({ undoes }: AnyStep, workflow: Workflow): Workflow {
  if (undoes === undefined || workflow.steps[undoes]?.each === undefined) return workflow;
  const { each: _, ...single } = workflow.steps[undoes] as Step;
  return { ...workflow, steps: { ...workflow.steps, [undoes]: single } };
}

/** An undo handler without a payload gets the result of the step that it undoes. */
export function withDefaultPayload(step: Step): Step {
  const { undoes, task } = step;
  if (undoes === undefined || isCommandStep(step) || task.payload !== undefined) return step;
  return { ...step, task: { ...task, payload: { $from: undoes } } };
}

/** A step depends on the steps in its `after`, `afterAny`, `fallbackFor` or `undoes`, and on those that it references. */
export function findDependencies(workflow: Workflow): Dependencies {
  const entries = Object.entries(workflow.steps).map(([name, step]) => {
    const referenced = listStepPaths(step).flatMap((path) => findTarget(path, workflow)?.step ?? []);
    const { after = [], afterAny = [], fallbackFor = [], undoes = [] } = step;
    return [name, [...new Set([undoes, fallbackFor, after, afterAny, referenced].flat())]] as const;
  });
  return new Map(entries);
}

export function findUsage(workflow: Workflow): StepUsage {
  const { steps, result } = workflow;
  const usage = {
    results: new Set<StepName>(),
    statuses: new Set<StepName>(),
  };
  const read = (paths: readonly string[], view: Workflow, undoes?: StepName) => {
    for (const target of paths.flatMap((path) => findTarget(path, view) ?? [])) {
      // An undo step reads the undone task from the store when it starts, so that result need not stay in memory.
      if (target.step !== undoes) usage[target.part === 'status' ? 'statuses' : 'results'].add(target.step);
    }
  };
  for (const step of Object.values(steps))
    read(listStepPaths(step.task ? withDefaultPayload(step) : step), viewFrom(step, workflow), step.undoes);
  read(listPaths(result), workflow);
  return usage;
}

/** Returns a dependency cycle such as `a, b, a`, or undefined if there is none. */
export function findCycle(dependencies: Dependencies): readonly StepName[] | undefined {
  const done = new Set<StepName>();
  for (const start of dependencies.keys()) {
    // Iterative, because a chain may be a thousand steps long.
    const path: { readonly name: StepName; readonly pending: StepName[] }[] = [];
    const enter = (name: StepName) => path.push({ name, pending: [...(dependencies.get(name) ?? [])] });
    if (!done.has(start)) enter(start);
    for (let last = path.at(-1); last !== undefined; last = path.at(-1)) {
      const next = last.pending.pop();
      if (next === undefined) {
        done.add(last.name);
        path.pop();
      } else if (!done.has(next)) {
        const at = path.findIndex(({ name }) => name === next);
        if (at >= 0)
          return [
            next,
            ...path
              .slice(at)
              .map(({ name }) => name)
              .reverse(),
          ];
        enter(next);
      }
    }
  }
  return undefined;
}

/** Orders each step after its dependencies, and otherwise as written. */
export function sortTopologically(dependencies: Dependencies): readonly StepName[] {
  const sorted = new Set<StepName>();
  const remaining = new Set(dependencies.keys());
  // Stops when a pass adds nothing, so that a cycle cannot hang the caller.
  for (let size = -1; size < sorted.size;) {
    size = sorted.size;
    for (const name of remaining) {
      if (!dependencies.get(name)?.every((other) => sorted.has(other))) continue;
      sorted.add(name);
      remaining.delete(name);
    }
  }
  return [...sorted, ...remaining];
}
