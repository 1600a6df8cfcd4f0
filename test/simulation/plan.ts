import { STORE_FAULTS } from './blobs/simulated-store.ts';
import { COORDINATOR_FAULTS, EXIT_FAULTS, type FaultName, LINK_FAULTS } from './faults.ts';
import { ORDER_INSTRUCTIONS } from './orders/order.ts';
import { ORDER_ACTIONS } from './orders/order-story.ts';
import { DEFAULT_SETUP, type Setup } from './setup.ts';
import { SimulationError } from './simulation-error.ts';
import { OPERATOR_ACTIONS, type OperatorActionName } from './swarm/operator.ts';
import { formatProgram, INSTRUCTIONS, parseProgram, type Tree } from './swarm/program.ts';
import { STORIES, type StoryName } from './workloads/stories.ts';

export type ActionName = StoryName | OperatorActionName | FaultName | 'order' | keyof typeof STORE_FAULTS;

export interface Step {
  /** Counted from the moment at which the cluster is ready. */
  readonly atMs: number;
  /** A node such as `c1`, `w2` or `m1`, or else `primary` or `coordinator`. */
  readonly target: string;
  readonly action: ActionName;
  readonly params: Readonly<Record<string, number>>;
  /** What the handler of a `submit` or `order` step does. */
  readonly program?: readonly Tree[];
}

/** A complete description of a run: the same plan always produces the same history. */
export interface Plan {
  readonly setup: Setup;
  readonly steps: readonly Step[];
}

export const ACTIONS = {
  ...STORIES,
  ...OPERATOR_ACTIONS,
  ...ORDER_ACTIONS,
  ...LINK_FAULTS,
  ...EXIT_FAULTS,
  ...COORDINATOR_FAULTS,
  ...STORE_FAULTS,
};

export function isKeyOf<T extends object>(table: T, name: string): name is string & keyof T {
  return Object.hasOwn(table, name);
}

export function nodeNames(setup: Setup, kind: 'masters' | 'workers' | 'clients' | 'relays'): string[] {
  return Array.from({ length: setup[kind] }, (_, i) => `${kind[0]}${i + 1}`);
}

/** The targets that an action accepts. */
export function targetsFor(setup: Setup, action: ActionName): readonly string[] {
  if (isKeyOf(COORDINATOR_FAULTS, action)) return ['coordinator'];
  if (isKeyOf(STORE_FAULTS, action)) return ['store'];
  if (isKeyOf(STORIES, action) || isKeyOf(OPERATOR_ACTIONS, action) || action === 'order')
    return nodeNames(setup, 'clients');
  if (action === 'upgrade') return nodeNames(setup, 'workers');
  if (action === 'leave') return nodeNames(setup, 'workers').slice(1);
  const servers = [
    'primary',
    ...nodeNames(setup, 'masters'),
    ...nodeNames(setup, 'workers'),
    ...nodeNames(setup, 'relays'),
  ];
  return isKeyOf(EXIT_FAULTS, action) ? servers : [...servers, ...nodeNames(setup, 'clients')];
}

export function formatStep({ atMs, target, action, params, program = [] }: Step): string {
  const changed = Object.entries(params).filter(([name, value]) => value !== ACTIONS[action].choices[name]?.[0]);
  return [atMs, target, action, ...changed.map(([name, value]) => `${name}=${value}`), formatProgram(program)]
    .join(' ')
    .trim();
}

export function formatPlan({ setup, steps }: Plan): string {
  const changed = Object.entries(setup).filter(
    ([name, value]) => isKeyOf(DEFAULT_SETUP, name) && value !== DEFAULT_SETUP[name],
  );
  return `${[...changed.map(([name, value]) => `${name} ${value}`), ...steps.map(formatStep)].join('\n')}\n`;
}

/** Parses setup lines (`workers 2`), then steps (`150 w1 kill downMs=300`). `#` starts a comment. */
export function parsePlan(text: string): Plan {
  const setup = { ...DEFAULT_SETUP };
  const steps: Step[] = [];
  for (const [index, line] of text.split('\n').entries()) {
    const fail = (problem: string): never => {
      throw new SimulationError('plan_invalid', `Line ${index + 1} of the plan: ${problem}`);
    };
    const [, head = '', program] = /^([^(#]*)(\([^#]*)?/.exec(line) ?? [];
    const [first = '', ...rest] = head.trim().split(/\s+/);
    if (first === '') continue;
    if (isKeyOf(DEFAULT_SETUP, first)) setup[first] = parseNumber(rest.join(' '), fail);
    else if (/^\d/.test(first))
      steps.push({
        ...parseStep([first, ...rest], setup, fail),
        ...(program && {
          program: parseProgram(program, rest[1] === 'order' ? ORDER_INSTRUCTIONS : INSTRUCTIONS, fail),
        }),
      });
    else fail(`unknown setting "${first.slice(0, 200)}". Use one of: ${Object.keys(setup).join(', ')}.`);
  }
  return { setup, steps };
}

type Fail = (problem: string) => never;

function parseStep([time = '', target = '', action = '', ...words]: readonly string[], setup: Setup, fail: Fail): Step {
  const oneOf = (kind: string, word: string, known: readonly string[]) =>
    fail(`unknown ${kind} "${word.slice(0, 200)}". Use one of: ${known.join(', ')}.`);
  if (!isKeyOf(ACTIONS, action)) return oneOf('action', action, Object.keys(ACTIONS));
  if (!targetsFor(setup, action).includes(target)) oneOf('target', target, targetsFor(setup, action));
  const { choices } = ACTIONS[action];
  const params = Object.fromEntries(Object.entries(choices).map(([name, values]) => [name, values[0] ?? 0]));
  for (const word of words) {
    const [name = '', value = ''] = word.split('=');
    if (!isKeyOf(choices, name)) oneOf('parameter', name, Object.keys(choices));
    params[name] = parseNumber(value, fail);
  }
  return { atMs: parseNumber(time, fail), target, action, params };
}

function parseNumber(text: string, fail: Fail): number {
  return /^\d{1,15}$/.test(text)
    ? Number(text)
    : fail(`expected a whole number such as 20; got "${text.slice(0, 200)}".`);
}
