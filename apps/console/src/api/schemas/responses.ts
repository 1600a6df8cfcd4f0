import * as z from 'zod';
import { RIGHTS } from '../../auth/rights.ts';
import { blobField } from './blob-field.ts';
import { cleanUpFields, type taskCleanUps } from './clean-ups.ts';
import { fleetFailing, fleetProgress } from './fleet-responses.ts';

// Response schemas. A schema with an `id` becomes a named component of the OpenAPI document.

const time = z.int().min(0).describe('Milliseconds since the epoch.');
/** Records written by masters and workers, whose clocks and jittered delays are not whole milliseconds. */
const recordTime = z.number().describe('Milliseconds since the epoch. May be fractional.');
const count = z.int().min(0);
const labels = z.record(z.string(), z.string());
const taskId = z
  .string()
  .meta({ description: 'Task id, a UUIDv7.', examples: ['0198f2a1-7c3e-7d10-8a51-3f0c9d2e4b17'] });

export const TASK_STATES = ['waiting', 'running', 'succeeded', 'failed', 'cancelled', 'lost', 'expired'] as const;
export const taskState = z.enum(TASK_STATES).meta({ id: 'TaskState' });
const repeat = z.enum(['repeatable', 'once']).describe('"once" marks an at-most-once task.');

const errorSummary = z
  .object({
    code: z.string(),
    message: z
      .string()
      .describe('First line of the message. Numbers and file names that differ within a cause are removed.'),
    cause: z.string().describe('Id of the failure cause, for the "cause" filter.'),
  })
  .meta({ id: 'ErrorSummary' });

const archived = z.literal(true).optional().describe('Present when the task exists only in history.');

const incomplete = z
  .object({ code: z.literal('history_unavailable'), message: z.string() })
  .optional()
  .describe('Present when history is unreachable, so that archived tasks are missing.');

const archivedCount = z.object({
  tasks: count,
  complete: z.boolean().describe('False if history may have further matches.'),
});

const childKey = z.string().optional().describe('The key with which its parent submitted it, up to 128 characters.');

export const taskSummary = z
  .object({
    taskId,
    state: taskState,
    spec: z
      .object({
        work: z.union([
          z.object({ kind: z.literal('handler'), handler: z.string() }),
          z.object({ kind: z.literal('command'), argv: z.array(z.string()) }),
        ]),
        queue: z.string(),
        repeat,
        retry: z.object({ attemptsMax: z.int() }),
        schedule: z.object({ name: z.string() }).optional(),
        tags: labels.optional(),
        childKey,
      })
      .optional()
      .describe('Absent briefly, until the console has read the task.'),
    submittedAt: time,
    workerId: z.string().optional(),
    host: z.string().optional(),
    attempts: count,
    notBefore: recordTime.optional(),
    suspended: z.literal(true).optional().describe('Present while it waits for a timer, a signal or its children.'),
    signals: z.array(z.string()).readonly().optional().describe('The signals that it waits for.'),
    startedAt: recordTime.optional(),
    finishedAt: recordTime.optional(),
    error: errorSummary.optional(),
    archived,
  })
  .meta({ id: 'TaskSummary', description: 'A task in a list, without its payload and result.' });
export type TaskSummary = z.infer<typeof taskSummary>;

const loading = {
  reading: z
    .object({ tasks: count })
    .optional()
    .describe('Present while the console is still loading tasks, with the number remaining.'),
};

const indexRange = {
  completeTo: time
    .optional()
    .describe('Present when the index is full. Some tasks submitted before this time are missing.'),
};

const searchRange = {
  ...indexRange,
  searchedSince: time
    .optional()
    .describe('Present when only tasks submitted since this time were searched by tag or text.'),
};

export const taskPage = z
  .object({
    tasks: z.array(taskSummary),
    next: taskId.optional().describe('Cursor of the next page. Pass it as "before".'),
    omitted: z.array(z.string()).describe('Task fields that lists leave out.'),
    incomplete,
    ...loading,
    ...searchRange,
  })
  .meta({ id: 'TaskPage' });
export type TaskPage = z.infer<typeof taskPage>;

const group = z
  .object({
    state: taskState.optional(),
    queue: z.string().optional(),
    handler: z.string().optional(),
    command: z.string().optional(),
    schedule: z.string().optional(),
    cause: z.string().optional(),
    worker: z.string().optional(),
    host: z.string().optional(),
    error: errorSummary.omit({ cause: true }).optional(),
    tasks: count,
    firstAt: recordTime,
    lastAt: recordTime,
    latest: taskId,
  })
  .meta({ id: 'TaskGroup' });

export const taskGroups = z
  .object({ groups: z.array(group), tasks: count, ...loading, ...searchRange })
  .meta({ id: 'TaskGroups' });
export type TaskGroups = z.infer<typeof taskGroups>;

