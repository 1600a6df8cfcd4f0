import { withoutPasswords } from '@reeve/base';
import { notFound, quote } from '@reeve/command/cli-error';
import { type Context, withReeve } from '@reeve/command/context';
import { ago, withThousands } from '@reeve/command/output/format';
import { renderTable } from '@reeve/command/output/table';
import { listOutboxes, type OutboxStatus } from '@reeve/operations/query/outboxes';
import { getSession } from '@reeve/sdk/following';
import { findCurrentReport, type OutboxReport } from '@reeve/tasks';

export async function showOutboxes(context: Context, name: string | undefined): Promise<void> {
  const { output, signal } = context;
  const all = await withReeve(context, (reeve) => listOutboxes(getSession(reeve), { signal }));
  const outboxes = all.filter((outbox) => outbox.name === (name ?? outbox.name));
  if (name !== undefined && outboxes.length === 0) {
    throw notFound(`Outbox ${quote(withoutPasswords(name))} does not exist`, 'Its first relay creates an outbox.');
  }
  const problems = outboxes.flatMap((outbox) => outbox.problems).map(({ message, advice }) => `${message}\n${advice}`);
  if (output.format === 'json') for (const outbox of outboxes) await output.json(outbox);
  else
    await output.line(
      outboxes.length === 0 ? 'No outboxes.' : [renderTable(COLUMNS, outboxes, output), ...problems].join('\n\n'),
    );
}

const ifCurrent = (format: (report: OutboxReport) => string) => (outbox: OutboxStatus) => {
  const report = findCurrentReport(outbox, Date.now());
  return report === undefined ? 'unknown' : format(report);
};

const toCountColumn = (field: 'waiting' | 'held' | 'invalid') =>
  ({
    head: field.toUpperCase(),
    text: ifCurrent((report) => withThousands(report[field])),
    align: 'right',
  }) as const;

const COLUMNS = [
  { head: 'OUTBOX', text: ({ name }: OutboxStatus) => name },
  { head: 'RELAY', text: ({ relay }: OutboxStatus) => relay ?? 'none' },
  ...(['waiting', 'held', 'invalid'] as const).map(toCountColumn),
  {
    head: 'OLDEST',
    text: ifCurrent(({ oldestAt, at }) => (oldestAt === undefined ? '-' : ago(oldestAt, at))),
  },
  {
    head: 'COUNTED',
    text: ({ report }: OutboxStatus) => (report === undefined ? 'never' : `${ago(report.at, Date.now())} ago`),
  },
];
