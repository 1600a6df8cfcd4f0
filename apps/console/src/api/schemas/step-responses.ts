import * as z from 'zod';
import { blobField, maskedMark } from './response-fields.ts';

// Response schemas of the routes for durable tasks.

const time = z.number().describe('Milliseconds since the epoch.');

const signal = z.object({
  name: z.string(),
  payloadBlob: blobField,
  payload: z.unknown().optional().describe('Requires the "payloads" right.'),
  by: z.string().optional().describe('The sender.'),
});

const stepTry = z.object({
  startedAt: time,
  waitedMs: z.number().optional().describe("How long it had waited for the step's limits. Absent below 100 ms."),
  log: z.string().optional().describe('The end of its output. Requires the "payloads" right.'),
});

const failedTry = stepTry.extend({
  attempt: z.int().min(1),
  finishedAt: time,
  error: z.looseObject({ code: z.string().optional(), message: z.string() }),
  stack: z.string().optional().describe('Requires the "payloads" right.'),
  fields: z
    .record(z.string(), z.unknown())
    .optional()
    .describe('The error\'s own properties, such as a response body. Requires the "payloads" right.'),
});

const step = z
  .object({
    name: z.string(),
    kind: z.enum(['step', 'sleep', 'signal']),
    state: z
      .enum(['pending', 'succeeded', 'failed'])
      .describe('"pending": a wait that is not over, or a step that has not ended.'),
    valueBlob: blobField,
    value: z.unknown().optional().describe('The result of a step. Requires the "payloads" right.'),
    error: z
      .looseObject({ code: z.string(), message: z.string() })
      .optional()
      .describe('The last error. The code "aborted" marks a step that a cancellation interrupted.'),
    wakeAt: time.optional().describe('When a sleep ends, a signal wait times out, or a step is retried.'),
    failures: z.int().min(0).optional().describe('Number of failed attempts of a step.'),
    failedTries: z
      .array(failedTry)
      .optional()
      .describe('The first and the latest failed tries of a step, oldest first.'),
    lastTry: stepTry
      .optional()
      .describe('The try that succeeded, if it wrote output, waited for its limits or followed a failed one.'),
    undoable: z.literal(true).optional().describe('The step has an undo, and has had or may have had its effect.'),
    wasIdle: z.literal(true).optional().describe('It was interrupted before its first try or between two.'),
    triedAfter: z.int().min(0).optional().describe('The outcome that its tries before a manual retry have followed.'),
    undoes: z.string().optional().describe('The step that this one undoes.'),
    generation: z
      .int()
      .min(0)
      .optional()
      .describe('How often a manual retry has given the step a new idempotency key.'),
    release: z.string().optional().describe('The release of the worker that recorded it.'),
    takenOver: z.literal(true).optional().describe('It began on other code than the one that recorded it last.'),
    beganOn: z.string().optional().describe('The release that began it, if it was taken over or interrupted.'),
    signals: z.array(z.string()).optional().describe('The signals that a wait accepts.'),
    closed: z.literal(true).optional().describe('Marks a wait that takes no signal, such as the loser of a race.'),
    signal: signal.optional().describe('The signal that ended a wait. A wait that succeeded without one timed out.'),
    answered: z.literal(true).optional().describe('Marks a wait whose signal was sent to it with "wait".'),
    archived: z.literal(true).optional().describe('It comes from history, which keeps no values.'),
    startedAt: time,
    finishedAt: time.optional(),
  })
  .meta({ id: 'TaskStep' });

export const taskSteps = z
  .object({
    steps: z.array(step).describe('In the order in which they were recorded.'),
    signals: z
      .array(signal.extend({ sentAt: time, wait: z.string().optional().describe('The wait that it answers.') }))
      .describe('Signals that no wait has consumed, oldest first.'),
    omitted: z.array(z.string()).optional().describe('Fields that are left out for lack of the "payloads" right.'),
    masked: maskedMark,
  })
  .meta({ id: 'TaskSteps' });

export const sentSignal = z
  .object({
    taskId: z.string(),
    name: z.string(),
    duplicate: z.boolean().describe('The task had already accepted a signal with this name and id.'),
  })
  .meta({ id: 'SentSignal' });