const failureCause = z
  .object({
    error: errorSummary,
    handler: z.string().optional(),
    command: z.string().optional(),
    tasks: count.describe('Tasks that finished with this error.'),
    archived: count.optional().describe('How many of those exist only in history.'),
    again: count.describe('Tasks that had this error and are being retried.'),
    firstAt: recordTime.optional(),
    lastAt: recordTime.optional(),
    latest: taskId,
    common: z
      .object({
        host: z.string().optional(),
        release: z.string().optional(),
        queue: z.string().optional(),
        tag: z.string().optional(),
      })
      .describe('Attributes shared by nearly all of these failures, but not by the successes of the same handler.'),
    timeline: z.array(count).describe('Failures in equal intervals between "since" and "at".'),
  })
  .meta({ id: 'FailureCause' });

export const failures = z
  .object({
    since: time,
    at: time,
    causes: z.array(failureCause),
    archived: archivedCount.optional().describe('The archived tasks that are included.'),
    incomplete,
    ...loading,
    ...searchRange,
  })
  .meta({ id: 'Failures' });
export type Failures = z.infer<typeof failures>;

const problem = z
  .object({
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
  })
  .meta({ id: 'Coordinators' });
export type Coordinators = z.infer<typeof coordinators>;

const reason = z.looseObject({ code: z.string(), message: z.string() }).meta({ id: 'Reason' });

export const schedule = z
  .looseObject({
    name: z.string(),
    cron: z.array(z.string()),
    everyMs: z.number().describe('0 for a cron schedule.'),
    timeZone: z.string(),
    next: z.array(recordTime).describe('The next run times.'),
    paused: z.looseObject({ since: recordTime, reason: z.string().optional() }).optional(),
    reason: reason.optional().describe('Why the schedule is not submitting tasks.'),
  })
  .meta({ id: 'Schedule' });
export const schedules = z.object({ schedules: z.array(schedule) }).meta({ id: 'ScheduleList' });
export const nextTicks = z.object({ name: z.string(), next: z.array(recordTime) }).meta({ id: 'NextRuns' });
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

const errorsOmitted = count.optional().describe('Number of further members that "errors" leaves out.');

const errorDetail = z
  .object({
    name: z.string().optional(),
    code: z.string().optional(),
    message: z.string(),
    get cause() {
      return errorDetail.optional();
    },
    get errors() {
      return z.array(errorDetail).optional();
    },
    errorsOmitted,
  })
  .meta({ id: 'ErrorDetail', description: 'The cause of an error, or a member of an AggregateError.' });

const taskError = z
  .looseObject({
    code: z.string().describe("Reeve's error code."),
    message: z.string(),
    errorCode: z.string().optional().describe('The "code" property of the thrown error, such as ECONNREFUSED.'),
    cause: errorDetail.optional(),
    errors: z.array(errorDetail).optional(),
    errorsOmitted,
    stack: z.string().optional(),
    exitCode: z.int().optional(),
    signal: z.string().optional(),
    stdout: z.string().optional(),
    stderr: z.string().optional(),
    stdoutTruncated: z.literal(true).optional(),
    stderrTruncated: z.literal(true).optional(),
    undoFailed: z.literal(true).optional().describe('An undo of the task, or of one of its steps, did not complete.'),
  })
  .meta({ id: 'TaskError', description: 'Without the "payloads" right, only "code" and "message" are present.' });

const taskSpec = z
  .looseObject({
    work: z.union([
      z.looseObject({
        kind: z.literal('handler'),
        handler: z.string(),
        payload: z.unknown().optional(),
        payloadBlob: blobField,
      }),
      z.looseObject({ kind: z.literal('command'), argv: z.array(z.string()), shell: z.string().optional() }),
    ]),
    queue: z.string(),
    priority: z.int(),
    repeat,
    submittedAt: recordTime,
    notBefore: recordTime,
    timeoutMs: z.number().describe('Timeout per attempt. 0 means none.'),
    retry: z.looseObject({ attemptsMax: z.int() }),
    keys: z.array(z.string()).optional().describe('Concurrency keys.'),
    keepOrder: z.literal(true).optional().describe('It keeps its place under its serial key during retries.'),
    needs: z
      .record(z.string(), z.number())
      .optional()
      .describe('Resources that it holds while it runs. Sizes are in MiB.'),
    retainMs: z.record(z.string(), z.int()).optional().describe('Retention time by outcome.'),
    startWithinMs: z.int().optional().describe('Start deadline, counted from "notBefore".'),
    deadlineMs: z.int().optional().describe('Overall deadline, counted from "notBefore".'),
    shard: z.object({ index: count, count }).optional(),
    fairnessKey: z.string().optional().describe('Tenant for fair scheduling.'),
    pinnedTo: z.string().optional().describe('Release whose workers alone run it.'),
    tags: labels.optional(),
    parent: taskId.optional(),
    childKey,
  })
  .meta({ id: 'TaskSpec' });

