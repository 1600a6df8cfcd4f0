import * as z from 'zod';

/** The options of a cancellation, for one task or in bulk. */
export const cancelFields = {
  cascade: z.boolean().optional().describe('Also cancel all child tasks and their descendants, except detached ones.'),
  force: z.boolean().optional().describe('Skip the clean-up steps of a cancelled durable handler or workflow.'),
};

/** Where the retry of a durable task begins. In bulk, each also selects the tasks that have such a step. */
export const retryStartFields = {
  from: z.string().optional().describe('Also rerun this step and everything after it, with new idempotency keys.'),
  fromRelease: z
    .string()
    .optional()
    .describe('Like `from`, with the first work of this release in the task or its children.'),
};

/** The options of a retry, for one task or in bulk. */
export const retryFields = {
  fresh: z.boolean().optional().describe('Rerun all steps of a durable task or workflow, and discard its signals.'),
};

export const repeatCaughtField = z
  .boolean()
  .optional()
  .describe(
    'Also rerun the failed steps and children that a durable task has caught, even if their fallbacks have run.',
  );
