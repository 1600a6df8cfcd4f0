import * as z from 'zod';
import { problemDetails } from './problem-response.ts';
import {
  blobField,
  count,
  indexRange,
  labels,
  loading,
  maskedMark,
  reason,
  recordTime,
  taskId,
  taskState,
  time,
} from './response-fields.ts';
import { retryPlanFields } from './retry-plan.ts';

// Response schemas of the routes that list, describe and change tasks and workflows.

const repeat = z.enum(['repeatable', 'once']).describe('"once" marks an at-most-once task.');

const errorSummary = z
  .object({
    code: z.string(),
    message: z
      .string()
      .describe(
        'First line of the message. Numbers, ids and addresses that differ within a cause are removed. A task with sensitive paths has only its code here.',
      ),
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
      .describe('Attributes shared by all of these failures, but by under half of the successes of the same handler.'),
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
    event: z.string().optional().describe('Event whose emit created it.'),
    pinnedTo: z.string().optional().describe('Release whose workers alone run it.'),
    tags: labels.optional(),
    sensitive: z.array(z.string()).optional().describe('The sensitive paths that it was submitted with.'),
    encryptionKeyId: z.string().optional().describe('The key that encrypts its values, errors and logs.'),
    encryptionKeyCheck: z.string().optional().describe('The fingerprint of that key.'),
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
    runningSteps: z
      .array(z.object({ name: z.string(), startedAt: recordTime }))
      .optional()
      .describe('Up to ten steps of a durable handler that have been running for two seconds or more.'),
    reason: reason.optional().describe('Why the task is waiting.'),
    archived,
    omitted: z.array(z.string()).optional().describe('Fields removed because the caller lacks the "payloads" right.'),
    masked: maskedMark,
  })
  .meta({ id: 'Task' });

const joined = z.literal(true).optional().describe('Present when an existing task was returned instead of a new one.');
export const submitted = z.object({ taskId, joined }).meta({ id: 'SubmittedTask' });
export const changed = z
  .object({
    taskId,
    done: z.enum(['cancelled', 'retried', 'planned', 'started', 'deleted']),
    newTaskId: taskId.optional().describe('The new task that retries an archived one.'),
    ...retryPlanFields,
  })
  .meta({ id: 'ChangedTask' });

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
      children: count.describe('Tasks that belong to the retry of an ancestor.'),
      rerun: count.describe('Tasks that a rerun has replaced, and their descendants.'),
      refused: count.describe('Tasks whose retry by id would fail with `retry_refused`.'),
      superseded: count.describe(
        'Tasks with "unique.latestOnly" whose key a later task has taken, and their steps and attached children.',
      ),
      orphaned: count.describe(
        'Steps and attached children of a deleted workflow or durable task, which may have handled their failure, and their descendants.',
      ),
    }),
    archived: archivedCount.optional().describe('The archived matches, which a retry leaves out.'),
    warning: z
      .string()
      .optional()
      .describe('Names the succeeded calls that the flags of a retry repeat, and gives its first refusal.'),
    by: z.array(group),
    upTo: time.describe('Pass this with the change to leave later tasks untouched.'),
    taskIds: z
      .array(taskId)
      .optional()
      .describe('With "listIds". Pass them with the change to leave all other tasks untouched.'),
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

const line = z.int().min(1).describe('Line number in the request.');
export const batchLine = z
  .union([z.object({ line, taskId, joined }), z.object({ line, problem: problemDetails })])
  .meta({ id: 'BatchLine' });
export const changeLine = z
  .union([changeProgress, z.object({ problem: problemDetails })])
  .meta({ id: 'ChangeLine', description: 'A line with a problem is the last.' });
