import { withOutputOptions } from '@reeve/command/settings';
import { Option } from 'commander';
import type { CliCommand } from '../action.ts';
import { withFenceAbove } from '../coordinator/data-dir-options.ts';
import { type RawRestore, RESTORED_PARTS } from './options.ts';

/** `reeve restore`. */
export function addRestore(program: CliCommand): void {
  program
    .command('restore')
    .summary('Restore a backup onto a stopped server')
    .description(
      "Restore what this server runs: the coordinator's data, history with the large values, and the releases of its " +
        'agent. Restore the same backup on every server, and then start them. An interrupted restore can be repeated.',
    )
    .requiredOption(
      '--from <source>',
      'Directory or s3:// URL of "reeve backup", or a file of "reeve coordinator backup"',
    )
    .option('--backup <id>', 'Backup to restore (default: the newest)')
    .option('--config <file>', 'Configuration file of "reeve serve", or a zoo.cfg (default: $REEVE_CONFIG)')
    .option('--data-dir <directory>', 'Data directory of "reeve serve", "reeve up" or a coordinator')
    .option('--log-dir <directory>', 'Transaction log directory, if separate')
    .option('--history-dir <directory>', 'Directory of the SQLite database (default: history in --data-dir)')
    .option('--database <url>', 'PostgreSQL URL of history, instead of SQLite (env: REEVE_HISTORY_DATABASE)')
    .option('--blobs <url>', 'Bucket in which history keeps large values (env: REEVE_HISTORY_BLOBS)')
    .option('--agent-dir <directory>', 'Data directory of an agent (default: agent in --data-dir)')
    .nameOption('namespace', '-n, --namespace <name>', 'Namespace of that agent; it gets only the releases of this one')
    .addOption(new Option('--only <parts...>', 'Restore only these parts').choices(RESTORED_PARTS))
    .option('--force', 'Move existing data aside, instead of refusing')
    .option('--allow-incomplete', 'Restore a backup that lacks large values, releases or history')
    .with(withFenceAbove)
    .globals(withOutputOptions)
    .examples(
      'reeve restore --from s3://bucket/reeve --config /etc/reeve/reeve.yaml',
      'reeve restore --from /var/backups/reeve --data-dir ./reeve-data',
    )
    .run(async (context, _raw, self: CliCommand) =>
      (await import('./restore-action.ts')).restore(context, self.optsWithGlobals<RawRestore>()),
    );
}
