/* Changes that apply to any plan: things happen again, beside unrelated ones, one generation down, or without a primary. */
import { SeededRandom } from '@reeve/simulator';
import { FAULTS } from '../faults.ts';
import { ACTIONS, type ActionName, isKeyOf, type Plan, type Step, targetsFor } from '../plan.ts';
import { SimulationError } from '../simulation-error.ts';
import { choose } from './draw-patterns.ts';
import { dropConflicts } from './options.ts';
import { INSTRUCTIONS, type Op, parseProgram, type Tree } from './program.ts';

/** A submit, followed by the actions on its task. */
type TaskSteps = readonly [submit: Step, ...actions: Step[]];
type Twist = (steps: TaskSteps, random: SeededRandom) => TaskSteps;

/** Each twist, and the share of the tasks that get it if it fits them. */
const TWISTS: readonly (readonly [Twist, number])[] = [
  [addStraySignals, 0.5],
  [addSibling, 0.15],
  [addOwnIds, 0.25],
  [addKey, 0.1],
  [retryAgain, 0.35],
  [cancelAgain, 0.2],
  [replayAgain, 0.12],
  [addParent, 0.1],
];
const TWISTED_SHARE = 0.4;
const RACED_SHARE = 0.35;
const FAILOVER_SHARE = 0.12;

/** Timeliness is not checked just after a failover, so the long waits around one are extended to outlast that time. */
const LONG_MS = 3_500;
const EXTENSION_MS = 5_000;
const DURATIONS = ['ms', 'sendMs', 'waitMs', 'delayMs', 'deadlineMs'];

export function twistPlan({ setup, steps }: Plan): Plan {
  const random = new SeededRandom(setup.seed, 'twists');
  const isCalm = !steps.some(({ action }) => isKeyOf(FAULTS, action));
  // Without a fault, a standby would only cost time.
  const masters = isCalm ? 1 : setup.masters;
  const twisted = {
    setup: { ...setup, masters },
    steps: random.happens(TWISTED_SHARE) ? twistTasks(steps, random) : steps,
  };
  const plan = isCalm && random.happens(FAILOVER_SHARE) ? addFailovers(twisted, random) : twisted;
  const raced = random.happens(RACED_SHARE) ? addRivals(plan, random) : plan.steps;
  return { ...plan, steps: raced.toSorted((a, b) => a.atMs - b.atMs) };
}

function twistTasks(steps: readonly Step[], random: SeededRandom): readonly Step[] {
  return steps.flatMap((step) => {
    if (step.action !== 'submit') return 'task' in step.params ? [] : [step];
    let own: TaskSteps = [step, ...steps.filter((other) => other !== step && other.params.task === step.params.task)];
    for (const [twist, share] of TWISTS) if (random.happens(share)) own = twist(own, random);
    return own;
  });
}

/** One signal is pending when the task suspends, and another may arrive afterwards. */
function addStraySignals(steps: TaskSteps, random: SeededRandom): TaskSteps {
  const [submit] = steps;
  if (!isSingleDurable(submit) || !uses(submit.program, 'signal')) return steps;
  const delaysMs = random.pick([[150], [150, 2_250]]);
  return [...steps, ...delaysMs.map((ms, name) => follow(submit, 'stray-signal', { afterMs: ms, name }))];
}

function addSibling(steps: TaskSteps, random: SeededRandom): TaskSteps {
  const [submit, ...actions] = steps;
  const { program = [] } = submit;
  if (!isSingleDurable(submit) || (actions.length === 0 && !uses(program, 'child'))) return steps;
  const sibling = drawProgram(random, '(child leaves=1 {||detach=1} {|delayMs=3500|(work ms=2300)|(work failures=1)})');
  return [{ ...submit, program: [...sibling, ...program] }, ...actions];
}

function addOwnIds([submit, ...actions]: TaskSteps): TaskSteps {
  const withIds = (program: readonly Tree[]): readonly Tree[] =>
    program.map(({ op, args, body }) => ({
      op,
      args: op === 'child' ? { ...args, ownId: 1 } : args,
      body: withIds(body),
    }));
  return [withProgram(submit, withIds(submit.program ?? [])), ...actions];
}

/** Adds a key that the task rarely has to wait for. */
function addKey(steps: TaskSteps, random: SeededRandom): TaskSteps {
  const [submit, ...actions] = steps;
  const { serial, pair, tokens, slow, debounceMs } = submit.params;
  const family = random.pick(['tuned', 'tokens']);
  if (submit.params[family] || !(serial || pair || tokens || slow || debounceMs)) return steps;
  return [{ ...submit, params: { ...submit.params, [family]: 1 } }, ...actions];
}

/** What has failed before a manual retry fails again, and is retried once or twice more. */
function retryAgain(steps: TaskSteps, random: SeededRandom): TaskSteps {
  const [submit, ...actions] = steps;
  const retry = actions.find(({ action }) => action === 'retry-task');
  if (retry === undefined) return steps;
  const more = Array.from({ length: random.pick([1, 1, 2]) }, () =>
    follow(retry, 'retry-task', { afterMs: 1, fresh: random.pick([0, 0, 0, 1]) }),
  );
  const program = mapArgs(submit.program, (name, value) => (name === 'failures' ? value * (more.length + 1) : value));
  return [withProgram(submit, program), ...actions, ...more];
}

/** Cancels the same run again, or the next one. */
function cancelAgain(steps: TaskSteps, random: SeededRandom): TaskSteps {
  const cancel = steps.find(({ action }) => action === 'cancel-task');
  if (cancel === undefined) return steps;
  const afterMs = random.pick([5, 200, 700]);
  if (random.happens(0.5)) return [...steps, follow(cancel, 'cancel-task', { afterMs, force: random.pick([0, 1]) })];
  const retries = [200, 0].map((cancelMs) => follow(cancel, 'retry-task', { afterMs, cancelMs }));
  return [...steps, ...retries];
}