const taskStatus = z
  .looseObject({
    outcome: taskState.exclude(['waiting', 'running']),
    result: z.unknown().optional(),
    resultBlob: blobField,
    error: taskError.optional(),
    attempts: count,
    resumptions: count.optional().describe('How many of the attempts only resumed the task after a suspension.'),
    workerId: z.string().optional(),
    startedAt: recordTime.optional(),
    finishedAt: recordTime,
  })
  .meta({ id: 'TaskStatus', description: 'Present once the task has finished.' });

const attempt = z
  .looseObject({
    attempt: count,
    workerId: z.string(),
    startedAt: recordTime.optional(),
    endedAt: recordTime,
    code: z.string().describe('"succeeded" or an error code.'),
    message: z.string().optional(),
  })
  .meta({ id: 'Attempt' });

export const taskReport = z
  .looseObject({
    taskId,
    state: taskState,
    spec: taskSpec,
    status: taskStatus.optional(),
    attempts: z.array(attempt).describe('Finished attempts.'),
    retry: z
      .looseObject({ attempts: count, notBefore: recordTime, lastError: taskError.optional() })
      .optional()
      .describe('Present while the task is being retried.'),
    published: z.unknown().optional().describe('The state that the handler last published.'),
    waits: z
      .array(
        z.object({
          name: z.string(),
          signals: z.array(z.string()),
          startedAt: recordTime,
          timeoutAt: recordTime.optional(),
        }),
      )
      .optional()
      .describe('The open signal waits, oldest first, including those of nested workflows.'),
    hasStreams: z.literal(true).optional().describe('Present once the handler has streamed or published.'),
    progress: z.looseObject({ fraction: z.number(), note: z.string().optional() }).optional(),
    reason: reason.optional().describe('Why the task is waiting.'),
    archived,
    omitted: z.array(z.string()).optional().describe('Fields removed because the caller lacks the "payloads" right.'),
  })
  .meta({ id: 'Task' });

const joined = z.literal(true).optional().describe('Present when an existing task was returned instead of a new one.');
export const submitted = z.object({ taskId, joined }).meta({ id: 'SubmittedTask' });
export const changed = z
  .object({
    taskId,
    done: z.enum(['cancelled', 'retried', 'started']),
    newTaskId: taskId.optional().describe('The new task that retries an archived one.'),
    ...cleanUpFields,
  })
  .meta({ id: 'ChangedTask' });
export type TaskCleanUps = z.infer<typeof taskCleanUps>;

const tasksByState = z.partialRecord(taskState, count);

export const workflows = z
  .object({
    workflows: z.array(
      z.object({ name: z.string(), runs: tasksByState.describe('Number of runs by state.'), latest: taskSummary }),
    ),
    ...loading,
  })
  .meta({ id: 'WorkflowList' });
export type Workflows = z.infer<typeof workflows>;

const step = z
  .object({
    name: z.string(),
    after: z.array(z.string()).describe('The steps that this step depends on.'),
    afterAny: z.array(z.string()).optional().describe('The steps in `after` of which one success is enough.'),
    fallbackFor: z.string().optional().describe('For a fallback, the step that it replaces.'),
    mayFail: z
      .literal(true)
      .optional()
      .describe('It has `allowFailure` or a fallback, so its failure does not fail the workflow.'),
    undoes: z.string().optional().describe('For an undo step, the step that it undoes.'),
    undone: z
      .literal(true)
      .optional()
      .describe('Its undo step has succeeded. A retry then runs it again, unless its fallback has done the work.'),
    kept: z
      .literal(true)
      .optional()
      .describe('It has succeeded in an earlier run, and the latest run has taken another branch or ended before it.'),
    cancelled: z.literal(true).optional().describe('Its `state` is `failed` because it was cancelled.'),
    state: z.enum(['open', 'waiting', 'running', 'succeeded', 'failed', 'skipped']),
    why: z
      .enum(['condition', 'not_needed', 'upstream_failed', 'upstream_skipped', 'stopped'])
      .optional()
      .describe('Why the step was skipped.'),
    tasks: tasksByState.describe("Number of the step's tasks by state."),
    taskId: taskId.optional().describe("The step's only task, or one that failed."),
    attempts: count.optional(),
    startedAt: recordTime.optional(),
    finishedAt: recordTime.optional(),
    message: z.string().optional().describe('The error, or the reason for skipping.'),
    wakeAt: recordTime.optional().describe('When a waiting sleep step ends, or a waiting signal step times out.'),
    signals: z.array(z.string()).optional().describe('The signals that a waiting signal step accepts.'),
  })
  .meta({ id: 'WorkflowStep' });
