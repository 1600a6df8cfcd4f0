import { startReeve, type TestReeve } from '@reeve/library/testing';
import { runWorker } from '@reeve/library/worker';
import { durableHandler, handler } from '@reeve/sdk';
import { atTestEnd } from '@reeve/testkit';
import * as z from 'zod';
import { startConsole, type TestConsole } from '../console-stage.ts';

export const add = handler({
  name: 'add',
  payload: z.object({ a: z.number(), b: z.number() }),
  defaults: { queue: 'sums', priority: 3, timeout: '1m' },
  run: ({ a, b }) => ({ sum: a + b }),
});

export const echo = handler({ name: 'echo', run: (payload: unknown) => payload });

export const fail = handler({
  name: 'fail',
  run: (): string => {
    throw new Error('a secret message');
  },
});

/** Streams, then waits for an approval. Everything that a token must not reveal contains "secret". */
export const chat = durableHandler({
  name: 'chat',
  run: async (_question: string, context) => {
    context.publish({ stage: 'answering' });
    await context.step('answer', async () => {
      await context.stream('notes').write('secret note');
      for (const word of ['Grüße ', 'aus\n', 'data: 🌍']) await context.stream<string>('answer').write(word);
    });
    const answer = await context.waitForSignal('approval', { signals: ['approve', 'secret-override'] });
    return { approved: answer?.payload ?? null };
  },
});

export const CHAT_TEXT = 'Grüße aus\ndata: 🌍';

/** Its first try writes a chunk, and fails when its gate opens. */
export const flaky = durableHandler({
  name: 'flaky',
  run: async (_payload: null, context) => {
    const write = async ({ attempt }: { readonly attempt: number }) => {
      await context.stream<string>('answer').write(`try ${attempt}`);
      if (attempt > 1) return;
      await gates.get(context.taskId);
      throw new Error('first try');
    };
    await context.step('answer', write, { retries: 1, backoff: 1 });
  },
});

/** Holds the first try of a `flaky` task. */
export const gates = new Map<string, Promise<void>>();

export interface HttpStage extends TestReeve {
  readonly console: TestConsole;
  /** The address of the port with the API alone. */
  readonly url: string;
}

export async function startHttpStage({ history = false } = {}): Promise<HttpStage> {
  const cluster = await startReeve({ history });
  atTestEnd(cluster.stop);
  const handlers = { add, echo, fail, chat, flaky };
  const [console, worker] = await Promise.all([
    startConsole(cluster.connect, { apiPort: 0 }),
    runWorker({ connect: cluster.connect, handlers, signals: [], onError: () => {} }),
  ]);
  atTestEnd(() => worker.stop());
  return { ...cluster, console, url: `http://127.0.0.1:${console.apiPort}` };
}

/** Reads events up to and including the first that matches. */
export async function readUntil<Event>(
  events: AsyncIterable<Event | readonly Event[]>,
  isLast: (event: Event) => boolean = () => false,
): Promise<Event[]> {
  const seen: Event[] = [];
  for await (const some of events) {
    const batch = [some].flat() as Event[];
    seen.push(...batch);
    if (batch.some(isLast)) break;
  }
  return seen;
}

/** Whether an event reports an open wait. */
export function hasWait(event: { readonly type: string; readonly waits?: readonly unknown[] }): boolean {
  return (event.waits?.length ?? 0) > 0;
}

export function toText(
  events: readonly { readonly type: string; readonly stream?: string; readonly value?: unknown }[],
) {
  return events.flatMap(({ type, stream, value }) => (type === 'chunk' && stream === 'answer' ? [value] : [])).join('');
}
