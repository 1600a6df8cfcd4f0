import { SeededRandom } from '@reeve/simulator';
import { STORE_FAULTS } from './blobs/simulated-store.ts';
import { drawOrder } from './orders/generate.ts';
import { compileOrder, hasCodeChange } from './orders/order.ts';
import { ACTIONS, type ActionName, isKeyOf, type Plan, type Step, targetsFor } from './plan.ts';
import { DEFAULT_SETUP, type Setup } from './setup.ts';
import { generatePatternPlan, generateSwarmPlan } from './swarm/generate.ts';
import { THEMES } from './swarm/themes.ts';
import { STORIES } from './workloads/stories.ts';

/** Random steps at a mean distance of `everyMs`. */
interface Stream {
  readonly everyMs: number;
  readonly weights: Readonly<Partial<Record<ActionName, number>>>;
  /** Restricts the steps to a part of the run. */
  readonly fromMs?: number;
  readonly untilMs?: number;
  /** Whether the first step comes at once, so that there is at least one. */
  readonly isPrompt?: boolean;
  /** Restricts the targets. */
  readonly on?: RegExp;
  /** Replaces the choices of parameters with these names. */
  readonly choices?: Readonly<Record<string, readonly number[]>>;
}

interface Profile {
  readonly durationMs: number;
  readonly setup?: Partial<Setup>;
  readonly streams: readonly Stream[];
}

const ALL_STORIES = {
  ...Object.fromEntries(Object.keys(STORIES).map((name) => [name, 1])),
  'far-change': 0,
  'far-due': 0,
  burst: 0.2,
  'unique-burst': 0,
  starvation: 0,
  'large-backlog': 0,
  'queue-burst': 0,
  probe: 0,
  lone: 0,
  chain: 0,
  graph: 0,
  'workflow-waits': 0,
  approvals: 0,
  checkout: 0,
  deploy: 0,
  repair: 0,
  release: 0,
  loop: 0,
  conversation: 0,
  turns: 0,
  'limited-steps': 0,
  outbox: 0,
  outage: 0,
  bundles: 0,
  'bulk-outage': 0,
  emit: 0,
  resubscribe: 0,
  tenants: 0.1,
  schedule: 0.3,
};
const LINKS = { 'lose-reply': 8, cut: 4, reset: 2, disconnect: 1, slow: 3, partition: 1, pause: 1 };
const EXITS = { kill: 2, drain: 1, stop: 2 };
const RETRIES = { 'retry-on-finish': 3, cancel: 2, 'cancel-late': 2, resubmit: 1, unique: 1 };

