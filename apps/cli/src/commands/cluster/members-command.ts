import { type Context, withReeve } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { ago, formatRequirements } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { type Column, renderTable } from '@reeve/command/output/table';
import { withSettings } from '@reeve/command/settings';
import type { MasterSummary, WorkerSummary } from '@reeve/sdk';
import { formatResources } from '@reeve/tasks/resources';
import type { Command } from 'commander';
import { type Act, examples } from '../action.ts';

/** The columns of workers that are shown only if some row has a value. */
const OPTIONAL: ReadonlySet<string> = new Set(['RELEASE', 'OFFERS']);

/** `reeve workers` and `reeve masters`. */
export function addMembers(program: Command, act: Act): void {
  withSettings(
    program
      .command('workers')
      .summary('List workers')
      .description('List connected workers with their handlers and load.')
      .option('-w, --watch', 'Print workers as they join, change and leave'),
  )
    .addHelpText(
      'after',
      examples('reeve workers', 'reeve workers --watch', 'reeve workers --json | jq .record.handlers'),
    )
    .action((raw: { readonly watch?: true }, self: Command) =>
      act(self, async (context) =>
        raw.watch ? (await import('./watch-workers.ts')).watchWorkers(context) : showWorkers(context),
      ),
    );
  withSettings(program.command('masters').summary('List masters').description('List the primary and standby masters.'))
    .addHelpText('after', examples('reeve masters'))
    .action((_raw, self: Command) => act(self, showMasters));
}

async function showWorkers(context: Context): Promise<ExitCode | undefined> {
  const { output, signal } = context;
  const workers = await withReeve(context, (reeve) => reeve.workers({ signal }));
  await showRows(output, {
    rows: workers,
    columns: workerColumns(output, Date.now()).filter(({ head, text }) => !OPTIONAL.has(head) || workers.some(text)),
    none: 'No workers. Start one with "reeve worker".',
  });
  return undefined;
}

async function showMasters(context: Context): Promise<ExitCode | undefined> {
  const { output, signal } = context;
  const masters = await withReeve(context, (reeve) => reeve.masters({ signal }));
  await showRows(output, {
    rows: masters,
    columns: masterColumns(output, Date.now()),
    none: 'No masters. Start one with "reeve serve" or "reeve master".',
  });
  return undefined;
}

interface Rows<Row> {
  readonly rows: readonly Row[];
  readonly columns: readonly Column<Row>[];
  /** Printed when there are no rows. */
  readonly none: string;
}

async function showRows<Row>(output: Output, { rows, columns, none }: Rows<Row>): Promise<void> {
  if (output.format === 'json') for (const row of rows) await output.json(row);
  else if (rows.length > 0) await output.line(renderTable(columns, rows, output));
  else output.note(none);
}

function workerColumns({ colors }: Output, now: number): readonly Column<WorkerSummary>[] {
  return [
    { head: 'WORKER', text: ({ workerId }) => workerId },
    { head: 'HOST', text: ({ record }) => record?.host ?? '?' },
    { head: 'PID', text: ({ record }) => String(record?.pid ?? '?'), align: 'right' },
    {
      head: 'BUSY',
      text: ({ assigned, calls = assigned, record }) => `${calls}/${record?.slots ?? '?'}`,
      align: 'right',
    },
    { head: 'UP', text: ({ record }) => (record === undefined ? '?' : ago(record.startedAt, now)), align: 'right' },
    {
      head: 'PHASE',
      text: ({ record }) => (record?.isDisconnected ? 'disconnected' : (record?.phase ?? '?')),
      paint: ({ record }) => (record?.phase === 'accepting' ? colors.green : colors.yellow),
    },
    {
      head: 'RELEASE',
      text: ({ record }) => (record?.labels.release ?? '') + (record?.pinnedOnly ? ' (pinned only)' : ''),
    },
    { head: 'QUEUES', text: ({ record }) => record?.queues.join(', ') ?? '?' },
    { head: 'OFFERS', text: formatOffers },
    { head: 'HANDLERS', text: formatHandlers },
  ];
}

/** The labels, memory and resources that a worker offers. Empty for most workers. */
function formatOffers({ record }: WorkerSummary): string {
  if (record === undefined) return '';
  const { release: _, ...on } = record.labels;
  const parts = [formatRequirements({ ...record, on }), formatResources(record.resources ?? {})];
  return parts.filter(Boolean).join(', ');
}

function formatHandlers({ record, problem }: WorkerSummary): string {
  if (record === undefined) return problem ?? '?';
  const commands = record.runs.includes('commands') ? ['commands'] : [];
  return [...record.handlers, ...commands].join(', ');
}

function masterColumns({ colors }: Output, now: number): readonly Column<MasterSummary>[] {
  return [
    { head: 'MASTER', text: ({ masterId }) => masterId },
    { head: 'ROLE', text: ({ role }) => role, paint: ({ role }) => (role === 'primary' ? colors.green : colors.dim) },
    { head: 'HOST', text: ({ host }) => host },
    { head: 'PID', text: ({ pid }) => String(pid), align: 'right' },
    { head: 'JOINED', text: ({ since }) => `${ago(since, now)} ago`, align: 'right' },
  ];
}
