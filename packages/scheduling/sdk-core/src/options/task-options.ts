// The console's pages import this table, so it takes zod as an argument and uses nothing of Node.

import type { NewTask } from '@reeve/tasks';
import { isDebounceLimitKey } from '@reeve/tasks/debounce';
import { readAttemptOptions } from '@reeve/tasks/handler-defaults';
import { toGivenResources } from '@reeve/tasks/memory-unit';
import type * as zod from 'zod';
import { type AliasKind, isAlias, OPTION_ALIASES, OPTION_NAMES } from './option-names.ts';
import type { RetryOption, SubmitOnlyOption, SubmitOptions, TaskOptions } from './submit-options.ts';

export { isAlias, OPTION_ALIASES, OPTION_NAMES };

type Zod = Pick<
  typeof zod,
  'array' | 'boolean' | 'enum' | 'int' | 'number' | 'record' | 'strictObject' | 'string' | 'union'
>;

type OptionDefinition<Name extends keyof TaskOptions> = OptionScope<Name> & {
  readonly description: string;
  /** The shape in files and HTTP requests. `buildSpec` checks the values. */
  readonly schema: (z: Zod) => zod.ZodType<TaskOptions[Name]>;
  /** The value that an edited rerun of a task starts with. */
  readonly onRerun: (task: NewTask) => TaskOptions[Name] | undefined;
};

/** An option without a scope applies anywhere. */
type OptionScope<Name> = Name extends SubmitOnlyOption | RetryOption
  ? { readonly scope: Name extends RetryOption ? 'retry' : 'submit' }
  : { readonly scope?: never };

const milliseconds = (z: Zod) => z.number().min(0);
const duration = (z: Zod) => z.union([z.string(), milliseconds(z)], 'must be a duration such as "5s", or milliseconds');
const strings = (z: Zod) => z.record(z.string(), z.string('must be a string; put the value in quotes'));
const omit = () => undefined;

