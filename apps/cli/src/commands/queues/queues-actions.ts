import { formatDuration } from '@reeve/base';
import { usageError } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { EXIT_CODES, type ExitCode } from '@reeve/command/exit-codes';
import { localIdentity } from '@reeve/command/input/local-identity';
import { withThousands } from '@reeve/command/output/format';
import { renderTable } from '@reeve/command/output/table';
import type { QueueReport } from '@reeve/sdk';
import type { QueuePause } from '@reeve/tasks';
import { pausedFor, withEach } from './pause-actions.ts';
import { formatUpdate, rateColumns, updateRate } from './rate-actions.ts';
import type { RawRate } from './rate-options.ts';

/** Parsed options of `reeve queues set`. */
export interface RawSet extends RawRate {
  readonly limit?: number | 'none';
  readonly late?: number | 'none';
  readonly maxBacklog?: number | 'none';
}

interface Queue extends Omit<QueueReport, 'paused' | 'pause'> {
  readonly paused?: QueuePause;
}

export async function listQueues(context: Context, { all }: { readonly all?: true }): Promise<ExitCode> {
  const { output, signal } = context;
  const reports = await withReeve(context, (reeve) => reeve.queues.list({ signal }));
  const queues = reports
    .filter((queue) => all === true || isInUse(queue))
    .map(({ paused: _, pause, ...queue }): Queue => ({ ...queue, ...(pause && { paused: pause }) }));
  if (output.format === 'json') for (const queue of queues) await output.json(queue);
  else if (queues.length > 0)
    await output.line(
      renderTable<Queue>(
        [
          ...COLUMNS.slice(0, 3),
          ...(all ? STATE_COLUMNS : []),
          ...COLUMNS.slice(3, -2),
          ...rateColumns(queues),
          ...backlogColumns(queues),
          ...COLUMNS.slice(-2),
        ],
        queues,
        output,
      ),
    );
  else output.note('No waiting or running tasks.');
  if (queues[0]?.counts === 'estimated') output.note('These counts are estimates: no primary master provided any.');
  return EXIT_CODES.ok;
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
  const { updateQueue } = await import('@reeve/sdk/following');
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

const COLUMNS = [
  { head: 'QUEUE', text: ({ queue }: Queue) => queue },
  { head: 'WAITING', text: ({ waiting }: Queue) => withThousands(waiting), align: 'right' as const },
  { head: 'RUNNING', text: ({ running }: Queue) => withThousands(running), align: 'right' as const },
  {
    head: 'LIMIT',
    text: ({ limit }: Queue) => (limit === undefined ? '' : withThousands(limit)),
    align: 'right' as const,
  },
  { head: 'LATENCY ALERT', text: ({ lateMs }: Queue) => (lateMs === undefined ? '' : formatDuration(lateMs)) },
  { head: 'PAUSED', text: pauseText },
];

const STATE_COLUMNS = (['delayed', 'retrying', 'sleeping', 'succeeded', 'failed'] as const).map((state) => ({
  head: state.toUpperCase(),
  text: (queue: Queue) => withThousands(queue[state]),
  align: 'right' as const,
}));

function backlogColumns(queues: readonly Queue[]) {
  const text = ({ maxBacklog }: Queue) => (maxBacklog === undefined ? '' : withThousands(maxBacklog));
  return queues.some((queue) => text(queue) !== '') ? [{ head: 'MAX BACKLOG', text, align: 'right' as const }] : [];
}

function pauseText({ paused }: Queue): string {
  return paused === undefined ? '' : pausedFor(paused);
}
