import { duration, sessionDuration } from '@reeve/command/input/duration';
import { wholeNumber } from '@reeve/command/input/numbers';
import { formatSchema, SCHEMA_KINDS, type SchemaKind } from '@reeve/relay/schema';
import { Option } from 'commander';
import { withStartTimeout } from '../../processes/start-service.ts';
import type { CliCommand } from '../action.ts';
import { type RawSelection, type RawTable, ROW_STATES } from './options.ts';

const TABLE = 'Name of the table, optionally with its schema (default: reeve_outbox)';

const load = () => import('./actions.ts');

/** `reeve outbox`: the relay, and the commands that manage its table. */
export function addOutbox(program: CliCommand): void {
  const outbox = program
    .command('outbox')
    .summary('Submit tasks from a table in PostgreSQL or MySQL')
    .description('Relay the tasks and signals that an application inserts into a table within its own transactions.')
    .examples(
      'reeve outbox schema --for postgres',
      'reeve outbox run shop --database postgres://db/shop',
      'reeve outbox status',
    );
  outbox
    .command('schema')
    .description("Print the tables for the application's migrations")
    .addOption(new Option('--for <kind>', 'Database, or ORM on PostgreSQL').choices(SCHEMA_KINDS).default('postgres'))
    .option('--table <name>', TABLE)
    .run(async ({ output }, raw: RawTable & { readonly for: SchemaKind }) => {
      const schema = formatSchema(raw.for, raw.table);
      await output.show({ schema }, () => schema);
      return undefined;
    });
  addRun(outbox);
  outbox
    .command('status')
    .description('Show the relay, rows and problems of each outbox')
    .argument('[name]', 'Only this outbox')
    .load(async () => (await import('./status.ts')).showOutboxes);
  addRowCommands(outbox);
  outbox
    .command('forget')
    .with(withTable)
    .summary('Remove an outbox that is no longer used')
    .description(
      'Remove an outbox that has no relay from the cluster. With a database, also release its table. The rows stay.',
    )
    .argument('<name>', 'Name of the outbox')
    .option('--force', 'Proceed although the table may still have rows that were submitted')
    .load(async () => (await load()).forget);
}

function addRun(outbox: CliCommand): void {
  outbox
    .command('run')
    .with(withTable)
    .summary('Run a relay')
    .description('Submit each committed row exactly once. Of several relays with one name, one is elected.')
    .argument('<name>', 'Name of the outbox')
    .option('--commands', 'Let rows run commands and workflows. Every writer of the table can then run any program.')
    .option('--poll <duration>', 'Time between two reads of an empty table (default: 100ms)', duration)
    .option('--late-after <duration>', 'Age at which a waiting row is a problem (default: 1m)', duration)
    .option(
      '--session-timeout <duration>',
      'Heartbeat timeout before a standby takes over (default: 6s)',
      sessionDuration,
    )
    .with(withStartTimeout)
    .load(async () => (await load()).run);
}

function addRowCommands(outbox: CliCommand): void {
  outbox
    .command('list')
    .with(withTable)
    .description('List the invalid rows of a table, or those in another state')
    .addOption(new Option('--state <state>', 'State of the rows').choices(ROW_STATES).default('invalid'))
    .option('--limit <number>', 'Maximum number of rows', wholeNumber({ min: 1, max: 100_000 }), 100)
    .load(async () => (await load()).list);
  const actions = { retry: 'Let the relay try invalid rows again', discard: 'Delete invalid rows' } as const;
  for (const action of ['retry', 'discard'] as const) {
    outbox
      .command(action)
      .with(withTable)
      .description(actions[action])
      .argument('[ids...]', 'Ids of the rows')
      .option('--all', 'All invalid rows')
      .run(async (context, ids: readonly string[], raw: RawSelection) =>
        (await load()).changeRows(context, { action, ids }, raw),
      );
  }
}

function withTable(command: CliCommand): CliCommand {
  return command
    .option('--database <url>', 'PostgreSQL or MySQL URL (env: REEVE_OUTBOX_DATABASE)')
    .addOption(new Option('--database-file <file>', 'File that holds the URL').conflicts('database'))
    .option('--table <name>', TABLE);
}
