import { quote, usageError } from '@reeve/command/cli-error';
import type { Context } from '@reeve/command/context';
import { EXIT_CODES } from '@reeve/command/exit-codes';
import { parseDestination, parseHost, parseHosts, withBackupOptions } from '@reeve/command/input/cluster-options';
import { duration } from '@reeve/command/input/duration';
import { optionValue } from '@reeve/command/input/option-value';
import { withOutputOptions } from '@reeve/command/settings';
import { type Command, Option } from 'commander';
import { type Act, examples } from '../action.ts';
import type { ClusterOptions } from './actions.ts';

const WAIT_MS = 5 * 60_000;
const DRAIN_MS = 15 * 60_000;

type Actions = typeof import('./actions.ts');
type Run = (actions: Actions, context: Context, options: ClusterOptions) => Promise<void>;

const addHosts = (given: string, before: readonly string[] = []) => [...before, ...parseHosts(given)];
const userName = optionValue((text) => {
  if (/^\w[\w.@-]*$/.test(text)) return text;
  throw usageError(`Invalid user name ${quote(text)}`, 'Example: --ssh-user admin.');
});

/** `reeve cluster`: installs and operates the hosts of a directory from `reeve init`. */
export function addCluster(program: Command, act: Act): void {
  const cluster = program
    .command('cluster')
    .summary('Install, restart, replace and restore the hosts of a cluster')
    .description(
      'Operate the hosts of a directory from "reeve init", over ssh. Each command waits until its hosts are healthy, ' +
        'stops at the first that is not, and can be repeated.',
    );
  const define = (name: string, summary: string, details = '') =>
    cluster
      .command(name)
      .summary(summary)
      .description(`${summary}.${details && ` ${details}`}`)
      .argument('<directory>', 'Directory that "reeve init" wrote');
  const finish = (command: Command, lines: readonly string[], run: Run) =>
    withOutputOptions(command.option('--ssh-user <name>', 'User for ssh; any but root needs sudo', userName, 'root'))
      .addHelpText('after', examples(...lines.map((line) => `reeve cluster ${command.name()} cluster ${line}`.trim())))
      .action(() =>
        act(command, async (context) => {
          const given = { directory: command.processedArgs[0], ...command.opts() };
          await run(await import('./actions.ts'), context, {
            wait: WAIT_MS,
            drain: DRAIN_MS,
            sshUser: 'root',
            ...given,
          });
          return EXIT_CODES.ok;
        }),
      );
  addRollouts({ define, finish });
  addHostChanges({ define, finish });
  addRecovery({ define, finish });
}

interface Builders {
  readonly define: (name: string, summary: string, details?: string) => Command;
  readonly finish: (command: Command, lines: readonly string[], run: Run) => void;
}

function addRollouts({ define, finish }: Builders): void {
  const apply = define(
    'apply',
    "Install Reeve and the directory's files on the hosts",
    'Starts stopped hosts, and restarts the others one at a time if they need it.',
  )
    .argument('[hosts...]', 'Hosts to change (default: all)', addHosts)
    .option('--upgrade', 'Install the version of this command on hosts that have another')
    .option('--dry-run', 'Only print what would change');
  finish(
    withInstall(withBackupChoice(apply, 'Backup for a host that has lost its SQLite history')),
    ['', '--upgrade 10.0.0.3'],
    (actions, context, options) =>
      actions.apply(context, options, { names: apply.processedArgs[1] ?? [], ...apply.opts<{ dryRun?: true }>() }),
  );
  const restart = define('restart', 'Restart the hosts and their fleet workers, one host at a time');
  restart.argument('[hosts...]', 'Hosts to restart (default: all)', addHosts);
  finish(withWaits(restart), [''], (actions, context, options) =>
    actions.restart(context, options, restart.processedArgs[1] ?? []),
  );
}

function addHostChanges({ define, finish }: Builders): void {
  const add = define('add', 'Add a host').argument('<host>', 'Empty machine', parseHost);
  finish(withInstall(add), ['10.0.0.4'], (actions, context, options) =>
    actions.change(context, options, { joining: add.processedArgs[1] }),
  );
  const remove = define('remove', 'Remove a host').argument('<host>', 'Current host', parseHost);
  finish(withInstall(remove), ['10.0.0.4'], (actions, context, options) =>
    actions.change(context, options, { leaving: remove.processedArgs[1] }),
  );
  const replace = define(
    'replace',
    'Replace a host, with its history and large values',
    "With the same address twice, it moves the coordinator's data aside and copies it from the others.",
  )
    .argument('<old>', 'Current host, running or lost', parseHost)
    .argument('<new>', 'Empty machine', parseHost);
  finish(
    withInstall(withBackupChoice(replace, 'Backup for a host that has lost its SQLite history')),
    ['10.0.0.2 10.0.0.4'],
    (actions, context, options) =>
      actions.change(context, options, { leaving: replace.processedArgs[1], joining: replace.processedArgs[2] }),
  );
}

function addRecovery({ define, finish }: Builders): void {
  const survivor = new Option('--survivor <host>', "Restore the data of this host's coordinator instead of a backup");
  const restore = define('restore', 'Rebuild the cluster from a backup, on its hosts or on new ones')
    .option('--hosts <names>', 'Comma-separated hosts of the restored cluster (default: the current ones)', parseHosts)
    .option(
      '--from <destination>',
      'Place of the backups, as the hosts see it (default: backup.to)',
      optionValue(parseDestination),
    )
    .addOption(survivor.argParser(parseHost).conflicts('from'))
    .option('--force', 'Replace the data that the hosts have; it is moved aside');
  finish(
    withInstall(withBackupChoice(restore, 'Backup to restore')),
    ['--hosts 10.0.0.4,10.0.0.5,10.0.0.6', '--survivor 10.0.0.1'],
    (actions, context, options) => actions.restore(context, options, restore.opts()),
  );
  const adopt = define(
    'adopt',
    'Prepare a cluster with separate units for reeve.service',
    'Reads the hosts, and writes matching files to the directory. "reeve cluster apply" then moves one host at a time.',
  );
  finish(withBackupOptions(adopt), ['--backups /mnt/backups/reeve'], (actions, context, options) =>
    actions.adopt(context, options, adopt.opts()),
  );
}

function withWaits(command: Command): Command {
  return command
    .option('--wait <duration>', 'How long each host may take to become healthy (default: 5m)', duration)
    .option('--drain <duration>', 'How long its fleet workers may take to finish their tasks (default: 15m)', duration)
    .option('--no-drain', 'Leave fleet workers running, with their old version and credentials');
}

function withInstall(command: Command): Command {
  return withWaits(command).option('--overwrite', 'Replace files that were edited on a host, and keep a copy there');
}

function withBackupChoice(command: Command, purpose: string): Command {
  return command
    .option('--backup <id>', `${purpose} (default: the newest)`)
    .option('--allow-incomplete', 'Restore a backup that lacks large values, releases or history');
}
