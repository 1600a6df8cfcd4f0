import * as z from 'zod';
import { findNameFault, toPersonName } from '../../people/person-name.ts';

/** A query parameter that is on if it is empty or `true`. */
export const flagParameter = z
  .enum(['', 'true', 'false'])
  .transform((text) => text !== 'false')
  .optional();

/** A query parameter with a whole number from 1 to `max`. */
export function countParameter(max: number) {
  return z.coerce.number().int().min(1).max(max);
}

/** A query parameter with up to `max` of these words, separated by commas. */
export function wordsParameter<Word extends string>(
  words: readonly Word[],
  message: string,
  max = Number.POSITIVE_INFINITY,
) {
  return z
    .string()
    .transform((text) => text.split(',') as Word[])
    .refine((given) => given.length <= max && given.every((word) => words.includes(word)), message);
}

/** The options of a cancellation, for one task or in bulk. */
export const cancelFields = {
  cascade: z.boolean().optional().describe('Also cancel all child tasks and their descendants, except detached ones.'),
  force: z.boolean().optional().describe('Skip the clean-up steps of a cancelled durable handler or workflow.'),
};

/** The flags of a retry, for one task or in bulk. In bulk, `from` and `fromRelease` also select the tasks that have such work. */
export const retryFields = {
  keep: z
    .boolean()
    .optional()
    .describe('Retain the outcomes that follow a step which runs again, instead of refusing.'),
  repeatCaught: z
    .boolean()
    .optional()
    .describe('Like `keep`, and also rerun the failures that were handled, even after a fallback.'),
  from: z.string().optional().describe('Also repeat this step and everything after it, with new idempotency keys.'),
  fromRelease: z
    .string()
    .optional()
    .describe('Like `from`, with the work of this release in the task or its children.'),
  fresh: z.boolean().optional().describe('Repeat all steps and children, and discard pending signals.'),
  force: z.boolean().optional().describe('With a field that repeats work, do so although its undo has not completed.'),
};

export const dryRetryField = z.boolean().optional().describe('Return the plan or the refusal, and retry nothing.');

/** Picks the flags of a retry that are set, for the audit log. */
export function listRetryFlags(body: Readonly<Record<string, unknown>>): Readonly<Record<string, unknown>> {
  return Object.fromEntries(Object.keys(retryFields).flatMap((name) => (body[name] ? [[name, body[name]]] : [])));
}

/** The `by` field of requests that change a task. */
export const authorField = z.string().optional().describe('User name to record, next to the name of the API key.');

const LIMIT_MAX = 1_000_000;
const LIMIT_RULE = `must be an integer from 0 to ${LIMIT_MAX}, or false`;

/** A concurrency limit, or `false` for none. */
export const limitField = z.union([z.int().min(0).max(LIMIT_MAX), z.literal(false)], LIMIT_RULE);

const REASON_MAX = 500;
const PAUSED_RULE = 'must be {"reason": "disk full"}, {} or false';

export const pausedField = z
  .union(
    [
      z.literal(false),
      z.strictObject({ reason: z.string().max(REASON_MAX).optional().describe('Reason shown to other operators.') }),
    ],
    PAUSED_RULE,
  )
  .describe('An object pauses; false resumes.');

export const personName = z
  .string()
  .overwrite(toPersonName)
  .superRefine((name, context) => {
    const message = findNameFault(name);
    if (message !== undefined) context.addIssue({ code: 'custom', message });
  })
  .meta({ examples: ['grace@example.com'] });

/** The wait that a signal answers. */
export const waitField = z
  .union([z.string(), z.looseObject({ name: z.string(), startedAt: z.number() })])
  .optional()
  .describe(
    "The one wait, or workflow step, to answer: its name, such as `review[2]/approve`, or an item of the task's `waits`, which never answers a later wait with that name. A wait whose request a retry has discarded requires the item. Unless it is open, the error is `wait_closed`.",
  );

/** Stands in for `id` in a signal that has none. */
export const requestIdField = z
  .string()
  .min(1)
  .max(256)
  .optional()
  .describe(
    'Makes a repetition of this request harmless. Unlike `id`, it does not let a second signal with this name in.',
  );
