import * as z from 'zod';
import { fleetFailing, fleetProgress } from './fleet-responses.ts';
import { count, indexRange, labels, loading, reason, recordTime, taskState, time } from './response-fields.ts';

// Response schemas of the routes about the cluster: its processes, queues, limits, schedules and hosts.

const problem = z
  .object({
    key: z.string().describe('Identifies the problem for as long as it lasts.'),
    code: z.string(),
    severity: z.enum(['error', 'warning']),
    message: z.string(),
    since: recordTime.optional(),
    tasks: count.optional(),
    filter: z
      .record(z.string(), z.union([z.string(), z.array(z.string())]))
      .optional()
      .describe('Task filter that selects the affected tasks.'),
    advice: z.string().optional(),
    retry: z.literal('possible').optional().describe('Present when the affected tasks can be retried.'),
    page: z.string().optional().describe('Path of the console page with details.'),
  })
  .meta({ id: 'ClusterProblem' });
export type Problem = z.infer<typeof problem>;

const pause = z
  .object({ since: time, by: z.string().optional(), reason: z.string().optional() })
  .meta({ id: 'Pause', description: 'Present while paused.' });

const queue = z
  .object({
    queue: z.string(),
    waiting: count.describe('Ready plus delayed tasks.'),
    running: count,
    ready: count.describe('Waiting tasks that are due.'),
    delayed: count,
    workers: count.describe('Workers that serve the queue.'),
    readySince: recordTime.optional().describe('When the oldest ready task became due.'),
    limit: z.int().optional().describe('Concurrency limit.'),
    lateMs: z.int().optional().describe('Latency threshold, if one is configured.'),
    paused: pause.optional(),
    reasons: z
      .array(z.object({ code: z.string(), message: z.string(), tasks: count, handler: z.string().optional() }))
      .optional()
      .describe('What blocks its ready tasks, by handler. At most 50, largest first.'),
    submittedPerSecond: z.number(),
    succeededPerSecond: z.number(),
    failedPerSecond: z.number(),
  })
  .meta({ id: 'Queue' });
export type QueueSummary = z.infer<typeof queue>;
export const queues = z.object({ queues: z.array(queue) }).meta({ id: 'QueueList' });
export const queueSettings = queue
  .pick({ queue: true, limit: true, lateMs: true, paused: true })
  .extend({ maxBacklog: z.int().optional().describe('Maximum backlog, if one is configured.') })
  .meta({ id: 'QueueSettings' });

const tenantCounts = z.object({ running: count, ready: count.describe('Waiting tasks that are due.') });
export const tenants = z
  .object({
    tenants: z
      .array(tenantCounts.extend({ fairnessKey: z.string().optional().describe('Absent for the tasks without one.') }))
      .describe('At most 100, by running tasks and then by ready tasks.'),
    others: tenantCounts.describe('The tasks of the tenants that are not listed.'),
    ...loading,
  })
  .meta({ id: 'QueueTenants' });
export type Tenants = z.infer<typeof tenants>;

const keyCounts = {
  running: count,
  ready: count.describe('Waiting tasks that are due.'),
  setting: z
    .string()
    .optional()
    .describe('Config key that stores the limit. Absent if the name cannot be a config key.'),
};
export const limitedKeys = z
  .object({
    families: z.array(
      z.object({
        family: z.string(),
        limit: z.int().optional().describe('Concurrency limit for each key in the family.'),
        ...keyCounts,
      }),
    ),
    keys: z.array(
      z.object({
        key: z.string(),
        limit: z.int(),
        exception: z.literal(true).optional().describe('Present when the key overrides the limit of its family.'),
        ...keyCounts,
      }),
    ),
    limited: count.describe('Total number of limited keys. "keys" lists the fullest.'),
    uncounted: count.optional().describe('Tasks not counted because there are more than 65,000 distinct keys.'),
  })
  .meta({ id: 'ConcurrencyKeys' });
export type LimitedKeys = z.infer<typeof limitedKeys>;
export const keyLimit = z
  .object({ key: z.string(), limit: z.int().optional().describe('The limit now in effect.') })
  .meta({ id: 'ConcurrencyKeyLimit' });

const handler = z
  .object({
    handler: z.string(),
    workers: count.describe('Workers that have loaded the handler.'),
    paused: pause.optional(),
  })
  .meta({ id: 'Handler' });
export type HandlerSummary = z.infer<typeof handler>;
export const handlers = z.object({ handlers: z.array(handler) }).meta({ id: 'HandlerList' });
export const handlerSettings = handler.pick({ handler: true, paused: true }).meta({ id: 'HandlerSettings' });

const ensembleStatus = z
  .enum(['whole', 'degraded', 'no_quorum'])
  .meta({ id: 'EnsembleStatus', description: '"whole" means that all coordinators are healthy.' });
const outage = z
  .object({ since: time, reason: z.string() })
  .meta({ id: 'Outage', description: 'Present while no coordinator is reachable. The other fields are then stale.' });

