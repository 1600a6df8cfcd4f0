import { describeOtherProtocol, PROTOCOL } from '@reeve/base';
import { optionSchemas } from '@reeve/sdk-core/options/option-schemas';
import { BATCH_WAIT_MS_MAX, BUNDLE_SIZE_MAX, hasStrayBlank } from '@reeve/tasks';
import { isKeyId, KEY_ID_RULE } from '@reeve/tasks/encrypted';
import * as z from 'zod';
import { exchangeAnswer, exchangeReport } from './exchange-schemas.ts';

const HANDLERS_MAX = 1_000;
const SLOTS_MAX = 1_000;
const LABELS = z.record(z.string(), z.string());
/** Coordinators grant sessions of two to twenty ticks: 4 to 40 s unless configured otherwise. */
const LEASE_MS = { min: 4_000, max: 40_000, default: 30_000 };
const WAIT_MS_MAX = 30_000;

const fence = z.int().describe('The fencing token received with the task.');
const taskId = z.string();

export const registration = z
  .strictObject({
    protocol: z
      .literal(PROTOCOL, {
        error: ({ input }) =>
          `the worker is refused, because ${describeOtherProtocol(input)}. A worker of your own sends "protocol": ${PROTOCOL}`,
      })
      .describe('The protocol number that the worker follows.'),
    name: z.string().optional().describe('Prefix of the worker id.'),
    handlers: z
      .array(
        z
          .string()
          .min(1)
          .refine((name) => !hasStrayBlank(name), 'must not start or end with a blank'),
      )
      .min(1)
      .max(HANDLERS_MAX)
      .describe('Names of the handlers that the worker can run.'),
    defaults: z
      .record(z.string(), z.strictObject(optionSchemas))
      .optional()
      .describe(
        'Task options by handler. They apply to tasks that were submitted without them. Only a submit can apply `unique`, `debounce`, `shards`, `eachHost` and `notify`, so a task that lacks one fails. `sensitive` applies to all tasks of the handler, from then on.',
      ),
    durable: z
      .record(
        z.string(),
        z.strictObject({
          pinned: z.boolean().optional().describe('Pins its tasks to the label `release`.'),
        }),
      )
      .optional()
      .describe('The durable handlers by name. The console replays their tasks, and ends their attempts.'),
    batch: z
      .record(
        z.string(),
        z.strictObject({
          size: z.int().min(1).max(BUNDLE_SIZE_MAX).describe('The most tasks in one call.'),
          waitMs: z.int().min(0).max(BATCH_WAIT_MS_MAX).describe('How long a task waits for others.'),
          by: z.string().exactOptional().describe('The tag whose value the tasks of a call share.'),
        }),
      )
      .optional()
      .describe('The batch handlers by name.'),
    subscribed: z
      .record(z.string(), z.string())
      .optional()
      .describe('The event of each handler that subscribes to one. Requires the right to work in all queues.'),
    slots: z.int().min(1).max(SLOTS_MAX).optional().describe('Maximum number of concurrent tasks. Default: 4.'),
    queues: z.array(z.string()).min(1).default(['default']).describe('Queues to take tasks from.'),
    fleet: z.string().optional().describe('Fleet name, for metrics.'),
    labels: LABELS.refine(
      (labels) => !Object.entries(labels).flat().some(hasStrayBlank),
      'must not start or end with a blank',
    )
      .optional()
      .describe('Labels that tasks can require.'),
    memoryMb: z.int().min(1).optional().describe('Memory available to each task, in MiB.'),
    resources: z
      .record(z.string(), z.union([z.number(), z.string()]))
      .optional()
      .describe('Counted resources that its tasks share, such as {"cpu": 16, "memory": "64G"}.'),
    encryption: z
      .enum(['optional', 'required'])
      .optional()
      .describe('Present if the worker has encryption keys. With "required", it gets only encrypted tasks.'),
    host: z.string().max(255).optional().describe('Host name.'),
    pid: z.int().min(0).optional().describe('Process id.'),
    leaseMs: z
      .int()
      .min(LEASE_MS.min)
      .max(LEASE_MS.max)
      .default(LEASE_MS.default)
      .describe('Lease duration. Without a poll for this long, the tasks of the worker are reassigned.'),
  })
  .meta({ id: 'WorkerRegistration' });
export type Registration = z.infer<typeof registration>;

const lease = z.string().describe('The lease from the last response that the worker processed.');
const leaseMs = z
  .int()
  .describe('Lease duration, counted from when the request was sent. When it expires, the worker must stop its tasks.');

