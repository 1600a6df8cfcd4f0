import type { HandlerSummary } from '@reeve/sdk/following';
import { type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { renderTable } from '../../output/table.ts';
import { pausedFor, pauseEach, type RawPause } from './pause-actions.ts';

export async function listHandlers(context: Context): Promise<ExitCode> {
  const { output } = context;
  const handlers = await readHandlers(context);
  if (output.format === 'json') for (const handler of handlers) await output.json(handler);
  else if (handlers.length > 0) await output.line(renderTable(COLUMNS, handlers, output));
  else output.note('No handlers are loaded. Start a worker with "reeve worker --handlers FILE".');
  return EXIT_CODES.ok;
}

/** `reeve handlers pause`. Warns about names that no worker has loaded, which may be typos. */
export async function pauseHandlers(context: Context, names: readonly string[], raw: RawPause): Promise<ExitCode> {
  const done = await pauseEach(
    context,
    names.map((handler) => ({ handler })),
    raw,
  );
  const handlers = await readHandlers(context);
  for (const name of names) {
    const isLoaded = handlers.some(({ handler, workers }) => handler === name && workers > 0);
    if (!isLoaded)
      context.output.note(`No worker has loaded handler ${name}. Run "reeve handlers list" to see all handlers.`);
  }
  return done;
}

async function readHandlers(context: Context): Promise<readonly HandlerSummary[]> {
  const { signal } = context;
  const { handlersOf, readHandlerPauses, getSession } = await import('@reeve/sdk/following');
  return withReeve(context, async (reeve) => {
    const { connection, layout } = getSession(reeve);
    const [workers, pauses] = await Promise.all([
      reeve.workers({ signal }),
      connection.run((client, request) => readHandlerPauses(client, layout, request), { signal }),
    ]);
    return handlersOf(workers, pauses);
  });
}

const COLUMNS = [
  { head: 'HANDLER', text: ({ handler }: HandlerSummary) => handler },
  { head: 'WORKERS', text: ({ workers }: HandlerSummary) => String(workers), align: 'right' as const },
  { head: 'PAUSED', text: ({ paused }: HandlerSummary) => (paused === undefined ? '' : pausedFor(paused)) },
];
