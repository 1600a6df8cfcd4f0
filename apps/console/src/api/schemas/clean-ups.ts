import type { RetryResult } from '@reeve/sdk';
import * as z from 'zod';

const cleanUps = z
  .array(
    z.object({
      taskId: z.string().describe('The task, or a descendant that resumes with it.'),
      step: z.string(),
      incomplete: z.literal(true).optional().describe('It is an `undo` that has failed or was cut off.'),
    }),
  )
  .describe(
    'Up to 100 hand-written clean-up steps that have run. A retry without `fresh` keeps the steps that they may have reversed.',
  );

const kept = z
  .array(
    z.object({
      taskId: z.string().describe('The task, or a descendant.'),
      kind: z.enum(['step', 'child', 'signal']),
      name: z.string(),
      after: z.string().describe('The step that runs again.'),
    }),
  )
  .optional()
  .describe(
    'Up to 100 successes that a retry without `fresh` keeps, although they may rest on the old outcome of a step that runs again.',
  );

const awaitedAgain = z
  .array(
    z.object({
      taskId: z.string().describe('The task, or a descendant.'),
      step: z.string(),
      signals: z.array(z.string()),
      kind: z
        .enum(['uncertain', 'reopened'])
        .optional()
        .describe(
          'Absent if the signal is discarded. `uncertain`: it may be kept. `reopened`: the wait had no answer.',
        ),
    }),
  )
  .optional()
  .describe('Up to 100 waits that may need their signal again, or that earlier links will answer.');

const unreversed = z
  .array(z.object({ taskId: z.string().describe('The task, or a descendant.'), step: z.string() }))
  .optional();

export const taskCleanUps = z
  .object({
    cleanUps,
    kept,
    awaitedAgain,
    notUndone: unreversed.describe(
      'Up to 100 steps whose undo has failed or never ran. Starting them over repeats their work.',
    ),
    repeated: unreversed.describe('Those of them that even a retry without `fresh` or `from` may run again.'),
  })
  .meta({ id: 'TaskCleanUps' });

/** The fields of a retry that has passed clean-up steps, keeps doubtful results, or waits again for signals. */
export const cleanUpFields = {
  cleanUps: cleanUps.optional(),
  kept,
  awaitedAgain,
  notUndone: unreversed.describe('Up to 100 steps whose earlier work was not undone, and that the retry may repeat.'),
  warning: z
    .string()
    .optional()
    .describe('Names the clean-up steps, what is kept and what is awaited, and says what to do.'),
};

export function toCleanUpFields({ cleanUps, kept, awaitedAgain, notUndone, warning }: RetryResult) {
  if (warning === undefined) return {};
  const awaited = awaitedAgain?.map((one) => ({ ...one, signals: [...one.signals] }));
  return {
    cleanUps: [...cleanUps],
    ...(kept && { kept: [...kept] }),
    ...(awaited && { awaitedAgain: awaited }),
    ...(notUndone && { notUndone: [...notUndone] }),
    warning,
  };
}
