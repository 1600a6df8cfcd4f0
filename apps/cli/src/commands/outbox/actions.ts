import { notFound, quote, usageError } from '@reeve/command/cli-error';
import { type Context, withClient } from '@reeve/command/context';
import type { ExitCode } from '@reeve/command/exit-codes';
import { outboxName } from '@reeve/command/input/names';
import { clientTls } from '@reeve/command/input/tls-files';
import { ago, count } from '@reeve/command/output/format';
import type { Column } from '@reeve/command/output/table';
import { renderTable } from '@reeve/command/output/table';
import { forgetOutbox, openTable, runOutbox, type SqlTable } from '@reeve/relay';
import { Layout } from '@reeve/tasks';
import { readUrlFile } from '../../input/database-file.ts';
import { createLogger } from '../../logger.ts';
import { serve } from '../../processes/serve.ts';
import { startService } from '../../processes/start-service.ts';
import type { RawForget, RawList, RawRun, RawSelection, RawTable } from './options.ts';

/** An interrupted batch is completed by the next relay. */
const STOP_MS_MAX = 20_000;

type ListedRow = Awaited<ReturnType<SqlTable['list']>>[number];

export async function run(context: Context, name: string, raw: RawRun): Promise<ExitCode> {
  const { connect, place, auth, tls, logLevel } = context.settings;
  if (raw.poll === 0 || raw.lateAfter === 0) throw usageError('--poll and --late-after must be longer than 0');
  const logger = await createLogger({ name: 'outbox', level: logLevel });
  const options = {
    ...{ name, connect, auth, logger, ...place, ...clientTls(tls), ...toTable(raw) },
    ...{ commands: raw.commands, pollMs: raw.poll, lateAfterMs: raw.lateAfter, sessionTimeoutMs: raw.sessionTimeout },
  };
  const relay = await startService(context, { ...raw, logger }, () => runOutbox(options));
  return serve(context, {
    facts: { outbox: name, connect, pid: process.pid },
    message: `Relay of outbox ${name} started, connected to ${connect}`,
    stop: () => relay.stop(),
    stopMsMax: STOP_MS_MAX,
  });
}

export async function list({ output }: Context, raw: RawList): Promise<undefined> {
  const found = await withTable(raw, (table) => table.list(raw.state, raw.limit + 1));
  const rows = found.slice(0, raw.limit);
  const columns: readonly Column<ListedRow>[] = [
    { head: 'ID', text: ({ id }) => id },
    { head: 'AGE', text: ({ ageMs }) => ago(0, ageMs) },
    raw.state === 'ready'
      ? { head: 'REQUEST', text: ({ request }) => request }
      : { head: 'REASON', text: ({ error, state }) => error ?? `unknown state ${quote(state)}` },
  ];
  if (output.format === 'json') for (const row of rows) await output.json(row);
  else await output.line(rows.length === 0 ? `No ${raw.state} rows.` : renderTable(columns, rows, output));
  if (found.length > rows.length) output.note('There are more rows. Raise --limit to see them.');
  return undefined;
}

export async function changeRows(
  { output }: Context,
  { action, ids }: { readonly action: 'retry' | 'discard'; readonly ids: readonly string[] },
  raw: RawSelection,
): Promise<void> {
  if (ids.length > 0 === (raw.all === true)) throw usageError('Give either the ids of rows or --all');
  const changed = await withTable(raw, (table) => table[action](raw.all ? 'all' : ids));
  const verb = action === 'retry' ? 'The relay will retry' : 'Discarded';
  await output.show({ ids: changed }, () => `${verb} ${count(changed.length, 'row')}.`);
  const missing = ids.filter((id) => !changed.includes(id));
  if (missing.length === 0) return;
  throw notFound(
    `No invalid row has the id ${quote(missing.join(', '))}`,
    '"reeve outbox list" shows the invalid rows.',
  );
}

export async function forget(context: Context, name: string, raw: RawForget): Promise<void> {
  outboxName(name);
  const layout = new Layout(context.settings.root);
  const work = (table?: SqlTable) =>
    withClient(context, (client) => forgetOutbox({ client, layout, name }, { table, force: raw.force }));
  const hasDatabase = Boolean(raw.database ?? raw.databaseFile ?? raw.table ?? process.env.REEVE_OUTBOX_DATABASE);
  const result = await (hasDatabase ? withTable(raw, work) : work());
  await context.output.show(
    { name, ...result },
    () => `Forgot outbox ${name}${result.released ? ', and released its table' : ''}.`,
  );
  if (!hasDatabase) context.output.note('To use its table again, repeat this command with --database.');
}

function toTable({ database, databaseFile, table }: RawTable) {
  return { database: databaseFile === undefined ? database : readUrlFile(databaseFile), table };
}

async function withTable<T>(raw: RawTable, work: (table: SqlTable) => Promise<T>): Promise<T> {
  const table = await openTable(toTable(raw));
  try {
    return await work(table);
  } finally {
    await table.close();
  }
}
