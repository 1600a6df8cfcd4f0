import * as z from 'zod';
import type { FamilyLimit } from './limit-key.ts';
import { queueName } from './schemas.ts';

/** The most attempts at a time that one worker, or one queue, is allowed by a setting. */
const AT_ONCE_MAX = 1_000_000;
const SLOTS_MAX = 10_000;

const queue = z.strictObject({
  /** The most tasks of the queue that are assigned at the same time; 0 holds the queue. */
  limit: z.int().min(0).max(AT_ONCE_MAX).optional(),
});

const places = { atOnce: z.int().min(0).max(AT_ONCE_MAX).optional() };
const family = z.looseObject({
  /** The most tasks with the same key of the family that are assigned at the same time; 0 holds them. */
  ...places,
  /** Exceptions for single values. */
  of: z.record(z.string(), z.looseObject(places)).optional(),
});

const worker = z.strictObject({
  slots: z.int().min(1).max(SLOTS_MAX).optional(),
  queues: z.array(queueName).min(1).optional(),
  logLevel: z.enum(['debug', 'info', 'warn', 'error', 'silent']).optional(),
});

/** How queues are limited, by name. */
export type QueueSettings = Record<string, { limit?: number | undefined }>;

/** That nothing new of a queue, or for a handler, is assigned until somebody has it go on. */
export interface QueuePause {
  readonly since: number;
  readonly by?: string | undefined;
  readonly reason?: string | undefined;
}

/** What a worker is told while it runs. */
export interface WorkerLiveSettings {
  slots?: number | undefined;
  queues?: string[] | undefined;
  logLevel?: 'debug' | 'info' | 'warn' | 'error' | 'silent' | undefined;
}

/** Reads settings, or says what is wrong with them. It names no library, as the public types reach it. */
export interface SettingsReader<T> {
  readonly '~standard': {
    readonly version: 1;
    readonly vendor: string;
    readonly validate: (value: unknown) => SettingsAnswer<T> | Promise<SettingsAnswer<T>>;
  };
  /** Throws what is wrong. */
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
/** `limits` is a usual place for settings of people's own programs, such as `limits/max=3`: those are left alone. */
const families = z.unknown().transform(objectsOf).pipe(z.record(z.string(), family));
const pause = z.looseObject({ since: z.int().min(0), by: z.string().optional(), reason: z.string().optional() });
const pauses = z.unknown().transform(objectsOf).pipe(z.record(z.string(), pause));
const late = z
  .unknown()
  .transform(timesOf)
  .pipe(z.record(z.string(), z.int().min(1)));
const workers = z.record(z.string(), worker);

/** What `queues` holds in the configuration, by the name of the queue. */
export const queueSettings: SettingsReader<QueueSettings> = queues;
/**
 * What `pauses` holds in the configuration, by the name of the queue, and `handler-pauses` for handlers. Beside the settings
 * of queues, so that masters of earlier releases still understand those.
 */
export const pauseSettings: SettingsReader<Record<string, QueuePause>> = pauses;
/** What `late` holds in the configuration, by the name of the queue: how long its oldest task may wait, in milliseconds. */
export const lateSettings: SettingsReader<Record<string, number>> = late;
/** What `workers` holds in the configuration, by the name of a worker or of a fleet. */
export const workerSettings: SettingsReader<Record<string, WorkerLiveSettings>> = workers;

/** What `limits` holds in the configuration, by the family of keys. */
export const familySettings: SettingsReader<Record<string, FamilyLimit>> = families;

/** A JSON Schema, as data. */
export type SettingsSchema = Readonly<Record<string, JsonValue>>;
type JsonValue = string | number | boolean | null | JsonValue[] | { [key: string]: JsonValue };

/** What the configuration may hold for the platform itself, as JSON Schemas by tree of keys. */
export const platformSchemas: Readonly<Record<string, SettingsSchema>> = {
  queues: schemaOf(queues),
  // `properties` says nothing about what is no object.
  limits: { additionalProperties: { properties: schemaOf(family).properties ?? {} } },
  workers: schemaOf(workers),
};

/**
 * What one worker is told: by the name of its fleet, and before that by its own.
 *
 * @param settings what `workers` holds
 */
export function resolveWorkerSettings(
  settings: Readonly<Record<string, WorkerLiveSettings>>,
  { name, fleet }: { readonly name: string; readonly fleet: string },
): WorkerLiveSettings {
  return { ...settings[fleet], ...settings[name] };
}

/** Where the configuration of the platform is, beside its other folders. */
export function configPath(root: string): string {
  return `${root}/config`;
}

function objectsOf(settings: unknown): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(settings ?? {}).filter(([, value]) => typeof value === 'object' && value !== null),
  );
}

/** What else stands there belongs to people's own programs. */
function timesOf(settings: unknown): Record<string, unknown> {
  return Object.fromEntries(
    Object.entries(settings ?? {}).filter(([, value]) => Number.isSafeInteger(value) && value > 0),
  );
}

function schemaOf(schema: z.ZodType): SettingsSchema {
  return JSON.parse(JSON.stringify(z.toJSONSchema(schema))) as SettingsSchema;
}
