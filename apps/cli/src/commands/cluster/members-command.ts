import { type Context, withReeve } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { ago, formatRequirements } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import type { Column } from '@reeve/command/output/table';
import { showTable } from '@reeve/command/output/table';
import type { MasterSummary, WorkerSummary } from '@reeve/sdk';
import { formatResources } from '@reeve/tasks/resources';
import type { CliCommand } from '../action.ts';

/** `reeve workers` and `reeve masters`. */
export function addMembers(program: CliCommand): void {
  program
    .command('workers')
    .summary('List workers')
    .description('List connected workers with their handlers and load.')
    .option('-w, --watch', 'Print workers as they join, change and leave')
    .examples('reeve workers', 'reeve workers --watch', 'reeve workers --json | jq .record.handlers')
    .run(async (context, raw: { readonly watch?: true }) =>
      raw.watch ? (await import('./watch-workers.ts')).watchWorkers(context) : showWorkers(context),
    );
  program
    .command('masters')
    .summary('List masters')
    .description('List the primary and standby masters.')
    .examples('reeve masters')
    .run(showMasters);
}

async function showWorkers(context: Context): Promise<ExitCode | undefined> {
  const { output, signal } = context;
  const workers = await withReeve(context, (reeve) => reeve.workers({ signal }));
  await showTable(output, workerColumns(output, Date.now()), workers);
  if (workers.length === 0) output.note('No workers. Start one with "reeve worker".');
  return undefined;
}

async function showMasters(context: Context): Promise<void> {
  const { output, signal } = context;
  const masters = await withReeve(context, (reeve) => reeve.masters({ signal }));
  await showTable(output, masterColumns(output, Date.now()), masters);
  if (masters.length === 0) output.note('No masters. Start one with "reeve serve" or "reeve master".');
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
      isOptional: true,
      text: ({ record }) => (record?.labels.release ?? '') + (record?.pinnedOnly ? ' (pinned only)' : ''),
    },
    { head: 'QUEUES', text: ({ record }) => record?.queues.join(', ') ?? '?' },
    { head: 'OFFERS', text: formatOffers, isOptional: true },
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
