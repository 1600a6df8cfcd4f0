import type { Plan, Step } from './plan.ts';
import { run } from './run.ts';
import type { WorldOptions } from './world.ts';

export interface ShrinkOptions {
  /** The rule that the smaller plan must still break. */
  readonly rule: string;
  /** Called once per run, because injected bugs have state. */
  readonly options: () => WorldOptions;
}

/** The most runs that one shrink may take. */
const RUNS_MAX = 2_000;

/** Returns a plan with fewer steps and a shorter duration that breaks the same rule. */
export function shrink(plan: Plan, { rule, options }: ShrinkOptions): Plan {
  let runs = 0;
  const breaks = (candidate: Plan): boolean => {
    runs += 1;
    if (runs > RUNS_MAX) return false;
    return run(candidate, options()).violations.some((violation) => violation.rule === rule);
  };
  let small = shorten(plan, breaks);
  for (let size = Math.ceil(small.steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
    small = removeSteps(small, size, breaks);
  }
  return shorten(small, breaks);
}

/** Removes each chunk of `size` steps that the failure does not need. */
function removeSteps(plan: Plan, size: number, breaks: (candidate: Plan) => boolean): Plan {
  let small = plan;
  for (let at = 0; at < small.steps.length;) {
    const steps: Step[] = [...small.steps.slice(0, at), ...small.steps.slice(at + size)];
    const candidate = { ...small, steps };
    if (breaks(candidate)) small = candidate;
    else at += size;
  }
  return small;
}

/** Shortens the run as far as the failure allows. */
function shorten(plan: Plan, breaks: (candidate: Plan) => boolean): Plan {
  let small = plan;
  for (let fraction = 0.5; fraction < 1; fraction += (1 - fraction) / 2 + 0.01) {
    const lastsMs = Math.ceil(small.setup.lastsMs * fraction);
    const steps = small.steps.filter(({ atMs }) => atMs <= lastsMs);
    const candidate = { setup: { ...small.setup, lastsMs }, steps };
    if (breaks(candidate)) small = candidate;
  }
  return small;
}