/** A mixed workload rarely hits a narrow race, so each profile concentrates on one kind of race. */
const STORY_PROFILES = {
  mixed: {
    durationMs: 4_000,
    streams: [
      { everyMs: 120, weights: ALL_STORIES },
      { everyMs: 250, weights: { ...LINKS, kill: 1, drain: 0.5, stop: 0.5, congest: 1 } },
    ],
  },
  /** Immediate automatic retries while workers keep losing replies. */
  'retry-storm': {
    durationMs: 1_000,
    streams: [
      { everyMs: 100, weights: { flaky: 1 }, choices: { count: [6, 20], ms: [0, 3] } },
      { everyMs: 30, weights: { 'lose-reply': 2, cut: 1 }, on: /^w/, choices: { ms: [1, 2, 5] } },
      { everyMs: 200, weights: { slow: 1 }, on: /^(w|primary)/, choices: { latencyMs: [2, 5] } },
    ],
  },
  /** Clients cancel, retry and resubmit tasks while any process loses replies. */
  reruns: {
    durationMs: 2_500,
    streams: [
      { everyMs: 80, weights: RETRIES },
      { everyMs: 100, weights: { 'lose-reply': 4, cut: 1, slow: 1 } },
    ],
  },
  /** The primary lags behind the clients and workers. */
  'slow-primary': {
    durationMs: 2_500,
    streams: [
      { everyMs: 40, weights: { ...RETRIES, cancel: 4, move: 3, 'start-early': 1 } },
      { everyMs: 250, weights: { slow: 4, 'lose-reply': 1, reset: 1 }, on: /^primary/ },
      { everyMs: 1_500, weights: { stop: 1, kill: 1 }, on: /^w/ },
    ],
  },
  /** Workers whose connections never last longer than a few requests. */
  flapping: {
    durationMs: 600,
    streams: [
      { everyMs: 50, weights: { flaky: 3, backlog: 1 } },
      { everyMs: 60, weights: { cut: 1 }, on: /^w/, choices: { replies: [12, 13, 14, 16], connections: [1_000_000] } },
    ],
  },
  /** A slow primary keeps starting new terms while tasks with limits and keys fail and are retried. */
  'new-terms': {
    durationMs: 1_200,
    streams: [
      { everyMs: 40, untilMs: 600, weights: { 'serial-flaky': 4, limited: 1 } },
      { everyMs: 150, untilMs: 700, weights: { 'cancel-flaky': 1 }, choices: { waitMs: [600, 900] } },
      { everyMs: 150, weights: { slow: 1 }, on: /^primary/, choices: { latencyMs: [20, 40], ms: [2_000] } },
      { everyMs: 300, fromMs: 300, weights: { disconnect: 1 }, on: /^primary/, choices: { ms: [1] } },
    ],
  },
  /** Clients change tasks during an outage of the primary. No later fault begins a term that would hide its mistakes. */
  outage: {
    durationMs: 300,
    streams: [
      { everyMs: 25, untilMs: 150, weights: { ...RETRIES, move: 8, 'start-early': 4 }, choices: { waitMs: [300] } },
      { everyMs: 60, fromMs: 200, weights: { disconnect: 1 }, on: /^primary/, choices: { ms: [400, 1_200] } },
    ],
  },
  batches: {
    durationMs: 2_000,
    streams: [
      { everyMs: 400, weights: { burst: 1 } },
      { everyMs: 100, weights: { ...LINKS, stop: 0.5, kill: 0.5 }, on: /^(w|primary)/ },
    ],
  },
  'unique-batches': {
    durationMs: 2_000,
    streams: [
      { everyMs: 300, weights: { 'unique-burst': 1 } },
      { everyMs: 200, weights: { ...LINKS, stop: 0.5, kill: 0.5 } },
      { everyMs: 300, untilMs: 1_000, isPrompt: true, weights: { turns: 1 } },
    ],
  },
  /** Workers and masters exit while long tasks, parents and workflows run. */
  restarts: {
    durationMs: 3_000,
    streams: [
      {
        everyMs: 120,
        weights: { workflow: 4, parent: 2, serial: 2, limited: 2, cancel: 2, move: 2, plain: 1, schedule: 0.3 },
      },
      { everyMs: 500, weights: EXITS, on: /^(w|primary)/ },
      { everyMs: 400, weights: LINKS },
    ],
  },
  /** Workflows are suspended and woken while workers and primaries exit. */
  'workflow-waits': {
    durationMs: 5_000,
    streams: [
      { everyMs: 120, untilMs: 800, weights: { 'workflow-waits': 1 } },
      { everyMs: 400, weights: LINKS },
      { everyMs: 1_000, weights: EXITS, on: /^(w|primary)/ },
    ],
  },
  /** Workers leave in every phase of a workflow, also during its clean-up. */
  workflows: {
    durationMs: 1_500,
    streams: [
      { everyMs: 50, untilMs: 700, weights: { workflow: 1 }, choices: { ms: [200, 400] } },
      { everyMs: 250, fromMs: 300, weights: EXITS, on: /^w/, choices: { downMs: [10] } },
    ],
  },
  /** Tenants with different weights and priorities compete while primaries and workers come and go. */
  tenants: {
    durationMs: 1_200,
    streams: [
      { everyMs: 200, untilMs: 400, weights: { tenants: 1 } },
      { everyMs: 400, weights: { ...EXITS, disconnect: 3 }, on: /^(w1|primary)/, choices: { downMs: [10], ms: [1] } },
      { everyMs: 400, weights: { 'lose-reply': 1, slow: 2 } },
      { everyMs: 50, untilMs: 600, weights: { plain: 1 }, choices: { ms: [3, 100], delayMs: [0] } },
    ],
  },
  /** New primaries inherit tasks with resources, while workers exit. */
  resources: {
    durationMs: 1_200,
    streams: [
      { everyMs: 100, untilMs: 700, weights: { resources: 1 } },
      { everyMs: 250, weights: { disconnect: 2, slow: 1, 'lose-reply': 1 }, on: /^primary/, choices: { ms: [1, 300] } },
      { everyMs: 400, weights: EXITS, on: /^(w|primary)/, choices: { downMs: [10] } },
    ],
  },
  retention: {
    durationMs: 3_000,
    setup: { retainMax: 2 },
    streams: [
      { everyMs: 100, weights: { ...RETRIES, parent: 2, workflow: 1, 'late-result': 1, plain: 2 } },
      { everyMs: 250, weights: { ...LINKS, stop: 1 } },
    ],
  },
  ensemble: {
    durationMs: 3_000,
    setup: { coordinators: 3 },
    streams: [
      { everyMs: 150, weights: ALL_STORIES },
      { everyMs: 1_200, weights: { crash: 2, freeze: 1, congest: 1 } },
      { everyMs: 400, weights: LINKS },
    ],
  },
  /** Workers stop gracefully while a slow primary still assigns them tasks, singly, in batches and ahead of their slots. */
  stops: {
    durationMs: 1_500,
    streams: [
      {
        everyMs: 30,
        weights: { plain: 6, flaky: 1, backlog: 0.5, burst: 0.5 },
        choices: { delayMs: [0], slowMs: [0] },
      },
      { everyMs: 300, weights: { slow: 1 }, on: /^primary/, choices: { latencyMs: [5, 20] } },
      { everyMs: 100, weights: { drain: 1, stop: 1 }, on: /^w/, choices: { downMs: [10] } },
    ],
  },
  /** Code that calls `changed()` replaces code without the call, worker by worker, while tasks are before and after it. */
  deployments: {
    durationMs: 4_500,
    streams: [
      { everyMs: 160, untilMs: 2_500, weights: { checkout: 1 } },
      { everyMs: 500, fromMs: 600, untilMs: 2_000, isPrompt: true, weights: { repair: 1 } },
      { everyMs: 5_000, fromMs: 700, untilMs: 701, isPrompt: true, weights: { deploy: 1 } },
      { everyMs: 700, fromMs: 800, isPrompt: true, weights: EXITS, on: /^w/, choices: { downMs: [10] } },
      { everyMs: 600, weights: LINKS },
    ],
  },
  /** Generated workflows are cancelled and retried. */
  graphs: {
    durationMs: 3_000,
    streams: [
      { everyMs: 80, untilMs: 200, isPrompt: true, weights: { graph: 1 } },
      { everyMs: 600, weights: LINKS },
      { everyMs: 1_500, weights: EXITS, on: /^(w|primary)/ },
      { everyMs: 150, untilMs: 200, isPrompt: true, weights: { approvals: 1 } },
    ],
  },
  /** Workers get new releases while pinned and unpinned tasks sleep, fail and are moved. */
  releases: {
    durationMs: 4_000,
    setup: { releases: 1 },
    streams: [
      { everyMs: 200, untilMs: 2_000, isPrompt: true, weights: { release: 1 } },
      { everyMs: 900, weights: { upgrade: 1 } },
      { everyMs: 500, weights: LINKS },
      { everyMs: 1_200, weights: EXITS, on: /^(w|primary)/ },
    ],
  },
  /** Durable tasks restart, and submits signal holders that are about to finish. */
  loops: {
    durationMs: 1_200,
    streams: [
      { everyMs: 200, untilMs: 500, isPrompt: true, weights: { loop: 1 } },
      { everyMs: 200, untilMs: 500, isPrompt: true, weights: { conversation: 1 } },
      { everyMs: 80, weights: LINKS },
      { everyMs: 500, weights: EXITS, on: /^(w|primary)/ },
    ],
  },
  /** Steps and tasks compete for keys without faults, so that order and charges are checked throughout. */
  steps: {
    durationMs: 2_500,
    streams: [{ everyMs: 900, isPrompt: true, weights: { 'limited-steps': 1 } }],
  },
  /** Steps wait for keys and hold them while workers, primaries and coordinators fail. */
  'steps-failover': {
    durationMs: 7_000,
    setup: { coordinators: 3 },
    streams: [
      { everyMs: 1_200, untilMs: 2_500, isPrompt: true, weights: { 'limited-steps': 1 } },
      { everyMs: 500, weights: LINKS, on: /^(w|primary)/ },
      { everyMs: 1_500, weights: { ...EXITS, 'kill-after': 1 }, on: /^(w|primary)/ },
      { everyMs: 5_000, weights: { crash: 2, 'crash-after': 1, freeze: 1 } },
    ],
  },
  /** A service is down under a circuit breaker. */
  breaker: { durationMs: 1, streams: [{ everyMs: 1e9, isPrompt: true, weights: { outage: 1 } }] },
  /** The same while workers and primaries fail. */
  'breaker-failover': {
    durationMs: 5_000,
    setup: { masters: 2 },
    streams: [
      { everyMs: 1e9, isPrompt: true, weights: { outage: 1 } },
      { everyMs: 600, weights: LINKS, on: /^(w|primary)/ },
      { everyMs: 1_200, weights: { ...EXITS, 'kill-after': 1 }, on: /^(w|primary)/ },
    ],
  },
  /** Submits assign their own tasks, while settings change, bursts fill the workers, and workers and primaries fail. */
  grants: {
    durationMs: 3_500,
    setup: { slots: 10, splitFrames: 1 },
    streams: [
      { everyMs: 400, untilMs: 300, isPrompt: true, weights: { lone: 1 } },
      {
        everyMs: 400,
        fromMs: 1_200,
        weights: { chain: 4, plain: 1, limited: 1, burst: 0.3 },
        choices: { delayMs: [0] },
      },
      {
        everyMs: 1_500,
        fromMs: 1_400,
        weights: { 'pause-tasks': 1, 'set-limit': 1 },
        choices: { what: [0], ms: [100, 300], ofKey: [0], limit: [2, 0] },
      },
      { everyMs: 600, fromMs: 1_300, weights: { slow: 3, pause: 1 }, on: /^primary/ },
      { everyMs: 400, fromMs: 1_300, weights: { ...LINKS, ...EXITS } },
    ],
  },
} as const satisfies Record<string, Profile>;

