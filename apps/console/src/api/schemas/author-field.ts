import * as z from 'zod';

/** The `by` field of requests that change a task. */
export const authorField = z.string().optional().describe('User name to record, next to the name of the API key.');