export type WorkflowStep = z.infer<typeof step>;
export const workflowReport = z
  .object({ name: z.string(), task: taskReport, steps: z.array(step).describe('In dependency order.'), ...loading })
  .meta({ id: 'WorkflowRun' });
export type WorkflowReport = z.infer<typeof workflowReport>;

export const changePreview = z
  .object({
    tasks: count,
    leftOut: z.object({
      once: count.describe(
        'Tasks that would repeat at-most-once work, their own or a descendant\'s. They are retried only with "once": "too".',
      ),
      children: count.describe('Tasks whose work is repeated by the retry of an ancestor.'),
      rerun: count.describe('Tasks that a rerun has replaced, and their descendants.'),
      cleanedUp: count.describe(
        'Tasks whose clean-up steps have run or that keep a signal behind a step that runs again, and their descendants. They are retried only with "includeCleanedUp", or with "fresh" if the task that cleaned up is retried too.',
      ),
      handled: count.describe(
        'Steps and children whose parent depends on them, or has used a fallback, continued without them or undone its work, and their descendants.',
      ),
      orphaned: count.describe(
        'Steps and attached children of a deleted workflow or durable task, which may have handled their failure, and their descendants.',
      ),
    }),
    archived: archivedCount.optional().describe('The archived matches, which a retry leaves out.'),
    warning: z
      .string()
      .optional()
      .describe('Names the answers that a retry from a step discards, and the tasks that it cannot retry yet.'),
    by: z.array(group),
    upTo: time.describe('Pass this with the change to leave later tasks untouched.'),
    incomplete,
    ...loading,
    ...searchRange,
  })
  .meta({ id: 'ChangePreview' });
export type ChangePreview = z.infer<typeof changePreview>;

export const changeProgress = z
  .object({
    done: count,
    skipped: count,
    failed: count,
    tasks: count,
    taskId: taskId.optional().describe('With a limit of 1, the selected task.'),
    incomplete,
    ...loading,
    ...searchRange,
  })
  .meta({ id: 'ChangeProgress', description: 'Running totals of a bulk change.' });
export type ChangeProgress = z.infer<typeof changeProgress>;

const right = z.enum(RIGHTS).meta({ id: 'Right' });
const allowedQueues = z.array(z.string()).optional().describe('Present when access is restricted to these queues.');

export const session = z
  .object({ name: z.string(), may: z.array(right), queues: allowedQueues, expiresAt: time.optional() })
  .meta({ id: 'Session' });
export type Session = z.infer<typeof session>;

const token = z
  .object({
    name: z.string(),
    may: z.array(right),
    queues: allowedQueues,
    createdAt: time,
    createdBy: z.string().optional(),
    expiresAt: time.optional(),
    usedAt: time.optional().describe('Time of last use, accurate to 15 minutes.'),
  })
  .meta({ id: 'Token' });
export type TokenSummary = z.infer<typeof token>;
export const tokens = z.object({ tokens: z.array(token) }).meta({ id: 'TokenList' });
export const newToken = token
  .extend({ key: z.string().describe('The secret. It is not stored.') })
  .meta({ id: 'CreatedToken' });
export type CreatedToken = z.infer<typeof newToken>;
export const deleted = z.object({ name: z.string(), done: z.literal('deleted') }).meta({ id: 'DeletedSchedule' });
export const revoked = z.object({ name: z.string(), done: z.literal('revoked') }).meta({ id: 'RevokedToken' });

export const audit = z
  .object({
    entries: z.array(
      z.object({
        by: z.string(),
        call: z.string().describe('Method and route, or the command or SDK method that sent a signal.'),
        about: z.record(z.string(), z.unknown()).describe('Details such as names and the filter.'),
        firstAt: time,
        lastAt: time,
        times: count.describe('Number of consecutive identical requests.'),
        unverified: z.literal(true).optional().describe('Present if the sender of a signal chose `by` itself.'),
      }),
    ),
  })
  .meta({ id: 'AuditLog' });
export type AuditLog = z.infer<typeof audit>;

export const problemDetails = z
  .looseObject({
    type: z.string().describe('Path of the console page that explains the code.'),
    title: z.string(),
    status: z.int(),
    detail: z.string(),
    code: z.string().describe('Stable error code for programs.'),
    advice: z.string().optional().describe('Suggested fix.'),
  })
  .meta({ id: 'Problem', description: 'An error in the format of RFC 9457.' });
export type ProblemDetails = z.infer<typeof problemDetails>;

const line = z.int().min(1).describe('Line number in the request.');
export const batchLine = z
  .union([z.object({ line, taskId, joined }), z.object({ line, problem: problemDetails })])
  .meta({ id: 'BatchLine' });
export const changeLine = z
  .union([changeProgress, z.object({ problem: problemDetails })])
  .meta({ id: 'ChangeLine', description: 'A line with a problem is the last.' });