/** It needs relays, so the default seeds do not take it. */
const OUTBOX_PROFILE: Profile = {
  durationMs: 5_000,
  setup: { relays: 2, slots: 10, clockSkewMs: 0 },
  streams: [
    { everyMs: 150, weights: { outbox: 1 }, isPrompt: true },
    { everyMs: 300, weights: { ...LINKS, pause: 4, kill: 2, 'kill-after': 6, stop: 1 }, on: /^r/ },
    { everyMs: 4_000, weights: { crash: 1, 'crash-after': 2, freeze: 1 } },
  ],
};

/** Masters crash between the writes of the delay index, and tasks in it change while no master is connected. */
const FAR_TASKS_PROFILE: Profile = {
  durationMs: 4_000,
  setup: { delayIndex: 1 },
  streams: [
    { everyMs: 60, untilMs: 2_000, weights: { 'far-change': 6, 'far-due': 2, serial: 1 } },
    { everyMs: 900, fromMs: 300, weights: { kill: 1, stop: 3, 'kill-after': 2 }, on: /^(m|primary)/ },
    { everyMs: 400, weights: LINKS, on: /^(m|primary)/ },
    { everyMs: 5_000, weights: { crash: 1, 'crash-after': 1 } },
  ],
};

/** Batches fill, run and are split while workers and primaries fail, and ordinary tasks compete for their slots. */
const BUNDLES_PROFILE: Profile = {
  durationMs: 1_500,
  setup: { bundles: 1 },
  streams: [
    { everyMs: 350, weights: { bundles: 1 }, isPrompt: true },
    { everyMs: 200, weights: { plain: 1 }, choices: { ms: [3, 100], delayMs: [0] } },
    { everyMs: 250, weights: LINKS, on: /^(w|primary)/ },
    { everyMs: 700, weights: { ...EXITS, 'kill-after': 2 }, on: /^(w|primary)/ },
  ],
};

