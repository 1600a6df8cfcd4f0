import { type Context, withoutNamespace, withReeve } from '@reeve/command/context';
import { renderDetails } from '@reeve/command/output/details';
import { ago, count, withThousands } from '@reeve/command/output/format';
import type { Output } from '@reeve/command/output/output';
import { type Column, renderTable } from '@reeve/command/output/table';
import type { NamespaceReport } from '@reeve/sdk';

export async function listNamespaces(context: Context): Promise<void> {
  const { output, signal } = context;
  const found = await withReeve(withoutNamespace(context), ({ namespaces }) => namespaces.list({ signal }));
  if (output.format === 'json') for (const report of found) await output.json(report);
  else await output.line(renderTable(buildColumns(output), found, output));
}

export async function showNamespace(context: Context, name: string): Promise<void> {
  const { output, signal } = context;
  const report = await withReeve(withoutNamespace(context), ({ namespaces }) => namespaces.get(name, { signal }));
  await output.show(report, () => formatDetails(report, output));
}

function formatDetails(report: NamespaceReport, output: Output): string {
  const { name, root, createdAt, workers, unfinished } = report;
  return renderDetails(
    [
      ['namespace', name],
      ['root', root],
      ['created', createdAt === undefined ? undefined : `${ago(createdAt, Date.now())} ago`],
      ['primary', formatPrimary(report)],
      ['standbys', formatStandbys(report)],
      ['workers', String(workers)],
      ['tasks', `${withThousands(unfinished)} unfinished`],
      ['limits', formatLimits(report)],
    ],
    output,
  );
}

function buildColumns({ colors }: Output): readonly Column<NamespaceReport>[] {
  return [
    { head: 'NAMESPACE', text: ({ name }) => name },
    {
      head: 'PRIMARY',
      text: formatPrimary,
      paint: ({ primary }) => (primary === undefined ? colors.red : colors.green),
    },
    { head: 'STANDBYS', text: formatStandbys },
    { head: 'WORKERS', text: ({ workers }) => String(workers), align: 'right' },
    { head: 'UNFINISHED', text: ({ unfinished }) => withThousands(unfinished), align: 'right' },
  ];
}

export function formatLimits({ bounds = {} }: NamespaceReport): string {
  const { tasks, bytes, workers } = bounds;
  const parts = [
    ...(tasks === undefined ? [] : [count(tasks, 'unfinished task')]),
    ...(bytes === undefined ? [] : [`${withThousands(Math.round(bytes / 1024 / 1024))} MiB`]),
    ...(workers === undefined ? [] : [count(workers, 'worker')]),
  ];
  return parts.length === 0 ? 'none' : `at most ${parts.join(', ')}`;
}

function formatPrimary({ primary, phase }: NamespaceReport): string {
  return phase === 'deleting' ? 'deleting' : (primary ?? 'none');
}

function formatStandbys({ backups }: NamespaceReport): string {
  return backups.length === 0 ? 'none' : backups.join(', ');
}