const inlineBytesMax = z.int().describe('Upload a larger result or checkpoint with its own request.');

export const registered = z
  .object({ workerId: z.string(), lease, leaseMs, inlineBytesMax })
  .meta({ id: 'RegisteredWorker' });

const save = z
  .unknown()
  .optional()
  .describe('Checkpoint for the next attempt. Resend it until a poll that carries it is answered.');

const saveReference = z.string().optional().describe('An uploaded checkpoint. Replaces `save`.');

const writes = z
  .array(
    z.strictObject({
      serial: z.int().min(0).describe('Numbers the writes of the attempt, from 0.'),
      stream: z.string().optional().describe('The stream to append to. Without it, `value` is the published state.'),
      value: z.unknown().describe('Any JSON value of up to 64 KiB.'),
    }),
  )
  .optional()
  .describe('Stream chunks and published states, in order. Resend them until a poll that carries them is answered.');

const output = z
  .strictObject({
    from: z.int().min(0).describe('The offset of the text in the log of the attempt, in bytes of UTF-8.'),
    text: z.string(),
  })
  .optional();

const running = z.strictObject({
  taskId,
  fence,
  progress: z.number().optional().describe('Progress, from 0 to 1.'),
  note: z.string().optional().describe('Short progress message.'),
  uploading: z
    .literal(true)
    .optional()
    .describe(
      'The handler has returned, and a value of it is not stored yet. Stops the timeout, and `free` may include its slot.',
    ),
  blocked: z.literal(true).optional().describe('The handler only waits, and `free` may include its slot.'),
  save,
  saveReference,
  writes,
  output: output.describe('Further output, if the last response had `outputId`. Resend it until a poll is answered.'),
  exchange: exchangeReport.optional(),
});

const nestedError = z
  .looseObject({ name: z.string().optional(), code: z.string().optional(), message: z.string() })
  .describe('May have its own `cause` and `errors`');

const finished = z.strictObject({
  taskId,
  fence,
  result: z.unknown().optional(),
  resultReference: z.string().optional().describe('An uploaded result. Replaces `result`.'),
  error: z
    .strictObject({
      code: z.string().optional(),
      message: z.string(),
      stack: z.string().optional(),
      cause: nestedError.optional().describe('The underlying error'),
      errors: z.array(nestedError).optional().describe('The members of an error group'),
    })
    .optional()
    .describe('Present if the attempt failed.'),
  again: z
    .enum(['never', 'later'])
    .optional()
    .describe('"never": do not retry the task. "later": run it again without using up a retry; `error` is optional.'),
  tryAfterMs: z.int().min(0).optional().describe('Delay before the next attempt.'),
  retryAfter: z
    .string()
    .optional()
    .describe('The delay as the value of a Retry-After header, or a duration such as "30s". Replaces `tryAfterMs`.'),
  holdKey: z
    .string()
    .optional()
    .describe('A key of the task, or its family. No task with that key starts until the delay is over.'),
  half: z
    .strictObject({ id: z.string().max(100), size: z.int().min(1) })
    .optional()
    .describe('With "later", splits a bundle: the `size` tasks with this `id` run again together.'),
  itemError: z.literal(true).optional().describe('A batch handler has failed only this task. No breaker counts it.'),
  returned: z.literal(true).optional().describe('The worker did not run the task. Reassign it.'),
  missingKey: z
    .union([z.literal(true), z.string().refine(isKeyId, KEY_ID_RULE)])
    .optional()
    .describe(
      'The id of an encryption key that the worker lacks, or true for that of the task. The task waits, and uses no retry.',
    ),
  save,
  saveReference,
  writes,
  log: z.string().optional().describe('Output of the attempt. Only its tail is stored.'),
  output: output.describe('The rest of the output. Without it, readers get only the tail from `log`.'),
});

export const turnRequest = z
  .strictObject({
    lease,
    free: z.int().min(0).describe('Number of free slots.'),
    waitMs: z.int().min(0).max(WAIT_MS_MAX).default(0).describe('Long polling: wait up to this long for work.'),
    phase: z.literal('draining').optional().describe('The worker accepts no new tasks.'),
    downloads: z
      .literal(true)
      .optional()
      .describe('Send a reference instead of a payload or checkpoint above `inlineBytesMax`.'),
    running: z.array(running).default([]).describe('All unfinished tasks of the worker.'),
    finished: z.array(finished).default([]).describe('Tasks that finished since the last answered poll.'),
  })
  .meta({ id: 'PollRequest' });