/** Every task option. The file formats, the HTTP API, schedules, workflow steps and the console derive their lists from it. */
export const TASK_OPTIONS: { readonly [Name in keyof Required<TaskOptions>]: OptionDefinition<Name> } = {
  id: {
    description: 'Task id (UUIDv7). Submitting the same id again has no effect.',
    schema: (z) => z.string(),
    scope: 'submit',
    onRerun: omit,
  },
  queue: {
    description: 'Queue to submit to.',
    schema: (z) => z.string(),
    onRerun: ({ spec }) => spec.queue,
  },
  priority: {
    description: 'From -1000 to 1000; a higher priority starts first.',
    schema: (z) => z.int(),
    onRerun: ({ spec }) => spec.priority || undefined,
  },
  fairnessKey: {
    description: 'Tenant for fair scheduling: tenants with waiting tasks share the slots by weight.',
    // `resolveOptions` converts an integer.
    schema: (z) => z.union([z.string(), z.int()], 'must be a string or an integer') as zod.ZodType<string>,
    onRerun: ({ spec }) => spec.fairnessKey,
  },
  delayMs: {
    description: 'Delay before the task can start.',
    schema: (z) => z.number(),
    scope: 'submit',
    onRerun: omit,
  },
  runAt: {
    description: 'Earliest start: ISO 8601 with an offset, or milliseconds since the epoch.',
    schema: (z) => z.union([z.string(), milliseconds(z)]),
    scope: 'submit',
    onRerun: omit,
  },
  timeoutMs: {
    description: 'Timeout per attempt.',
    schema: milliseconds,
    onRerun: ({ spec }) => readAttemptOptions(spec).timeoutMs,
  },
  startWithinMs: {
    description: 'Start deadline: the task expires unless it starts within this time after it is due.',
    schema: milliseconds,
    onRerun: ({ spec }) => spec.startWithinMs,
  },
  deadlineMs: {
    description: 'Overall deadline: the task is cancelled unless it finishes within this time after it is due.',
    schema: milliseconds,
    onRerun: ({ spec }) => spec.deadlineMs,
  },
  retries: {
    description: 'Number of retries after a failure.',
    schema: (z) => z.int(),
    scope: 'retry',
    onRerun: ({ spec }) => readAttemptOptions(spec).retries,
  },
  backoffMs: {
    description: 'Delay before the first retry; doubles each time.',
    schema: milliseconds,
    scope: 'retry',
    onRerun: ({ spec }) => readAttemptOptions(spec).backoffMs,
  },
  backoffMaxMs: {
    description: 'Maximum delay between retries.',
    schema: milliseconds,
    scope: 'retry',
    onRerun: ({ spec }) => readAttemptOptions(spec).backoffMaxMs,
  },
  repeat: {
    description: 'Whether the task runs at most once.',
    schema: (z) => z.enum(['repeatable', 'once']),
    scope: 'retry',
    onRerun: ({ spec }) => (spec.repeat === 'once' ? 'once' : undefined),
  },
  keys: {
    description: 'Concurrency keys, such as "customer:42".',
    schema: (z) => z.array(z.string()),
    onRerun: ({ spec }) => {
      const keys = spec.keys?.filter((key) => !isDebounceLimitKey(key));
      return keys?.length === 0 ? undefined : keys;
    },
  },
  keepOrder: {
    description:
      'Whether later tasks with the same "serial:" key wait while this one waits for a retry. Default: true.',
    schema: (z) => z.boolean(),
    onRerun: ({ spec }) => spec.keepOrder ?? (spec.explicit?.includes('keepOrder') ? false : undefined),
  },
  cost: {
    description: 'Tokens that each start takes from the rate limit of a key, by key or family; 1 by default.',
    schema: (z) => z.record(z.string(), z.int('must be a whole number, such as 1800')),
    onRerun: ({ spec }) => spec.cost,
  },
  unique: {
    description: 'Deduplication key: at most one unfinished task has it.',
    schema: (z) =>
      z.union(
        [
          z.string(),
          z.strictObject({
            key: z.string(),
            // biome-ignore lint/suspicious/noThenProperty: the option has this name and is never a function.
            then: z.enum(['join', 'refuse', 'replace']).exactOptional(),
            while: z.enum(['unfinished', 'waiting']).exactOptional(),
            scope: z.enum(['handler', 'all']).exactOptional(),
            forMs: milliseconds(z).exactOptional(),
            replaceWithinMs: milliseconds(z).exactOptional(),
            latestOnly: z.boolean().exactOptional(),
            expectLatest: z.string().exactOptional(),
          }),
        ],
        'must be a key, or an object with one',
      ),
    onRerun: omit,
  },
  debounce: {
    description: 'Runs only the last of several submits with this key, after "wait" without a newer one.',
    schema: (z) => z.strictObject({ key: z.string(), wait: duration(z), maxWait: duration(z).exactOptional() }),
    onRerun: omit,
  },
  on: {
    description: 'Labels that the worker must have.',
    schema: strings,
    onRerun: ({ spec }) => spec.on,
  },
  memoryMb: {
    description: 'Memory that the worker must offer per task.',
    schema: (z) => z.int(),
    onRerun: ({ spec }) => spec.memoryMb,
  },
  needs: {
    description: 'Counted resources that the task holds while it runs, such as {"cpu": 4, "memory": "16G", "gpu": 1}.',
    schema: (z) => z.record(z.string(), z.union([z.number(), z.string()], 'must be a number, or a size such as "16G"')),
    onRerun: ({ spec }) => spec.needs && toGivenResources(spec.needs),
  },
  shards: {
    description: 'Number of shards; the task runs once for each.',
    schema: (z) => z.int(),
    onRerun: omit,
  },
  shard: {
    description: 'The one shard to run, such as {"index": 3, "count": 64}. The index counts from 0.',
    schema: (z) =>
      z.strictObject(
        { index: z.int(), count: z.int() },
        'must be like {"index": 3, "count": 64}; to run all shards, use "shards"',
      ),
    scope: 'submit',
    onRerun: ({ spec }) => spec.shard,
  },
  eachHost: {
    description: 'Whether the task runs once on each host that has a suitable worker.',
    schema: (z) => z.boolean(),
    onRerun: omit,
  },
  parallel: {
    description: 'Maximum number of shards or hosts that run concurrently.',
    schema: (z) => z.int(),
    onRerun: omit,
  },
  tags: { description: 'Searchable tags.', schema: strings, onRerun: ({ spec }) => spec.tags },
  sensitive: {
    description: 'Paths whose values the console masks, such as "user.email", besides those of the handler.',
    schema: (z) => z.array(z.string()),
    onRerun: ({ spec }) => spec.sensitive,
  },
  encryptionKeyId: {
    description: 'Id of the key that encrypts the values, errors and logs of the task and its children.',
    schema: (z) => z.string(),
    onRerun: ({ spec }) => spec.encryptionKeyId,
  },
  retain: {
    description:
      'Shorter retention after the task finishes: a duration, or one per outcome, such as {"succeeded": 0, "failed": "3d"}.',
    schema: (z) => {
      const time = duration(z).exactOptional();
      const byOutcome = z.strictObject({ succeeded: time, failed: time, cancelled: time, lost: time, expired: time });
      return z.union(
        [z.string(), z.number().min(0), byOutcome],
        'must be a duration such as "1h", or like {"succeeded": 0, "failed": "3d"}',
      );
    },
    onRerun: ({ spec }) => spec.retainMs,
  },
  notify: {
    description: 'Webhook URL to call when the task finishes.',
    schema: (z) => z.string(),
    onRerun: omit,
  },
  retryOf: {
    description: 'Id of the task that this one is an edited rerun of.',
    schema: (z) => z.string(),
    scope: 'submit',
    onRerun: ({ taskId }) => taskId,
  },
  trace: {
    description: 'Whether the spans of attempts link to the submitting span (default) or are its children.',
    schema: (z) => z.enum(['link', 'child']),
    scope: 'submit',
    onRerun: omit,
  },
};

