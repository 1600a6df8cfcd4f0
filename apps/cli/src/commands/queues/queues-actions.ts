import { formatDuration } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import { withThousands } from '@reeve/command/output/format';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import type { QueueReport } from '@reeve/sdk';
import { updateQueue } from '@reeve/sdk/following';
import type { QueuePause } from '@reeve/tasks';
import { pausedFor, withEach } from './pause-actions.ts';
import { formatUpdate, RATE_COLUMN, updateRate } from './rate-actions.ts';
import type { RawRate } from './rate-options.ts';

/** The counts that `--all` adds. */
const STATES = ['delayed', 'retrying', 'sleeping', 'succeeded', 'failed'] as const;

/** Parsed options of `reeve queues set`. */
export interface RawSet extends RawRate {
  readonly limit?: number | 'none';
  readonly late?: number | 'none';
  readonly maxBacklog?: number | 'none';
}

interface Queue extends Omit<QueueReport, 'paused' | 'pause'> {
  readonly paused?: QueuePause;
}

export async function listQueues(context: Context, { all }: { readonly all?: true }): Promise<void> {
  const { output, signal } = context;
  const reports = await withReeve(context, (reeve) => reeve.queues.list({ signal }));
  const queues = reports
    .filter((queue) => all === true || isInUse(queue))
    .map(({ paused: _, pause, ...queue }): Queue => ({ ...queue, ...(pause && { paused: pause }) }));
  await showTable(output, buildColumns(all ? STATES : []), queues);
  if (queues.length === 0) output.note('No waiting or running tasks.');
  if (queues[0]?.counts === 'estimated') output.note('These counts are estimates: no primary master provided any.');
}

function isInUse({ waiting, running, pause, limit, lateMs, maxBacklog, rate }: QueueReport): boolean {
  return waiting + running > 0 || (pause ?? limit ?? lateMs ?? maxBacklog ?? rate) !== undefined;
}

export async function setQueues(
  context: Context,
  names: readonly string[],
  { limit, late, maxBacklog, ...raw }: RawSet,
): Promise<ExitCode> {
  if ((limit ?? late ?? maxBacklog ?? raw.rate ?? raw.burst) === undefined)
    throw usageError('No setting was specified', 'Pass --limit, --rate, --max-backlog or --late.');
  if (late === 0) throw usageError('--late must be greater than 0', 'Example: --late 30s.');
  const { output, signal } = context;
  return withEach(context, names, async (client, layout, queue) => {
    const change = { queue, by: localIdentity(), signal };
    const rate = await updateRate(context, { ...raw, client, layout, target: { kind: 'queue', name: queue } });
    await updateQueue(client, layout, { ...change, limit, lateMs: late, maxBacklog });
    const set = {
      ...(typeof maxBacklog === 'number' && { maxBacklog }),
      ...(typeof limit === 'number' && { limit }),
      ...(typeof late === 'number' && { lateMs: late }),
    };
    await output.show({ queue, ...set, ...rate }, () => formatUpdate(queue, rate));
  });
}

function buildColumns(states: readonly (typeof STATES)[number][]): readonly Column<Queue>[] {
  const format = (number: number | undefined) => (number === undefined ? '' : withThousands(number));
  return [
    { head: 'QUEUE', text: ({ queue }) => queue },
    ...(['waiting', 'running', ...states, 'limit'] as const).map(
      (name): Column<Queue> => ({ head: name.toUpperCase(), text: (queue) => format(queue[name]), align: 'right' }),
    ),
    RATE_COLUMN,
    { head: 'MAX BACKLOG', text: ({ maxBacklog }) => format(maxBacklog), align: 'right', isOptional: true },
    { head: 'LATENCY ALERT', text: ({ lateMs }) => (lateMs === undefined ? '' : formatDuration(lateMs)) },
    { head: 'PAUSED', text: ({ paused }) => (paused === undefined ? '' : pausedFor(paused)) },
  ];
}