export type TurnRequest = z.infer<typeof turnRequest>;
export type ReportedRunning = z.infer<typeof running>;
export type ReportedFinished = z.infer<typeof finished>;

export const turnAnswer = z
  .object({
    lease,
    leaseMs,
    inlineBytesMax,
    consoleId: z.string().optional().describe('Identifies the console process, for the header `Reeve-Console`.'),
    tasks: z
      .array(
        z.object({
          taskId,
          fence,
          attempt: z.int().describe('Attempt number, starting at 1.'),
          resumptions: z.int().optional().describe('How many of the attempts only resumed a durable task, if any.'),
          deferrals: z.int().optional().describe('Number of earlier attempts that were deferred, if any.'),
          handler: z.string(),
          payload: z.unknown().optional(),
          payloadReference: z.string().optional().describe('Replaces `payload`, which the worker downloads.'),
          queue: z.string(),
          timeoutMs: z.int().optional(),
          submittedAt: z.number().optional().describe('When the task was submitted, in epoch milliseconds.'),
          retriesLeft: z.int().optional().describe('Retries that remain if this attempt fails. Default: 0.'),
          encryptionKeyId: z
            .string()
            .optional()
            .describe('The key of all values and texts that the worker gets and reports.'),
          tags: LABELS.optional().describe('The tags that the task was submitted with.'),
          schedule: z
            .object({
              name: z.string(),
              at: z.number().describe('The scheduled time, in epoch milliseconds.'),
              previousAt: z.number().optional(),
              lateMs: z.number(),
              missed: z.int(),
              reason: z.enum(['tick', 'run', 'backfill']),
            })
            .optional()
            .describe('The schedule run that submitted the task.'),
          shard: z
            .object({ index: z.int(), count: z.int() })
            .optional()
            .describe('The part of a sharded task to run. "index" starts at 0.'),
          bundle: z
            .string()
            .optional()
            .describe(
              'Pass the tasks with the same value to one call of their batch handler, which takes one slot. They arrive in one response.',
            ),
          once: z.literal(true).optional().describe('Present for an at-most-once task.'),
          holdsLimits: z
            .literal(true)
            .optional()
            .describe(
              'Present if the task counts towards a concurrency limit or holds resources. After a stop, report it as running until its code has returned.',
            ),
          saved: z.unknown().optional().describe('Checkpoint saved by an earlier attempt.'),
          savedReference: z.string().optional().describe('Replaces `saved`, which the worker downloads.'),
          trace: z
            .object({
              traceparent: z.string(),
              tracestate: z.string().optional(),
              as: z.literal('child').optional().describe('Make the span of the attempt a child of this span.'),
            })
            .optional()
            .describe('Trace context of the submission.'),
        }),
      )
      .describe('Tasks to start.'),
    finished: z
      .array(z.object({ taskId, is: z.enum(['written', 'taken']) }))
      .describe('Outcome for each reported result. "taken" means that the task had already been reassigned.'),
    unstored: z
      .array(z.string())
      .optional()
      .describe(
        'The tasks whose large result or state the blob store has not taken yet. Keep reporting them as running, and send the value again in a few seconds.',
      ),
    outputId: z
      .string()
      .optional()
      .describe('Present if the console takes `output`. When it changes, send the end of each log again.'),
    exchanges: z.array(exchangeAnswer).optional().describe('Answers to the calls of running tasks.'),
    stop: z
      .array(z.object({ taskId, why: z.enum(['cancelled', 'timed_out', 'taken']) }))
      .describe('Running tasks to stop.'),
  })
  .meta({ id: 'PollResponse' });
export type TurnAnswer = z.infer<typeof turnAnswer>;

export const upload = z.strictObject({
  lease,
  taskId: taskId.describe('A task that the worker holds.'),
  fence,
  of: z.enum(['result', 'save']).describe('The field of a poll that the value is for.'),
  value: z.unknown().default(null).describe('Any JSON value of up to 32 MiB.'),
});
export type Upload = z.infer<typeof upload>;
export const uploaded = z.object({
  reference: z
    .string()
    .optional()
    .describe('Report it as `resultReference` or `saveReference`. If it is absent, report the value itself.'),
});

export const download = z.strictObject({ reference: z.string().describe('A `payloadReference` or `savedReference`.') });
export const downloaded = z.object({ value: z.unknown() });

export const leaving = z.strictObject({ lease });
export const left = z.object({ workerId: z.string() });
