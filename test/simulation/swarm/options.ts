/* Generates task options. A plan names them by numeric parameters, of which 0 means "absent". */
import { newTaskId, type TaskOptions, type UniqueOptions } from '@reeve/sdk';
import { LIMITS, RATES, TUNED } from '../settings.ts';

export type Args<Name extends string> = { readonly [Key in Name]?: number };

export const THROTTLE_MS = 2_900;
/** The handlers that `preset` selects, and their defaults. Tasks are submitted by name, so only workers know those. */
export const PRESETS: readonly { readonly name: string; readonly defaults: OptionArgs }[] = [
  { name: 'preset-plain', defaults: { retries: 2, backoffMs: 400, timeoutMs: 1_200 } },
  { name: 'once-plain', defaults: { once: 1 } },
  { name: 'ordered-plain', defaults: { retries: 2, backoffMs: 400, keepOrder: 1 } },
  { name: 'serial-plain', defaults: { retries: 2, backoffMs: 400, serial: 4, keepOrder: 1 } },
];
export const REPLACE_WITHIN_MS = 600;

/** The serial keys from this number on are the same in every lineage, so a family can deadlock over one. */
const FAMILY_SERIAL = 3;

/** The values of each parameter. */
export const OPTION_CHOICES = {
  /** Selects a handler that has a rate limit. */
  metered: [1],
  /** Selects a handler that has defaults. */
  preset: [1, 2, 2, 3],
  ownId: [1],
  /** An index of `QUEUES`. */
  queue: [1, 2, 3, 4],
  priority: [1, 2],
  tenant: [1, 2],
  delayMs: [200, 1_500],
  runInMs: [700],
  timeoutMs: [250, 1_200],
  startWithinMs: [30, 300, 1_500],
  deadlineMs: [60, 500, 2_300, 3_500],
  retries: [1, 2, 3],
  backoffMs: [1, 400, 1_600],
  backoffMaxMs: [1_600],
  once: [1],
  /** These five select one key of their family. */
  serial: [1, 1, 2],
  pair: [1, 1, 2],
  tuned: [1],
  tokens: [1, 1, 2],
  slow: [1, 2],
  keepOrder: [1],
  cost: [4, 7, 20],
  /** An index of `UNIQUE_MODES`. */
  unique: [1, 1, 2, 3, 4, 5, 6, 7],
  debounceMs: [30, 200, 600],
  maxWaitMs: [600, 1_200],
  pinned: [1],
  cpu: [5, 9, 16],
  gpu: [1, 2],
  shards: [2, 3],
  shard: [1],
  eachHost: [1],
  parallel: [1, 2],
  /** An index of `RETAIN_MODES`. */
  retain: [1, 1, 2, 3],
  tagged: [1],
  notify: [1],
  retryOf: [1],
  trace: [1],
} as const;

export type OptionName = keyof typeof OPTION_CHOICES;
export type OptionArgs = Args<OptionName | 'durable'>;

export const QUEUES = ['default', 'other', LIMITS.queue, RATES.queue.name, TUNED] as const;

const RETAIN_MODES = [undefined, 0, { succeeded: 0, failed: '3d' }, { failed: 2_000, cancelled: 0 }] as const;

// biome-ignore-start lint/suspicious/noThenProperty: the name of the option
const UNIQUE_MODES: readonly Omit<UniqueOptions, 'key'>[] = [
  {},
  {},
  { then: 'refuse' },
  { then: 'replace' },
  { while: 'waiting' },
  { forMs: THROTTLE_MS },
  { scope: 'all' },
  { then: 'replace', replaceWithinMs: REPLACE_WITHIN_MS },
];
// biome-ignore-end lint/suspicious/noThenProperty: the name of the option

/**
 * The kinds of a task's ancestors from the root down: `p` for plain and `d` for durable. Tasks share the keys that a
 * parent keeps only with tasks of the same lineage, because a parent that waits for its own key deadlocks by design.
 */
export type Lineage = string;

/** A plain parent keeps its limits and resources while it waits. */
const isBelowPlain = (lineage: Lineage) => lineage.includes('p');

type Generate<Name extends keyof TaskOptions> = (args: OptionArgs, lineage: Lineage) => TaskOptions[Name] | undefined;

