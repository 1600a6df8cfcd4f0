import * as z from 'zod';

const cleanUps = z
  .array(z.object({ taskId: z.string().describe('The task, or a descendant that resumes with it.'), step: z.string() }))
  .describe(
    'Up to 100 hand-written clean-up steps that have run. A retry without `fresh` keeps the steps that they may have reversed.',
  );

const kept = z
  .array(
    z.object({
      taskId: z.string().describe('The task, or a descendant that resumes with it.'),
      kind: z.enum(['step', 'child', 'signal']),
      name: z.string(),
      after: z.string().describe('The undone step.'),
    }),
  )
  .optional()
  .describe('Up to 100 successes that a retry without `fresh` keeps, although they followed a step that was undone.');

export const taskCleanUps = z.object({ cleanUps, kept }).meta({ id: 'TaskCleanUps' });

/** The fields of a retry that has passed clean-up steps, or keeps what followed an undone step. */
export const cleanUpFields = {
  cleanUps: cleanUps.optional(),
  kept,
  warning: z.string().optional().describe('Names the clean-up steps and what is kept, and says how to start over.'),
};