/** The same under a circuit breaker, while the batch handler's service is down. */
const BUNDLES_BREAKER_PROFILE: Profile = {
  ...BUNDLES_PROFILE,
  setup: { bundles: 2 },
  streams: [{ everyMs: 1e9, isPrompt: true, weights: { 'bulk-outage': 1 } }, ...BUNDLES_PROFILE.streams],
};

/** It needs a relay and subscribers, so the default seeds do not take it. */
const EVENTS_PROFILE: Profile = {
  durationMs: 4_000,
  setup: { events: 1, relays: 1, workers: 2, clients: 2, slots: 10, clockSkewMs: 0 },
  streams: [
    { everyMs: 80, weights: { emit: 4, resubscribe: 1 }, isPrompt: true },
    { everyMs: 150, weights: LINKS },
    { everyMs: 600, weights: { ...EXITS, 'kill-after': 4 }, on: /^[wr]/ },
    { everyMs: 4_000, weights: { crash: 1, 'crash-after': 2, freeze: 1 } },
  ],
};

const ORDERS = 3;

/** The faults of the profile `ledger`. A seed takes each stream or leaves it. */
const ORDER_FAULTS: readonly Stream[] = [
  { everyMs: 250, untilMs: 700, weights: { 'kill-after': 3, ...EXITS }, on: /^w/, choices: { downMs: [10] } },
  {
    everyMs: 100,
    untilMs: 700,
    weights: { 'lose-reply': 4, cut: 1, reset: 1, slow: 1 },
    choices: { ms: [1, 30, 200] },
  },
  { everyMs: 700, untilMs: 700, weights: { stop: 2, 'kill-after': 1 }, on: /^primary/, choices: { downMs: [10] } },
];