/** A new task option does not compile until it has a generator here. */
const GENERATORS: { readonly [Name in keyof Required<TaskOptions>]: Generate<Name> } = {
  id: ({ ownId }, lineage) => (ownId && lineage === '' ? newTaskId() : undefined),
  queue: ({ queue }) => (queue ? QUEUES[queue] : undefined),
  priority: ({ priority }) => priority,
  fairnessKey: ({ tenant }) => (tenant ? `tenant-${tenant}` : undefined),
  delayMs: ({ delayMs }) => delayMs,
  runAt: ({ runInMs }) => (runInMs ? Date.now() + runInMs : undefined),
  timeoutMs: ({ timeoutMs }) => timeoutMs,
  startWithinMs: ({ startWithinMs }) => startWithinMs,
  deadlineMs: ({ deadlineMs }) => deadlineMs,
  retries: ({ retries }) => retries,
  backoffMs: ({ backoffMs }) => backoffMs,
  backoffMaxMs: ({ backoffMaxMs }) => backoffMaxMs,
  repeat: ({ once }) => (once ? 'once' : undefined),
  keys: (args, lineage) => (listKeys(args, lineage).length > 0 ? listKeys(args, lineage) : undefined),
  // It is the default, also for the presets from 3 on.
  keepOrder: ({ keepOrder, serial, preset = 0 }) => (serial && !keepOrder && preset < 3 ? false : undefined),
  cost: ({ cost, tokens }) => (cost ? { [tokens === 2 ? 'tokens:2' : 'tokens']: cost } : undefined),
  unique: toUnique,
  debounce: ({ debounceMs, maxWaitMs }, lineage) =>
    debounceMs ? { key: `debounce${lineage}`, wait: debounceMs, ...(maxWaitMs && { maxWait: maxWaitMs }) } : undefined,
  on: ({ pinned }) => (pinned ? { 'reeve.host': 'w1' } : undefined),
  // Only workers with child processes offer memory, and the simulator has none.
  memoryMb: () => undefined,
  needs: ({ cpu, gpu }) => (cpu || gpu ? { ...(cpu && { cpu }), ...(gpu && { gpu }) } : undefined),
  shards: ({ shards }) => shards,
  shard: ({ shard }) => (shard ? { index: 1, count: 4 } : undefined),
  eachHost: ({ eachHost }) => (eachHost ? true : undefined),
  parallel: ({ parallel }) => parallel,
  tags: ({ tagged }) => (tagged ? { customer: '42' } : undefined),
  // Only the console reads it, and the simulator has none.
  sensitive: () => undefined,
  encryptionKeyId: () => undefined,
  retain: ({ retain = 0 }) => RETAIN_MODES[retain],
  notify: ({ notify }) => (notify ? 'https://example.com/hook' : undefined),
  retryOf: ({ retryOf }) => (retryOf ? '018bcfe5-6800-7000-8000-000000000000' : undefined),
  trace: ({ trace }) => (trace ? 'child' : undefined),
};

export function buildOptions(args: OptionArgs, lineage: Lineage): TaskOptions {
  const options = Object.entries(GENERATORS).map(([name, generate]) => [name, generate(args, lineage)]);
  return Object.fromEntries(options.filter(([, value]) => value !== undefined));
}

export function toUnique({ unique }: OptionArgs, lineage: Lineage): UniqueOptions | undefined {
  return unique ? { key: `unique-${unique}${lineage}`, ...UNIQUE_MODES[unique] } : undefined;
}

export function listKeys(args: OptionArgs, lineage: Lineage): string[] {
  const limited = isBelowPlain(lineage) ? lineage : '';
  const scopes = {
    serial: (args.serial ?? 0) >= FAMILY_SERIAL ? '' : lineage,
    pair: limited,
    tuned: limited,
    tokens: '',
    slow: '',
  } as const;
  return (['serial', 'pair', 'tuned', 'tokens', 'slow'] as const)
    .flatMap((family) => (args[family] ? [`${family}:${args[family]}${scopes[family]}`] : []))
    .slice(0, args.debounceMs ? 3 : 4);
}

export function toHandlerName({ durable, metered, preset }: OptionArgs): string {
  const withDefaults = PRESETS[(preset ?? 0) - 1];
  if (withDefaults !== undefined) return withDefaults.name;
  return `${metered ? 'metered' : 'free'}-${durable ? 'durable' : 'plain'}`;
}

/** The options that hold for a task, given the defaults of its handler. */
export function applyPreset(given: OptionArgs): OptionArgs {
  const args = { ...PRESETS[(given.preset ?? 0) - 1]?.defaults, ...given };
  return { ...args, ...(args.once && { retries: 0 }), ...(args.keepOrder && !args.serial && { keepOrder: 0 }) };
}

/** Drops the parameters that are 0, that the SDK refuses beside others, or that would deadlock a family. */
export function dropConflicts(given: OptionArgs, lineage: Lineage): OptionArgs {
  const args: Record<string, number | undefined> = { ...given };
  const drop = (condition: unknown, ...names: OptionName[]) => {
    if (condition) for (const name of names) args[name] = 0;
  };
  drop(args.debounceMs, 'unique', 'delayMs', 'runInMs');
  drop(!args.debounceMs, 'maxWaitMs');
  drop(args.delayMs || lineage !== '', 'runInMs');
  drop(args.durable, 'once');
  drop(args.durable || args.metered || args.once, 'preset');
  // The keys of a submit would replace that of the handler.
  drop(args.preset === 4, 'serial', 'pair', 'tuned', 'tokens', 'slow');
  drop(args.once, 'retries', 'backoffMs', 'backoffMaxMs');
  drop(!args.tokens || (args.debounceMs && args.serial && args.pair && args.tuned), 'cost');
  drop(!args.serial, 'keepOrder');
  drop(args.shards, 'eachHost');
  drop(args.shards || args.eachHost, 'shard');
  drop(!args.shards && !args.eachHost, 'parallel');
  drop(isBelowPlain(lineage), 'queue', 'cpu', 'gpu');
  return Object.fromEntries(Object.entries(args).filter(([, value]) => value));
}
