import type { HandlerSummary } from '@reeve/sdk/following';
import { usageError } from '../../cli-error.ts';
import { type Context, withReeve } from '../../context.ts';
import { EXIT_CODES, type ExitCode } from '../../exit-codes.ts';
import { renderTable } from '../../output/table.ts';
import { pausedFor, pauseEach, type RawPause, withEach } from './pause-actions.ts';
import { formatUpdate, type RateFields, rateColumns, toRateFields, updateRate } from './rate-actions.ts';
import type { RawRate } from './rate-options.ts';

type Handler = HandlerSummary & RateFields;

export async function listHandlers(context: Context): Promise<ExitCode> {
  const { output } = context;
  const handlers = await readHandlers(context);
  if (output.format === 'json') for (const handler of handlers) await output.json(handler);
  else if (handlers.length > 0)
    await output.line(
      renderTable<Handler>([...COLUMNS.slice(0, -1), ...rateColumns(handlers), ...COLUMNS.slice(-1)], handlers, output),
    );
  else output.note('No handlers are loaded. Start a worker with "reeve worker --handlers FILE".');
  return EXIT_CODES.ok;
}

/** `reeve handlers pause`. */
export async function pauseHandlers(context: Context, names: readonly string[], raw: RawPause): Promise<ExitCode> {
  const done = await pauseEach(
    context,
    names.map((handler) => ({ handler })),
    raw,
  );
  await warnUnlessLoaded(context, names);
  return done;
}

/** `reeve handlers set`. */
export async function setHandlers(context: Context, names: readonly string[], raw: RawRate): Promise<ExitCode> {
  if ((raw.rate ?? raw.burst) === undefined) throw usageError('No setting was specified', 'Example: --rate 5/s.');
  const done = await withEach(context, names, async (client, layout, handler) => {
    const rate = await updateRate(context, { ...raw, client, layout, target: { kind: 'handler', name: handler } });
    await context.output.show({ handler, ...rate }, () => formatUpdate(handler, rate));
  });
  if (raw.rate !== 'none') await warnUnlessLoaded(context, names);
  return done;
}

/** A name that no worker has loaded may be a typo. */
async function warnUnlessLoaded(context: Context, names: readonly string[]): Promise<void> {
  const handlers = await readHandlers(context);
  for (const name of names) {
    const isLoaded = handlers.some(({ handler, workers }) => handler === name && workers > 0);
    if (!isLoaded)
      context.output.note(`No worker has loaded handler ${name}. Run "reeve handlers list" to see all handlers.`);
  }
}

async function readHandlers(context: Context): Promise<readonly Handler[]> {
  const { signal } = context;
  const { handlersOf, readHandlerPauses, readRateLimits, getSession } = await import('@reeve/sdk/following');
  return withReeve(context, async (reeve) => {
    const { connection, layout } = getSession(reeve);
    const [workers, pauses, rates] = await Promise.all([
      reeve.workers({ signal }),
      connection.run((client, request) => readHandlerPauses(client, layout, request), { signal }),
      connection.run((client, request) => readRateLimits(client, layout, request), { signal }),
    ]);
    const known = handlersOf(workers, pauses);
    const unloaded = [...rates.handler.keys()].filter((name) => known.every(({ handler }) => handler !== name));
    const all = [...known, ...unloaded.map((handler) => ({ handler, workers: 0 }))];
    return all.map((summary) => ({ ...summary, ...toRateFields(rates.handler.get(summary.handler)) }));
  });
}

const COLUMNS = [
  { head: 'HANDLER', text: ({ handler }: HandlerSummary) => handler },
  { head: 'WORKERS', text: ({ workers }: HandlerSummary) => String(workers), align: 'right' as const },
  { head: 'PAUSED', text: ({ paused }: HandlerSummary) => (paused === undefined ? '' : pausedFor(paused)) },
];
