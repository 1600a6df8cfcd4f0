import * as z from 'zod';
import { WEIGHT_MAX, WEIGHT_MIN } from '../limits/fairness.ts';
import type { FamilyLimit } from '../limits/limit-key.ts';
import { decodeConfigName } from '../names/config-name.ts';
import { queueName } from '../records/schemas.ts';

/** The highest configurable concurrency limit. */
export const AT_ONCE_MAX = 1_000_000;
const SLOTS_MAX = 10_000;

const queue = z.strictObject({
  /** The queue's concurrency limit. 0 blocks the queue. */
  limit: z.int().min(0).max(AT_ONCE_MAX).optional(),
});

const concurrency = { atOnce: z.int().min(0).max(AT_ONCE_MAX).optional() };
const family = z.looseObject({
  /** The concurrency limit for each key of the family. 0 blocks its tasks. */
  ...concurrency,
  /** Overrides for single values. */
  of: z.record(z.string(), z.looseObject(concurrency)).optional(),
});

/** Adds the overrides for values that are not valid in a config key to the others. */
const decodedFamily = family
  .extend({ ofEncoded: family.shape.of.catch(undefined) })
  .transform(({ ofEncoded, ...limit }): FamilyLimit => {
    if (ofEncoded === undefined) return limit;
    const decoded = Object.entries(ofEncoded).map(([name, own]) => [decodeConfigName(name), own]);
    return { ...limit, of: { ...Object.fromEntries(decoded), ...limit.of } };
  });

const worker = z.strictObject({
  slots: z.int().min(1).max(SLOTS_MAX).optional(),
  queues: z.array(queueName).min(1).optional(),
  logLevel: z.enum(['debug', 'info', 'warn', 'error', 'silent']).optional(),
});

/** The settings of each queue, by name. */
export type QueueSettings = Record<string, { limit?: number | undefined }>;

/** A pause of a queue or handler. No new tasks are assigned until it is resumed. */
export interface QueuePause {
  readonly since: number;
  readonly by?: string | undefined;
  readonly reason?: string | undefined;
}

/** The settings that a running worker applies without a restart. */
export interface WorkerLiveSettings {
  slots?: number | undefined;
  queues?: string[] | undefined;
  logLevel?: 'debug' | 'info' | 'warn' | 'error' | 'silent' | undefined;
}

/** A validator for settings. It references no library types, because it is part of the public API. */
export interface SettingsReader<T> {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SettingsAnswer<T> | Promise<SettingsAnswer<T>>;
  };
  /** Throws if the value is invalid. */
  readonly parse: (value: unknown) => T;
  readonly safeParse: (
    value: unknown,
  ) => { success: true; data: T } | { success: false; error: Error; data?: undefined };
}

type SettingsAnswer<T> = { readonly value: T; readonly issues?: undefined } | { readonly issues: readonly Issue[] };

interface Issue {
  readonly message: string;
  readonly path?: readonly (PropertyKey | { readonly key: PropertyKey })[] | undefined;
}

const queues = z.record(queueName, queue);
/** Applications often keep their own settings under `limits`, such as `limits/max=3`. Those are ignored. */
const families = z.unknown().transform(keepObjects).pipe(z.record(z.string(), decodedFamily));
const pause = z.looseObject({ since: z.int().min(0), by: z.string().optional(), reason: z.string().optional() });
const pauses = z.unknown().transform(keepObjects).pipe(z.record(z.string(), pause));
const late = z
  .unknown()
  .transform(keepDurations)
  .pipe(z.record(z.string(), z.int().min(1)));
const workers = z.record(z.string(), worker);

/** Validates the `queues` configuration, keyed by queue name. */
export const queueSettings: SettingsReader<QueueSettings> = queues;
/**
 * Validates the `pauses` and `handler-pauses` configuration.
 */
export const pauseSettings: SettingsReader<Record<string, QueuePause>> = pauses;
/** Validates the `late` configuration: the queue latency threshold in milliseconds, keyed by queue name. */
export const lateSettings: SettingsReader<Record<string, number>> = late;
/** Validates the `workers` configuration, keyed by worker or fleet name. */
export const workerSettings: SettingsReader<Record<string, WorkerLiveSettings>> = workers;

/** Validates the `limits` configuration, keyed by concurrency key family. */
export const familySettings: SettingsReader<Record<string, FamilyLimit>> = families;

/** Validates the `weights` configuration. `parseWeights` checks each value, so that one mistake does not void the others. */
export const weightSettings: SettingsReader<Record<string, unknown>> = z.record(z.string(), z.unknown());

/** Accepts any configuration, for subtrees whose entries are validated one by one. */
export const anySettings: SettingsReader<object> = z.unknown().transform((settings): object => Object(settings));

/** A JSON Schema. */
export type SettingsSchema = Readonly<Record<string, JsonValue>>;
type JsonValue = string | number | boolean | null | JsonValue[] | { [key: string]: JsonValue };

/** The JSON Schemas of Reeve's own configuration, by subtree. */
export function buildPlatformSchemas(): Readonly<Record<string, SettingsSchema>> {
  return {
    queues: toJsonSchema(queues),
    // `properties` does not constrain values that are not objects.
    limits: { additionalProperties: { properties: toJsonSchema(family).properties ?? {} } },
    workers: toJsonSchema(workers),
    // Allow any object, because applications may keep their own settings under `weights`.
    weights: {
      additionalProperties: {
        if: { type: 'object' },
        else: { type: 'number', minimum: WEIGHT_MIN, maximum: WEIGHT_MAX },
      },
    },
  };
}

/**
 * Merges a worker's settings. Those under its own name override those of its fleet.
 *
 * @param settings the `workers` configuration
 */
export function resolveWorkerSettings(
  settings: Readonly<Record<string, WorkerLiveSettings>>,
  { name, fleet }: { readonly name: string; readonly fleet: string },
): WorkerLiveSettings {
  return { ...settings[fleet], ...settings[name] };
}

/** Returns the path of the configuration below a root. */
export function configPath(root: string): string {
  return `${root}/config`;
}

/** Returns the znode that every change of that configuration writes. */
export function configRevisionPath(root: string): string {
  return `${configPath(root)}/revision`;
}

function keepObjects(settings: unknown): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(settings ?? {}).filter(([, value]) => typeof value === 'object' && value !== null),
  );
}

/** Drops the values that are not positive integers, which belong to applications. */
function keepDurations(settings: unknown): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(settings ?? {}).filter(([, value]) => Number.isSafeInteger(value) && value > 0),
  );
}

function toJsonSchema(schema: z.ZodType): SettingsSchema {
  return JSON.parse(JSON.stringify(z.toJSONSchema(schema))) as SettingsSchema;
}
