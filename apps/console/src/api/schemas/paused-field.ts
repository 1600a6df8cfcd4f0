import * as z from 'zod';

const REASON_MAX = 500;
const RULE = 'must be {"reason": "disk full"}, {} or false';

export const pausedField = z
  .union(
    [
      z.literal(false),
      z.strictObject({ reason: z.string().max(REASON_MAX).optional().describe('Reason shown to other operators.') }),
    ],
    RULE,
  )
  .meta({ description: 'An object pauses; false resumes.' });
