import * as z from 'zod';

/** The wait that a signal answers. */
export const waitField = z
  .union([z.string(), z.looseObject({ name: z.string(), startedAt: z.number() })])
  .optional()
  .describe(
    "The one wait, or workflow step, to answer: its name, such as `review[2]/approve`, or an item of the task's `waits`, which never answers a later wait with that name. Unless it is open, the error is `wait_closed`.",
  );
