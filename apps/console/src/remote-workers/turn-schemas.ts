import * as z from 'zod';

const HANDLERS_MAX = 1_000;
const SLOTS_MAX = 1_000;
const LABELS = z.record(z.string(), z.string());
/** Coordinators grant sessions of two to twenty ticks: 4 to 40 s unless configured otherwise. */
const LEASE_MS = { min: 4_000, max: 40_000, default: 30_000 };
const WAIT_MS_MAX = 30_000;

const fence = z.int().meta({ description: 'of the attempt, as it was told' });
const taskId = z.string();

/** What a worker says of itself when it comes. */
export const registration = z.strictObject({
  name: z.string().optional().meta({ description: 'the first part of its id' }),
  handlers: z.array(z.string().min(1)).min(1).max(HANDLERS_MAX),
  slots: z.int().min(1).max(SLOTS_MAX).optional().meta({ description: 'how many tasks it runs at a time; 4' }),
  queues: z.array(z.string()).min(1).default(['default']),
  fleet: z.string().optional(),
  labels: LABELS.optional(),
  memoryMb: z.int().min(1).optional().meta({ description: 'what it offers to each task' }),
  host: z.string().max(255).optional(),
  pid: z.int().min(0).optional(),
  leaseMs: z
    .int()
    .min(LEASE_MS.min)
    .max(LEASE_MS.max)
    .default(LEASE_MS.default)
    .meta({ description: 'so long after its last turn its tasks go to others' }),
});
export type Registration = z.infer<typeof registration>;

const lease = z.string().meta({ description: 'of the last answer that was taken' });
const leaseMs = z
  .int()
  .meta({ description: 'how long the tasks are its own, from when it sent the request: then it ends them' });

export const registered = z.object({ workerId: z.string(), lease, leaseMs });

const save = z
  .unknown()
  .optional()
  .meta({ description: 'kept for the next attempt. Say it until a turn that has it is answered' });

const running = z.strictObject({
  taskId,
  fence,
  progress: z.number().optional().meta({ description: 'how far it is, from 0 to 1' }),
  note: z.string().optional().meta({ description: 'a few words about that' }),
  save,
});

const nestedError = z
  .looseObject({ name: z.string().optional(), code: z.string().optional(), message: z.string() })
  .meta({ description: 'May have its own `cause` and `errors`' });

const finished = z.strictObject({
  taskId,
  fence,
  result: z.unknown().optional(),
  error: z
    .strictObject({
      code: z.string().optional(),
      message: z.string(),
      stack: z.string().optional(),
      cause: nestedError.optional().meta({ description: 'The underlying error' }),
      errors: z.array(nestedError).optional().meta({ description: 'The members of an error group' }),
    })
    .optional()
    .meta({ description: 'it has failed' }),
  again: z.literal('never').optional().meta({ description: 'no other attempt can help' }),
  tryAfterMs: z.int().min(0).optional().meta({ description: 'the next attempt begins no earlier' }),
  returned: z.literal(true).optional().meta({ description: 'the worker has not done it: it goes to others' }),
  save,
  log: z.string().optional().meta({ description: 'what the attempt has written; its end is kept' }),
});

export const turnRequest = z.strictObject({
  lease,
  free: z.int().min(0).meta({ description: 'how many more tasks it wants' }),
  waitMs: z.int().min(0).max(WAIT_MS_MAX).default(0).meta({ description: 'how long there may be nothing to tell' }),
  phase: z.literal('draining').optional().meta({ description: 'it takes nothing new' }),
  running: z.array(running).default([]).meta({ description: 'all that it has and has not ended' }),
  finished: z.array(finished).default([]).meta({ description: 'what has ended since the last answered turn' }),
});
export type TurnRequest = z.infer<typeof turnRequest>;
export type SaidRunning = z.infer<typeof running>;
export type SaidFinished = z.infer<typeof finished>;

export const turnAnswer = z.object({
  lease,
  leaseMs,
  tasks: z
    .array(
      z.object({
        taskId,
        fence,
        attempt: z.int().meta({ description: 'counted from 1' }),
        handler: z.string(),
        payload: z.unknown().optional(),
        queue: z.string(),
        timeoutMs: z.int().optional(),
        once: z.literal(true).optional().meta({ description: 'it is never started twice' }),
        saved: z.unknown().optional().meta({ description: 'what an earlier attempt has saved' }),
        trace: z
          .object({
            traceparent: z.string(),
            tracestate: z.string().optional(),
            as: z.literal('child').optional().meta({ description: 'the span of the attempt is to be below it' }),
          })
          .optional()
          .meta({ description: 'the span that has submitted it' }),
      }),
    )
    .meta({ description: 'to be run now' }),
  finished: z
    .array(z.object({ taskId, is: z.enum(['written', 'taken']) }))
    .meta({ description: 'what has come of "finished". "taken": it came too late, the task was another worker\'s' }),
  stop: z
    .array(z.object({ taskId, why: z.enum(['cancelled', 'timed_out', 'taken']) }))
    .meta({ description: 'what runs there and is to end' }),
});
export type TurnAnswer = z.infer<typeof turnAnswer>;

export const leaving = z.strictObject({ lease });
export const left = z.object({ workerId: z.string() });
