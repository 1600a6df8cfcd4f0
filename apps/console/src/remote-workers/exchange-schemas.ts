import { MISUSE_CODES } from '@reeve/execution/remote';
import * as z from 'zod';
import { emitRequest } from '../api/schemas/task-request.ts';

/** The most calls that one attempt may have open. */
const WAITING_MAX = 10_000;

const id = z.int().min(1).describe('Numbers the calls of the attempt, from 1.');
const name = z.unknown().describe('Identifies the call on every replay.');
const options = z.record(z.string(), z.unknown()).optional().describe('The options of the call, as in the SDK.');
const child = z.string().describe('From the answer to the submit.');

const trace = z.strictObject({ traceparent: z.string(), tracestate: z.string().exactOptional() }).optional();

const inAll = z
  .literal(true)
  .optional()
  .describe('It begins with the next `all` or `race`, and gets no answer of its own.');

const work = {
  undo: z.literal(true).optional().describe('The worker has a function that reverses it.'),
  inAll,
};

const write = z
  .strictObject({ log: z.string().optional(), stream: z.string().optional(), value: z.unknown().optional() })
  .describe('Text for the log, a chunk of a stream, or else the published state.');

const end = z
  .strictObject({
    result: z.unknown().optional(),
    error: z
      .looseObject({ message: z.string(), call: z.int().optional() })
      .optional()
      .describe(
        'May have `name`, `code`, `status`, `stack`, `cause` and `errors`. `call` marks the error of an answer.',
      ),
    again: z.enum(['never', 'later']).optional(),
    tryAfterMs: z.number().min(0).optional(),
    retryAfter: z.string().optional(),
    holdKey: z.string().optional(),
    misuse: z.enum(MISUSE_CODES).optional().describe('Fails the task at once with this code.'),
    cannotRead: z.string().max(300).optional().describe('A recorded value that this code cannot read. The task waits.'),
  })
  .describe('How a function has ended, with the fields of a finished task.');

const call = z
  .discriminatedUnion('do', [
    z.strictObject({ id, do: z.literal('step'), name, options, ...work }),
    z.strictObject({
      id,
      do: z.literal('sleep'),
      name,
      duration: z.unknown().optional(),
      until: z.unknown().optional(),
      inAll,
    }),
    z.strictObject({ id, do: z.literal('signal'), name, options, inAll }),
    z.strictObject({ id, do: z.literal('changed'), name, options }),
    z.strictObject({ id, do: z.enum(['commit', 'now']) }),
    z.strictObject({
      id,
      do: z.literal('submit'),
      task: z.record(z.string(), z.unknown()).describe('A task with a handler, as for POST /tasks.'),
      childKey: z.string().optional(),
      nth: z.int().min(1).optional().describe("Identifies a plain handler's child that has no key."),
      detach: z.boolean().optional(),
      repeatable: z.boolean().optional(),
      trace,
      ...work,
    }),
    z.strictObject({
      id,
      do: z.literal('emit'),
      emit: emitRequest,
      key: z.string().optional().describe('Tells apart the emits of one event within the task.'),
      trace,
    }),
    z.strictObject({ id, do: z.enum(['result', 'finished']), child }),
    z.strictObject({
      id,
      do: z.literal('cancel'),
      child,
      options: z
        .strictObject({
          reason: z.string().exactOptional(),
          force: z.boolean().exactOptional(),
          cascade: z.boolean().exactOptional(),
        })
        .optional(),
    }),
    z.strictObject({ id, do: z.enum(['all', 'race']), items: z.array(z.union([z.int(), child])) }),
    z.strictObject({ id, do: z.literal('write'), write }),
    z.strictObject({
      id,
      do: z.literal('end'),
      end,
      during: z.int().optional().describe('With `misuse`: the open call, which must not delay the failure.'),
    }),
    z.strictObject({ id, do: z.literal('restart'), payload: z.unknown().optional() }),
  ])
  .meta({ id: 'HandlerCall' });

export const exchangeReport = z
  .strictObject({
    calls: z.array(call).default([]).describe('The calls that no answered poll has carried, in order.'),
    waiting: z
      .array(z.int())
      .max(WAITING_MAX)
      .default([])
      .describe('The calls that were sent and have no answer. A durable handler first waits for 0.'),
    tries: z
      .array(
        z.strictObject({
          id: z.string(),
          from: z.int().min(0).default(0).describe('The number of its writes that precede `writes`.'),
          writes: z.array(write).default([]),
          timedOut: z.literal(true).optional().describe('The worker has stopped the function at its `timeoutMs`.'),
          stopping: z.literal(true).optional().describe('The worker has received `stop`.'),
          end: end.optional(),
        }),
      )
      .default([])
      .describe('The functions that are running, or whose end no answered poll has carried.'),
    unreadable: z.string().optional().describe('Why a value of the attempt is not valid JSON. Fails the task.'),
    hung: z
      .literal(true)
      .optional()
      .describe('The worker has given up the handler. Tries without an `end` do not count, and the task is replayed.'),
    more: z.literal(true).optional().describe('The worker has more to send, so the poll does not wait.'),
  })
  .meta({ id: 'ExchangeReport', description: 'The calls of a durable handler, or those about child tasks.' });

export const exchangeAnswer = z
  .object({
    taskId: z.string(),
    fence: z.int(),
    resend: z.literal(true).optional().describe('This console lacks calls. Send again all that the worker has kept.'),
    answers: z
      .array(
        z.object({
          id: z.int(),
          value: z.unknown().optional(),
          error: z.looseObject({ code: z.string(), message: z.string() }).optional(),
        }),
      )
      .optional(),
    tries: z
      .array(
        z.object({
          id: z.string(),
          call: z.int(),
          attempt: z.int(),
          idempotencyKey: z.string(),
          timeoutMs: z.number().optional().describe('Stop the function after this long, and report `timedOut`.'),
          undo: z
            .object({ result: z.unknown().optional(), stepKey: z.string() })
            .optional()
            .describe('Run the undo of the call.'),
          stop: z.enum(['timed_out', 'cancelled']).optional(),
        }),
      )
      .optional()
      .describe('Functions to run. For a known id, report that try again from its start.'),
  })
  .meta({ id: 'ExchangeAnswer' });
