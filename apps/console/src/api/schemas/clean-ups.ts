import * as z from 'zod';

const cleanUps = z
  .array(z.object({ taskId: z.string().describe('The task, or a descendant that resumes with it.'), step: z.string() }))
  .describe(
    'Up to 100 hand-written clean-up steps that have run. A retry without `fresh` keeps the steps that they may have reversed.',
  );

export const taskCleanUps = z.object({ cleanUps }).meta({ id: 'TaskCleanUps' });

/** The fields of a retry that has passed clean-up steps. */
export const cleanUpFields = {
  cleanUps: cleanUps.optional(),
  warning: z.string().optional().describe('Names the clean-up steps, and says how to start over.'),
};
