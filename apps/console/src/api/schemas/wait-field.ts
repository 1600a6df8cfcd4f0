import * as z from 'zod';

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
