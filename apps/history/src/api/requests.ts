import { type HistoryCalls, isValidSearch, SEARCH_RULE } from '@reeve/task-index';
import { isTaskId, OUTCOMES, type TaskId } from '@reeve/tasks';
import { AUDIT_CATEGORIES, AUDIT_LIMIT_MAX, AUDIT_OUTCOMES } from '@reeve/tasks/audit';
import * as z from 'zod';

const VALUES_MAX = 100;
const TAGS_MAX = 16;
const INTERVALS_MAX = 50_000;

const taskId = z.custom<TaskId>((value) => typeof value === 'string' && isTaskId(value), 'expected a task id (UUIDv7)');
/** Callers derive times from durations, so they may be fractional or negative. */
const time = z.number().transform((ms) => Math.max(0, Math.min(Math.ceil(ms), Number.MAX_SAFE_INTEGER)));
const count = z.int32().min(0);
const values = z.array(z.string().max(1_024)).max(VALUES_MAX);

const filter = z
  .strictObject({
    state: z.array(z.enum(OUTCOMES)).max(VALUES_MAX),
    queue: values,
    handler: values,
    command: values,
    schedule: values,
    parent: values,
    rootsOnly: z.literal(true),
    retryOf: values,
    cause: values,
    errorCode: values,
    fairnessKey: values,
    worker: values,
    host: values,
    release: values,
    text: values,
    search: z.string().refine(isValidSearch, `expected ${SEARCH_RULE}`),
    payloadQueues: z.array(z.string()),
    tag: z
      .record(z.string(), values)
      .refine((tags) => Object.keys(tags).length <= TAGS_MAX, `at most ${TAGS_MAX} tags`),
    repeat: z.enum(['repeatable', 'once']),
    since: time,
    until: time,
    finishedSince: time,
    finishedUntil: time,
  })
  .partial();

const auditQuery = z.strictObject({
  since: time.optional(),
  until: time.optional(),
  by: z.string().max(1_024).optional(),
  address: z.string().max(1_024).optional(),
  object: z.string().max(1_024).optional(),
  action: values.optional(),
  outcome: z.array(z.enum(AUDIT_OUTCOMES)).max(VALUES_MAX).optional(),
  category: z.array(z.enum(AUDIT_CATEGORIES)).max(AUDIT_CATEGORIES.length).optional(),
  limit: z.int().min(1).max(AUDIT_LIMIT_MAX),
  before: z.strictObject({ firstAt: time, id: z.string().regex(/^[\w-]{1,64}$/) }).optional(),
});

/** Unknown fields are rejected, because ignoring a filter would return wrong tasks. */
export const REQUESTS: { readonly [Call in keyof HistoryCalls]: z.ZodType<HistoryCalls[Call]['request']> } = {
  get: z.strictObject({ taskIds: z.array(taskId).max(VALUES_MAX) }),
  runs: z.strictObject({ taskId }),
  journal: z.strictObject({ taskId }),
  list: z.strictObject({
    filter: filter.exactOptional(),
    limit: z.int().min(1).max(1_000),
    before: taskId.optional(),
    sensitive: z.record(z.string(), z.array(z.string())).optional(),
  }),
  log: z.strictObject({ taskId, run: count, attempt: count }),
  statistics: z
    .strictObject({
      from: time,
      to: time,
      stepMs: z.int().min(1),
      by: z.enum(['queue', 'handler']).optional(),
      queue: values.optional(),
      handler: values.optional(),
    })
    .refine(({ from, to, stepMs }) => (to - from) / stepMs <= INTERVALS_MAX, `at most ${INTERVALS_MAX} intervals`),
  export: z.strictObject({ after: z.strictObject({ taskId, run: count }).optional() }),
  audit: z.strictObject({ token: z.string(), queries: z.array(auditQuery).max(AUDIT_CATEGORIES.length + 1) }),
  status: z.strictObject({}),
};