export const overview = z
  .object({
    at: time,
    namespace: z.string().optional().describe('Absent for the default namespace.'),
    away: outage.optional(),
    primary: z.looseObject({ masterId: z.string(), host: z.string(), since: recordTime }).optional(),
    coordinators: z
      .object({ status: ensembleStatus, known: count })
      .optional()
      .describe('Absent until the coordinators have been queried.'),
    masters: count,
    workers: count,
    slots: count,
    busySlots: count.describe('Slots in use. A call of a batch handler takes one.'),
    tasks: z.record(taskState, count).describe('Number of tasks by state.'),
    queues: z.array(queue),
    reasons: z
      .array(z.object({ code: z.string(), message: z.string(), tasks: count }))
      .describe('Why ready tasks are waiting.'),
    problems: z.array(problem),
    perMinute: z
      .object({ submitted: z.array(count), succeeded: z.array(count), failed: z.array(count) })
      .describe('Tasks per minute for the last 60 minutes, oldest first.'),
    ...loading,
    ...indexRange,
  })
  .meta({ id: 'Overview' });
export type Overview = z.infer<typeof overview>;

const drain = z
  .object({ since: time, until: time.optional(), by: z.string().optional(), reason: z.string().optional() })
  .meta({ id: 'Drain', description: 'Present while the host is drained.' });

const worker = z
  .looseObject({
    workerId: z.string(),
    assigned: count.describe('Tasks assigned to the worker, running or queued.'),
    calls: count.optional().describe('Like `assigned`, but a batch counts once. Present if it has a batch handler.'),
    resourcesInUse: z
      .record(z.string(), z.number())
      .optional()
      .describe('Resources that its tasks hold. Memory is in MiB.'),
    record: z
      .looseObject({
        host: z.string(),
        slots: count,
        queues: z.array(z.string()),
        handlers: z.array(z.string()),
        phase: z.enum(['accepting', 'draining']),
        isDisconnected: z.literal(true).optional(),
        resources: z.record(z.string(), z.number()).optional().describe('Counted resources that its tasks share.'),
        labels,
      })
      .optional()
      .describe('Absent if the registration is unreadable.'),
    drain: drain.optional(),
  })
  .meta({ id: 'Worker' });
export const workers = z
  .object({ workers: z.array(worker), at: time, away: outage.optional() })
  .meta({ id: 'WorkerList' });

const master = z
  .looseObject({ masterId: z.string(), role: z.enum(['primary', 'backup']), host: z.string(), since: recordTime })
  .meta({ id: 'Master' });
export const masters = z
  .object({ masters: z.array(master), at: time, away: outage.optional() })
  .meta({ id: 'MasterList' });

export const coordinators = z
  .object({
    status: ensembleStatus,
    since: time.optional().describe('When this console first saw the ensemble unhealthy.'),
    leader: z.string().optional(),
    epoch: count.optional(),
    participants: z.object({ all: count, working: count }).optional().describe('Voting members.'),
    members: z.array(
      z.looseObject({
        address: z.string(),
        role: z.string().optional(),
        behind: count.optional().describe('Transactions by which the member lags the leader.'),
        znodes: count.optional(),
        dataBytes: count.optional(),
        problem: z.string().describe('Empty for a healthy member.'),
      }),
    ),
    nonMembers: z
      .array(z.string())
      .readonly()
      .optional()
      .describe("Addresses in the console's --connect that are not members, such as that of a replaced member."),
  })
  .meta({ id: 'Coordinators' });
export type Coordinators = z.infer<typeof coordinators>;

export const schedule = z
  .looseObject({
    name: z.string(),
    cron: z.array(z.string()),
    everyMs: z.number().describe('0 for a cron schedule.'),
    timeZone: z.string(),
    next: z.array(recordTime).describe('The next run times.'),
    paused: z.looseObject({ since: recordTime, reason: z.string().optional() }).optional(),
    by: z.array(z.string()).optional().describe('The names of the person who last changed the definition.'),
    revision: z.string().describe('Identifies the definition, for a conditional `PUT`.'),
    manualRuns: z.int().optional().describe('The number of tasks from "run" and "backfill", if there are any.'),
    reason: reason.optional().describe('Why the schedule is not submitting tasks.'),
  })
  .meta({ id: 'Schedule' });
export const schedules = z.object({ schedules: z.array(schedule) }).meta({ id: 'ScheduleList' });
export const nextTicks = z.object({ name: z.string(), next: z.array(recordTime) }).meta({ id: 'NextRuns' });
export const deleted = z.object({ name: z.string(), done: z.literal('deleted') }).meta({ id: 'DeletedSchedule' });
export const backfill = z
  .object({
    name: z.string(),
    tasks: count.describe('Tasks submitted or, with "dryRun", that would be submitted.'),
    skipped: count.optional().describe('Runs that were skipped because they already have a task.'),
    repeated: count.optional().describe('Submitted runs that ran, or may have run, before.'),
    firstAt: time.optional().describe('Scheduled time of the first task.'),
    lastAt: time.optional().describe('Scheduled time of the last task.'),
  })
  .meta({ id: 'Backfill' });
export type Backfill = z.infer<typeof backfill>;

export const fleets = z
  .object({
    fleets: z.array(
      z.looseObject({ name: z.string(), revision: count, progress: fleetProgress, failing: fleetFailing }),
    ),
    hosts: z.array(z.looseObject({ host: z.string(), drain: drain.optional() })),
  })
  .meta({ id: 'FleetList' });
export const hostSettings = z.object({ host: z.string(), drain: drain.optional() }).meta({ id: 'HostSettings' });
export type HostSettings = z.infer<typeof hostSettings>;