/** The names, aliases included, that schedules (`submit`) or workflows (`retry`) do not accept. */
export function listOptions(scope: 'submit' | 'retry'): readonly (keyof SubmitOptions)[] {
  return OPTION_NAMES.filter((name) => TASK_OPTIONS[isAlias(name) ? OPTION_ALIASES[name].of : name].scope === scope);
}

export type OptionSchemas = {
  readonly [Name in keyof Required<SubmitOptions>]: zod.ZodExactOptional<zod.ZodType<Required<SubmitOptions>[Name]>>;
};

const ALIAS_FORMS: Readonly<Record<AliasKind, string>> = {
  duration: ' A duration such as "30s", or milliseconds.',
  memory: ' A size such as "2G", or MiB.',
  once: '',
};

export function buildOptionSchemas(z: Zod): OptionSchemas {
  const schemas = OPTION_NAMES.map((name) => {
    if (!isAlias(name)) {
      const { schema, description } = TASK_OPTIONS[name];
      const unit = name.endsWith('Ms') ? ' In milliseconds.' : name.endsWith('Mb') ? ' In MiB.' : '';
      return [name, schema(z).exactOptional().describe(`${description}${unit}`)];
    }
    const { of, kind } = OPTION_ALIASES[name];
    const schema = kind === 'once' ? z.boolean() : z.union([z.string(), TASK_OPTIONS[of].schema(z)]);
    return [name, schema.exactOptional().describe(`${TASK_OPTIONS[of].description}${ALIAS_FORMS[kind]}`)];
  });
  return Object.fromEntries(schemas) as OptionSchemas;
}

/** The shape without the options of a scope. */
export function omitOptions<Scope extends 'submit' | 'retry'>(
  schemas: OptionSchemas,
  scope: Scope,
): Omit<OptionSchemas, Scope extends 'submit' ? SubmitOnlyOption : RetryOption> {
  const omitted: readonly string[] = listOptions(scope);
  return Object.fromEntries(Object.entries(schemas).filter(([name]) => !omitted.includes(name))) as OptionSchemas;
}

/** The first option of a task that a schedule cannot set. */
export function findSubmitOnlyOption(task: object): string | undefined {
  return listOptions('submit').find((name) => (task as SubmitOptions)[name] !== undefined);
}

/** The options that an edited rerun of a task starts with. */
export function toRerunOptions(task: NewTask): TaskOptions {
  const values = Object.entries(TASK_OPTIONS).map(([name, { onRerun }]) => [name, onRerun(task)] as const);
  return Object.fromEntries(values.filter(([, value]) => value !== undefined));
}
