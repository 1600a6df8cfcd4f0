import { FAULTS } from './faults.ts';
import { ACTIONS, isKeyOf, type Plan, type Step, targetsFor } from './plan.ts';
import { DEFAULT_SETUP } from './setup.ts';
import { listSimplerPrograms } from './swarm/program.ts';

/** Returns whether a plan still shows the failure. */
type Fails = (plan: Plan) => Promise<boolean>;

/** The most runs that one shrink may take. */
const RUNS_MAX = 1_500;

/** Returns a plan with fewer steps, a smaller cluster and more default parameters that still fails. */
export async function shrink(plan: Plan, fails: Fails): Promise<Plan> {
  let smallest = plan;
  let runs = 0;

  /** Any change shifts the random latencies of a run, so a short candidate with faults is also tried with other seeds. */
  async function adopt(candidate: Plan): Promise<boolean> {
    if (!candidate.steps.every(({ action, target }) => targetsFor(candidate.setup, action).includes(target)))
      return false;
    const isShort = candidate.steps.length <= 12 && candidate.steps.some(({ action }) => isKeyOf(FAULTS, action));
    const tries = isShort ? 4 : 1;
    for (let offset = 0; offset < tries && runs < RUNS_MAX; offset += 1) {
      const reseeded = { ...candidate, setup: { ...candidate.setup, seed: candidate.setup.seed + offset } };
      runs += 1;
      if (!(await fails(reseeded))) continue;
      smallest = reseeded;
      return true;
    }
    return false;
  }
  const adoptSteps = (steps: readonly Step[]) => adopt({ ...smallest, steps });

  async function removeSteps(): Promise<void> {
    for (let size = Math.ceil(smallest.steps.length / 2); size >= 1; size = size === 1 ? 0 : Math.ceil(size / 2)) {
      for (let end = smallest.steps.length; end > 0; end -= size) {
        await adoptSteps(smallest.steps.filter((_, i) => i < end - size || i >= end));
      }
    }
  }

  async function simplify(): Promise<void> {
    for (const [name, value] of Object.entries(DEFAULT_SETUP)) {
      if (name === 'seed' || !isKeyOf(DEFAULT_SETUP, name) || smallest.setup[name] === value) continue;
      await adopt({ ...smallest, setup: { ...smallest.setup, [name]: value } });
    }
    for (const [i, { action }] of smallest.steps.entries()) {
      for (const [name, [value = 0]] of Object.entries(ACTIONS[action].choices)) {
        const step = smallest.steps[i];
        if (step === undefined || step.params[name] === value) continue;
        await adoptSteps(smallest.steps.with(i, { ...step, params: { ...step.params, [name]: value } }));
      }
    }
  }

  async function simplifyProgram(i: number): Promise<boolean> {
    const step = smallest.steps[i];
    for (const program of listSimplerPrograms(step?.program ?? [])) {
      if (step !== undefined && (await adoptSteps(smallest.steps.with(i, { ...step, program })))) return true;
    }
    return false;
  }

  for (let before = Number.POSITIVE_INFINITY; smallest.steps.length < before;) {
    before = smallest.steps.length;
    await removeSteps();
  }
  await simplify();
  for (const i of smallest.steps.keys()) while (await simplifyProgram(i));
  await removeSteps();
  return smallest;
}