/** These generate their tasks. `swarm` uses patterns for two of three seeds, and a theme for half of the others. */
const SWARM_PROFILES = { swarm: undefined, ...THEMES };

export const PROFILES = {
  ...STORY_PROFILES,
  ...SWARM_PROFILES,
  patterns: undefined,
  blobs: undefined,
  pinned: undefined,
  ledger: undefined,
  outbox: OUTBOX_PROFILE,
  'far-tasks': FAR_TASKS_PROFILE,
  bundles: BUNDLES_PROFILE,
  'bundles-breaker': BUNDLES_BREAKER_PROFILE,
  events: EVENTS_PROFILE,
};

export type ProfileName = keyof typeof PROFILES;

export const STORY_PROFILE_NAMES = Object.keys(STORY_PROFILES) as readonly ProfileName[];

/** A story costs as much CPU time as several generated plans. */
const SEEDS_PER_STORY = 8;

const SEEDS_PER_GRAPH = 6;

/** Most seeds generate their tasks. */
export function profileOfSeed(seed: number): ProfileName {
  // An odd remainder takes no seed from the stories.
  if (seed % SEEDS_PER_GRAPH === 1) return 'graphs';
  return seed % SEEDS_PER_STORY === 0 ? storyProfileOfSeed(seed / SEEDS_PER_STORY) : 'swarm';
}

/** Consecutive seeds take turns through the profiles of stories. */
export function storyProfileOfSeed(seed: number): ProfileName {
  return STORY_PROFILE_NAMES[(seed - 1) % STORY_PROFILE_NAMES.length] ?? 'mixed';
}

export function isSwarmProfile(name: ProfileName): name is keyof typeof SWARM_PROFILES {
  return isKeyOf(SWARM_PROFILES, name);
}

const BLOB_PROFILES: Readonly<Record<number, ProfileName>> = { 0: 'retention', 2: 'graphs', 4: 'retention' };

