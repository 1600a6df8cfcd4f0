/* Swarm testing: each seed enables a few features, and draws its tasks, programs and actions only from those. */
import { SeededRandom } from '@reeve/simulator';
import { FAULTS as FAULT_ACTIONS, type FaultName } from '../faults.ts';
import { ACTIONS, type ActionName, type Plan, type Step, targetsFor } from '../plan.ts';
import { DEFAULT_SETUP, type Setup } from '../setup.ts';
import { drawPatterns } from './draw-patterns.ts';
import { OPERATOR_ACTIONS, type OperatorActionName } from './operator.ts';
import { dropConflicts, OPTION_CHOICES, type OptionName } from './options.ts';
import { type ArgName, INSTRUCTIONS, type Instruction, type Op, type Program } from './program.ts';
import { type Feature, THEMES } from './themes.ts';
import { twistPlan } from './twists.ts';

const FAULTS = Object.keys(FAULT_ACTIONS) as FaultName[];
const OPERATIONS = Object.keys(OPERATOR_ACTIONS).filter(
  (name) =>
    !['submit', 'stray-signal', 'release-holds', 'delete-and-crash', 'race-task', 'repeat-caught'].includes(name),
) as OperatorActionName[];
const OPTIONS = Object.keys(OPTION_CHOICES) as OptionName[];
const ARGS = Object.values(INSTRUCTIONS).flatMap((args) =>
  Object.entries(args).flatMap(([name, values]) => (values.length > 0 ? [name] : [])),
) as ArgName[];

/** The share of seeds that enable a feature, where it differs from that of its kind. */
const SHARES: Partial<Record<Feature, number>> = {
  ...{ durable: 0.65, step: 0.9, ms: 0.9, failures: 0.6, retention: 0.25, stream: 0.25 },
  ...{ retries: 0.5, backoffMs: 0.7, queue: 0.3, priority: 0.3, serial: 0.25, pair: 0.25, unique: 0.25 },
  ...{
    debounceMs: 0.2,
    deadlineMs: 0.2,
    maxWaitMs: 0.6,
    cost: 0.6,
    parallel: 0.6,
    eachHost: 0.08,
    slow: 0.08,
    preset: 0.12,
    keepOrder: 0.5,
  },
  ...{ 'cancel-task': 0.5, 'retry-task': 0.45, 'set-limit': 0, sendMs: 0.8, deferMs: 0.8, holds: 0.5, deaf: 0.5 },
};

const LEAVES = ['step', 'step', 'sleep', 'signal', 'child', 'gather', 'think', 'successor'] as const;
const BLOCKS = ['all', 'race', 'try', 'try', 'finally', 'fork', 'seq'] as const;
const FAMILY_DEPTH_MAX = 2;
const STREAMING_SHARE = 0.3;
/** The share of the plans from patterns that also get the seed's options, actions and faults. */
const MIXED_SHARE = 0.25;
/** A pattern does not get these added: they would multiply its tasks, or could contradict its values. */
const NOT_MIXED = ['shards', 'eachHost', 'maxWaitMs', 'backoffMs', 'backoffMaxMs'];

/** Where an instruction stands: below how many tasks, and inside how many blocks. */
interface Depth {
  readonly tasks: number;
  readonly blocks: number;
}

export function generateSwarmPlan(seed: number, theme: readonly Feature[] | undefined): Plan {
  if (theme !== undefined) return new Generator(seed, theme).generate();
  if (seed % 3 !== 0) return generatePatternPlan(seed);
  const random = new SeededRandom(seed, 'theme');
  return twistPlan(new Generator(seed, random.happens(0.5) ? random.pick(Object.values(THEMES)) : []).generate());
}

export function generatePatternPlan(seed: number): Plan {
  return twistPlan(new Generator(seed, []).generateFromPatterns());
}

class Generator {
  readonly #random: SeededRandom;
  readonly #enabled: Set<Feature>;
  readonly #setup: Setup;
  /** Present if the seed's tasks stream. Streams go with every theme. */
  readonly #chunks: SeededRandom | undefined;
  /** How often an enabled option is set. When most tasks have it, they compete. */
  readonly #density: number;
  /** The values that this seed uses. With few of them, tasks meet in the same queue or key. */
  readonly #favourites = new Map<string, number>();

