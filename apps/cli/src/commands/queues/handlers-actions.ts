import { usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import type { HandlerSummary } from '@reeve/sdk/following';
import {
  getSession,
  handlersOf,
  readFailureRates,
  readHandlerPauses,
  readRateLimits,
  setSetting,
} from '@reeve/sdk/following';
import { FAILURE_PERCENT_DEFAULT, toFailureRateKey } from '@reeve/tasks';
import { pausedFor, pauseEach, type RawPause, withEach } from './pause-actions.ts';
import { formatUpdate, RATE_COLUMN, type RateFields, toRateFields, updateRate } from './rate-actions.ts';
import type { RawRate } from './rate-options.ts';

export interface RawHandlerSettings extends RawRate {
  readonly maxFailureRate?: number | 'none';
}

type Handler = HandlerSummary & RateFields & { readonly maxFailurePercent?: number };

export async function listHandlers(context: Context): Promise<void> {
  const { output } = context;
  const handlers = await readHandlers(context);
  await showTable(output, COLUMNS, handlers);
  if (handlers.length === 0) output.note('No handlers are loaded. Start a worker with "reeve worker --handlers FILE".');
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
export async function setHandlers(
  context: Context,
  names: readonly string[],
  { maxFailureRate: percent, ...raw }: RawHandlerSettings,
): Promise<ExitCode> {
  const hasRate = (raw.rate ?? raw.burst) !== undefined;
  if (!hasRate && percent === undefined) throw usageError('No setting was specified', 'Example: --rate 5/s.');
  const done = await withEach(context, names, async (client, layout, handler) => {
    const target = { kind: 'handler', name: handler } as const;
    const rate = hasRate ? await updateRate(context, { ...raw, client, layout, target }) : undefined;
    const lines = rate === undefined ? [] : [formatUpdate(handler, rate)];
    if (percent !== undefined) {
      await setSetting(client, layout, { key: toFailureRateKey(handler), value: percent, by: localIdentity() });
      lines.push(`${handler}: maximum failure rate ${percent === 'none' ? FAILURE_PERCENT_DEFAULT : percent}%`);
    }
    const failures = typeof percent === 'number' && { maxFailurePercent: percent };
    await context.output.show({ handler, ...rate, ...failures }, () => lines.join('\n'));
  });
  if ((hasRate && raw.rate !== 'none') || typeof percent === 'number') await warnUnlessLoaded(context, names);
  return done;
}

/** A name that no worker has loaded may be a typo. */
export async function warnUnlessLoaded(context: Context, names: readonly string[]): Promise<void> {
  const handlers = await readHandlers(context);
  for (const name of names) {
    const isLoaded = handlers.some(({ handler, workers }) => handler === name && workers > 0);
    if (!isLoaded)
      context.output.note(`No worker has loaded handler ${name}. Run "reeve handlers list" to see all handlers.`);
  }
}

async function readHandlers(context: Context): Promise<readonly Handler[]> {
  const { signal } = context;
  return withReeve(context, async (reeve) => {
    const { connection, layout } = getSession(reeve);
    const [workers, pauses, rates, failureRates] = await Promise.all([
      reeve.workers({ signal }),
      connection.run((client, request) => readHandlerPauses(client, layout, request), { signal }),
      connection.run((client, request) => readRateLimits(client, layout, request), { signal }),
      connection.run((client, request) => readFailureRates(client, layout, request), { signal }),
    ]);
    const known = handlersOf(workers, pauses);
    const configured = new Set([...rates.handler.keys(), ...failureRates.keys()]);
    const unloaded = [...configured].filter((name) => known.every(({ handler }) => handler !== name));
    const all = [...known, ...unloaded.map((handler) => ({ handler, workers: 0 }))];
    return all.map((summary) => {
      const maxFailurePercent = failureRates.get(summary.handler);
      const rate = toRateFields(rates.handler.get(summary.handler));
      return { ...summary, ...rate, ...(maxFailurePercent !== undefined && { maxFailurePercent }) };
    });
  });
}

const COLUMNS: readonly Column<Handler>[] = [
  { head: 'HANDLER', text: ({ handler }) => handler },
  { head: 'WORKERS', text: ({ workers }) => String(workers), align: 'right' },
  RATE_COLUMN,
  {
    head: 'MAX FAILURE RATE',
    text: ({ maxFailurePercent: percent }) => (percent ? `${percent}%` : ''),
    isOptional: true,
  },
  { head: 'PAUSED', text: ({ paused }) => (paused === undefined ? '' : pausedFor(paused)) },
];
