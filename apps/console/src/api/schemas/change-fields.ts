import * as z from 'zod';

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
