import * as z from 'zod';
import { plannedCall } from './retry-plan.ts';

export const problemDetails = z
  .looseObject({
    type: z.string().describe('Path of the console page that explains the code.'),
    title: z.string(),
    status: z.int(),
    detail: z.string(),
    code: z.string().describe('Stable error code for programs.'),
    advice: z.string().optional().describe('Suggested fix.'),
    encryptionKeyId: z.string().optional().describe('The encryption key that the request needs.'),
    inPlace: z.array(plannedCall).optional().describe('For `retry_refused`: up to 100 calls whose work is in the way.'),
  })
  .meta({ id: 'Problem', description: 'An error in the format of RFC 9457.' });
export type ProblemDetails = z.infer<typeof problemDetails>;
