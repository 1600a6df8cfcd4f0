// The handlers of docs/cli.md and docs/sdk.md.
import { DoNotRetry, handler } from '@reeve/sdk-core/handlers';
import { z } from 'zod';

export const add = ({ a, b }) => a + b;

const shrink = async (_file, width) => width * 2;
export const resize = handler({
  name: 'resize',
  payload: z.object({ file: z.string(), width: z.number() }),
  run: async ({ file, width }, { signal }) => {
    const bytes = await shrink(file, width, signal);
    return { file, bytes };
  },
});

export const refuse = () => {
  throw new DoNotRetry('no luck today');
};
