import * as z from 'zod';

export const problemDetails = z
  .looseObject({
    type: z.string().describe('Path of the console page that explains the code.'),
    title: z.string(),
    status: z.int(),
    detail: z.string(),
    code: z.string().describe('Stable error code for programs.'),
    advice: z.string().optional().describe('Suggested fix.'),
    taskId: z.string().optional().describe('The task that it concerns.'),
    index: z.int().optional().describe('The position of an invalid task in a batch, from 0.'),
    reason: z.string().optional().describe('The underlying code, for `refused`.'),
    outcome: z.string().optional().describe('The outcome of the task, if the error is that it has finished.'),
  })
  .meta({ id: 'Problem', description: 'An error in the format of RFC 9457.' });
export type ProblemDetails = z.infer<typeof problemDetails>;