export function generatePlan(seed: number, name: ProfileName): Plan {
  if (name === 'blobs') return withBlobStore(generatePlan(seed, BLOB_PROFILES[seed % 8] ?? 'swarm'));
  if (name === 'pinned') return withPinnedHandlers(generatePlan(seed, 'swarm'));
  if (name === 'ledger') return generateOrderPlan(seed);
  if (name === 'patterns') return generatePatternPlan(seed);
  if (isSwarmProfile(name)) return generateSwarmPlan(seed, SWARM_PROFILES[name]);
  const profile: Profile = PROFILES[name];
  const random = new SeededRandom(seed, 'plan');
  const setup = {
    ...DEFAULT_SETUP,
    seed,
    masters: random.pick([1, 2]),
    workers: random.pick([1, 2, 2, 3]),
    clients: random.pick([1, 2]),
    slots: random.pick([3, 10, 30]),
    clockSkewMs: random.pick([0, 0, 5_000]),
    ...profile.setup,
  };
  const steps = profile.streams.flatMap((stream) => [
    ...generateSteps(stream, { setup, random, untilMs: profile.durationMs }),
  ]);
  return { setup, steps: steps.sort((a, b) => a.atMs - b.atMs) };
}

function generateOrderPlan(seed: number): Plan {
  const random = new SeededRandom(seed, 'plan');
  const setup = { ...DEFAULT_SETUP, seed, workers: random.pick([1, 1, 2]), clockSkewMs: random.pick([0, 0, 0, 5_000]) };
  const draw = (stream: Stream) => [...generateSteps(stream, { setup, random, untilMs: 0 })];
  const drawOne = (action: ActionName, atMs: number) =>
    draw({ everyMs: 1e9, fromMs: atMs, untilMs: atMs + 1, isPrompt: true, weights: { [action]: 1 } })[0] as Step;
  const orders = Array.from({ length: ORDERS }, (_, task) => {
    const step = drawOne('order', random.integer(0, 200));
    const program = drawOrder(seed, task);
    // The operator of an order whose code changes usually waits for the second release.
    const waits = hasCodeChange(compileOrder(program, 'durable')) && random.happens(0.7);
    return { ...step, params: { ...step.params, task, ...(waits && { waitMs: 700 }) }, program };
  });
  const upgrades = targetsFor(setup, 'upgrade').map((target) => ({
    ...drawOne('upgrade', random.integer(100, 700)),
    target,
  }));
  const faults = [
    ...ORDER_FAULTS.filter(() => random.happens(0.4)).flatMap(draw),
    ...(random.happens(0.8) ? upgrades : []),
  ];
  return { setup, steps: [...orders, ...faults].sort((a, b) => a.atMs - b.atMs) };
}

function withPinnedHandlers({ setup, steps }: Plan): Plan {
  return { setup: { ...setup, pinned: 1 }, steps };
}

/** Sends every value of a plan through a blob store that has faults. */
function withBlobStore({ setup, steps }: Plan): Plan {
  const stream = { everyMs: 700, weights: Object.fromEntries(Object.keys(STORE_FAULTS).map((name) => [name, 1])) };
  const faults = generateSteps(stream, { setup, random: new SeededRandom(setup.seed, 'store'), untilMs: 2_500 });
  return { setup: { ...setup, blobs: 1 }, steps: [...steps, ...faults].sort((a, b) => a.atMs - b.atMs) };
}

function* generateSteps(
  { everyMs, weights, fromMs = 0, untilMs: ownEndMs, isPrompt, on = /./, choices = {} }: Stream,
  { setup, random, untilMs }: { readonly setup: Setup; readonly random: SeededRandom; readonly untilMs: number },
): Generator<Step> {
  for (
    let atMs = fromMs + (isPrompt ? 0 : random.exponential(everyMs));
    atMs < (ownEndMs ?? untilMs);
    atMs += random.exponential(everyMs)
  ) {
    const action = random.weighted(Object.entries(weights)) as ActionName;
    const target = random.pick(targetsFor(setup, action).filter((name) => on.test(name)));
    const params = Object.entries(ACTIONS[action].choices).map(([name, own]) => [
      name,
      random.pick(choices[name] ?? own),
    ]);
    yield { atMs: Math.round(atMs), target, action, params: Object.fromEntries(params) };
  }
}