/** The whole program is replayed, after deferrals, a suspension or manual retries. */
function replayAgain(steps: TaskSteps, random: SeededRandom): TaskSteps {
  const [submit, ...actions] = steps;
  const { program = [] } = submit;
  // Code outside steps has to stand last, and a timer outside steps has no recorded order.
  if (!isSingleDurable(submit) || program.at(-1)?.op === 'work' || uses(program, 'think')) return steps;
  const endWith = (text: string) => withProgram(submit, [...program, ...drawProgram(random, text)]);
  if (random.happens(0.7)) return [endWith('{(step defers=2)|(sleep ms=2100)|(signal sendMs=2300)}'), ...actions];
  const retries = [150, 151].map((afterMs) => follow(submit, 'retry-task', { afterMs }));
  return [endWith('(step failures=2 attempts=1)'), ...actions, ...retries];
}

/** Cancellations and retries reach the task through a durable parent. */
function addParent(steps: TaskSteps): TaskSteps {
  const [submit, ...actions] = steps;
  const { task: _task, count, gapMs: _gapMs, ...args } = submit.params;
  if (count !== 1 || !actions.some(({ action }) => action === 'cancel-task' || action === 'retry-task')) return steps;
  const child: Tree = { op: 'child', args: dropConflicts(args, 'd'), body: submit.program ?? [] };
  return [withProgram(follow(submit, 'submit', { afterMs: 0, durable: 1 }), [child]), ...actions];
}

/** Retries and deletions from any client arrive while each retry or deletion is checked, written, or carried out by the primary. */
function addRivals({ setup, steps }: Plan, random: SeededRandom): readonly Step[] {
  return steps.flatMap((step) => {
    if (!['retry-task', 'delete-task', 'delete-and-crash'].includes(step.action)) return [step];
    const rivals = Array.from({ length: random.pick([1, 1, 2]) }, () => ({
      ...follow(step, 'race-task', {
        deletes: random.pick([0, 0, 1]),
        fresh: random.pick([0, 1]),
        waitMs: Math.max(0, (step.params.waitMs ?? 0) + random.integer(-20, 60)),
      }),
      target: random.pick(targetsFor(setup, 'race-task')),
    }));
    // A filter that finds the root retried or deleted would select its detached children on their own.
    return [step.params.byFilter ? { ...step, params: { ...step.params, byFilter: 0 } } : step, ...rivals];
  });
}

/** The primary stops just before an action, or at some moment of a task. Without a standby, there is none for a while. */
function addFailovers({ setup, steps }: Plan, random: SeededRandom): Plan {
  const cancels = steps.filter(({ action }) => action === 'cancel-task');
  const anchor = random.pick(cancels.length > 0 && random.happens(0.5) ? cancels : steps);
  const offsetsMs =
    anchor.action === 'submit' ? [10, 150, 600, 1_900, 2_300] : [-100, -100, random.integer(2, 10), 200];
  const atMs = Math.max(0, anchor.atMs + random.pick(offsetsMs));
  const downMs = random.pick([10, 700, 1_500]);
  const stop: Step = { atMs, target: 'primary', action: 'stop', params: { downMs } };
  const backMs = atMs + downMs;
  const sequel = random.pick<readonly Step[]>([
    [],
    [{ atMs: backMs + 30, target: 'primary', action: 'slow', params: { latencyMs: 20, ms: 1_000 } }],
    [{ ...stop, atMs: backMs + random.pick([60, 500]), params: { downMs: 10 } }],
  ]);
  const extend = (name: string, ms: number) => (DURATIONS.includes(name) && ms >= LONG_MS ? ms + EXTENSION_MS : ms);
  const extended = steps.map((step) =>
    step.atMs <= backMs && step.atMs > atMs - LONG_MS ? withProgram(step, mapArgs(step.program, extend)) : step,
  );
  return { setup: { ...setup, masters: random.pick([1, 1, 1, 2]) }, steps: [...extended, stop, ...sequel] };
}

/** Builds a later step of the same client about the same task. */
function follow(step: Step, action: ActionName, { afterMs = 0, ...given }: Step['params']): Step {
  const defaults = Object.entries(ACTIONS[action].choices).map(([name, [value]]) => [name, value]);
  const params = { ...Object.fromEntries(defaults), task: step.params.task, ...given };
  return { atMs: step.atMs + afterMs, target: step.target, action, params };
}

function isSingleDurable({ params }: Step): boolean {
  return params.durable === 1 && params.count === 1 && !params.shards && !params.eachHost;
}

function uses(program: readonly Tree[] | undefined, wanted: Op): boolean {
  return program?.some(({ op, body }) => op === wanted || uses(body, wanted)) === true;
}

function withProgram(step: Step, program: readonly Tree[]): Step {
  return program.length === 0 ? step : { ...step, program };
}

function mapArgs(program: readonly Tree[] | undefined, map: (name: string, value: number) => number): readonly Tree[] {
  return (program ?? []).map(({ op, args, body }) => ({
    op,
    args: Object.fromEntries(Object.entries(args).map(([name, value = 0]) => [name, map(name, value)])),
    body: mapArgs(body, map),
  }));
}

function drawProgram(random: SeededRandom, text: string): readonly Tree[] {
  return parseProgram(choose(random, text), INSTRUCTIONS, (problem) => {
    throw new SimulationError('plan_invalid', problem);
  });
}