  constructor(seed: number, theme: readonly Feature[]) {
    const random = new SeededRandom(seed, 'swarm');
    const draw = (features: readonly Feature[], share: number) =>
      [...new Set(features)].filter((feature) => random.happens(SHARES[feature] ?? share));
    const programArgs = ARGS.filter((name) => !(name in OPTION_CHOICES) && name !== 'chunks');
    const chunks = new SeededRandom(seed, 'chunks');
    this.#chunks = chunks.happens(STREAMING_SHARE) ? chunks : undefined;
    this.#random = random;
    this.#enabled = new Set([
      ...theme,
      ...draw(OPTIONS, 0.14).filter(() => theme.length === 0 || random.happens(0.5)),
      ...draw([...programArgs, ...LEAVES, ...BLOCKS, 'retention', 'stream', 'saga'], 0.35),
      ...draw(OPERATIONS, 0.2),
      ...(random.happens(0.4) ? draw(FAULTS, 0.2) : []),
    ]);
    this.#density = random.pick([0.5, 0.7, 0.9]);
    this.#setup = {
      ...DEFAULT_SETUP,
      seed,
      masters: this.#listEnabled(FAULTS).length > 0 ? random.pick([1, 2]) : 1,
      workers: this.#enabled.has('leave') ? 2 : random.pick([1, 2, 2]),
      clients: random.pick([1, 1, 2]),
      slots: random.pick([1, 3, 10, 10]),
      clockSkewMs: random.pick([0, 0, 5_000]),
      fallback: random.pick([0, 0, 0, 1, 2]),
      ...(this.#enabled.has('retention') && { retainMax: random.pick([1, 2]) }),
    };
  }

  generate(): Plan {
    const random = this.#random;
    const spanMs = random.pick([100, 1_000, 3_000]);
    const submits = Array.from({ length: random.integer(3, 6) }, (_, i) => this.#submit(i + 1, spanMs));
    const steps = [...submits, ...submits.flatMap((submit) => this.#operate(submit))];
    const tunes = submits.some(({ params }) => params.tuned || params.queue === 4);
    for (let i = 0; tunes && i < 3; i += 1) steps.push(this.#step('set-limit', i * random.integer(0, spanMs + 1_000)));
    return toPlan(this.#setup, [...steps, ...this.#drawFaults(submits)]);
  }

  generateFromPatterns(): Plan {
    const random = this.#random;
    const isMixed = random.happens(MIXED_SHARE);
    const roomy = { ...this.#setup, slots: 10, retainMax: DEFAULT_SETUP.retainMax };
    const { setup, steps } = drawPatterns(random, isMixed ? this.#setup : roomy);
    if (!isMixed) return toPlan(setup, steps);
    // A broadcast would wait five minutes for a host that has left.
    this.#enabled.delete('leave');
    const submits = steps.filter(({ action }) => action === 'submit');
    const operations = submits.flatMap((submit) => (random.happens(0.3) ? this.#operate(submit) : []));
    const mixed = steps.map((step) => (submits.includes(step) ? this.#addOptions(step) : step));
    return toPlan(setup, [...mixed, ...operations, ...this.#drawFaults(submits)]);
  }

  #addOptions(submit: Step): Step {
    const added = Object.entries(this.#drawArgs(OPTION_CHOICES, 0.3)).filter(
      ([name]) => !submit.params[name] && !NOT_MIXED.includes(name),
    );
    return { ...submit, params: { ...submit.params, ...Object.fromEntries(added) } };
  }

  #drawFaults(submits: readonly Step[]): Step[] {
    const random = this.#random;
    const faults = this.#listEnabled(FAULTS);
    if (faults.length === 0) return [];
    return this.#repeat(1, 6, () => this.#step(random.pick(faults), random.pick(submits).atMs + this.#drawDelayMs()));
  }

  #submit(task: number, spanMs: number): Step {
    const random = this.#random;
    const isStream = this.#enabled.has('stream') && task <= 2;
    const durable = Number(this.#enabled.has('durable') && random.happens(isStream ? 0.2 : 0.75));
    const args = dropConflicts({ ...this.#drawArgs(OPTION_CHOICES, this.#density), durable }, '');
    const isWide = args.shards !== undefined || args.eachHost !== undefined;
    const repeats = isStream && !isWide ? { count: random.pick([4, 8]), gapMs: random.pick([0, 100, 400]) } : {};
    const program = this.#drawProgram(durable, { tasks: isStream ? FAMILY_DEPTH_MAX : Number(isWide), blocks: 0 });
    const defaults = Object.entries(ACTIONS.submit.choices).map(([name, [value]]) => [name, value]);
    const params = { ...Object.fromEntries(defaults), task, ...repeats, ...args };
    return { ...this.#step('submit', random.integer(0, spanMs)), params, program };
  }

  #operate({ atMs, params: { task = 0 } }: Step): Step[] {
    return this.#listEnabled(OPERATIONS)
      .filter((action) => this.#random.happens(action === 'pause-tasks' ? 0.3 : 0.5))
      .map((action) => this.#step(action, atMs + 8 + this.#drawDelayMs()))
      .map((step) => ('task' in step.params ? { ...step, params: { ...step.params, task } } : step));
  }

  /** Most races lie in the first milliseconds of a task, or around its suspension. */
  #drawDelayMs(): number {
    const [from, to] = this.#random.pick([
      [0, 25],
      [0, 500],
      [0, 3_500],
      [1_990, 2_060],
    ] as const);
    return this.#random.integer(from, to);
  }

  #step(action: ActionName, atMs: number): Step {
    const random = this.#random;
    const params = Object.entries(ACTIONS[action].choices).map(([name, values]) => [name, random.pick(values)]);
    return { atMs, target: random.pick(targetsFor(this.#setup, action)), action, params: Object.fromEntries(params) };
  }

  #drawProgram(durable: number | undefined, depth: Depth): Program {
    const random = this.#random;
    const hasChildren = this.#enabled.has('child') && depth.tasks < FAMILY_DEPTH_MAX;
    if (!durable) {
      const children = hasChildren && random.happens(0.4) ? this.#repeat(1, 2, () => this.#draw('child', depth)) : [];
      const successor = this.#enabled.has('successor') && random.happens(0.3) ? [this.#draw('successor', depth)] : [];
      return [...children, this.#draw('work', depth), ...successor];
    }
    const body = this.#repeat(1, depth.tasks === 0 ? 3 : 2, () => this.#drawDurable(depth));
    const program: Program = this.#enabled.has('saga')
      ? [{ op: 'finally', args: {}, body: [{ op: 'seq', args: {}, body }, this.#draw('step', depth)] }]
      : body;
    // Code outside steps differs between replays, so it stands last, where no branch depends on it.
    if (!random.happens(0.15)) return program;
    return [...program, { op: 'work', args: this.#drawArgs({ failures: [1, 2], defers: [1] }, 0.7), body: [] }];
  }

  #drawDurable(depth: Depth): Instruction {
    const blocks = depth.blocks < (depth.tasks === 0 ? 2 : 1) ? this.#listEnabled(BLOCKS) : [];
    const leaves = this.#listEnabled(LEAVES).filter(
      (op) => depth.tasks < FAMILY_DEPTH_MAX || (op !== 'child' && op !== 'gather'),
    );
    const ops: readonly Op[] = blocks.length > 0 && this.#random.happens(0.5) ? blocks : ['step', ...leaves];
    return this.#draw(this.#random.pick(ops), depth);
  }

  #draw(op: Op, depth: Depth): Instruction {
    const inner = { ...depth, blocks: depth.blocks + 1 };
    if (op === 'child') {
      const args = { ...this.#drawArgs(INSTRUCTIONS.child, 0.3), durable: Number(this.#random.happens(0.4)) };
      const tasks = 'shards' in args || 'eachHost' in args ? FAMILY_DEPTH_MAX : depth.tasks + 1;
      return { op, args: dropConflicts(args, ''), body: this.#drawProgram(args.durable, { tasks, blocks: 0 }) };
    }
    const args = this.#drawArgs(INSTRUCTIONS[op], 0.45);
    if (op === 'gather') return { op, args, body: this.#repeat(1, 3, () => this.#draw('child', inner)) };
    // A timer outside steps has no recorded order, so it must not stand beside another branch.
    if (op === 'think' && depth.blocks > 0) return this.#draw('step', inner);
    if (op === 'fork') return { op, args, body: [this.#draw('step', inner)] };
    const isBlock = (BLOCKS as readonly Op[]).includes(op);
    return { op, args, body: isBlock ? this.#repeat(2, 3, () => this.#drawDurable(inner)) : [] };
  }

  #drawArgs(choices: Readonly<Record<string, readonly number[]>>, share: number): Record<string, number> {
    const random = this.#random;
    const args: Record<string, number> = {};
    for (const [name, values] of Object.entries(choices)) {
      if (!this.#enabled.has(name as Feature) || !random.happens(name === 'ms' ? 0.8 : share)) continue;
      const favourite = this.#favourites.get(name) ?? random.pick(values);
      if (name in OPTION_CHOICES) this.#favourites.set(name, favourite);
      args[name] = random.happens(0.6) ? favourite : random.pick(values);
    }
    if (choices.chunks && this.#chunks?.happens(0.8)) args.chunks = this.#chunks.pick(choices.chunks);
    // By default, a broadcast waits five minutes for a host that has left.
    return args.eachHost && this.#enabled.has('leave') ? { startWithinMs: 1_500, ...args } : args;
  }

  #listEnabled<Name extends Feature>(features: readonly Name[]): Name[] {
    return features.filter((feature) => this.#enabled.has(feature));
  }

  #repeat<T>(least: number, most: number, make: () => T): T[] {
    return Array.from({ length: this.#random.integer(least, most) }, make);
  }
}

function toPlan(setup: Setup, steps: readonly Step[]): Plan {
  return { setup, steps: steps.toSorted((a, b) => a.atMs - b.atMs) };
}
