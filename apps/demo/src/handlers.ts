import { appendFile, readFile } from 'node:fs/promises';
import { handler } from '@reeve/sdk-core/handlers';
import * as z from 'zod';
import { hashOver, measureBytes } from './measure.ts';

/**
 * Measures one text file, and records the start and end of each attempt in a ledger. Hashes the file repeatedly so that
 * it runs long enough to be killed.
 */
export const measureText = handler({
  name: 'measure-text',
  payload: z.object({ file: z.string(), hashedBytes: z.number(), ledger: z.string() }),
  run: async ({ file, hashedBytes, ledger }, { taskId, attempt, workerId, fence }) => {
    const note = (what: string) =>
      appendFile(ledger, `${JSON.stringify({ what, taskId, attempt, workerId, fence })}\n`);
    await note('started');
    const bytes = await readFile(file);
    hashOver(bytes, hashedBytes);
    const measure = measureBytes(bytes);
    await note('ending');
    return measure;
  },
});
